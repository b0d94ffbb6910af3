package multimaster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// These constants limit how long a range may have no owner while it moves.
const (
	movedWithin = 200 * time.Millisecond // within a region, which takes 2 ms
	movedFar    = 500 * time.Millisecond // between groups in all regions, which takes 100 ms
)

// ordered judges the part of O17 that is about admin requests.
func (j *judge) ordered(h *history.History) history.Result {
	pending := map[string]*history.Op{} // the first attempt of each request that has not completed
	recovered := h.Healed + judging.Recovery
	done := history.Samples{What: "admin requests completed after the last fault", Minimum: 1}
	found := j.adminReplies(h).Or(j.slowMoves(h))
	for i := range h.Ops {
		op := &h.Ops[i]
		_, fence := op.In.(mm.Fence)
		ok := op.Outcome == history.OK
		overdue := !ok && op.Phase == history.Recovery && op.Call > recovered && op.Return < h.End
		switch {
		case fence && overdue:
			found = found.Or(history.Refuted([]int{i}, "%s was not granted, although no fault was active", describe(op)).
				As(anomaly.Unfinished).
				Late(op.Call, op.Return, (op.Return-op.Call)/2))
			continue
		case !byOperator(op), impossible(op.In) && !ok:
			continue
		case impossible(op.In):
			return history.Refuted([]int{i}, "%s should have been rejected for an unknown group, an impossible step or an "+
				"outdated or reused sequence number, but node %s acknowledged it", describe(op), op.Node).
				As(anomaly.InvalidAccepted)
		}
		if no, refused := op.Out.(replicated.Refused); refused && !concernsGroup(op.In) {
			return history.Refuted([]int{i}, "%s is valid, but node %s refused it: %s", describe(op), op.Node, no.Why).
				As(anomaly.FalseRejection)
		}
		name := fmt.Sprintf("%T %+v", op.In, op.In)
		if pending[name] == nil {
			pending[name] = op
		}
		first := pending[name]
		switch no, _ := op.Out.(mm.NotYet); {
		case ok:
			delete(pending, name)
			done.Add(h, op.Call)
			if why := j.uncompacted(h, op); why != "" {
				return history.Refuted([]int{i}, "%s was acknowledged, but %s", describe(op), why).As(anomaly.NoEffect)
			}
		case strings.HasPrefix(no.Why, raftlog.ErrorPrefix):
			return history.Refuted([]int{i}, "%s failed with the error %q, although no fault was active",
				describe(op), no.Why).
				As(anomaly.FalseRejection)
		case op.Return-max(first.Call, recovered) >= j.admin:
			found = found.Or(history.Refuted([]int{first.Index, i}, "%s was retried for %s and did not complete, although no fault was active",
				describe(first), judging.Seconds(op.Return-first.Call)).As(anomaly.Unfinished).
				Late(first.Call, op.Return, op.Return-max(first.Call, recovered)-j.admin))
		}
	}
	return found.Or(history.Passed("%s completed after the last fault", plural.Count(done.Count, "admin request"))).Sampled(done)
}

// slowMoves returns a violation for each range that had no owner for too long after the last fault.
func (j *judge) slowMoves(h *history.History) (found history.Result) {
	o := j.homes(h)
	for _, t := range o.list {
		within := movedWithin
		if j.layout.Find(t.rng).Region == "" {
			within = movedFar
		}
		if t.group != "" || t.at < h.Healed+j.settle {
			continue
		}
		if adopted := min(o.adopted(t), h.End); adopted > t.at+within {
			found = found.Or(history.Refuted(nil, "range %s stopped serving for a move at %s and still had no owner %s later, "+
				"although no fault was active", t.rng, judging.Seconds(t.at), judging.Seconds(within)).
				As(anomaly.Unfinished).
				Late(t.at, adopted, adopted-t.at-within))
		}
	}
	return found
}

// uncompacted returns a clause if a node's next digest contradicts an acknowledged compaction, and "" otherwise.
func (j *judge) uncompacted(h *history.History, op *history.Op) string {
	in, compacts := op.In.(mm.Compact)
	if !compacts {
		return ""
	}
	// The node keeps a tail that is shorter than a snapshot interval, and the entries that arrive until its next digest.
	const inFlight = 100
	limit := j.snapshotEntries + int(digestInterval(h)) + inFlight
	for _, e := range h.Events[len(until(h, op.Return).Events):] {
		if d, is := e.Event.(mm.Digest); is && e.Node == op.Node && d.Group == in.Group {
			if d.Kept > limit {
				return fmt.Sprintf("node %s still kept %d log entries; the limit is %d", op.Node, d.Kept, limit)
			}
			break
		}
	}
	return ""
}

// until returns a history that holds only the events up to the given time.
func until(h *history.History, at time.Duration) *history.History {
	n, _ := slices.BinarySearchFunc(h.Events, at+1, func(e history.Event, at time.Duration) int { return int(e.At - at) })
	return &history.History{Events: h.Events[:n]}
}

// ownerless describes the ranges that were sealed well before the end of a run, and whose move never finished.
func (j *judge) ownerless(h *history.History) (list []string) {
	o := j.homes(h)
	released := map[mm.Released]bool{}
	for i := range h.Events {
		if r, is := h.Events[i].Event.(mm.Released); is {
			released[r] = true
		}
	}
	for _, t := range o.list {
		if t.group != "" || t.at >= h.End-j.admin {
			continue
		}
		last := o.under(t.from, history.Endless)
		// A range that was sealed again may have come back before its old owner released it.
		again := slices.ContainsFunc(o.list, func(u tenure) bool { return u.group == "" && u.rng == t.rng && u.epoch > t.epoch })
		switch {
		case last.group == "" && last.rng == t.rng && last.epoch == t.epoch:
			list = append(list, fmt.Sprintf("range %s had no owner", t.rng))
		case !again && !released[mm.Released{Range: t.rng, Epoch: t.epoch}]:
			list = append(list, fmt.Sprintf("the old owner of range %s had not released it", t.rng))
		}
	}
	return list
}

// resubmitted judges the part of O7 that is about the operator's retry after a split and a move, and about its transaction
// with a stale session number. It also judges the transactions that reuse a number.
func resubmitted(h *history.History) history.Result {
	committed := map[uint64]bool{}
	attempts := map[uint64][]int{} // the first operation with each number, and the latest
	var stale []int                // the latest transaction with a used session number
	retries := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if t, is := op.In.(mm.Txn); is && isStale(t) {
			stale = []int{i}
		}
		if isReuse(op.In) && op.Outcome == history.OK {
			return history.Refuted([]int{i}, "%s reuses the sequence number of a committed transaction with other steps, "+
				"but was acknowledged", describe(op)).As(anomaly.InvalidAccepted)
		}
		for k, seen := range results(op) {
			if s := steps(op)[k]; s.F == mm.Read && kindOf(s.Key) == memoryKind && seen.Int == staleValue {
				return history.Refuted(append(stale, i), "%s read the value %d, which was written by a transaction that should "+
					"have been rejected for its outdated sequence number",
					describe(op), staleValue).As(anomaly.InvalidAccepted)
			}
		}
		t, is := op.In.(mm.Txn)
		if !is || t.Session != operatorSession || len(t.Ops) != 1 || t.Ops[0].F != mm.CAS {
			continue
		}
		earlier := attempts[t.Number]
		attempts[t.Number] = append(earlier[:min(1, len(earlier))], i)
		switch no, _ := op.Out.(mm.TxnAborted); {
		case op.Outcome == history.Failed:
			return history.Refuted(attempts[t.Number], "%s was aborted with the reason %q. Only an earlier attempt of the same transaction "+
				"can have changed that key, so the retry was executed again", describe(op), no.Reason).
				As(anomaly.AppliedTwice)
		case op.Outcome == history.OK && committed[t.Number]:
			retries++
		case op.Outcome == history.OK:
			committed[t.Number] = true
		}
	}
	return history.Passed("%s of a transaction got the original reply, although the key range had been split and moved",
		plural.Count(retries, "retry"))
}
