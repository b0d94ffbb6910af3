package workload

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// recovers returns the guarantee that the system serves requests when no fault is active. One node that serves a class
// of request suffices, because replicas may reject writes. See also [settings.sharers].
func (d definition) recovers(s settings) labs.Guarantee {
	statement := fmt.Sprintf("The system serves reads and writes again within %s whenever no fault is active, "+
		"and no service keeps exiting or stays down under its restart policy.",
		judging.Limit(s.RecoverWithin))
	g := guarantee("R1", "recovers", statement, checker.Func(func(h *history.History) history.Result {
		var all checker.All
		for of, noun := range []string{reads: "read", writes: "write"} {
			matches := func(op *history.Op) bool { return d.class(op.In) == class(of) }
			if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return matches(&op) }) {
				all = append(all, recovery{noun, matches, served, s.RecoverWithin, s.failsAfter()})
			}
		}
		if len(all) == 0 {
			return history.Doubted("no request was sent")
		}
		counted := ""
		for _, w := range repairs(h) {
			h = new(*h)
			h.Healed, counted = w.End, " (counted from the end of the repair)"
		}
		result := all.Check(h)
		if result.Verdict != history.Fail {
			parts := []history.Result{d.unavailableKey(s, h), d.unavailableFunction(s, h), s.readOnlyKey(h), checkRelease(h)}
			for _, part := range parts {
				if part.Verdict > result.Verdict {
					result = part
				}
			}
		}
		result.Reason += counted
		result = s.withExits(h, result)
		if silent := s.silentSharer(h); silent.Verdict > result.Verdict {
			return silent
		}
		return result
	}))
	g.Recovery = true
	return g
}

// unavailableKey judges the recovery of each part of the data whose read all nodes failed after s.RecoverWithin, while
// other requests succeeded.
func (d definition) unavailableKey(s settings, h *history.History) (worst history.Result) {
	if lostNodes(h) {
		return history.Result{}
	}
	failedAt := map[string]map[string]bool{} // by request, then by node
	for i := range h.Ops {
		op := &h.Ops[i]
		overdue := isFinal(op) && op.Call >= h.Healed+s.RecoverWithin && op.Return < h.End
		if !overdue || op.Outcome == history.OK || isState(op) || d.class(op.In) != reads {
			continue
		}
		function, args := d.request(op.In)
		request := function + " " + string(args)
		if failedAt[request] == nil {
			failedAt[request] = map[string]bool{}
		}
		repeated := failedAt[request][op.Node]
		failedAt[request][op.Node] = true
		if repeated || len(failedAt[request]) != len(s.Nodes) {
			continue
		}
		same := func(other *history.Op) bool { return reflect.DeepEqual(other.In, op.In) }
		since := h.Ops[slices.IndexFunc(h.Ops, func(o history.Op) bool { return o.Call >= h.Healed && same(&o) })].Call
		servedMeanwhile := func(o history.Op) bool { return o.Return > since && served(&o) && !isState(&o) }
		r := recovery{request, same, served, s.RecoverWithin, s.failsAfter()}.afterLastHeal(h)
		succeeded := func(o history.Op) bool { return o.Call >= since && same(&o) && served(&o) }
		if since > h.Healed+s.RecoverWithin && slices.ContainsFunc(h.Ops, succeeded) && r.Verdict != history.Fail {
			continue // no client requested the key in time, so it may have recovered in time
		}
		if r.Verdict > max(worst.Verdict, history.Pass) && slices.ContainsFunc(h.Ops, servedMeanwhile) {
			worst = r
		}
	}
	return worst
}

// lostNodes reports whether a fault has removed nodes permanently. They may have had the only copy of some keys.
func lostNodes(h *history.History) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return len(w.Permanent) > 0 })
}

// giveUpAfter returns how long lab waits for a system that serves no request after the last heal. The result includes a
// margin for a busy machine, which slows the containers even when lab itself notices no stall.
func giveUpAfter(recoverWithin time.Duration) time.Duration {
	return recoverWithin + min(2*recoverWithin, time.Minute)
}

// failsAfter returns the length of an outage without a fault that is a failure. The simulator needs no margin for a busy
// machine. It allows one timeout, because a client that waits for a lost request cannot see a recovery.
func (s settings) failsAfter() time.Duration {
	if s.Simulated {
		return min(s.RecoverWithin+s.Timeout, giveUpAfter(s.RecoverWithin))
	}
	return giveUpAfter(s.RecoverWithin)
}

const raiseRecoverWithin = "raise recover_within if the system or this machine needs longer"

// A recovery checks that one class of request, such as reads or writes, is served again in time after faults.
type recovery struct {
	noun       string
	matches    func(*history.Op) bool
	works      func(*history.Op) bool // afterLastHeal takes such an operation for a success
	within     time.Duration
	failsAfter time.Duration // a shorter outage that exceeds within is unknown
}

// Check judges the recovery after the last heal, and every other period without an active fault.
func (r recovery) Check(h *history.History) history.Result {
	last, earlier := r.afterLastHeal(h), r.betweenFaults(h)
	if slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Backoff > 0 && w.End+w.Backoff >= h.Healed }) {
		last.Reason += " (counted from the end of the back-off that a long outage allows)"
	}
	if earlier.Verdict > last.Verdict {
		return earlier
	}
	if last.Verdict == history.Fail {
		return last.Or(earlier)
	}
	return last
}

// betweenFaults judges the outages during which no fault was active. A later fault may have cured them.
func (r recovery) betweenFaults(h *history.History) history.Result {
	var ops []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase != history.Final && op.Out != maskedReply && r.matches(op) {
			ops = append(ops, op)
		}
	}
	result := history.Passed("no outage without a fault exceeded the limit")
	if !slices.ContainsFunc(ops, served) {
		return result
	}
	for outage, length := range soften.Outages(ops, r.within, func(ops []*history.Op) ([]*history.Op, time.Duration) {
		return checker.LongestOutage(ops, disturbances(h), served)
	}) {
		first, last := outage[0], outage[len(outage)-1]
		reason := fmt.Sprintf("no %s succeeded for %s from %s on (%s), although no fault was active", r.noun,
			judging.Seconds(length), judging.Seconds(first.Call), plural.Count(len(outage), "attempt"))
		if length < r.failsAfter {
			return result.Or(history.Doubted("%s; the limit is %s: %s%s",
				reason, judging.Limit(r.within), raiseRecoverWithin, errorsOf(outage)))
		}
		result = result.Or(history.Refuted([]int{first.Index, last.Index}, "%s%s", reason, errorsOf(outage)).
			Late(first.Call, last.Call, length-r.within))
	}
	return result
}

// afterLastHeal fails only if the requests succeeded earlier, and kept failing from the last heal until r.failsAfter.
func (r recovery) afterLastHeal(h *history.History) history.Result {
	var first *history.Op // the first success after the last heal
	var failures []*history.Op
	worked, lastAttempt := false, time.Duration(0)
	var relapse time.Duration // how long requests had been failing when the recovery phase ended
	lastServed := h.Healed
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase == history.Recovery && op.Return >= h.Healed && r.matches(op) {
			if r.works(op) {
				lastServed = op.Return
			}
			relapse = op.Call - lastServed
		}
		switch healed := op.Phase == history.Recovery && op.Return >= h.Healed || op.Phase == history.Final; {
		case !r.matches(op):
		case !healed:
			worked = worked || r.works(op)
		case !r.works(op):
			failures, lastAttempt = append(failures, op), max(lastAttempt, op.Return)
		case first == nil || op.Return < first.Return:
			first = op
		}
	}
	limit := judging.Limit(r.within)
	if first != nil {
		took := first.Return - h.Healed
		if took > r.within {
			reason := fmt.Sprintf("the first %s succeeded %s after the last heal, and the limit is %s",
				r.noun, judging.Seconds(took), limit)
			before := slices.DeleteFunc(failures, func(op *history.Op) bool { return op.Return > first.Return })
			deadline := h.Healed + r.within
			spans := len(before) >= downAfter && before[0].Call < deadline && deadline < before[len(before)-1].Call
			if !worked || !spans || took <= r.failsAfter {
				return history.Doubted("%s; %s", reason, raiseRecoverWithin)
			}
			return history.Refuted([]int{before[len(before)-1].Index, first.Index}, "%s%s", reason, errorsOf(before)).
				Late(h.Healed, first.Return, took-r.within)
		}
		if first.Phase == history.Recovery && relapse > max(r.within/2, rejoinWithin) {
			relapsed := func(op *history.Op) bool {
				return r.matches(op) && op.Phase == history.Recovery && op.Return > lastServed
			}
			return history.Doubted("a %s succeeded %s after the last heal, but none in the last %s of the recovery phase%s",
				r.noun, judging.Seconds(took), judging.Seconds(relapse), commonErrors(h, relapsed))
		}
		return history.Passed("a %s succeeded %s after the last heal", r.noun, judging.Seconds(took))
	}
	cause := errorsOf(failures)
	reason := fmt.Sprintf("no %s succeeded in the %s after the last heal (%s)",
		r.noun, judging.Seconds(max(lastAttempt-h.Healed, 0)), plural.Count(len(failures), "attempt"))
	switch {
	case !worked:
		return history.Doubted("no %s succeeded in the whole run%s", r.noun, commonErrors(h, r.matches))
	case lastAttempt < h.Healed+r.failsAfter || len(failures) < downAfter:
		return history.Doubted("%s; the check fails only after %s of attempts%s",
			reason, judging.Limit(r.failsAfter), cause)
	}
	var cited []int
	for _, op := range failures[len(failures)-downAfter:] {
		cited = append(cited, op.Index)
	}
	return history.Refuted(cited, "%s%s", reason, cause).Late(h.Healed, lastAttempt, lastAttempt-h.Healed-r.within)
}

// commonErrors returns a clause about the errors of the matching operations that did not succeed. The clause is empty if
// all of them succeeded.
func commonErrors(h *history.History, matches func(*history.Op) bool) history.Phrase {
	var failures []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; matches(op) && !served(op) {
			failures = append(failures, op)
		}
	}
	return errorsOf(failures)
}

// errorsOf returns a clause about the errors of operations that did not succeed, without the masked operations.
func errorsOf(failures []*history.Op) history.Phrase {
	masked := func(op *history.Op) bool { return op.Out == maskedReply }
	return errorcount.Clause(slices.DeleteFunc(slices.Clone(failures), masked))
}
