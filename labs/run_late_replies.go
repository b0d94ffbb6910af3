package labs

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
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
		gatherBodies(e.h.Ops)
	}
	for index, late := range e.lateReplies {
		e.h.Ops[index].Late = late
	}
}

// gatherBodies replaces the requests and replies by shallow copies, which are allocated in order. The originals are
// scattered over the heap, so each of the checkers' many passes would miss the processor's cache at every operation.
func gatherBodies(ops []history.Op) {
	scratch := map[reflect.Type]reflect.Value{}
	clone := func(body any) any {
		v := reflect.ValueOf(body)
		if v.Kind() != reflect.Struct {
			return body
		}
		s, known := scratch[v.Type()]
		if !known {
			s = reflect.New(v.Type()).Elem()
			scratch[v.Type()] = s
		}
		s.Set(v)
		return s.Interface()
	}
	for i := range ops {
		ops[i].In, ops[i].Out = clone(ops[i].In), clone(ops[i].Out)
	}
}

// lateViolations returns the violations of safety guarantees, by id, that h would have had if its clients had waited
// for the late replies. A pipelining client may get no other replies, so its run is checked in any lab.
func (run *Run) lateViolations(lab Lab, h *history.History) map[string]history.Result {
	pipelined := func(op history.Op) bool { return op.ClientFault == nemesis.Pipeline }
	if !hasLateReplies(h) || !lab.Replies.CheckLate && !slices.ContainsFunc(h.Ops, pipelined) {
		return nil
	}
	late := lab.withLateReplies(h, false)
	found := map[string]history.Result{}
	for _, g := range run.guarantees(lab) {
		if !g.Safety() || g.IgnoresLateReplies || run.Options.focus.skips(g) {
			continue
		}
		if run.Options.whyUnjudgeable(g) != "" || g.Unexercised(run.Schedule) != "" {
			continue
		}
		r, _ := run.check(g, late)
		if !(Judged{g, r}).Failed() {
			continue
		}
		// A value may seem lost only because a late reply has replaced the one read that returned it.
		if again, _ := run.check(g, lab.withLateReplies(h, true)); (Judged{g, again}).Failed() {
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

// withLateReplies returns a copy of h in which each late reply is the result of its operation. An operation that then
// overlaps another of its client gets an identity of its own. With keepReads, a successful read stays beside its late
// version, which changes the indexes.
func (lab Lab) withLateReplies(h *history.History, keepReads bool) *history.History {
	view := *h
	view.Brief, view.Confirm = true, nil
	view.Ops = make([]history.Op, 0, len(h.Ops))
	add := func(op history.Op) {
		op.Index = len(view.Ops)
		view.Ops = append(view.Ops, op)
	}
	for i, op := range h.Ops {
		if op.Late == nil {
			add(op)
			continue
		}
		kept := keepReads && op.Outcome == history.OK && lab.Writes != nil && !lab.Writes(&h.Ops[i])
		if kept {
			add(op)
		}
		if kept || op.Outcome != history.Unknown && op.Late.At > op.Return {
			op.Client = fmt.Sprintf("%s.late%d", op.Client, op.Index)
		}
		op.Node, op.Out, op.Outcome = op.Late.Node, op.Late.Out, lab.classify(op.In, op.Late.Out)
		op.Return = max(op.Return, op.Late.At)
		op.Late = &history.LateReply{} // see judging.Unreceived
		add(op)
	}
	return &view
}
