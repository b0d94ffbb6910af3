package lakehouse

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
)

// facts is the data that several checks derive from a history.
type facts struct {
	h *history.History
	t nodes.Topology // supplies the run's knob values

	// From the clients' operations.
	commits map[string][]*history.Op // the attempts of each commit, by id
	answers []answered               // results and the oracle's results, sorted by snapshot

	// From the events of nodes.
	log     []entry // the catalog's Logged events, in order
	removed int     // number of objects that stores have deleted

	applied []applied // the clients' commits that took effect, in order
	unknown []applied // without events: commits of unknown outcome, with the first snapshot that each may have made
}

// applied is a client's commit that took effect. It holds the request and the number of the resulting snapshot.
type applied struct {
	snapshot uint64
	request  any
}

// An entry is a Logged event, with the time at which a catalog node first emitted it.
type entry struct {
	l.Logged
	at       time.Duration
	earliest time.Duration // see [judging.Earliest]
}

// An answered is the result of a query or of a training request, together with the oracle's result.
type answered struct {
	op     int
	text   string
	at     uint64
	state  uint64   // the last snapshot up to at that was not a compaction
	got    []string // the result, in the normalized form that is compared
	want   []string
	rows   [][]l.Value
	skips  int
	bytes  int // bytes that the query read
	models bool
	open   bool // an unknown commit may have changed the snapshot, so the oracle has no answer
}

func factsOf(h *history.History) *facts {
	f := &facts{h: h, commits: map[string][]*history.Op{}}
	told := uint64(0)
	for i := range h.Events {
		switch b := h.Events[i].Event.(type) {
		case l.Logged:
			if b.Entry > told {
				told = b.Entry
				f.log = append(f.log, entry{b, h.Events[i].At, judging.Earliest(h, h.Events[i].Node, h.Events[i].At)})
			}
		case l.Dropped:
			f.removed += b.Objects
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if id := commitOf(op.In); id != "" {
			f.commits[id] = append(f.commits[id], op)
		}
		switch out := op.Out.(type) {
		case l.Rows:
			in, _ := op.In.(l.SQL)
			f.answers = append(f.answers, answered{op: i, text: in.Text, at: out.At, rows: out.Rows, skips: out.Skipped, bytes: out.Read})
		case l.Model:
			in, _ := op.In.(l.Train)
			f.answers = append(f.answers, answered{op: i, text: modelName(in), at: out.At, models: true})
		}
	}
	slices.SortStableFunc(f.answers, func(a, b answered) int { // listings first, because they reveal unknown commits
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(strings.TrimPrefix(a.text, listing), strings.TrimPrefix(b.text, listing)))
	})
	f.orderCommits()
	f.replay()
	return f
}

// orderCommits sets f.applied to the clients' commits that took effect, in the order of their snapshots. The catalog's
// events decide the outcome of a commit that got no definite reply. If the nodes reported no events, such a commit goes
// into f.unknown.
func (f *facts) orderCommits() {
	logged := map[string]uint64{}
	for _, e := range f.log {
		if e.Number > 0 {
			logged[e.Commit] = e.Number
		}
	}
	for _, id := range sorted(f.commits) {
		attempts := f.commits[id]
		first := attempts[0]
		acked := slices.IndexFunc(attempts, func(op *history.Op) bool { return op.Outcome == history.OK })
		switch {
		case isInvalid(first.In):
		case acked >= 0:
			f.applied = append(f.applied, applied{snapshotOf(attempts[acked]), attempts[acked].In})
		case slices.ContainsFunc(attempts, labs.Answered):
		case logged[id] > 0:
			f.applied = append(f.applied, applied{logged[id], first.In})
		case len(f.log) == 0:
			f.unknown = append(f.unknown, applied{f.seenBefore(first.Call) + 1, first.In})
		}
	}
	slices.SortStableFunc(f.applied, func(a, b applied) int { return cmp.Compare(a.snapshot, b.snapshot) })
}

// snapshotOf returns the snapshot in an operation's reply, or 0.
func snapshotOf(op *history.Op) uint64 {
	switch out := op.Out.(type) {
	case l.Committed:
		return out.Snapshot
	case l.Rows:
		return out.At
	case l.Model:
		return out.At
	}
	return 0
}

// pinnedAt returns the snapshot that a query or a training request names, or 0.
func pinnedAt(op *history.Op) uint64 {
	switch in := op.In.(type) {
	case l.SQL:
		return in.At
	case l.Train:
		return in.At
	}
	return 0
}

// seenBefore returns the highest snapshot that any client had received before a given time.
func (f *facts) seenBefore(at time.Duration) (snapshot uint64) {
	for i := range f.h.Ops {
		if op := &f.h.Ops[i]; op.Return < at {
			snapshot = max(snapshot, snapshotOf(op))
		}
	}
	return snapshot
}

// describe names an operation in the reason of a verdict, as in `client c3's commit "c3/7" at 12.345 s`.
func describe(op *history.Op) string {
	what := "request"
	switch in := op.In.(type) {
	case l.Append, l.Delete:
		what = fmt.Sprintf("commit %q", commitOf(in))
	case l.SQL:
		what = fmt.Sprintf("query %.60q", in.Text)
		if in.Text == listing {
			what = "query for all rows of both tables"
		}
	case l.Train:
		what = modelName(in)
	}
	return fmt.Sprintf("client %s's %s at %s", op.Client, what, judging.Seconds(op.Call))
}

func modelName(b l.Train) string {
	return fmt.Sprintf("model of %s.%s by %s", b.Table, b.Target, strings.Join(b.By, " and "))
}

// replay applies the commits to the oracle's tables in order, and computes the correct result for each element of
// f.answers.
func (f *facts) replay() {
	p := openPlain()
	defer p.close()
	tables := replayer{plain: p, pending: f.applied, unknown: slices.Clone(f.unknown)}
	type question struct {
		text  string
		state uint64
	}
	type right struct {
		rows    [][]l.Value
		written []string
	}
	known := map[question]right{}
	for i := range f.answers {
		a := &f.answers[i]
		tables.advance(a.at)
		if tables.open && a.text == listing {
			tables.reconcile(&f.h.Ops[a.op])
		}
		if a.state, a.open = tables.state, tables.open; a.open {
			a.state = a.at
			continue
		}
		if a.models {
			a.got, a.want = parts(f.h.Ops[a.op].Out.(l.Model)), parts(p.model(f.h.Ops[a.op].In.(l.Train), a.at))
			continue
		}
		q := question{a.text, a.state}
		r, asked := known[q]
		if !asked {
			r.rows = p.query(a.text)
			r.written = written(r.rows)
			known[q] = r
		}
		a.got, a.want = r.written, r.written
		if !slices.EqualFunc(a.rows, r.rows, slices.Equal) {
			a.got = written(a.rows)
		}
	}
}

// parts returns a model's snapshot, weights, error and number of rows as strings, for comparison.
func parts(m l.Model) []string {
	all := []string{fmt.Sprint("snapshot ", m.At)}
	for _, w := range m.Weights {
		all = append(all, fmt.Sprint("weight ", w))
	}
	return append(all, fmt.Sprint("error ", m.Error), fmt.Sprint(m.Rows, " rows"))
}

// until returns the catalog's log entries up to the given time. It also returns the number of the oldest snapshot that
// was retained at that time.
func (f *facts) until(at time.Duration) (oldest uint64, log []entry) {
	for i, e := range f.log {
		if e.at > at {
			return oldest, f.log[:i]
		}
		oldest = e.Oldest
	}
	return oldest, f.log
}
