package settlement

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/raftlog"
	s "faultlab/nodes/settlement"
)

// This file judges what only calm shows (L21, L22). Whoever hears nothing asks again, and so covers up what was forgotten, lost
// or done wrong the first time; when nothing is wrong nobody should have to.

// untouched is when faults begin: until then all is as it was built, with leaders at home.
func (f *facts) untouched() time.Duration {
	first := f.h.Healed
	for _, w := range f.h.Windows {
		first = min(first, w.Start)
	}
	return first
}

// handOver is how long a request may wait for a shard that is handed over, each time. A window waits for its new scheduler to
// ask all shards anew.
func handOver(request any) time.Duration {
	if _, is := request.(s.CloseWindow); is {
		return 400 * time.Millisecond
	}
	return 300 * time.Millisecond // after which a gateway asks another member
}

// restless is how many hand-overs excuse a request that is not answered: many operators in the end have many of them. A
// reconciliation asks all shards four times, and waits for each.
func restless(request any) int {
	if _, all := request.(s.Reconcile); all {
		return 3
	}
	return 5
}

// settledIn is how long a cluster that was just started is given.
const settledIn = 2 * time.Second

// way is how long the way of a request may be in calm, by its answer too, 0 if nothing is said of it; and what sort of request
// that makes it. A refusal has the shortest way, since nobody else is asked. At home is while leaders are.
func (j *judge) way(op *history.Op, atHome bool) (sort string, within time.Duration) {
	sort = kind(op.In) + " answered with " + kind(op.Out)
	switch in := op.In.(type) {
	case s.Pay, s.Reverse:
		switch op.Out.(type) {
		case s.Refused, s.Conflict:
			return sort, 500 * time.Millisecond
		}
		if pay, ok := in.(s.Pay); ok && atHome {
			return j.wayAtHome(pay)
		}
	case s.GetEntries, s.Scrub, s.TakeSnapshot:
		return sort, 200 * time.Millisecond
	case s.Plant, s.Compact:
		return sort, 500 * time.Millisecond
	case s.CloseWindow: // a shard that was forgotten is asked again after 400 ms
		return sort, 500 * time.Millisecond
	case s.Reconcile:
		return sort, patience
	case s.Status, s.GetBalance, s.GetQuote:
		if atHome {
			return sort, 300 * time.Millisecond
		}
	}
	return sort, j.promptly(op)
}

// kind is the name of a message's type.
func kind(message any) string {
	name := fmt.Sprintf("%T", message)
	return name[strings.LastIndexByte(name, '.')+1:]
}

// wayAtHome is that of a payment whose shards are led from home: two entries in the client's shard, and for each other shard
// that has a part in it another, with the way there and back.
func (j *judge) wayAtHome(pay s.Pay) (sort string, within time.Duration) {
	home, from, to := ledger.Shard(pay.Client), ledger.Shard(pay.From), ledger.Shard(pay.To)
	switch {
	case from == home && to == home:
		sort, within = "payments within a shard", 400*time.Millisecond
	case ledger.Region(from) == ledger.Region(home) && ledger.Region(to) == ledger.Region(home):
		sort, within = "payments between shards of a region", 550*time.Millisecond
	default:
		return "payments between regions", 800 * time.Millisecond
	}
	if pay.Quote == nil && ledger.Currency(pay.From) != ledger.Currency(pay.To) {
		return sort + ", with a quote that the ledger asks for", within + 100*time.Millisecond
	}
	return sort, within
}

// inTurn says that a request had to wait for others: regions are reconciled once at a time.
func (f *facts) inTurn(i int) bool {
	op := &f.h.Ops[i]
	if _, is := op.In.(s.Reconcile); !is {
		return false
	}
	return slices.ContainsFunc(f.h.Ops, func(o history.Op) bool {
		_, is := o.Out.(s.Reconciled)
		return is && o.Call < op.Return && op.Call < o.Return
	})
}

// allAnswered judges that in the end each request is answered, and that in calm no sort of request is late again and again,
// however seldom it is made.
func (j *judge) allAnswered(f *facts) history.Result {
	asked, late := map[string]int{}, map[string][]int{}
	var sorts []string
	ends, untouched, handedOver := 0, f.untouched(), f.handedOver()
	reads, read, prices, priced := 0, 0, 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		atHome := settledIn <= op.Call && op.Return < untouched
		if op.Phase == history.Final {
			ends++
		} else if !atHome && (op.Phase != history.Recovery || op.Call < f.h.Healed+restoreWithin) {
			continue
		}
		if _, is := op.In.(s.GetEntries); is { // a log that was not read to its end accuses nobody
			reads++
			if _, told := op.Out.(s.Entries); told {
				read++
			}
		} else if op.Out == nil && !atHome && op.Call+patience <= f.h.End && !f.inTurn(i) && f.handOvers(op.Call, op.Return) < restless(op.In) {
			return history.Refuted([]int{i}, "at %.3f s, while nothing was wrong, %T was asked of %s, and nobody answered", op.Call.Seconds(), op.In, op.Node)
		}
		if in, is := op.In.(s.GetQuote); is && !atHome && in.From != in.To {
			prices++
			if _, no := op.Out.(s.NoQuote); !no {
				priced++
			}
		}
		sort, within := j.way(op, atHome)
		if within == 0 || op.Out == nil {
			continue
		}
		if op.Return > handedOver {
			within += handOver(op.In) * time.Duration(max(1, f.handOvers(op.Call, op.Return)))
		}
		if asked[sort] == 0 {
			sorts = append(sorts, sort)
		}
		if asked[sort]++; op.Return-op.Call > within {
			late[sort] = append(late[sort], i)
		}
	}
	if reads >= 20 && read == 0 {
		return history.Refuted(nil, "entries were asked for %d times while nothing was wrong, and nobody answered", reads)
	}
	if prices >= 5 && priced == 0 {
		return history.Refuted(nil, "a quote was asked for %d times while nothing was wrong, and there was none", prices)
	}
	for _, sort := range sorts {
		if ops := late[sort]; len(ops) > 1 && len(ops)*20 > asked[sort] {
			first := &f.h.Ops[ops[0]]
			return history.Refuted(ops[:min(5, len(ops))], "when nothing was wrong, %d of %d %s were late; the first took %s", len(ops), asked[sort], sort, first.Return-first.Call)
		}
	}
	return judging.Enough(history.Passed("all of %d requests that were made in the end were answered", ends), ends, 200, "requests were made in the end")
}

// stepsOnce judges that nobody says anything twice in calm, nor to himself.
func (j *judge) stepsOnce(f *facts) history.Result {
	if r, bad := j.led(f); bad {
		return r
	}
	type step struct{ payment, what, from, to string }
	times, untouched, last := map[step]int{}, f.untouched(), f.handedOver()
	since := map[string]time.Duration{} // when a payment was first spoken of
	var order []step
	for i := range f.h.Events {
		e := &f.h.Events[i]
		var x step
		switch e := e.Event.(type) {
		case s.Crossed:
			x = step{e.Payment, e.What, e.From, e.To}
		case s.Screened:
			x = step{e.Payment, "screening", e.Region, ""}
		default:
			continue
		}
		if x.from == x.to {
			return history.Refuted(nil, "%s sends itself a %s about %s, at %.3f s", x.from, x.what, x.payment, e.At.Seconds())
		}
		if _, known := since[x.payment]; !known {
			since[x.payment] = e.At
		}
		if e.At >= untouched && since[x.payment] < f.h.Healed || e.At >= last { // faults have begun, or hand-overs
			continue
		}
		if times[x]++; times[x] == 1 {
			order = append(order, x)
		}
	}
	steps, taken, again := 0, map[string]int{}, map[string][]step{}
	var sorts []string
	for _, x := range order {
		if since[x.payment] < f.h.Healed+restoreWithin && (since[x.payment] < settledIn || since[x.payment] > untouched-patience) {
			continue
		}
		if taken[x.what] == 0 {
			sorts = append(sorts, x.what)
		}
		steps++
		if taken[x.what]++; times[x] > 1 {
			again[x.what] = append(again[x.what], x)
		}
	}
	for _, what := range sorts {
		if n := len(again[what]); n > 1 && n*20 > taken[what] {
			first := again[what][0]
			return history.Refuted(nil, "when nothing was wrong, %d of %d times a %s was sent again, the first time that of %s, %d times", n, taken[what], what, first.payment, times[first])
		}
	}
	return judging.Enough(history.Passed("%d steps of payments in calm were taken once", steps), steps, 50, "steps of payments were taken in calm")
}

// handedOver is from when on operators hand shards over.
func (f *facts) handedOver() time.Duration {
	if i := slices.IndexFunc(f.h.Ops, func(op history.Op) bool { _, hands := op.In.(s.Lead); return hands }); i >= 0 {
		return f.h.Ops[i].Call
	}
	return f.h.End
}

// handOvers counts how often any shard got another leader.
func (f *facts) handOvers(from, to time.Duration) (n int) {
	for i := range f.h.Events {
		if _, is := f.h.Events[i].Event.(raftlog.Leads); is && from <= f.h.Events[i].At && f.h.Events[i].At <= to {
			n++
		}
	}
	return n
}

// lostDisk says that a fault had harmed what a node had on its disk.
func (f *facts) lostDisk(node string, by time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return (w.Kind == "wipe" || w.Kind == "disk") && w.Start <= by && (slices.Contains(w.Nodes, node) || slices.Contains(w.Down, node))
	})
}

// led judges that a shard has one leader for as long as nothing is wrong: from the beginning on the one that it is given, at
// home; and in calm the one that it has. A replica whose disk is whole keeps its vote.
func (j *judge) led(f *facts) (r history.Result, bad bool) {
	fault, last := f.untouched(), f.handedOver()
	first := map[string]bool{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		if seats, ok := e.Event.(raftlog.Seats); ok {
			for _, id := range seats.Learners {
				if !f.lostDisk(string(id), e.At) {
					return history.Refuted(nil, "at %.3f s %s has no vote in %s, though nothing had harmed its disk", e.At.Seconds(), id, seats.Group), true
				}
			}
		}
		leads, ok := e.Event.(raftlog.Leads)
		if !ok {
			continue
		}
		if e.At < fault {
			if at := j.layout.shard(leads.Group).voters[0]; first[leads.Group] || e.Node != string(at) {
				return history.Refuted(nil, "before anything was wrong, at %.3f s, %s came to lead %s, which %s leads at first", e.At.Seconds(), e.Node, leads.Group, at), true
			}
			first[leads.Group] = true
		}
		if e.At >= f.h.Healed+restoreWithin && e.At < last {
			return history.Refuted(nil, "when nothing had been wrong for %s, at %.3f s, %s came to lead %s, which had a leader", restoreWithin, e.At.Seconds(), e.Node, leads.Group), true
		}
	}
	return r, false
}
