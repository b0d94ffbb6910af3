package rollout

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/designs/rollout"
	"faultlab/nodes/replicated"
)

// neverRefused fails if a generated request of type T is refused, although it is valid and went to the right kind of
// node. The availability checks count a refusal as an answer.
func neverRefused[T r.Ask | r.State | r.Compare](f *facts) history.Result {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, selected := op.In.(T)
		if no, refused := op.Out.(replicated.Refused); selected && refused && f.answerable(op) {
			return judging.WrongReply(op, "is valid, but was rejected with %q", no.Why)
		}
	}
	return history.Passed("no valid request was rejected")
}

func (f *facts) answerable(op *history.Op) bool {
	if op.ClientFault == nemesis.Manual { // a person may send any values
		return false
	}
	controls := slices.Contains(f.controllers, nodes.ID(op.Node))
	switch in := op.In.(type) {
	case r.Ask:
		return !controls
	case r.Compare:
		return controls && in.Version > len(r.Founding())
	}
	return true
}
