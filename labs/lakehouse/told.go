package lakehouse

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	l "faultlab/nodes/lakehouse"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file judges what clients and administrators are told: that something cannot be, or was not done now, or has been done.

// refusals wants those requests refused that cannot be done, and no others.
func refusals(f *facts) history.Result {
	closed := map[string]time.Duration{}
	for _, e := range f.log {
		if over, late := closed[e.Commit]; late && e.Number > 0 {
			return history.Refuted(nil, "commit %s was given up at %.1f s, and done at %.1f s", e.Commit, over.Seconds(), e.at.Seconds())
		}
		for _, id := range e.Closed {
			if i, asked := f.commits[id]; asked && e.at < f.h.Ops[i].Call+l.Open*9/10 { // clocks may be fast
				return history.Refuted([]int{i}, "commit %s was given up %.1f s after it was asked for", id, (e.at - f.h.Ops[i].Call).Seconds())
			}
			closed[id] = e.at
		}
	}
	wrong := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		no, refused := op.Out.(replicated.Refused)
		id, at := "", uint64(0)
		few := false // rows for a model
		switch in := op.In.(type) {
		case l.Append:
			id = in.ID
		case l.Delete:
			id = in.ID
		case l.SQL:
			at = in.At
		case l.Train:
			_, log := f.until(op.Return)
			at, few = in.At, len(log) < 40
		}
		over, late := closed[id]
		switch {
		case senseless(op.In) && op.Outcome == history.OK:
			return history.Refuted([]int{i}, "%s did what cannot be done", op.Node)
		case senseless(op.In):
			wrong++
		case refused && at == 0 && !few && !(late && over <= op.Return):
			return history.Refuted([]int{i}, "%s refused what can be done: %s", op.Node, no.Why[:min(len(no.Why), 100)])
		}
	}
	return judging.Enough(history.Passed("%d requests were wrong, and refused or not answered; no others were refused", wrong), wrong, 5, "requests were wrong")
}

// ended wants nobody answered at a snapshot that has ended, by an engine that has heard of it: one that has shown the newest
// snapshot since.
func ended(f *facts) history.Result {
	type heard struct {
		at     time.Duration
		oldest uint64
	}
	engines := map[string][]heard{}
	refused := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		at, shown := uint64(0), false
		switch in := op.In.(type) {
		case l.SQL:
			at = in.At
			_, shown = op.Out.(l.Rows)
		case l.Train:
			at = in.At
			_, shown = op.Out.(l.Model)
		}
		if at == 0 && shown {
			oldest, _ := f.until(op.Call)
			engines[op.Node] = append(engines[op.Node], heard{op.Return, oldest})
		}
		if oldest, _ := f.until(op.Call); at == 0 || at >= oldest {
			continue
		}
		refused++
		for _, h := range engines[op.Node] {
			if shown && h.at < op.Call && h.oldest > at {
				return history.Refuted([]int{i}, "%s answered at snapshot %d, though it had heard that those before %d have ended", op.Node, at, h.oldest)
			}
		}
	}
	return history.Passed("%d queries at snapshots that had ended were refused where that was known", refused)
}

// endWithin is how long after its time a snapshot may still be kept by a catalog that has not changed its leader: one whose clock is a
// tenth slow, and which keeps it for longer lest its clock is fast.
const endWithin = 9 * time.Second

// frozen is for how long nodes of the catalog were paused between two times. A leader that is paused does not count the time.
func (f *facts) frozen(from, to time.Duration) (sum time.Duration) {
	for _, w := range f.h.Windows {
		if w.Kind == "pause" && slices.ContainsFunc(w.Down, func(id string) bool { return catalog.Has(nodes.ID(id)) }) {
			sum += max(0, min(w.End, to)-max(w.Start, from))
		}
	}
	return sum
}

// overdue wants snapshots to end in their time. A new leader counts from its election.
func overdue(f *facts) history.Result {
	var led []time.Duration
	for i := range f.h.Events {
		if _, leads := f.h.Events[i].Event.(raftlog.Leads); leads {
			led = append(led, f.h.Events[i].At)
		}
	}
	born := map[uint64]time.Duration{}
	due := 0
	look := func(at time.Duration, oldest uint64) bool {
		next, known := born[oldest+1] // since then the oldest is not the newest
		for _, election := range led {
			if election <= at {
				next = max(next, election)
			}
		}
		return known && at > next+l.Kept+endWithin+f.frozen(next, at)
	}
	last := uint64(0)
	for _, e := range f.log {
		if look(e.at, last) {
			return history.Refuted(nil, "snapshot %d was still kept at %.1f s, and there was a newer one at %.1f s", last, e.at.Seconds(), born[last+1].Seconds())
		}
		if e.Number > 0 {
			born[e.Number] = e.at
		}
		if e.Oldest > last {
			due++
		}
		last = e.Oldest
	}
	if look(f.h.End, last) {
		return history.Refuted(nil, "snapshot %d was kept to the end, and there was a newer one at %.1f s", last, born[last+1].Seconds())
	}
	return history.Passed("%d times snapshots ended, and in time", due)
}

// done wants clients and administrators to be told the truth, with `not_now` those clients who asked one engine alone.
func done(f *facts) history.Result {
	made, commits := map[string]entry{}, 0
	for _, e := range f.log {
		if e.Number > 0 {
			made[e.Commit] = e
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, no := op.Out.(replicated.NotNow)
		id := commitOf(op.In)
		e, done := made[id]
		if out, said := op.Out.(l.Committed); said {
			if commits++; done && e.Number != out.Snapshot {
				return history.Refuted([]int{i}, "%s said that commit %s made snapshot %d, and it made %d", op.Node, id, out.Snapshot, e.Number)
			}
		}
		asked, again := f.again[id]
		if done = done && !(repeats(op) && e.at < op.Call) && !(again && asked > op.Return && e.at > asked); no && done && op.Return-op.Call < commitWait && !f.during(op.Call, op.Return, "duplicate", "duplicate-submit") {
			return history.Refuted([]int{i}, "%s said that nothing came of commit %s, and it was done", op.Node, id)
		}
	}
	told := 0
	for _, w := range f.h.Windows {
		if w.Kind == "ops" && !w.Took && w.End > w.Start+4*time.Second && !f.during(w.Start-calmFor, w.End) {
			return history.Refuted(nil, "ops:%s was asked for from %.1f to %.1f s, when nothing was wrong, and not done: %s", w.Form, w.Start.Seconds(), w.End.Seconds(), w.Why)
		}
		if w.Kind != "ops" || !w.Took {
			continue
		}
		why := ""
		switch w.Form {
		case "expire":
			if !f.sometime(w.Start, w.End, func(s *state) bool { return s.oldest == s.newest }) {
				why = "older snapshots than the newest were kept"
			}
		case "compact":
			if !f.sometime(w.Start, w.End, func(s *state) bool { return s.compacted > w.Start }) {
				why = "no table was compacted"
			}
		case "cool", "warm":
			if !f.sometime(w.Start, w.End, func(s *state) bool { return len(s.cold) == 1 || (w.Form == "cool") == (len(s.cold) > 0) }) {
				why = "no table was cold, or none was not"
			}
		case "sweep":
			from, to := w.Start-sweepWithin, w.End+sweepWithin
			if !f.swept(w.Start, to) && !f.during(from, to) {
				why = "the stores were not looked through"
			}
		default:
			continue
		}
		if told++; why != "" {
			return history.Refuted(nil, "ops:%s was said to be done from %.1f to %.1f s, and %s", w.Form, w.Start.Seconds(), w.End.Seconds(), why)
		}
	}
	r := history.Passed("%d commits and %d operations of administrators were done as it was told", commits, told)
	return judging.Enough(r, commits+told, 20, "commits and operations were done")
}

const sweepWithin = 3 * time.Second

// swept says whether a sweep was done in a time.
func (f *facts) swept(from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Events, func(e history.Event) bool {
		_, is := e.Event.(l.Swept)
		return is && e.At >= from && e.At <= to
	})
}

// during says whether something was wrong in a time: a fault of these kinds, or if there are none anything that does harm, or an
// election.
func (f *facts) during(from, to time.Duration, kinds ...string) bool {
	windows := f.h.Windows
	if len(kinds) == 0 {
		windows = labs.Harmful(windows)
		if slices.ContainsFunc(f.h.Events, func(e history.Event) bool {
			_, leads := e.Event.(raftlog.Leads)
			return leads && e.At >= from && e.At <= to
		}) {
			return true
		}
	}
	return slices.ContainsFunc(windows, func(w history.Window) bool {
		return (len(kinds) == 0 || slices.Contains(kinds, w.Kind)) && w.Start < to && w.End > from
	})
}

// A state is that of the catalog after an entry.
type state struct {
	newest, oldest uint64
	compacted      time.Duration // when a table last was
	cold           map[string]bool
}

// sometime says whether the catalog was in such a state at some time between two.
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
