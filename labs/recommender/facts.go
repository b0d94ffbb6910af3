package recommender

import (
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/recommender"
)

// followed is the time in which a change in the registry reaches every node.
const followed = r.FollowEvery + time.Second

var regions = []string{"A", "B", "C"}

// Facts are what the promises need to know of a history: the logs, as clients read them in the end, what the registry says, and
// what a second computation makes of that.
type facts struct {
	h       *history.History
	logs    [3]diary
	whole   bool   // read is true, and the logs have all entries that jobs read
	read    bool   // all logs were read to their ends
	wrong   string // a click in them that cannot be; nothing is computed from such logs
	records []record
	tables  [][r.Items]int // by version
	jobs    []job          // that ended
	minds   map[string]*mind
	trained map[string]bool    // and not planted
	failed  map[string]bool    // models that failed their tests
	started map[string]started // experiments, as the registry reports them

	settle    time.Duration        // after a fault, every group has a leader again and every node has caught up
	requested map[string][]started // experiments, as clients know them; see requestedExperiments
}

// A record is what a node told of the registry, when one first did.
type record struct {
	r.Recorded
	at time.Duration
}

// A job is one that ended, with what it should have come to.
type job struct {
	record
	sums  []r.Sum
	model string
	test  test // its rows, and by how much the models were wrong about them
}

// A test is on rows that a model has not seen.
type test struct{ r.Proof }

// passes says that a model is at most 2 % worse than the one before it.
func (t *test) passes() bool { return t.Rows > 0 && t.Misses <= float64(1.02*t.Before) }

// started says when an experiment began, and how.
type started struct {
	r.Running
	from, to time.Duration
}

func factsOf(t nodes.Topology, h *history.History) *facts {
	f := &facts{h: h, tables: make([][r.Items]int, 1), minds: map[string]*mind{}, trained: map[string]bool{}, failed: map[string]bool{}, started: map[string]started{}}
	f.settle, f.requested = judging.Failover(t)+followed, requestedExperiments(h)
	for i := range f.logs {
		f.logs[i].clicks = map[string][]r.Entry{}
	}
	ends := [3]int{-1, -1, -1}
	for i := range h.Ops {
		op := &h.Ops[i]
		switch out := op.Out.(type) {
		case r.Entries:
			if in := op.In.(r.Log); op.Phase == history.Final {
				at := slices.Index(regions, in.Region)
				ends[at] = out.Last
				f.logs[at].read(out.Entries)
			}
		case r.Offered:
			f.minds[out.Model] = mindOf(op.In.(r.Offer).Model)
		}
	}
	f.whole = true
	for i := range f.logs {
		f.whole = f.whole && len(f.logs[i].entries) == ends[i]
	}
	f.read = f.whole
	f.register()
	if f.whole {
		f.wrong = f.untrue()
	}
	if f.whole && f.wrong == "" {
		for _, x := range f.records {
			if x.Proof != nil {
				f.redo(x)
			}
		}
	}
	return f
}

func (d *diary) read(entries []r.Entry) {
	for _, e := range entries {
		if e.Position != len(d.entries)+1 {
			continue
		}
		d.entries = append(d.entries, e)
		if e.Click != nil {
			d.clicks[e.Click.User] = append(d.clicks[e.Click.User], e)
		}
	}
}

// register takes in what nodes told of the registry. Members tell of all entries, each in their order.
func (f *facts) register() {
	for i := range f.h.Events {
		b, ok := f.h.Events[i].Event.(r.Recorded)
		if !ok || b.Position != len(f.records)+1 {
			continue
		}
		at := f.h.Events[i].At
		f.records = append(f.records, record{b, at})
		switch b.What {
		case "experiment":
			f.started[b.Running.Name] = started{*b.Running, at, f.h.End}
		case "ended":
			x := f.started[b.Running.Name]
			x.to = at
			f.started[b.Running.Name] = x
		}
	}
}

// redo does a job again, from the logs.
func (f *facts) redo(x record) {
	j := job{record: x, model: x.Job.Offered}
	var lessons, unseen [3][]lesson
	var table [r.Items]int
	for i := range f.logs {
		last := x.Job.Positions[i]
		if last > len(f.logs[i].entries) {
			f.whole = false // an entry that was told of is gone
			return
		}
		lessons[i] = f.logs[i].lessons(last, f.tables)
		unseen[i] = lessons[i][len(lessons[i])*9/10:]
		j.sums = append(j.sums, sum(lessons[i]))
		for _, e := range f.logs[i].entries[:last] {
			if e.Click != nil {
				table[e.Click.Item]++
			}
		}
	}
	f.tables = append(f.tables, table)
	if j.model == "" {
		m := train(x.Job.Seed, lessons)
		j.model = m.hash()
		f.minds[j.model], f.trained[j.model] = m, true
	}
	for _, all := range unseen {
		j.test.Rows += len(all)
		j.test.Misses += f.mind(j.model).errs(all)
		j.test.Before += f.mind(x.Job.Before).errs(all)
	}
	f.failed[j.model] = !j.test.passes()
	f.jobs = append(f.jobs, j)
}

// mind is a model by its hash, or one that knows nothing.
func (f *facts) mind(hash string) *mind {
	if m := f.minds[hash]; m != nil {
		return m
	}
	return &mind{}
}

// faultFree reports whether no harmful fault was active between from and to, or within the settle time before.
func (f *facts) faultFree(from, to time.Duration) bool {
	return judging.FaultFree{Of: judging.Harmful, Grace: f.settle}.Between(f.h, from, to)
}

// describe names an operation for a reason: "the click of A/u7 that client c3 sent to a1 at 5.000 s".
func describe(op *history.Op) string {
	what := "request"
	switch in := op.In.(type) {
	case r.Recommend:
		what = "recommendation request for user " + in.User
	case r.Seen:
		what = "exposure event of user " + in.User
	case r.Click:
		what = "click of user " + in.User
	case r.Log:
		what = "read of the log of region " + in.Region
	case r.Report:
		what = "report request for experiment " + in.Experiment
	case r.Experiment:
		what = "request for experiment " + strconv.Quote(in.Name)
	case r.Offer:
		what = "model upload"
	case r.Promote:
		what = "model promotion request"
	}
	return "the " + what + " that client " + op.Client + " sent to node " + op.Node + " at " + judging.Seconds(op.Call).Text
}

// got is a recommendation with what was asked.
func got(op *history.Op) (in r.Recommend, out r.Shown, ok bool) {
	in, asks := op.In.(r.Recommend)
	b, ok := op.Out.(r.Recommended)
	return in, b.Shown, ok && asks
}
