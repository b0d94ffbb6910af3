package project

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// Bounds of the guarantees A1 (availability) and R1 (recovery). They leave room for several elections with the timeouts
// of the Raft paper.
const (
	failover       = 4 * time.Second
	servedPerMille = 900
)

// guarantees returns the stage's own guarantees, followed by the shared ones.
func (s Stage) guarantees() []labs.Guarantee {
	all := slices.Clone(s.Guarantees)
	for i := range all {
		all[i].Required = true // the grade depends on it, and an unfinished node is the likely cause of missing samples
	}
	if s.Available != nil || s.AvailableIn != nil {
		all = append(all, s.available())
	}
	all = append(all, s.wellFormed(), s.recovers())
	if len(s.Work) > 0 {
		all = append(all, featureGuarantee("F1", "does-the-work", s.Work))
	}
	if len(s.Topic) > 0 {
		all = append(all, featureGuarantee("F2", "shows-the-topic", s.Topic))
	}
	for i := range all {
		if all[i].Under == nil {
			all[i].Under = Tolerated
		}
	}
	return all
}

// violation returns why a reply other than an error breaks the protocol, or "".
func (s Stage) violation(in, out any) string {
	for _, e := range s.Protocol {
		if reflect.TypeOf(e.Request) != reflect.TypeOf(in) {
			continue
		}
		if !slices.ContainsFunc(e.Replies, func(r any) bool { return reflect.TypeOf(r) == reflect.TypeOf(out) }) {
			return fmt.Sprintf("the reply must have the type %s", typeName(e.Replies[0]))
		}
	}
	if s.Malformed == nil {
		return ""
	}
	return s.Malformed(in, out)
}

func typeName(body any) string {
	name, _ := wire.Must(body).Name(body)
	return name
}

// Text returns a message body as JSON, shortened for use in a sentence.
func Text(body any) string {
	text, err := wire.Must(body).Encode(body)
	if err != nil {
		return fmt.Sprintf("%+v", body)
	}
	return wire.Short(text)
}

func (s Stage) wellFormed() labs.Guarantee {
	return labs.Guarantee{
		ID: "M1", Name: "follows-protocol", Class: labs.ClassSafety,
		Statement: "Every reply is an error, or has the type and fields that its request requires.",
		Checker: checker.Func(func(h *history.History) history.Result {
			replies := 0
			for i := range h.Ops {
				op := &h.Ops[i]
				if _, isError := op.Out.(wire.Error); isError || op.Out == nil {
					continue
				}
				if why := s.violation(op.In, op.Out); why != "" {
					return history.Refuted([]int{op.Index}, "%s answered %s with %s: %s", op.Node, Text(op.In), Text(op.Out), why)
				}
				replies++
			}
			if replies == 0 {
				return judging.NoValidReply(h)
			}
			return history.Passed("%s matched the protocol", plural.Count(replies, "reply"))
		}),
	}
}

// served reports whether an operation succeeded, or was rejected as the protocol requires.
func (s Stage) served(op *history.Op) bool {
	return op.Outcome == history.OK || op.Outcome == history.Failed && s.Rejected != nil && s.Rejected(op.In, op.Out)
}

// servedIn returns a test for the operations of h that were served, and whose work was done.
func (s Stage) servedIn(h *history.History) func(*history.Op) bool {
	if s.Unearned == nil {
		return s.served
	}
	unearned := s.Unearned(h)
	return func(op *history.Op) bool { return s.served(op) && !unearned(op) }
}
