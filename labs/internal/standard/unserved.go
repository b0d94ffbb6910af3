package standard

import (
	"fmt"
	"reflect"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/replicated"
)

// EachTypeServed returns a function for labs.Lab.Gaps.Untested. It keeps a run from passing if the system refused or ignored
// all valid requests of one type, because the guarantees about that type then hold vacuously. exempt selects the
// operations that need not succeed, such as invalid requests.
//
// A third-party node may implement a part of a design in a grade, or if --check selects guarantees only by id.
func EachTypeServed(exempt func(*labs.Run, *history.Op) bool) func(*labs.Run) string {
	return func(run *labs.Run) string {
		selective := run.Options.Graded || run.Options.Tier(labs.Guarantee{}) == labs.TierAdvisory
		if run.Verdict == history.Fail || run.Traits().Foreign && selective {
			return ""
		}
		h := run.History
		faultFree := judging.FaultFree{Of: judging.Harmful, Grace: judging.Failover(run.Topology)}
		unexplained := func(op *history.Op) bool {
			return judging.Refused(op) && !judging.Transient(op) || faultFree.During(h, op) && op.Return < h.End
		}
		for _, ops := range judging.UnservedTypes(h, 0) {
			ops = slices.DeleteFunc(ops, func(op *history.Op) bool { return exempt(run, op) })
			if slices.ContainsFunc(ops, func(op *history.Op) bool { return unexplained(op) && !underWay(op, ops) }) {
				return fmt.Sprintf("no %q request succeeded (%d sent)%s", judging.RequestType(ops[0]), len(ops), errorcount.Clause(ops))
			}
		}
		return ""
	}
}

// underWay reports whether op is the first of ops with its request, and got the reply "not_yet". An operation of several
// steps can succeed only when its request is repeated.
func underWay(op *history.Op, ops []*history.Op) bool {
	_, notYet := op.Out.(replicated.NotYet)
	repeats := func(earlier *history.Op) bool {
		return earlier.Index < op.Index && reflect.DeepEqual(earlier.In, op.In)
	}
	return notYet && !slices.ContainsFunc(ops, repeats)
}
