package lakehouse

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// acknowledged checks T9 against the catalog's events. Acknowledged commits and admin operations must have taken effect
// as reported. If the only attempt of a commit got the reply NotNow, the commit must not have been applied.
func acknowledged(f *facts) history.Result {
	made, commits := map[string]entry{}, 0
	for _, e := range f.log {
		if e.Number > 0 {
			made[e.Commit] = e
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		e, applied := made[commitOf(op.In)]
		switch out := op.Out.(type) {
		case l.Committed:
			if commits++; applied && e.Number != out.Snapshot {
				return history.Refuted([]int{i}, "%s was acknowledged as snapshot %d, but created snapshot %d",
					describe(op), out.Snapshot, e.Number)
			}
		case replicated.NotNow:
			if applied && f.onlyAttempt(op, e.at) {
				return history.Refuted([]int{i}, "%s was reported by engine %s as not applied, but created snapshot %d at %s",
					describe(op), op.Node, e.Number, judging.Seconds(e.at))
			}
		}
	}
	operations := 0
	for _, w := range judging.Administers.Windows(f.h.Windows) {
		if !w.Took {
			continue
		}
		missing, judged := f.missingEffect(w)
		if missing != "" {
			return history.Refuted(nil, "ops:%s was acknowledged between %s and %s, but %s", w.Form, judging.Seconds(w.Start), judging.Seconds(w.End), missing)
		}
		if judged {
			operations++
		}
	}
	r := history.Passed("%s and %s took effect as acknowledged", plural.Count(commits, "commit"), plural.Count(operations, "admin operation"))
	return judging.Enough(r, commits+operations, 20, "commits and admin operations were acknowledged")
}

// onlyAttempt reports whether op is definitely the only attempt of its commit up to the given time. There are three
// conditions:
//   - No other operation with the commit's id had started by that time.
//   - The client did not fail over to another engine.
//   - No fault duplicated messages during op.
func (f *facts) onlyAttempt(op *history.Op, before time.Duration) bool {
	other := slices.ContainsFunc(f.commits[commitOf(op.In)], func(o *history.Op) bool { return o != op && o.Call <= before })
	return !other && op.Return-op.Call < commitWait && judging.FaultFree{Of: judging.Repeats}.During(f.h, op)
}

// missingEffect looks for the effect of an acknowledged admin operation in the catalog's events. It describes the missing
// effect, or returns "" if the effect is present. The result judged is false for an operation that is not specific to the
// lakehouse, such as an operation on the Raft group.
func (f *facts) missingEffect(w history.Window) (missing string, judged bool) {
	unless := func(done bool, missing string) (string, bool) {
		if done {
			missing = ""
		}
		return missing, true
	}
	during := func(is func(s *state) bool) bool { return f.sometime(w.Start, w.End, is) }
	switch w.Form {
	case "expire":
		return unless(during(func(s *state) bool { return s.oldest == s.newest }), "older snapshots were still retained")
	case "compact":
		return unless(during(func(s *state) bool { return s.compacted > w.Start }), "no table was compacted")
	case "cool":
		return unless(during(func(s *state) bool { return len(s.cold) > 0 }), "no table had reduced replication")
	case "warm":
		return unless(during(func(s *state) bool { return len(s.cold) < len(l.Tables()) }),
			"all tables still had reduced replication")
	case "sweep":
		return unless(f.sweptOrDisturbed(w), "no garbage collection ran on the object stores")
	}
	return "", false
}

// sweptOrDisturbed reports whether the sweep that the admin operation w requested took place. It also returns true if a
// fault or an election may have prevented the sweep.
func (f *facts) sweptOrDisturbed(w history.Window) bool {
	margin := judging.Failover(f.t)
	from, to := w.Start-margin, w.End+margin
	return !judging.FaultFree{Of: judging.Harmful}.Between(f.h, from, to) || slices.ContainsFunc(f.h.Events, func(e history.Event) bool {
		_, swept := e.Event.(l.Swept)
		_, elected := e.Event.(raftlog.Leads)
		return e.At <= to && (swept && e.At >= w.Start || elected && e.At >= from)
	})
}

// A state is the catalog's state after a log entry, as reconstructed from its events.
type state struct {
	newest, oldest uint64
	compacted      time.Duration // the time of the last compaction
	cold           map[string]bool
}

// sometime reports whether the catalog's state satisfied a predicate at any time between from and to.
func (f *facts) sometime(from, to time.Duration, is func(s *state) bool) bool {
	s := state{cold: map[string]bool{}}
	for _, e := range f.log {
		if e.at > to {
			break
		}
		if e.at > from && is(&s) {
			return true
		}
		s.newest, s.oldest = max(s.newest, e.Number), e.Oldest
		if strings.Contains(e.Commit, l.CompactionMark) {
			s.compacted = e.at
		}
		if e.Cool != "" {
			s.cold[e.Cool] = true
		}
		delete(s.cold, e.Warm)
	}
	return is(&s)
}
