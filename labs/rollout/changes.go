package rollout

import (
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/rollout"
)

// idOf is the name of what an operator asks.
func idOf(in any) string {
	switch b := in.(type) {
	case r.Publish:
		return b.ID
	case r.Start:
		return b.ID
	case r.Rollback:
		return b.ID
	case r.Freeze:
		return b.ID
	}
	return ""
}

// entryOf is the entry that an operator was told of.
func entryOf(out any) uint64 {
	switch b := out.(type) {
	case r.Published:
		return b.Entry
	case r.Started:
		return b.Entry
	case r.RolledBack:
		return b.Entry
	case r.Frozen:
		return b.Entry
	case r.At:
		return b.Entry
	}
	return 0
}

// changedOnce wants each change to have been asked for, and made once; and none but rollbacks while all is frozen.
func changedOnce(f *facts) history.Result {
	by, made, freezes := map[string]int{}, map[string]uint64{}, 0
	for i := range f.h.Ops {
		if id := idOf(f.h.Ops[i].In); id != "" {
			by[id] = i
		}
	}
	for i := range f.entries {
		e := &f.entries[i]
		if e.Frozen {
			freezes++
		}
		if i > 0 && f.entries[i-1].Frozen && e.Entry == f.entries[i-1].Entry+1 && !thaws(e, &f.entries[i-1]) {
			return history.Refuted(nil, "entry %d is a %s, and all was frozen", e.Entry, e.What)
		}
		if !asked(e.ID) {
			continue
		}
		op, known := by[e.ID]
		if first, again := made[e.ID]; again || !known {
			if !known {
				return history.Refuted(nil, "entry %d was made for %q, whom nobody sent", e.Entry, e.ID)
			}
			return history.Refuted([]int{op}, "operation %d was done twice, with entries %d and %d", op, first, e.Entry)
		}
		made[e.ID] = e.Entry
	}
	return judging.Enough(history.Passed("%d changes were made once, and all was frozen %d times", len(made), freezes), freezes, 1, "freezes")
}

// thaws says that an entry is one of those that are taken while all is frozen.
func thaws(e, before *entry) bool {
	switch e.What {
	case "Rollback", "Return", "Freeze":
		return true
	case "Advance": // that took a version back for its answers
		return e.Trial == 0 && e.Proven == before.Proven
	}
	return false
}

// A change is an entry, as the model has it; a look is a read of the state.
type (
	change uint64
	look   struct{}
)

// linearizable wants one order of all changes and looks. A change of the log's own is an operation that began before all and
// was over when a controller first told of it.
func linearizable(f *facts) history.Result {
	model := linear.Model[uint64]{
		Name: "a log of changes", Init: 1,
		Step: func(s uint64, in, out any) (uint64, error) {
			if c, changes := in.(change); changes {
				if uint64(c) != s+1 {
					return s, fmt.Errorf("the last entry is %d", s)
				}
				return s + 1, nil
			}
			if at, ok := out.(r.At); ok && (at.Entry != s || !f.shows(at)) {
				return s, fmt.Errorf("the last entry is %d", s)
			}
			return s, nil
		},
		Say: func(in, out any) string {
			if c, changes := in.(change); changes {
				return fmt.Sprint("make entry ", uint64(c))
			}
			return fmt.Sprintf("see %+v", out)
		},
	}
	entries := map[string]uint64{}
	for i := range f.entries {
		if id := f.entries[i].ID; id != "" {
			entries[id] = f.entries[i].Entry
		}
	}
	known, clients := map[uint64]bool{}, *f.h
	clients.Ops = nil
	for i := range f.h.Ops {
		op := f.h.Ops[i]
		n := entries[idOf(op.In)]
		switch op.In.(type) {
		case r.State:
			if op.Outcome != history.OK {
				continue
			}
		case r.Publish, r.Start, r.Rollback, r.Freeze:
			if n == 0 {
				continue // it was refused, or came to nothing, or was under way already
			}
			if told := entryOf(op.Out); told != 0 && told != n {
				return history.Refuted([]int{i}, "operation %d is told of entry %d, and entry %d is its own", i, told, n)
			}
			known[n] = true
		default:
			continue
		}
		clients.Ops = append(clients.Ops, op)
	}
	for i := range f.entries[1:] {
		if e := &f.entries[i+1]; !known[e.Entry] {
			clients.Ops = append(clients.Ops, history.Op{Index: len(f.h.Ops) + i, Client: fmt.Sprint("entry ", e.Entry), In: change(e.Entry), Out: change(e.Entry), Return: e.at, Outcome: history.OK})
		}
	}
	slices.SortStableFunc(clients.Ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	return checker.Linearizable[uint64]{
		Model: model,
		View: func(op *history.Op) []linear.Op {
			if _, looks := op.In.(r.State); looks {
				return []linear.Op{linear.From(op, look{}, op.Out)}
			}
			if c, own := op.In.(change); own {
				return []linear.Op{linear.From(op, c, c)}
			}
			return []linear.Op{linear.From(op, change(entries[idOf(op.In)]), op.Out)}
		},
	}.Check(&clients)
}

// shows says whether what an operator was told is what the log says at that entry.
func (f *facts) shows(at r.At) bool {
	e := f.entry(at.Entry)
	if e == nil {
		return false
	}
	step := ""
	if e.Trial != 0 {
		step = r.StepName(e.Step, f.regions)
	}
	return at.Step == step && at.Frozen == e.Frozen && (e.Entry == 1 || at.Score == e.Good)
}
