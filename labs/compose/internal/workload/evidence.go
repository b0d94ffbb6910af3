package workload

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs/internal/judging"
)

// This file chooses and describes the evidence of a violation. It changes no verdict.

// attributed wraps c so that the reason for a violation also names the node that answered and the fault at that time.
func (d definition) attributed(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		op := violating(h, r)
		if op == nil {
			return r
		}
		function, _ := d.call(op.In)
		r.Reason += fmt.Sprintf("; %s answered the %s (#%d) at %s", op.Node, function, op.Index, judging.Seconds(op.Return))
		r.Times = append(r.Times, op.Return)
		if fault := precedingFault(h, op.Return); fault != "" {
			r.Reason += ", " + fault
		}
		return r
	})
}

// precedingFault is like [nearestFault]. A fault that starts later cannot be a cause, so it is named only if no fault
// came earlier.
func precedingFault(h *history.History, at time.Duration) string {
	past := history.History{Windows: slices.DeleteFunc(faults(h), func(w history.Window) bool { return w.Start > at })}
	return cmp.Or(nearestFault(&past, at), nearestFault(h, at))
}

// violating returns the operation that revealed a violation: the one that the checker calls impossible, or else the
// last of the evidence to succeed. It returns nil if there is none.
func violating(h *history.History, r history.Result) (last *history.Op) {
	if r.Verdict != history.Fail {
		return nil
	}
	for _, i := range r.Ops {
		op := &h.Ops[i]
		switch {
		case op.Outcome != history.OK:
		case r.Offender != nil && *r.Offender == i:
			return op
		case last == nil || op.Return > last.Return:
			last = op
		}
	}
	return last
}

// earliest makes a linearizability checker prefer an early violation. The checker reports the first object that has a
// violation, but another object may have an earlier one.
func earliest(c checker.Checker) checker.Checker {
	const rounds = 8 // each round checks a part of the history again
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		for range rounds {
			op := violating(h, r)
			if op == nil || isPoll(op) { // an earlier poll may only have been too early
				break
			}
			prefix := *h
			prefix.Ops = closedPrefix(h.Ops[:op.Index+1])
			earlier := c.Check(&prefix)
			if earlier.Verdict != history.Fail {
				break
			}
			earlier.Evidence, earlier.Anomaly = r.Evidence, r.Anomaly // of the whole run
			r = earlier
		}
		return r
	})
}

// closedPrefix returns the longest proper prefix of ops whose successful operations all returned before the next
// operation started. No later operation can explain a result in that prefix.
func closedPrefix(ops []history.Op) []history.Op {
	var n int
	var returned time.Duration
	for i := range ops {
		if returned < ops[i].Call {
			n = i
		}
		if ops[i].Outcome == history.OK {
			returned = max(returned, ops[i].Return)
		}
	}
	return ops[:n]
}

// checkKV checks that a history of lin-kv is linearizable. If it is not, and a read missed an acknowledged write, the
// evidence is the first such read with the last write that it missed.
func checkKV(h *history.History) history.Result {
	c := checker.Linearizable[string]{Model: linear.KeyValue("null"), View: kvView, Pure: true, AtLeast: minimumSamples}
	r := c.Check(h)
	if r.Verdict != history.Fail {
		return r
	}
	stale, missed := firstStaleRead(h)
	if other := violating(h, r); stale == nil || other != nil && other.Return < stale.Return {
		return r
	}
	key, value := stale.In.(read).Key, stale.Out.(found).Value
	ops := []int{missed.Index, stale.Index}
	reason := fmt.Sprintf("key %d is not linearizable: read(%d) returned %s, but %s had acknowledged %s at %s, "+
		"before the read started", key, key, encode(value), missed.Node, kvCall(missed), judging.Seconds(missed.Return))
	ofKey := opsOfKey(h, key, stale.Return)
	if value != nil {
		shows := func(op history.Op) bool {
			return op.Before(missed) && op.Outcome == history.OK && slices.ContainsFunc(kvAccesses(&op),
				func(a access) bool { return a.write != "" && a.value == *value || slices.Contains(a.result, *value) })
		}
		i := slices.IndexFunc(ofKey, shows)
		if i < 0 {
			return r
		}
		ops = append(ops, ofKey[i].Index)
		reason += fmt.Sprintf("; %d is an older value, from %s", *value, judging.Seconds(ofKey[i].Return))
	}
	slices.Sort(ops)
	r.Offender, r.Keys, r.Times = &stale.Index, []string{fmt.Sprint(key)}, []time.Duration{missed.Return}
	r.Ops, r.Reason, r.Picture = ops, reason, c.Check(&history.History{Ops: ofKey}).Picture
	return r
}

// firstStaleRead finds the reads that missed an acknowledged write. It returns the one that completed first, and the
// last write that this read missed.
func firstStaleRead(h *history.History) (stale, missed *history.Op) {
	l := kvLedger(settings{}, h.Ops)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK || stale != nil && op.Return >= stale.Return {
			continue
		}
		for _, f := range l.inspect(op) {
			if len(f.missing) > 0 {
				stale = op
				missed = slices.MaxFunc(f.missing, func(a, b change) int { return cmp.Compare(a.op.Return, b.op.Return) }).op
			}
		}
	}
	return stale, missed
}

// opsOfKey returns the operations on a key, as they were known at a time.
func opsOfKey(h *history.History, key int64, at time.Duration) (ops []history.Op) {
	for _, op := range h.Ops {
		if a := kvAccesses(&op); len(a) == 0 || a[0].key != key || op.Call > at {
			continue
		}
		if op.Return > at && op.Outcome == history.OK {
			op.Outcome, op.Out = history.Unknown, nil
		}
		ops = append(ops, op)
	}
	return ops
}

// kvCall returns a write or a cas as a call: "write(3, 1)".
func kvCall(op *history.Op) string {
	if in, ok := op.In.(cas); ok {
		return fmt.Sprintf("cas(%d, %d, %d)", in.Key, in.Old, in.New)
	}
	return fmt.Sprintf("write(%d, %d)", op.In.(write).Key, op.In.(write).Value)
}
