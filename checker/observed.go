package checker

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/checker/txn"
	"faultlab/internal/cause"
)

// This file has the rule that a pass needs a reply which shows the effect of another operation. A system that stores nothing
// satisfies most models otherwise.

// nothingObserved returns the result for a history without such a reply.
func nothingObserved() history.Result {
	return history.Doubted("no reply shows the effect of another operation, so a system that stores nothing would pass too").
		Because(cause.Untested)
}

// observesNothing reports whether each reply is possible in the initial state, although some operation may change it.
func observesNothing[S comparable](model func(key string) linear.Model[S], ops []linear.Op) bool {
	models, key := map[string]linear.Model[S]{}, model("").Key
	changes, unique := false, map[string]bool{}
	for _, op := range ops {
		name := ""
		if key != nil {
			name = key(op.In)
		}
		m, known := models[name]
		if !known {
			m = model(name)
			models[name] = m
		}
		var out any
		if op.Outcome == history.OK {
			out = op.Out
		}
		step := func(state S) ([]S, error) {
			if m.Branch != nil {
				return m.Branch(state, op.In, out)
			}
			next, err := m.Step(state, op.In, out)
			return []S{next}, err
		}
		next, err := step(m.Init)
		if op.Outcome == history.OK {
			if err != nil || len(next) == 0 {
				return false
			}
			if _, repeated := step(next[0]); repeated != nil { // two such replies, as of fencing tokens, depend on each other
				if unique[name] {
					return false
				}
				unique[name] = true
			}
		}
		changes = changes || err == nil && op.Index != prefillIndex && slices.ContainsFunc(next, func(s S) bool { return s != m.Init })
	}
	return changes
}

// only returns a function that gives every key the same model.
func only[S comparable](m linear.Model[S]) func(string) linear.Model[S] {
	return func(string) linear.Model[S] { return m }
}

// readsOthers reports whether a committed transaction has read a value that it did not write itself.
func readsOthers(t txn.Txn) bool {
	return t.Outcome == history.OK && slices.ContainsFunc(t.Ops, func(read txn.Op) bool {
		foreign := func(value int64) bool {
			return !slices.ContainsFunc(t.Ops, func(op txn.Op) bool {
				return op.Kind != txn.Read && op.Key == read.Key && op.Value == value
			})
		}
		switch {
		case read.Kind != txn.Read || read.Nil || read.Unread:
			return false
		case read.List == nil && read.Value != 0: // a register; the empty list has neither field
			return foreign(read.Value)
		}
		return slices.ContainsFunc(read.List, foreign)
	})
}

// showsNoWrite reports whether transactions may have written, and no transaction has read the write of another. If storesData
// is true, reads have shown data from before the history, so an acknowledged write suffices.
func showsNoWrite(all []txn.Txn, storesData bool) bool {
	wrote := false
	for _, t := range all {
		writes := slices.ContainsFunc(t.Ops, func(op txn.Op) bool { return op.Kind != txn.Read })
		if readsOthers(t) || storesData && writes && t.Outcome == history.OK {
			return false
		}
		wrote = wrote || writes && t.Outcome != history.Failed
	}
	return wrote
}
