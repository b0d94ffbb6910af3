package settlement

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// expect sends a request, and returns its reply, which must be a T.
func expect[T any](w *world, at nodes.ID, request any) T {
	w.t.Helper()
	reply := w.ask(at, request)
	typed, ok := reply.(T)
	if !ok {
		w.t.Fatalf("%T%+.60v got %T%+.200v, want a %T", request, request, reply, reply, typed)
	}
	return typed
}

func issue(key, to string) Pay {
	return Pay{Client: "EU1/c", Key: key, From: "EU1/@issue/EUR", To: to, Amount: 7}
}

// An edited is a codec that changes commands before they enter the log.
type edited struct {
	commands
	edit func(*command)
}

func (e edited) Encode(requests []any) []byte {
	if c, ok := requests[0].(*command); ok {
		e.edit(c)
	}
	return e.commands.Encode(requests)
}

func editedWorld(t *testing.T, edit func(*command)) *world {
	d := design()
	d.Entries = edited{edit: edit}
	w := worldOf(t, replicated.System(d), clouds(), "", 1)
	t.Cleanup(func() { w.c.Close() })
	return w
}

func TestImpossibleRequestsAreRefusedAtEveryNode(t *testing.T) {
	w := newWorld(t, "", 1)
	defer w.c.Close()
	long := strings.Repeat("x", maxName+1)
	memo := issue("k", "EU1/a/EUR")
	memo.Memo = strings.Repeat("x", maxMemo+1)
	rules := Rules{Region: "EU", Version: 1}
	for range maxList + 1 {
		rules.Blocked = append(rules.Blocked, Corridor{"EU", "US"})
	}
	for _, at := range []nodes.ID{"l1", "router-us", "compliance-eu", "fx"} {
		for _, request := range []any{
			GetConsistency{"EU1", 1, math.MaxInt64}, GetConsistency{"EU1", math.MaxUint64, math.MaxUint64},
			GetHead{"EU1", math.MaxInt64}, GetHead{Shard: long}, GetProof{"EU1", math.MaxUint64},
			GetStatement{Account: "EU1/a/EUR", From: math.MaxUint64}, ConfirmExport{"EU1", math.MaxUint64},
			Lead{"EU1", "fx"}, Lead{"EU1", ""}, Service{"off"}, Flip{Shard: "EU1", Back: math.MaxUint64},
			CloseWindow{"EU1", 0}, CloseWindow{"EU", math.MaxUint64}, SetRules{Rules{Region: "EU", Version: math.MaxUint64}},
		} {
			if why := expect[Refused](w, at, request).Why; len(why) > 200 {
				t.Errorf("the refusal of a %T has %d bytes", request, len(why))
			}
		}
		for _, request := range []any{
			issue(long, "EU1/a/EUR"), issue("k", "EU1/"+long+"/EUR"), issue("k", "EU1/a/GBP"), memo,
			Reverse{"EU1/c", long, "EU1-0"}, GetQuote{"EU1/" + long, "EUR", "USD"}, SetRules{rules},
			Plant{"EU1", "US1", "EUR", "US1-0", 1}, Plant{"EU1", "US1", "a/b", "b", 1},
			Plant{"EU1", "US1", "EUR", "b", math.MinInt64}, Screen{Region: "EU", Rules: &Rules{}}, AskItems{},
		} {
			if e := expect[wire.Error](w, at, request); e.Code != wire.Malformed {
				t.Errorf("a %T got %+v", request, e)
			}
		}
	}
	expect[Refused](w, "l1", Service{"up"})
	if size := expect[Balance](w, "l1", GetBalance{"EU1/" + long + "/EUR"}).Size; size != 0 {
		t.Errorf("refused requests wrote %d entries", size)
	}
}

func TestReconciliationKeepsPaymentsWhoseNamesLookInternal(t *testing.T) {
	accounts := []string{"EU1/billing@due.example/EUR", "US1/a@due.EU1/EUR", "EU2/b/EUR"}
	for _, strict := range []bool{true, false} {
		upgraded := strict
		w := editedWorld(t, func(c *command) {
			c.Strict = upgraded
			if c.Do == plant { // earlier versions let a break have a payment's id
				c.Item = strings.TrimPrefix(c.Item, "as ")
			}
			if c.Do == compact { // they also logged the correction of a payment
				*c = command{Do: correct, Item: "EU1-0", From: accounts[0], Amount: 7}
			}
		})
		var last Paid
		for _, to := range accounts {
			last = expect[Paid](w, "l1", issue(to, to))
		}
		breaks := 0
		if !strict {
			expect[Done](w, "l1", Compact{"EU1"})
			expect[Done](w, "l1", Plant{"EU1", "AP1", "EUR", "as " + last.Payment, 3})
			breaks++
		}
		expect[Done](w, "l2", TakeSnapshot{"EU1"})
		upgraded = true
		w.restartLedger(0)
		for _, want := range []int{breaks, 0, 0} {
			if got := expect[Reconciled](w, "l1", Reconcile{}).Breaks; len(got) != want {
				t.Errorf("strict=%v: the breaks are %+v, want %d", strict, got, want)
			}
		}
		for i := range sumsEvery { // so that the replicas compare their states
			expect[Done](w, "l1", ConfirmExport{"EU1", uint64(i % 2)})
		}
		for _, account := range accounts {
			if b := expect[Balance](w, "l1", GetBalance{account}); b.Posted != 7 {
				t.Errorf("strict=%v: %+v", strict, b)
			}
		}
	}
}

func TestOldBreakMayReplaceMatchedItem(t *testing.T) {
	m, env := ledgerOf(), newDesk()
	m.putItem(&Break{Item: "US1-0"})
	m.Do(env, &command{Do: match, IDs: []string{"US1-0"}})
	m.Do(env, &command{Do: plant, Item: "US1-0", From: "EU1/@due.US1/EUR", Amount: 1})
	m.check()
}

func TestReconciliationPromisesNoEffectOnlyBeforeCorrections(t *testing.T) {
	var w *world
	w = editedWorld(t, func(c *command) {
		if c.Do == correct {
			for _, id := range w.layout.Ledger {
				w.c.After(0, func() { must(t, w.c.Kill(t.Context(), id)) })
			}
		}
	})
	expect[Done](w, "l1", Plant{"EU1", "US1", "EUR", "b", 5})
	if e := expect[wire.Error](w, "router-eu", Reconcile{}); e.Code.Definite() {
		t.Errorf("an interrupted correction got %+v", e)
	}
	expect[NotYet](w, "router-eu", Reconcile{})
}

func TestItemNamesOneBreakInEachShard(t *testing.T) {
	w := newWorld(t, "", 1)
	defer w.c.Close()
	first := Plant{"EU1", "US1", "EUR", "b", 5}
	expect[Done](w, "l1", first)
	expect[Done](w, "l1", Plant{"US1", "EU1", "USD", "b", 9})
	if got := expect[Reconciled](w, "l1", Reconcile{}).Breaks; len(got) != 2 {
		t.Errorf("the breaks are %+v, want both", got)
	}
	for _, id := range w.layout.Ledger {
		expect[Done](w, id, TakeSnapshot{"EU1"})
	}
	w.restartLedger(0)
	expect[Done](w, "l1", first)
	expect[Refused](w, "l1", Plant{"EU1", "US1", "EUR", "b", 6})
	expect[Refused](w, "l1", Plant{"EU1", "AP1", "EUR", "b", 5})
}

func TestKeysWithNewlinesAreDistinctAndLoadFromOldSnapshots(t *testing.T) {
	m, env := ledgerOf(), newDesk()
	start := func(client, key string) {
		m.Do(env, &command{Do: accept, Client: client, Key: key, From: "EU1/a/EUR", To: "EU1/b/EUR", Amount: 1})
	}
	start("EU1/a\nb", "c")
	m.Do(env, &command{Do: decide, Payment: "EU1-0", State: Voided})
	old, restored := m.saved(), ledgerOf()
	old.Retiring = []retiring{{old.Retiring[0].Time, 'k', "EU1/a\nb\nc"}}
	restored.Load(env, old.encode())
	if !bytes.Equal(restored.Save(nil), m.Save(nil)) {
		t.Error("the old snapshot and the log give different states")
	}
	start("EU1/a", "b\nc")
	if a, b := m.status(Status{"EU1/a\nb", "c"}), m.status(Status{"EU1/a", "b\nc"}); a == b {
		t.Errorf("both clients get %+v", a)
	}
}

// Each case leaves room for one payment in one total. A prepared payment occupies that room until it is released.
func TestShardPreparesNoPaymentThatMayOverflow(t *testing.T) {
	const room = MaxAmount + 1
	high := func(name string) func(*machine) {
		return func(m *machine) { m.account(name).posted = math.MaxInt64 - room }
	}
	low := func(name string) func(*machine) {
		return func(m *machine) { m.account(name).posted = room - math.MaxInt64 }
	}
	busy := func(m *machine) { m.nets = []Net{{"EUR", 1, m.netLimit - room, m.netLimit - room}} }
	for name, c := range map[string]struct {
		from, to string
		fill     func(*machine)
	}{
		"credit":   {"US1/a/EUR", "EU1/b/EUR", high("EU1/b/EUR")},
		"issue":    {"EU1/@issue/EUR", "US1/b/EUR", low("EU1/@issue/EUR")},
		"due":      {"US1/a/EUR", "EU1/b/EUR", low("EU1/@due.US1/EUR")},
		"fx":       {"EU1/@issue/EUR", "US1/b/USD", high("EU1/@fx/EUR")},
		"incoming": {"US1/a/EUR", "EU1/b/EUR", busy},
		"outgoing": {"EU1/@issue/EUR", "US1/b/EUR", busy},
		"net": {"US1/a/EUR", "EU1/b/EUR", func(m *machine) {
			m.recordClosed(0, []Net{{Currency: "EUR", In: m.netLimit - room}})
		}},
		"correction": {"US1/a/EUR", "EU1/b/EUR", func(m *machine) {
			low("EU1/@due.US1/EUR")(m)
			m.Do(newDesk(), &command{Do: plant, Item: "b", From: "EU1/@due.US1/EUR", Amount: MaxAmount})
		}},
	} {
		before, m, env := ledgerOf(), ledgerOf(), newDesk()
		c.fill(before)
		m.restore(before.saved())
		var prepared []bool
		try := func(strict bool) {
			o := Order{Payment: fmt.Sprint("US1-", len(prepared)), From: c.from, To: c.to, Out: MaxAmount, In: MaxAmount}
			m.Do(env, decodeCommand((&command{Do: prepare, Order: o, Strict: strict}).encode()))
			prepared = append(prepared, m.parts[o.Payment] != nil)
		}
		try(true)
		try(true)
		m.Do(env, &command{Do: resolve, Payment: "US1-0"})
		try(true)
		m.Do(env, &command{Do: resolve, Payment: "US1-2", Commit: true})
		try(true)
		try(false) // an old log replays as it was applied
		if want := []bool{true, false, true, false, true}; !reflect.DeepEqual(prepared, want) {
			t.Errorf("%s: prepared %v, want %v", name, prepared, want)
		}
	}
}

func TestBreakAndEarlySettlementDoNotOverflow(t *testing.T) {
	m, env := ledgerOf(), newDesk()
	m.account("EU1/@suspense/EUR").posted = math.MaxInt64
	if m.Do(env, &command{Do: plant, Strict: true, Item: "b", From: "EU1/@due.US1/EUR", Amount: -1}) == (Done{}) {
		t.Error("the break was planted")
	}
	net := m.account("EU1/@net/EUR")
	net.posted = math.MaxInt64
	m.Do(env, &command{Do: closing, Window: 1})
	m.Do(env, &command{Do: closing, Window: 2})
	nets := map[uint64][]Net{1: {{Currency: "EUR", Out: 5}}, 2: {{Currency: "EUR", In: 5}}}
	for i, window := range []uint64{2, 1, 2} {
		m.Do(env, &command{Do: settle, Strict: true, Window: window, Nets: nets[window]})
		if net.posted < 0 || len(m.settled) != i {
			t.Fatalf("step %d leaves %d on @net, and %d settled windows", i, net.posted, len(m.settled))
		}
	}
}

func TestLargestPaymentsFillAnAccountAndAreThenVoided(t *testing.T) {
	const fitting = math.MaxInt64 / MaxAmount
	top := nodes.Topology{Members: []nodes.Member{{ID: "l1", Region: "EU"}, {ID: "compliance-eu", Region: "EU"}}}
	w := worldOf(t, System(), top, "", 1)
	defer w.c.Close()
	pay := Pay{Client: "EU2/c", From: "EU2/@issue/EUR", To: "EU2/a/EUR", Amount: MaxAmount}
	for i := range fitting + 2 {
		pay.Key = fmt.Sprint(i)
		w.c.Call(nodes.Member{ID: "c", Region: "EU"}, "l1", pay, time.Second, func(any, bool) {})
		w.run(time.Millisecond)
	}
	w.run(time.Second)
	pay.Client, pay.From = "EU1/c", "EU1/@issue/EUR"
	if paid := expect[Paid](w, "l1", pay); paid.State != Voided {
		t.Errorf("a credit from another shard is %+v", paid)
	}
	for account, want := range map[string]int64{pay.To: fitting * MaxAmount, pay.From: 0} {
		if b := expect[Balance](w, "l1", GetBalance{account}); b.Posted != want {
			t.Errorf("%+v, want %d", b, want)
		}
	}
}

// A later leader may have opened the window.
func TestLeaderWithoutQuorumDoesNotSayThatAWindowIsNotOpen(t *testing.T) {
	w := worldWith(t, nil)
	request := CloseWindow{Region: "EU", Window: 2}
	expect[NotYet](w, "l1", request)
	for _, id := range []nodes.ID{"l2", "l3", "l4"} {
		must(t, w.c.Pause(t.Context(), id))
	}
	if reply, stale := w.ask("l1", request).(NotYet); stale {
		t.Errorf("got %+v", reply)
	}
}
