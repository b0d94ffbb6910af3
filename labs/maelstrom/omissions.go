package maelstrom

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
)

// A reply may omit its payload when that is empty, so a single reply without one violates no rule. But a node that omits
// or misnames the field in every reply seems to have lost all data. This file gives such a failure its true reason.

// A payload is the field of a reply in which a node returns its data.
type payload struct {
	reply, field string
	absent       func(out any) bool
}

// payloadOf returns the reply field that the guarantee g depends on. ok is false if omitting the field cannot be
// mistaken for data loss.
func (p plan) payloadOf(g labs.Guarantee) (field payload, ok bool) {
	switch {
	case p.name == "broadcast":
		return payload{"read_ok", "messages", func(out any) bool { return out.(ReadOK).Messages == "" }}, true
	case p.name == "g-set", p.name == "lin-kv":
		return payload{"read_ok", "value", func(out any) bool { return out.(ReadOK).Value == "" }}, true
	case p.name == "kafka" && g.ID != "K2": // without committed offsets, K2 is unknown
		return payload{"poll_ok", "msgs", func(out any) bool { return out.(PollOK).Msgs == nil }}, true
	}
	return payload{}, false
}

// namingOmissions wraps the guarantees without changing their verdicts. If a guarantee fails and no reply has the data
// field that it depends on, the failure reason names the missing field.
func (p plan) namingOmissions(guarantees []labs.Guarantee) []labs.Guarantee {
	all := slices.Clone(guarantees)
	for i, g := range guarantees {
		if field, ok := p.payloadOf(g); ok {
			all[i].Checker = derived.Checker{From: g.Checker, Func: func(h *history.History) history.Result {
				r := g.Checker.Check(h)
				if r.Verdict != history.Fail {
					return r
				}
				if op := field.neverSent(h); op != nil {
					return history.Refuted([]int{op.Index}, "%s broke the protocol: no %s has the field %q; the last such request was %s, and the reply was %s",
						op.Node, field.reply, field.field, text(op.In), text(op.Out)).As("protocol")
				}
				return r
			}}
		}
	}
	return all
}

// neverSent checks whether the field f is missing from every reply of the type that should carry it. If so, it returns
// the last operation with such a reply. Otherwise it returns nil.
func (f payload) neverSent(h *history.History) (last *history.Op) {
	for i := range h.Ops {
		if op := &h.Ops[i]; nameOf(op.Out) == f.reply {
			if !f.absent(op.Out) {
				return nil
			}
			last = op
		}
	}
	return last
}
