package labs

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// This file records the replies that clients no longer wait for, and has them checked.

// call sends the client's current request to a node. done gets the reply or the timeout, unless the client has crashed
// or taken another node's reply by then.
func (c *client) call(to nodes.ID, wait time.Duration, done func(reply any, ok bool)) {
	e, index := c.e, c.index
	repeated := c.tries > 1 || c.duplicating > 0 || e.cluster.Now()+wait < c.deadline
	late := func(reply any) { e.noteLateReply(index, to, reply, repeated) }
	if l, ok := e.cluster.(lateListener); ok {
		l.OnLateReply(late)
		defer l.OnLateReply(nil)
	}
	e.cluster.Call(c.Member, to, c.request.Body, wait, func(reply any, ok bool) {
		if c.busy && c.index == index {
			done(reply, ok)
		} else if ok {
			late(reply)
		}
	})
}

// noteLateReply keeps the first late reply to an operation that has a definite outcome and differs from the operation's
// own reply. The history gets it at the end of the run, because other goroutines may read finished operations until then.
func (e *engine) noteLateReply(index int, from nodes.ID, reply any, repeated bool) {
	op := &e.h.Ops[index]
	definite := e.lab.outcome(op.In, reply, repeated) != history.Unknown
	if definite && e.lateReplies[index] == nil && !reflect.DeepEqual(reply, op.Out) {
		e.lateReplies[index] = &history.LateReply{Node: string(from), Out: reply, At: e.cluster.Now()}
	}
}

// recordLateReplies adds the late replies to a copy of the history's operations.
func (e *engine) recordLateReplies() {
	if len(e.lateReplies) > 0 {
		e.h.Ops = slices.Clone(e.h.Ops)
	}
	for index, late := range e.lateReplies {
		e.h.Ops[index].Late = late
	}
}

// lateViolations returns the violations of safety guarantees, by id, that h would have had if its clients had waited
// for the late replies.
func (run *Run) lateViolations(lab Lab, h *history.History) map[string]history.Result {
	if !lab.ChecksLateReplies {
		return nil
	}
	if h = lab.withLateReplies(h); h == nil {
		return nil
	}
	h.Brief, h.Confirm = true, nil
	found := map[string]history.Result{}
	for _, g := range run.guarantees(lab) {
		if !g.Safety() || g.IgnoresLateReplies || run.Options.focus.skips(g) {
			continue
		}
		if run.Options.whyUnjudgeable(g) != "" || g.Unexercised(run.Schedule) != "" {
			continue
		}
		if r, _ := run.check(g, h); r.Verdict == history.Fail || r.Doubt {
			r.Reason += "; this counts replies that came after a timeout (late_out in history.jsonl)"
			r.Brief = false // checking the recorded history again would lose the violation
			found[g.ID] = r
		}
	}
	return found
}

func hasLateReplies(h *history.History) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Late != nil })
}

// withLateReplies returns a copy of h in which each late reply is the result of its operation, or nil if h has none.
// An operation that then overlaps its client's next one gets an identity of its own.
func (lab Lab) withLateReplies(h *history.History) *history.History {
	if !hasLateReplies(h) {
		return nil
	}
	h = new(*h)
	h.Ops = slices.Clone(h.Ops)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Late == nil {
			continue
		}
		if op.Outcome != history.Unknown && op.Late.At > op.Return {
			op.Client = fmt.Sprintf("%s.late%d", op.Client, op.Index)
		}
		op.Node, op.Out, op.Outcome = op.Late.Node, op.Late.Out, lab.classify(op.In, op.Late.Out)
		op.Return = max(op.Return, op.Late.At)
		op.Late = &history.LateReply{} // see judging.Unreceived
	}
	return h
}
