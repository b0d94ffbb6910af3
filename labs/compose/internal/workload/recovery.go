package workload

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// recovers returns the guarantee that the system serves requests when no fault is active. One node that serves them
// suffices, because replicas may reject writes, and a deposed primary may stay down.
func (d definition) recovers(s settings) labs.Guarantee {
	statement := fmt.Sprintf("The system serves reads and writes again within %s whenever no fault is active.",
		judging.Limit(s.RecoverWithin))
	g := guarantee("R1", "recovers", statement, checker.Func(func(h *history.History) history.Result {
		var all checker.All
		for of, noun := range []string{reads: "read", writes: "write"} {
			matches := func(op *history.Op) bool { return d.class(op.In) == class(of) }
			if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return matches(&op) }) {
				all = append(all, recovery{noun, matches, s.RecoverWithin})
			}
		}
		if len(all) == 0 {
			return history.Doubted("no request was sent")
		}
		return all.Check(h)
	}))
	g.Recovery = true
	return g
}

// giveUpAfter returns how long a system may serve no request after the last heal before it counts as failed. The result
// includes a margin for a busy machine, which slows the containers even when lab itself notices no stall.
func giveUpAfter(recoverWithin time.Duration) time.Duration {
	return recoverWithin + min(2*recoverWithin, time.Minute)
}

// A recovery checks that one class of request, such as reads or writes, is served again in time after faults.
type recovery struct {
	noun    string
	matches func(*history.Op) bool
	within  time.Duration
}

// Check judges the recovery after the last heal, and every other period without an active fault.
func (r recovery) Check(h *history.History) history.Result {
	last, earlier := r.afterLastHeal(h), r.betweenFaults(h)
	if earlier.Verdict > last.Verdict {
		return earlier
	}
	return last
}

// betweenFaults judges the longest outage during which no fault was active. A later fault may have cured it.
func (r recovery) betweenFaults(h *history.History) history.Result {
	var ops []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase != history.Final && op.Out != maskedReply && r.matches(op) {
			ops = append(ops, op)
		}
	}
	outage, length := checker.LongestOutage(ops, disturbances(h), served)
	if length <= r.within || !slices.ContainsFunc(ops, served) {
		return history.Passed("no outage without a fault exceeded the limit")
	}
	first, last := outage[0], outage[len(outage)-1]
	reason := fmt.Sprintf("no %s succeeded for %s from %s on (%s), although no fault was active", r.noun,
		judging.Seconds(length), judging.Seconds(first.Call), judging.Count(len(outage), "attempt"))
	cause := withOtherErrors(lastError(h, func(op *history.Op) bool { return op == last }), outage)
	switch {
	case length < giveUpAfter(r.within):
		return history.Doubted("%s%s; the limit is %s: raise recover_within if the system or this machine needs longer",
			reason, cause, judging.Limit(r.within))
	case running(h, first.Call, last.Call) < length:
		return history.Doubted("%s, but the machine was overloaded%s", reason, cause)
	}
	return history.Refuted([]int{first.Index, last.Index}, "%s%s", reason, cause)
}

// afterLastHeal fails only if the requests succeeded earlier, none succeeded after the last heal, and the machine was
// not overloaded. A late recovery is unknown, because a slow machine can cause it.
func (r recovery) afterLastHeal(h *history.History) history.Result {
	var first *history.Op // the first success after the last heal
	var failures []*history.Op
	worked, lastAttempt := false, time.Duration(0)
	var relapse time.Duration // how long requests had been failing when the recovery phase ended
	lastServed := h.Healed
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase == history.Recovery && r.matches(op) {
			if served(op) {
				lastServed = op.Return
			}
			relapse = op.Call - lastServed
		}
		switch healed := op.Phase == history.Recovery || op.Phase == history.Final; {
		case !r.matches(op):
		case !healed:
			worked = worked || served(op)
		case !served(op):
			failures, lastAttempt = append(failures, op), max(lastAttempt, op.Return)
		case first == nil || op.Return < first.Return:
			first = op
		}
	}
	limit := judging.Limit(r.within)
	if first != nil {
		took := first.Return - h.Healed
		if took > r.within {
			return history.Doubted("the first %s succeeded %s after the last heal, and the limit is %s; "+
				"raise recover_within if the system or this machine needs longer", r.noun, judging.Seconds(took), limit)
		}
		if first.Phase == history.Recovery && relapse > max(r.within/2, rejoinWithin) {
			return history.Doubted("a %s succeeded %s after the last heal, but none in the last %s of the recovery phase%s",
				r.noun, judging.Seconds(took), judging.Seconds(relapse), lastError(h, r.matches))
		}
		return history.Passed("a %s succeeded %s after the last heal", r.noun, judging.Seconds(took))
	}
	cause := withOtherErrors(lastError(h, r.matches), failures)
	reason := fmt.Sprintf("no %s succeeded in the %s after the last heal (%s)",
		r.noun, judging.Seconds(max(lastAttempt-h.Healed, 0)), judging.Count(len(failures), "attempt"))
	switch {
	case !worked:
		return history.Doubted("no %s succeeded in the whole run%s", r.noun, cause)
	case lastAttempt < h.Healed+giveUpAfter(r.within) || len(failures) < downAfter:
		return history.Doubted("%s; the check fails only after %s of attempts%s",
			reason, judging.Limit(giveUpAfter(r.within)), cause)
	case running(h, h.Healed, lastAttempt) < lastAttempt-h.Healed:
		return history.Doubted("%s, but the machine was overloaded%s", reason, cause)
	}
	var cited []int
	for _, op := range failures[len(failures)-downAfter:] {
		cited = append(cited, op.Index)
	}
	return history.Refuted(cited, "%s%s", reason, cause)
}

// withOtherErrors appends to cause the last error of each node in an outage, unless cause has that text already. Often
// only the leader's error explains the outage, and the last request went to a follower.
func withOtherErrors(cause string, outage []*history.Op) string {
	const maxAdded = 4 // the other nodes in a cluster of five
	seen, added := map[string]bool{}, 0
	for _, op := range slices.Backward(outage) {
		out, isError := op.Out.(wire.Error)
		if !isError || op.Out == maskedReply || seen[op.Node] {
			continue
		}
		seen[op.Node] = true
		if text := fmt.Sprintf("%.200q", out.Text); added < maxAdded && !strings.Contains(cause, text) {
			cause += fmt.Sprintf("; %s reported %s", op.Node, text)
			added++
		}
	}
	return cause
}

// lastError returns a clause about the last matching operation that did not succeed, or "" if all succeeded.
func lastError(h *history.History, matches func(*history.Op) bool) string {
	for i := range slices.Backward(h.Ops) {
		op := &h.Ops[i]
		if !matches(op) || served(op) || op.Out == maskedReply {
			continue
		}
		switch out := op.Out.(type) {
		case wire.Error:
			return fmt.Sprintf("; the last error, from %s, was %.200q", op.Node, out.Text)
		case refused:
			return fmt.Sprintf("; %s refused the last request", op.Node)
		}
		return fmt.Sprintf("; the last request, to %s, timed out", op.Node)
	}
	return ""
}
