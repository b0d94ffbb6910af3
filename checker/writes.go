package checker

import (
	"time"

	"faultlab/checker/history"
)

// writesLeast is how many writes of one kind must all go unacknowledged before that is a violation. A correct system may
// reject fewer in a row, for example compare-and-sets that lose a race.
const writesLeast = 10

// intervalWritesLeast replaces writesLeast when [Availability] checks a single interval. It is higher because a run has
// many intervals.
const intervalWritesLeast = 2 * writesLeast

// A writeKind holds all requested writes of one kind, such as "cas on n1".
type writeKind struct {
	name  string
	ops   []*history.Op
	acked bool
	first time.Duration // of the first acknowledgement
}

// writeKinds groups the writes among ops by the kinds that the function names returns. The groups are in the order of
// their first requests. The function may be nil.
func writeKinds(ops []*history.Op, names func(*history.Op) []string) (kinds []*writeKind) {
	if names == nil {
		return nil
	}
	byName := map[string]*writeKind{}
	for _, op := range ops {
		for _, name := range names(op) {
			k := byName[name]
			if k == nil {
				k = &writeKind{name: name}
				byName[name], kinds = k, append(kinds, k)
			}
			k.ops = append(k.ops, op)
			if op.Outcome == history.OK && (!k.acked || op.Return < k.first) {
				k.acked, k.first = true, op.Return
			}
		}
	}
	return kinds
}

// count returns the number of writes that satisfy the predicate.
func (k *writeKind) count(is func(*history.Op) bool) (n int) {
	for _, op := range k.ops {
		if is(op) {
			n++
		}
	}
	return n
}

// examples returns the indices of the first few writes.
func (k *writeKind) examples() []int { return examples(k.ops) }
