package settlement

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// durable judges L7. An acknowledgement names two entries of the payment's home shard: the entry that accepted the payment,
// and the entry that gave it its state. No client may ever read anything else at those indexes, and the log must still
// reach them at the end of the run.
func (j *judge) durable(f *facts) history.Result {
	shortest := f.shortestAtEnd()
	verified := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		paid, ok := op.Out.(s.Paid)
		if !ok {
			continue
		}
		if r, bad := f.overwritten(op, paid); bad {
			return r
		}
		if r, bad := f.truncated(op, paid, shortest[ledger.Home(paid.Payment)]); bad {
			return r
		}
		if _, read := f.entries[ledger.Home(paid.Payment)][paid.Index]; read {
			verified++
		}
	}
	if !f.readToEnd() {
		return history.Doubted(unreadLogs)
	}
	r := history.Passed("the final logs contain the entries that all %d payment acknowledgements refer to", verified).
		Summarized("%d acknowledgements, none lost", verified)
	return judging.Enough(r, verified, 100, "acknowledgements were compared with the logs")
}

// lost returns the violation that the payment of an acknowledgement is lost. format says how that shows.
func lost(ack *history.Op, format string, args ...any) history.Result {
	client, key := named(ack.In)
	paid := ack.Out.(s.Paid)
	return byClient(ack, "got the acknowledgement that %s is %s as payment %s, but %s",
		name{client, key}, paid.State, paid.Payment, fmt.Sprintf(format, args...))
}

// overwritten finds a read that shows another entry at an index that an acknowledgement names.
func (f *facts) overwritten(ack *history.Op, paid s.Paid) (r history.Result, bad bool) {
	client, key := named(ack.In)
	home := ledger.Home(paid.Payment)
	accepted, err := strconv.ParseUint(strings.TrimPrefix(paid.Payment, home+"-"), 10, 64)
	if err != nil || f.book.Logs[home] == nil {
		return lost(ack, "that payment id does not refer to an entry of any shard"), true
	}
	matches := func(e *ledger.Entry, index uint64) bool {
		if index == accepted {
			return e.Kind == "accepted" && e.Client == client && e.Key == key
		}
		return e.Kind == "decided" && e.Payment == paid.Payment && e.State == string(paid.State)
	}
	for _, index := range []uint64{accepted, paid.Index} {
		if e := f.entry(home, index); e != nil && matches(e, index) && f.clash == nil {
			continue // it is the only version
		}
		for _, version := range f.versions(home, index) {
			if e, err := ledger.Decode(version.data); err == nil && !matches(e, index) {
				read := &f.h.Ops[version.op]
				return citing(lost(ack, "at %s, node %s served entry %d of shard %s as %s",
					judging.Seconds(read.Return), read.Node, index, home, describe(e)), read), true
			}
		}
	}
	return r, false
}

// describe names an entry for a reason.
func describe(e *ledger.Entry) string {
	switch {
	case e.Kind == "accepted":
		return "the acceptance of " + name{e.Client, e.Key}.String()
	case e.Kind == "decided":
		return fmt.Sprintf("the decision that payment %s is %s", e.Payment, e.State)
	case e.Payment != "":
		return fmt.Sprintf("a %q entry of payment %s", e.Kind, e.Payment)
	}
	return fmt.Sprintf("a %q entry", e.Kind)
}

// truncated finds a log that ends before an acknowledged entry. read is a linearizable read of the final phase, or nil.
func (f *facts) truncated(ack *history.Op, paid s.Paid, read *history.Op) (r history.Result, bad bool) {
	log := f.book.Logs[ledger.Home(paid.Payment)]
	if read != nil && ack.Return < read.Call && read.Out.(s.Balance).Size <= paid.Index {
		return citing(lost(ack, "at %s, after recovery, the log of shard %s ended before entry %d",
			judging.Seconds(read.Return), log.Shard, paid.Index), read), true
	}
	if !log.Open && log.End() <= paid.Index {
		return citing(lost(ack, "the final log of shard %s ends before entry %d", log.Shard, paid.Index), f.endOf(log)), true
	}
	return r, false
}

// endOf returns the first read of the final phase that found nothing beyond the end of a log, or nil.
func (f *facts) endOf(log *ledger.Log) *history.Op {
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(s.Entries)
		if ok && f.h.Ops[i].Phase == history.Final && out.Shard == log.Shard && out.First == log.End() && len(out.Entries) == 0 {
			return &f.h.Ops[i]
		}
	}
	return nil
}

// shortestAtEnd returns, by shard, the balance read of the final phase that saw the shortest log.
func (f *facts) shortestAtEnd() map[string]*history.Op {
	shortest := map[string]*history.Op{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if b, ok := op.Out.(s.Balance); ok && op.Phase == history.Final {
			if shard := ledger.Shard(b.Account); shortest[shard] == nil || b.Size < shortest[shard].Out.(s.Balance).Size {
				shortest[shard] = op
			}
		}
	}
	return shortest
}

// ackOf returns the first operation that was answered with a payment, or nil.
func (f *facts) ackOf(payment string) *history.Op {
	for i := range f.h.Ops {
		if paid, ok := f.h.Ops[i].Out.(s.Paid); ok && paid.Payment == payment {
			return &f.h.Ops[i]
		}
	}
	return nil
}

// eventLag is how much later than a reply the matching event may be recorded. In real time, events take another path.
const eventLag = time.Second

// durableBeforeAck judges L26.
func (j *judge) durableBeforeAck(f *facts) history.Result {
	reported := map[string]time.Duration{} // by payment, the time of the first report
	for e, d := range events[s.Durable](f.h) {
		if !slices.Contains(d.Nodes, nodes.ID(e.Node)) {
			return citing(byNode(e, "acknowledged payment %s before the payment was on its own disk", d.Payment), f.ackOf(d.Payment))
		}
		if j.layout.spread(d.Nodes) < 2 {
			return citing(byNode(e, "acknowledged payment %s when the payment was stored in one cloud only, on %s",
				d.Payment, judging.List(d.Nodes)), f.ackOf(d.Payment))
		}
		if _, known := reported[d.Payment]; !known {
			reported[d.Payment] = e.At
		}
	}
	acked := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		paid, ok := op.Out.(s.Paid)
		if _, status := op.In.(s.Status); !ok || status {
			continue
		}
		acked++
		if at, known := reported[paid.Payment]; !known || at > op.Return+eventLag {
			return byClient(op, "got the acknowledgement of payment %s before any leader reported it as durable", paid.Payment)
		}
	}
	r := history.Passed("all %d payment acknowledgements were sent only after two clouds had stored the payment", acked)
	return judging.Enough(r, acked, 100, "payments were acknowledged")
}
