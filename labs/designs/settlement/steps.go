package settlement

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/raftlog"
)

// This file judges L22: while no fault is active, nodes repeat no step of the protocol and keep their leaders.

// A step is one kind of message about one payment or window, from one shard or service to another.
type step struct{ payment, what, from, to string }

// repeats returns how often the retry timers may repeat a step although no message is lost. It is 0 by default.
func (j *judge) repeats() int {
	const (
		stepTime = 2*longestRoundTrip + 50*time.Millisecond // to another shard, a commit there, and back
		holdTime = 6 * longestRoundTrip                     // from a participant's prepare to its commit of the decision
	)
	interval := max(j.tuning.Resend-j.tuning.Tick, j.tuning.Tick)
	n := int(stepTime / interval)
	if overdue := holdTime - (j.tuning.QueryDelay - j.tuning.Tick); overdue > 0 { // each query causes another resolve
		n += 1 + int(overdue/interval)
	}
	return n
}

// stepsOnce judges L22.
func (j *judge) stepsOnce(f *facts) history.Result {
	if r, bad := f.first(j.stableLeaders, j.keptVotes); bad {
		return r
	}
	for e, c := range events[s.Crossed](f.h) {
		if c.From == c.To {
			return byNode(e, "sent a %q message about payment %s from shard %s to the same shard", c.What, c.Payment, c.From).
				As(anomaly.ExtraMessages)
		}
	}
	order, times := f.faultFreeSteps()
	total, repeated := map[string]int{}, map[string][]step{}
	for _, x := range order {
		if total[x.what]++; times[x] > 1+j.repeats() {
			repeated[x.what] = append(repeated[x.what], x)
		}
	}
	for _, what := range sortedKeys(repeated) {
		if n, x := len(repeated[what]), repeated[what][0]; checker.BelowShare(total[what]-n, total[what], mostlyRate) {
			return history.Refuted(nil, "%d of %d %q messages were repeated while no fault was active; %s sent the "+
				"message for payment %s a total of %d times",
				n, total[what], what, x.from, x.payment, times[x]).As(anomaly.ExtraMessages)
		}
	}
	r := history.Passed("retries stayed within their limit for %d messages between shards in fault-free periods", len(order))
	return judging.Enough(r, len(order), 50, "protocol steps were taken while no fault was active")
}

// faultFreeSteps returns the steps of payments that ran before the first fault or after recovery, and how often each was
// taken. It ignores the time in which operators transfer leadership.
func (f *facts) faultFreeSteps() (order []step, times map[step]int) {
	times = map[step]int{}
	started := map[string]time.Duration{} // by payment
	firstFault, handedOver := f.firstFault(), f.handedOver()
	for i := range f.h.Events {
		var x step
		switch e := f.h.Events[i].Event.(type) {
		case s.Crossed:
			x = step{e.Payment, e.What, e.From, e.To}
		case s.Screened:
			x = step{e.Payment, "screening", e.Region, ""}
		default:
			continue
		}
		at := f.h.Events[i].At
		start, known := started[x.payment]
		if !known {
			start, started[x.payment] = at, at
		}
		early := startUp <= start && start <= firstFault-clientDeadline(f.tuning) && at < firstFault
		if (early || start >= f.h.Healed+judging.Recovery) && at < handedOver {
			if times[x]++; times[x] == 1 {
				order = append(order, x)
			}
		}
	}
	return order, times
}

// stableLeaders finds an election without a cause: a second one before the first fault, or one after recovery.
func (j *judge) stableLeaders(f *facts) (r history.Result, bad bool) {
	firstFault, handedOver := f.firstFault(), f.handedOver()
	led := map[string]bool{}
	for e, leads := range events[raftlog.Leads](f.h) {
		if e.At < firstFault {
			if first := j.layout.shard(leads.Group).voters[0]; led[leads.Group] || e.Node != string(first) {
				return byNode(e, "became the leader of shard %s before any fault; node %s should lead it from the start",
					leads.Group, first).
					As(anomaly.NeedlessElection), true
			}
			led[leads.Group] = true
		}
		if f.h.Healed+judging.Recovery <= e.At && e.At < handedOver {
			return byNode(e, "replaced the leader of shard %s, although the last fault ended at %s",
				leads.Group, judging.Seconds(f.h.Healed)).As(anomaly.NeedlessElection), true
		}
	}
	return r, false
}

// keptVotes finds a replica that lost its vote although no fault had damaged its disk.
func (j *judge) keptVotes(f *facts) (r history.Result, bad bool) {
	faults := judging.LosesData.Windows(f.h.Windows)
	for e, seats := range events[raftlog.Seats](f.h) {
		for _, id := range seats.Learners {
			if !slices.ContainsFunc(faults, func(w history.Window) bool {
				return w.Start <= e.At && (slices.Contains(w.Nodes, string(id)) || slices.Contains(w.Down, string(id)))
			}) {
				return byNode(e, "reported that node %s has no vote in %s, although its disk is intact", id, seats.Group).
					As(anomaly.LostVote), true
			}
		}
	}
	return r, false
}
