package workload

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file adds the guarantees of Config.EveryNode to a workload.

// localState is a request for one node's own state.
type localState struct{}

// stateAt is the reply to localState.
type stateAt struct {
	Position int64  `json:"position"`
	Digest   string `json:"digest"`
}

// Applied returns the position, for the cue "caught-up".
func (s stateAt) Applied() int64 { return s.Position }

const stateFunction = "state"

// asksState reports whether the nodes are compared by the client function "state".
func (s settings) asksState() bool { return s.EveryNode && s.defines(stateFunction) }

func isState(op *history.Op) bool { return op.In == localState{} }

// OnEveryNode extends the workload with the optional client function "state", and with the guarantees R2 (all-recover)
// and A1 (replicas-agree).
func (w Workload) OnEveryNode() Workload {
	inner, d := w, w.definition
	w.Functions = append(slices.Clip(w.Functions), Function{Name: stateFunction, Optional: true,
		About: "Return [position, digest] of the node's own state, without asking other nodes."})
	w.Bodies = append(slices.Clip(w.Bodies), localState{}, stateAt{})
	w.Validate = func(c Config) error { return errors.Join(inner.Validate(c), inner.CanSurvey(c)) }
	w.New = func(c Config, r *rand.Rand) labs.Workload { return newSurveyor(newDriver(*d, d.settings(c), r)) }
	w.Request = func(body any) (string, json.RawMessage) {
		if body == (localState{}) {
			return stateFunction, json.RawMessage("{}")
		}
		return inner.Request(body)
	}
	w.Reply = func(body any, value json.RawMessage) (any, error) {
		if body == (localState{}) {
			return parseState(value)
		}
		return inner.Reply(body, value)
	}
	w.Complete = func(lab *labs.Lab, c Config) {
		inner.Complete(lab, c)
		d.completeEveryNode(lab, d.settings(c))
	}
	return w
}

// CanSurvey returns an error if [Workload.OnEveryNode] cannot work with the workload or the system.
func (w Workload) CanSurvey(c Config) error {
	switch d := w.definition; {
	case d.probe == nil || d.ledger == nil:
		return fmt.Errorf("every_node needs a workload that reads all its data back at the end, and %s does not", d.name)
	case len(c.Nodes) < 2:
		return errors.New("every_node needs at least two nodes")
	}
	return nil
}

// parseState accepts [position, digest] and {"position": ..., "digest": ...}. The digest is any value. A long one is
// replaced by its hash, so a client may return the whole state.
func parseState(raw json.RawMessage) (any, error) {
	const maxDigest = 64 // bytes
	var pair []any
	switch v := decode(raw).(type) {
	case []any:
		pair = v
	case map[string]any:
		if digest, ok := v["digest"]; ok {
			pair = []any{v["position"], digest}
		}
	}
	if len(pair) == 2 {
		if position, ok := integer(pair[0]); ok {
			digest, isText := pair[1].(string)
			if !isText {
				digest = encode(pair[1])
			}
			if len(digest) > maxDigest {
				digest = fmt.Sprintf("sha256:%.12x", sha256.Sum256([]byte(digest)))
			}
			return stateAt{position, digest}, nil
		}
	}
	return nil, fmt.Errorf("state returned %s, but it must return [position, digest] with an integer position",
		abbreviate(string(raw)))
}

func (d definition) completeEveryNode(lab *labs.Lab, s settings) {
	asCall, demanded, impact := lab.Display.AsCall, lab.Internal.Demanded, lab.Internal.Impact
	masked := &labs.Facts[*history.History]{Of: func(h *history.History) *history.History { return maskStates(h, d.probe(s)) }}
	surveys := &labs.Facts[*verdicts]{Of: func(h *history.History) *verdicts { return newVerdicts(d, s, h) }}

	lab.Display.AsCall = func(op *history.Op) (string, json.RawMessage, json.RawMessage) {
		if !isState(op) {
			return asCall(op)
		}
		var value json.RawMessage
		if out, ok := op.Out.(stateAt); ok {
			value = json.RawMessage(encode([]any{out.Position, out.Digest}))
		}
		return stateFunction, json.RawMessage("{}"), value
	}
	lab.Internal.Impact = func(h *history.History) labs.Impact { return impact(masked.In(h)) }
	lab.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		all := demanded(t, demands)
		for i, g := range all {
			all[i].Checker = checker.Func(func(h *history.History) history.Result { return g.Checker.Check(masked.In(h)) })
		}
		all = append(all,
			liveness("R2", "all-recover", fmt.Sprintf("After the last fault is healed, every node serves requests again. "+
				"Every node catches up within %s of the end of the workload.", judging.Limit(s.RecoverWithin)), surveys.Judge((*verdicts).liveness)),
			liveness("A1", "replicas-agree", "Nodes at the same position, such as an applied index, have the same state. "+
				"All nodes end the run in the same state.",
				surveys.Judge((*verdicts).agreement)))
		if s.Backends > 1 && !s.asksState() { // earlier editions did not repeat the reads of a possible proxy
			all[len(all)-1].Since = convergenceSince
		}
		return all
	}
}

// maskedReply is the reply of an operation that maskStates has replaced.
var maskedReply = wire.Error{Code: wire.Abort, Text: "not an operation of the workload"}

// maskStates returns the history for the workload's own checkers, which do not know [localState] requests. Each such
// request is replaced by a failed read in the warm-up phase. A checker that uses such reads must skip those with
// [maskedReply]. The other operations keep their indexes.
func maskStates(h *history.History, read any) *history.History {
	masked := *h
	masked.Ops = slices.Clone(h.Ops)
	for i := range masked.Ops {
		if op := &masked.Ops[i]; isState(op) {
			op.In, op.Out, op.Outcome, op.Phase = read, maskedReply, history.Failed, history.WarmUp
		}
	}
	return &masked
}
