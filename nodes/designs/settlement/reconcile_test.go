package settlement

import (
	"testing"
	"time"

	"faultlab/nodes/replicated"
)

// losesFirstMatch is a codec that empties the first match command of any shard, as if its request were lost.
type losesFirstMatch struct {
	commands
	lost bool
}

func (l *losesFirstMatch) Encode(requests []any) []byte {
	if c, ok := requests[0].(*command); ok && c.Do == match && !l.lost {
		l.lost = true
		c.IDs, c.Unconfirmed = nil, nil
	}
	return l.commands.Encode(requests)
}

func TestItemIsKeptUntilBothShardsHaveMatchedIt(t *testing.T) {
	d := design()
	codec := &losesFirstMatch{}
	d.Entries = codec
	var replica *machine
	d.New = func(bug string, g replicated.Group) replicated.State {
		m := newMachine(bug, g.About.(*Shard))
		if g.Name == "EU1" {
			replica = m
		}
		return m
	}
	w := worldOf(t, replicated.System(d), clouds(), "", 1)
	defer w.c.Close()
	reconcile := func() {
		t.Helper()
		reply := w.ask("l1", Reconcile{})
		if r, ok := reply.(Reconciled); !ok || len(r.Breaks) > 0 {
			t.Fatalf("the reconciliation returned %+v", reply)
		}
		w.run(time.Second)
	}
	outliveRetention := func() {
		w.run(outcomeRetention + time.Second)
		for _, shard := range []string{"EU1", "US1"} {
			w.ask("l1", Compact{Shard: shard}) // a shard forgets items only when it applies a command
			w.ask("l1", TakeSnapshot{Shard: shard})
		}
		w.restartLedger(0)
	}
	w.ask("l1", Pay{Client: "EU1/c", Key: "k", From: "EU1/@issue/EUR", To: "US1/bob/EUR", Amount: 9})
	reconcile()
	outliveRetention()
	reconcile()
	reconcile()
	outliveRetention()
	if !codec.lost {
		t.Fatal("no match command was lost")
	}
	if item, kept := replica.items.Min(); kept {
		t.Errorf("the item %+v is still kept", item)
	}
}

// A reconciler's monotonic clock stops while its machine is suspended. It may then find that the other shard has
// forgotten a payment's item, and take the payment for a break.
func TestLateCorrectionOfMatchedPaymentIsIgnored(t *testing.T) {
	m, disk := ledgerOf(), newDesk()
	order := Order{Payment: "US1-0", From: "US1/@issue/EUR", To: "EU1/a/EUR", Out: 9, In: 9}
	for _, c := range []command{
		{Do: prepare, Order: order},
		{Do: resolve, Payment: order.Payment, Commit: true},
		{Do: match, IDs: []string{order.Payment}},
		{Do: correct, Item: order.Payment, From: "EU1/@due.US1/EUR", Amount: -9},
	} {
		c.Strict = true
		m.commit(disk, &c)
	}
	if _, kept := m.item(order.Payment); !kept || m.balance("EU1/@due.US1/EUR").Posted != -9 {
		t.Errorf("the item is kept: %t, and its account is %+v", kept, m.balance("EU1/@due.US1/EUR"))
	}
}
