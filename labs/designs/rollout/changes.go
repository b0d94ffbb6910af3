package rollout

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/designs/rollout"
)

// idOf returns the ID of an operator's request, or "" if the request has none.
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

// entryOf returns the log entry in a reply to an operator, or 0 if the reply has none.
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

// configLinearizable checks V7: the log entries in the replies to operators must agree with real time. If the
// controllers have reported their log, it also checks that the replies and the log are linearizable.
func configLinearizable(f *facts) history.Result {
	res := neverRefused[r.State](f).Or(repliesInOrder(f.h))
	if res.Verdict == history.Fail || !f.logged {
		return res
	}
	return linearizable(f)
}

// repliesInOrder checks that the entries in operators' replies form a single order that agrees with real time.
func repliesInOrder(h *history.History) history.Result {
	made, seen, replies := map[uint64]*history.Op{}, map[uint64]*history.Op{}, 0
	first := map[string]int{} // by id, the first submission; a later duplicate repeats its reply
	for i := range h.Ops {
		op := &h.Ops[i]
		if id := idOf(op.In); id != "" {
			if _, again := first[id]; !again {
				first[id] = op.Index
			}
		}
		n := entryOf(op.Out)
		if n == 0 {
			continue
		}
		replies++
		_, reads := op.In.(r.State)
		_, rollsBack := op.In.(r.Rollback) // a rollback that is already in progress makes no entry
		switch {
		case reads && seen[n] != nil && seen[n].Out != op.Out:
			return history.Refuted([]int{seen[n].Index, i}, "%s and %s read different states at log entry %d",
				judging.RequestOf(seen[n]), judging.RequestOf(op), n)
		case reads:
			seen[n] = op
		case rollsBack:
		case made[n] != nil && idOf(made[n].In) != idOf(op.In):
			return history.Refuted([]int{made[n].Index, i}, "%s and %s were both acknowledged as log entry %d",
				judging.RequestOf(made[n]), judging.RequestOf(op), n)
		default:
			made[n] = op
		}
	}
	res := checker.Epochs{View: func(op *history.Op) (checker.Epoch, bool) {
		n, id := entryOf(op.Out), idOf(op.In)
		return checker.Epoch{Of: "the controllers' log", Number: int64(n)}, n > 0 && (id == "" || first[id] == op.Index)
	}}.Check(h)
	if res.Verdict == history.Fail {
		earlier, later := &h.Ops[res.Ops[0]], &h.Ops[res.Ops[1]]
		res.Reason = fmt.Sprintf("%s returned log entry %d, but %s had already returned entry %d",
			judging.RequestOf(later), entryOf(later.Out), judging.RequestOf(earlier), entryOf(earlier.Out))
	}
	return judging.Enough(res, replies, 50, "requests of operators were answered")
}

// changedOnce checks the log entries that carry a client's request ID. A client must have sent a request with that ID,
// and no request may have created two entries.
func changedOnce(f *facts) history.Result {
	by, made := map[string]*history.Op{}, map[string]uint64{}
	for i := range f.h.Ops {
		if id := idOf(f.h.Ops[i].In); id != "" {
			by[id] = &f.h.Ops[i]
		}
	}
	for i := range f.entries {
		e := &f.entries[i]
		switch op := by[e.ID]; {
		case !asked(e.ID):
			continue
		case op == nil:
			return history.Refuted(nil, "entry %d was logged at %s for the request %q, which no client sent",
				e.Entry, seconds(e.at), e.ID)
		case made[e.ID] != 0:
			return history.Refuted([]int{op.Index}, "%s took effect twice, as log entries %d and %d",
				judging.RequestOf(op), made[e.ID], e.Entry)
		}
		made[e.ID] = e.Entry
	}
	res := history.Passed("%s by operators took effect, each exactly once", plural.Count(len(made), "change"))
	return judging.Enough(res, len(made), 5, "changes took effect")
}

func freezeHolds(f *facts) history.Result {
	freezes := 0
	for i := range f.entries[1:] {
		before, e := &f.entries[i], &f.entries[i+1]
		if e.Frozen && !before.Frozen {
			freezes++
		}
		if before.Frozen && e.Entry == before.Entry+1 && !thaws(e, before) {
			return history.Refuted(nil, "log entry %d (%s) took effect at %s, during a deployment freeze",
				e.Entry, strings.ToLower(e.What), seconds(e.at))
		}
	}
	res := history.Passed("no change other than a rollback took effect during %s",
		plural.Count(freezes, "deployment freeze"))
	return judging.Enough(res, freezes, 1, "freezes took effect")
}

// thaws reports whether an entry is allowed during a freeze.
func thaws(e, before *entry) bool {
	switch e.What {
	case "Rollback", "Return", "Freeze":
		return true
	case "Advance": // allowed only if it stopped the version
		return e.Trial == 0 && e.Proven == before.Proven
	}
	return false
}

// Inputs of the linearizability model. A change appends the entry with that number, and a look reads the state.
type (
	change uint64
	look   struct{}
)

// linearizable checks that the log's entries and the operators' reads are linearizable. Some entries have no matching
// client request. Each such entry is modeled as an operation that starts with the run, and ends when a controller first
// reports the entry.
func linearizable(f *facts) history.Result {
	model := linear.Model[uint64]{
		Name: "a log of changes", Init: 1,
		Step: func(s uint64, in, out any) (uint64, error) {
			if c, changes := in.(change); changes {
				if uint64(c) != s+1 {
					return s, fmt.Errorf("the last log entry is %d", s)
				}
				return s + 1, nil
			}
			if at, ok := out.(r.At); ok && at.Entry != s {
				return s, fmt.Errorf("the last log entry is %d", s)
			} else if ok && !f.shows(at) {
				return s, fmt.Errorf("entry %d has a different rollout step, score or freeze flag", s)
			}
			return s, nil
		},
		Say: func(in, out any) string {
			if c, changes := in.(change); changes {
				return fmt.Sprint("append entry ", uint64(c))
			}
			at, _ := out.(r.At)
			return fmt.Sprint("read entry ", at.Entry)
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
				continue // it created no entry: it was refused or lost, or its rollback was already in progress
			}
			if told := entryOf(op.Out); told != 0 && told != n {
				return history.Refuted([]int{i}, "%s was acknowledged as log entry %d, but was logged as entry %d",
					judging.RequestOf(&op), told, n)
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

// shows reports whether a reply to State matches the log at the reply's entry.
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
