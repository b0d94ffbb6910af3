package checker

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
)

// errorsOf returns a clause about the commonest errors of the operations that were not served, for the end of a reason.
// The clause is empty if no reply is an error, because the reason already says that the operations were not served.
func errorsOf(ops []*history.Op, served func(*history.Op) bool) history.Phrase {
	failures := slices.DeleteFunc(slices.Clone(ops), func(op *history.Op) bool {
		return op.Outcome == history.OK || served(op)
	})
	if !slices.ContainsFunc(failures, errorcount.IsError) {
		return history.Phrase{}
	}
	return errorcount.Clause(failures)
}

// never is the predicate for a list in which no operation was served.
func never(*history.Op) bool { return false }

// examples returns the indexes of the first few operations.
func examples(ops []*history.Op) (indexes []int) {
	const few = 5
	for _, op := range ops[:min(few, len(ops))] {
		indexes = append(indexes, op.Index)
	}
	return indexes
}
