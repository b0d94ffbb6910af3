package workload

import (
	"maps"
	"slices"

	"faultlab/checker/history"
)

// This file has the part of the recovery guarantee that judges each function of the client. One function may stay broken
// while the other reads and writes succeed.

// functionOf returns the name of the client function that a request calls. A transaction that writes several keys counts
// as a function of its own, because it may need a coordinator.
func (d definition) functionOf(body any) string {
	if call, is := body.(modelCall); is {
		return call.F
	}
	name, _ := d.call(body)
	if t, is := body.(Txn); is {
		written := slices.DeleteFunc(slices.Clone(t.Steps), func(s step) bool { return s.action == stepRead })
		if slices.ContainsFunc(written, func(s step) bool { return s.key != written[0].key }) {
			return name + " with writes to several keys"
		}
	}
	return name
}

// works reports whether an operation shows that its function works. A refusal does, except that a resource must accept some
// token, some holder must extend its lock, and some lease must be alive. Under a Starlark model, a definite failure may be a correct answer.
func (d definition) works(op *history.Op) bool {
	switch op.In.(type) {
	case use, extend:
		return served(op)
	}
	if state, is := op.Out.(leaseState); is {
		return state.Alive
	}
	return answered(op) || d.polls && op.Outcome == history.Failed
}

// A functionHealth summarizes the calls of one function.
type functionHealth struct {
	worked   bool // before the last heal
	failures int  // since then, until it worked again
	back     bool // it has worked since the last heal
	calls    int
	last     *history.Op // of those failures
}

// functionHealths has the functionHealth of each function.
type functionHealths map[string]*functionHealth

// observe records a completed operation.
func (all functionHealths) observe(d definition, op *history.Op) {
	name := d.functionOf(op.In)
	if all[name] == nil {
		all[name] = &functionHealth{}
	}
	f := all[name]
	f.calls++
	switch healed := op.Phase == history.Recovery || isFinal(op); {
	case !healed:
		f.worked = f.worked || d.works(op)
	case d.works(op):
		f.back = true
	case !f.back:
		f.failures++
		f.last = op
	}
}

// awaited reports whether a function that once worked has only failed since the last heal.
func (all functionHealths) awaited() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(all)), func(f *functionHealth) bool {
		return f.worked && f.failures > 0 && !f.back
	})
}

// unavailableFunction returns the worst result among the functions that never worked, or that kept failing until
// s.RecoverWithin after the last heal.
func (d definition) unavailableFunction(s settings, h *history.History) (worst history.Result) {
	all := functionHealths{}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Out != maskedReply && op.Return < h.End {
			all.observe(d, op)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		f := all[name]
		never := !f.worked && !f.back && f.calls >= minimumSamples && f.failures > 0
		late := f.failures >= downAfter && f.last.Call > h.Healed+s.RecoverWithin
		if !never && !late {
			continue
		}
		matches := func(op *history.Op) bool { return op.Out != maskedReply && d.functionOf(op.In) == name }
		r := recovery{"call of " + name, matches, d.works, s.RecoverWithin, s.failsAfter()}.afterLastHeal(h)
		if r.Verdict > max(worst.Verdict, history.Pass) {
			worst = r
		}
	}
	return worst
}
