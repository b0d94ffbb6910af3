package settlement

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/replicated"
)

// This file judges latency and traffic while no fault is active (L19, L21). Retries hide many bugs from clients, but they
// cost time and messages. REFERENCE.md derives the bounds.

const (
	longestRoundTrip = 120 * time.Millisecond
	localPaymentTime = 5 * longestRoundTrip // to a gateway, to the leader, two commits, and a verdict between them
	resolvedWithin   = 5 * longestRoundTrip // from a decision to its commit in a participant, whose leader may have moved

	startUp    = 2 * time.Second // the time that a new cluster gets to elect its leaders
	mostlyRate = 950             // per mille: the share that is required of a class with few samples
)

// highLoad is the number of requests per second above which a leader's appends often overtake each other. A follower
// rejects an append that arrives early, so each commit may take a second round trip.
const highLoad = 150

// underLoad returns a bound on the time of some commits, which it doubles if the run's load is high.
func (f *facts) underLoad(bound time.Duration) time.Duration {
	if f.loaded {
		return 2 * bound
	}
	return bound
}

// hasHighLoad reports whether the clients sustained a high load for 3 s before the final phase.
func hasHighLoad(h *history.History) bool {
	const seconds = 3
	for i := seconds * highLoad; i < len(h.Ops) && h.Ops[i].Phase != history.Final; i++ {
		if h.Ops[i].Call-h.Ops[i-seconds*highLoad].Call < seconds*time.Second {
			return true
		}
	}
	return false
}

// boundOf returns the latency bound of an operation at the run's load, given its bound at a low load.
func (f *facts) boundOf(op *history.Op, bound time.Duration) time.Duration {
	if anyNode(op.In) {
		return bound
	}
	return f.underLoad(bound)
}

// withinBudgets judges the latency and message budgets of L19.
func (j *judge) withinBudgets(f *facts) history.Result {
	const (
		perWindow  = 50 // messages to close and settle a window
		perRequest = 30 // a commit takes 10 messages, and a payment two to eight commits
		perRelay   = 4  // to forward a request to a follower, and be redirected to the leader
	)
	// A follower that has entries in flight answers an empty append with each heartbeat.
	heartbeats := 2 * judging.Heartbeats(s.System(), j.topology, j.layout.groups())
	relays := int(j.tuning.EarlyReply / replicated.GatewayRetry.Duration(j.topology))
	return checker.Calm{
		Class: "requests", After: judging.Recovery, Served: replied,
		Within:       func(op *history.Op) time.Duration { return f.boundOf(op, j.latencyBound(op)) },
		PerSecond:    heartbeats + int(time.Duration(perWindow*len(j.layout.regions))*time.Second/j.tuning.WindowLength),
		PerOperation: perRequest,
		Each: func(op *history.Op) int {
			if _, _, pays := bodyOf(op.In); pays && !j.local(op) {
				return perRelay*relays + perRequest*j.repeats()
			}
			return 0
		},
	}.Check(f.h)
}

// replied reports whether a client got an answer, or the reply that there is no quote.
func replied(op *history.Op) bool {
	_, none := op.Out.(s.NoQuote)
	return none || answered(op)
}

// latencyBound returns how long a customer's request may take wherever the leaders are, or 0 if there is no bound.
func (j *judge) latencyBound(op *history.Op) time.Duration {
	switch op.In.(type) {
	case s.Pay, s.Reverse:
		if j.local(op) {
			return localPaymentTime
		}
		return max(localPaymentTime, j.tuning.EarlyReply+400*time.Millisecond)
	case s.Status, s.GetBalance, s.GetQuote:
		return 400 * time.Millisecond
	case s.GetStatement, s.GetReceipt, s.GetProof, s.GetHead, s.GetConsistency:
		return 200 * time.Millisecond
	}
	return 0
}

// latencyClass returns the class of a request and its latency bound, or 0 if there is none. It refines latencyBound by the
// type of the reply. atHome is true while every shard still has its first leader, which is in the shard's region.
func (j *judge) latencyClass(op *history.Op, atHome bool) (class string, within time.Duration) {
	class = typeName(op.In) + " requests answered with " + typeName(op.Out)
	switch in := op.In.(type) {
	case s.Pay, s.Reverse:
		switch op.Out.(type) {
		case s.Refused, s.Conflict:
			return class, 500 * time.Millisecond
		}
		if pay, ok := in.(s.Pay); ok && atHome {
			return j.paymentAtHome(pay)
		}
	case s.GetEntries, s.Scrub, s.TakeSnapshot:
		return class, 200 * time.Millisecond
	case s.Plant, s.Compact, s.ConfirmExport, s.CloseWindow:
		return class, 500 * time.Millisecond
	case s.Reconcile, s.SetRules:
		return class, clientDeadline(j.tuning)
	case s.Status, s.GetBalance, s.GetQuote:
		if atHome {
			return class, 300 * time.Millisecond
		}
	}
	return class, j.latencyBound(op)
}

// paymentAtHome is latencyClass for a payment while every shard has its first leader. A payment takes two commits in its
// client's shard. Each other shard adds a commit and a round trip.
func (j *judge) paymentAtHome(pay s.Pay) (class string, within time.Duration) {
	home, from, to := ledger.Shard(pay.Client), ledger.Shard(pay.From), ledger.Shard(pay.To)
	switch {
	case from == home && to == home:
		class, within = "payments within a shard", 400*time.Millisecond
	case ledger.Region(from) == ledger.Region(home) && ledger.Region(to) == ledger.Region(home):
		class, within = "payments between shards of a region", 550*time.Millisecond
	default:
		return "payments between regions", max(j.tuning.EarlyReply, 400*time.Millisecond) + 200*time.Millisecond
	}
	if pay.Quote == nil && ledger.Currency(pay.From) != ledger.Currency(pay.To) {
		return class + " that need a quote", within + 100*time.Millisecond
	}
	return class, within
}

// handOverDelay returns how long one change of leader may delay a request: until the gateway tries another replica, or
// until a window's new scheduler repeats its requests.
func (j *judge) handOverDelay(request any) time.Duration {
	delay := replicated.GatewayRetry.Duration(j.topology) + 2*longestRoundTrip
	if _, closes := request.(s.CloseWindow); closes {
		return max(delay, j.tuning.Resend)
	}
	return delay
}

// allAnswered judges L21.
func (j *judge) allAnswered(f *facts) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	if r, bad := j.unanswered(f, &tally); bad {
		return r
	}
	if r, bad := f.first(j.neverServed, j.oftenLate); bad {
		return r
	}
	final := 0
	for i := range f.h.Ops {
		if f.h.Ops[i].Phase == history.Final {
			final++
		}
	}
	r := history.Passed("all %d requests of the final phase got a reply", final)
	return judging.Enough(r, final, 200, "requests were made in the final phase")
}

// recovered reports whether an operation was called after the system had the time to recover.
func (f *facts) recovered(op *history.Op) bool {
	return op.Phase == history.Final && len(f.h.Windows) == 0 || op.Call >= f.h.Healed+judging.Recovery
}

// unanswered finds a request after recovery that got no reply. Reads of entries are left to neverServed.
func (j *judge) unanswered(f *facts, tally *exempt.Tally) (r history.Result, bad bool) {
	deadline := clientDeadline(j.tuning)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Out != nil || !f.recovered(op) || op.Call+deadline > f.h.End {
			continue
		}
		if _, reads := op.In.(s.GetEntries); tally.Request(op, notReadingEntries, reads) {
			continue
		}
		usual := localPaymentTime
		if _, reconciles := op.In.(s.Reconcile); reconciles {
			if tally.Request(op, oneReconciliation, f.overlapsReconciliation(op)) {
				continue
			}
			usual = 8 * longestRoundTrip // four rounds to all shards
		}
		delay := j.handOverDelay(op.In) * time.Duration(f.handOvers(op.Call, op.Return))
		if !tally.Request(op, fewHandOvers, usual+delay >= deadline) {
			return byClient(op, "had no reply from node %s to a %s request, although no fault was active",
				op.Node, typeName(op.In)).
				As(anomaly.NoReply), true
		}
	}
	return r, false
}

// overlapsReconciliation reports whether a reconciliation that completed overlaps op, and so may have delayed it.
func (f *facts) overlapsReconciliation(op *history.Op) bool {
	return slices.ContainsFunc(f.h.Ops, func(o history.Op) bool {
		_, is := o.Out.(s.Reconciled)
		return is && o.Call < op.Return && op.Call < o.Return
	})
}

// neverServed finds that no read of entries, or no request for a quote, succeeded after recovery. It ignores the
// quotes that follow a request to stop the source of rates: L23 judges those.
func (j *judge) neverServed(f *facts) (r history.Result, bad bool) {
	reads, read, quotes, quoted := 0, false, 0, false
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case s.GetEntries:
			if f.recovered(op) || f.beforeFaults(op) {
				reads, read = reads+1, read || op.Outcome == history.OK
			}
		case s.GetQuote:
			if _, none := op.Out.(s.NoQuote); f.recovered(op) && op.Return < f.causes.ailing && j.invalid(in) == "" {
				quotes, quoted = quotes+1, quoted || !none
			}
		}
	}
	switch {
	case reads >= 20 && !read:
		return history.Refuted(nil, "none of %d reads of entries succeeded, although no fault was active", reads).
			As(anomaly.Unfinished), true
	case quotes >= 5 && !quoted:
		return history.Refuted(nil, "none of %d requests for a quote succeeded, although no fault was active", quotes).
			As(anomaly.Unfinished), true
	}
	return r, false
}

// oftenLate finds a class of requests that misses its latency bound too often while no fault is active.
func (j *judge) oftenLate(f *facts) (r history.Result, bad bool) {
	total, late := map[string]int{}, map[string][]*history.Op{}
	handedOver := f.handedOver()
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Out == nil || op.ClientFault != "" || !f.beforeFaults(op) && !f.recovered(op) {
			continue
		}
		class, within := j.latencyClass(op, f.beforeFaults(op))
		if within == 0 {
			continue
		}
		within = f.boundOf(op, within)
		if op.Return > handedOver {
			within += j.handOverDelay(op.In) * time.Duration(max(1, f.handOvers(op.Call, op.Return)))
		}
		if total[class]++; op.Return-op.Call > within {
			late[class] = append(late[class], op)
		}
	}
	for _, class := range sortedKeys(late) {
		if n, op := len(late[class]), late[class][0]; checker.BelowShare(total[class]-n, total[class], mostlyRate) {
			return history.Refuted([]int{op.Index}, "%d of %d %s were late while no fault was active; the first, by client %s at %s, took %s",
				n, total[class], class, op.Client, judging.Seconds(op.Call), judging.Seconds(op.Return-op.Call)).
				As(anomaly.HighLatency), true
		}
	}
	return r, false
}

// firstFault returns when the first fault starts.
func (f *facts) firstFault() time.Duration {
	first := f.h.Healed
	for i := range f.h.Windows {
		first = min(first, f.h.Windows[i].Start)
	}
	return first
}

// beforeFaults reports whether an operation ran after start-up and before the first fault.
func (f *facts) beforeFaults(op *history.Op) bool {
	started := func(w history.Window) bool { return w.Start <= op.Return } // usually true of the first window
	return startUp <= op.Call && op.Return < f.h.Healed && !slices.ContainsFunc(f.h.Windows, started)
}

// handedOver returns when operators start to transfer leadership in the final phase.
func (f *facts) handedOver() time.Duration {
	if i := slices.IndexFunc(f.h.Ops, func(op history.Op) bool { _, hands := op.In.(s.Lead); return hands }); i >= 0 {
		return f.h.Ops[i].Call
	}
	return f.h.End
}

// handOvers counts the changes of leader, in any shard, between two times.
func (f *facts) handOvers(from, to time.Duration) (n int) {
	for _, at := range f.elections {
		if from <= at && at <= to {
			n++
		}
	}
	return n
}

// soonEverywhere checks that participants post or release their parts soon after the decision. A participant that gets no
// decision eventually queries the coordinator, so only the delay shows a lost message.
func (j *judge) soonEverywhere(f *facts) history.Result {
	within := f.underLoad(resolvedWithin)
	total, late := map[string]int{}, map[string][]*ledger.Entry{} // by kind of entry
	for _, p := range f.book.Order {
		if request := f.request(p); request == nil || request.Call < f.h.Healed+j.cloudFailover() || p.Decided == nil {
			continue
		}
		for _, shard := range p.Shards() {
			x := p.Parts[shard]
			if x == nil || x.Prepared == nil || shard == p.Accepted.Shard {
				continue
			}
			if end := cmp.Or(x.Posted, x.Released); end != nil { // L13 judges the parts that never end
				took := f.earliest(end) - f.latest(p.Decided)
				if f.clockError(shard, 0, f.latest(end)) == 0 { // the timestamps of the two shards are still comparable
					took = max(took, time.Duration(end.Time-p.Decided.Time))
				}
				if total[end.Kind]++; took > within {
					late[end.Kind] = append(late[end.Kind], end)
				}
			}
		}
	}
	for _, kind := range sortedKeys(late) {
		if n := len(late[kind]); checker.BelowShare(total[kind]-n, total[kind], mostlyRate) {
			return f.byEntry(late[kind][0], "after recovery, %d of %d parts of payments were %s more than %g s after the "+
				"decision, starting with this one", n, total[kind], kind, within.Seconds()).As(anomaly.Unfinished)
		}
	}
	inTime := total["posted"] + total["released"] - len(late["posted"]) - len(late["released"])
	r := history.Passed("participating shards applied %s of two-phase commit in time", plural.Count(inTime, "decision"))
	r.Evidence = map[string]any{
		"posted": total["posted"], "posted_late": len(late["posted"]),
		"released": total["released"], "released_late": len(late["released"]),
	}
	return r
}
