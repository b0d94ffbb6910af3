package recommender

import (
	"reflect"
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

// followed is the time within which a change in the registry must reach every node.
const followed = r.FollowEvery + time.Second

var regions = []string{"A", "B", "C"}

// facts holds the data that the checks extract from a history: the event logs that clients read in the final phase, the
// registry's events, and the results that the oracle computes from both.
type facts struct {
	h       *history.History
	logs    [3]diary
	whole   bool   // all logs were read, and they have every entry that a job read
	read    bool   // all logs were read to their ends
	wrong   string // describes an impossible click in the logs; if it is set, no job is recomputed
	records []record
	tables  [][r.Items]int // the popularity tables, by version
	jobs    []job          // the jobs that ended
	minds   map[string]*mind
	trained map[string]bool    // the models that jobs trained, as opposed to uploaded ones
	failed  map[string]bool    // the models that failed validation
	started map[string]started // experiments, as the registry reports them

	settle    time.Duration        // time allowed after a fault for elections, and for all nodes to catch up
	requested map[string][]started // experiments, as clients know them; see requestedExperiments

	sent map[replicated.Once][]any // the valid events that clients sent
}

// A record is an event of the registry, with the time at which the first node emitted it.
type record struct {
	r.Recorded
	at time.Duration
}

// A job is a finished job, with the results that the oracle computed for it.
type job struct {
	record
	sums  []r.Sum
	model string
	test  test // the number of held-out rows, and both models' errors on them
}

// A test is the result of validating a model on held-out rows.
type test struct{ r.Proof }

// passes reports whether there were held-out rows, and the model's error on them is at most 2% higher than that of the
// previous model.
func (t *test) passes() bool { return t.Rows > 0 && t.Misses <= float64(1.02*t.Before) }

// started is the definition of an experiment, with the times at which it started and ended.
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
	f.sent = map[replicated.Once][]any{}
	for i := range h.Ops {
		if name, ok := nameOf(h.Ops[i].In); ok && !isInvalid(h.Ops[i].In) {
			f.sent[name] = append(f.sent[name], h.Ops[i].In)
		}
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
			if !isInvalid(op.In) {
				f.minds[out.Model] = mindOf(op.In.(r.Offer).Model)
			}
		}
		if in, offers := op.In.(r.Offer); offers && op.Outcome == history.Unknown && !isInvalid(in) { // it may take effect
			m := mindOf(in.Model)
			f.minds[m.hash()] = m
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

// eventOf returns the event of an entry. It returns nil unless the entry has exactly one event, whose items exist.
func eventOf(e r.Entry) any {
	unknown := func(item int) bool { return item < 0 || item >= r.Items }
	switch {
	case e.Seen != nil && e.Click == nil && !slices.ContainsFunc(e.Seen.Items, unknown):
		return *e.Seen
	case e.Click != nil && e.Seen == nil && !unknown(e.Click.Item):
		return *e.Click
	}
	return nil
}

// wasSent reports whether a client sent the event of an entry as a valid request.
func (f *facts) wasSent(e r.Entry) bool {
	event := eventOf(e)
	name, _ := nameOf(event)
	return slices.ContainsFunc(f.sent[name], func(sent any) bool { return reflect.DeepEqual(sent, event) })
}

func (d *diary) read(entries []r.Entry) {
	for _, e := range entries {
		if e.Position != len(d.entries)+1 || eventOf(e) == nil {
			continue
		}
		d.entries = append(d.entries, e)
		if e.Click != nil {
			d.clicks[e.Click.User] = append(d.clicks[e.Click.User], e)
		}
	}
}

// register collects the registry's events, and the experiments that they report. Every member emits all events in order,
// so register keeps only the first event for each position.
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

// redo recomputes a finished job from the logs: its rows, popularity table, model and validation result.
func (f *facts) redo(x record) {
	j := job{record: x, model: x.Job.Offered}
	var lessons, unseen [3][]lesson
	var table [r.Items]int
	for i := range f.logs {
		last := x.Job.Positions[i]
		if last > len(f.logs[i].entries) {
			f.whole = false // an entry that the job read is missing from the final log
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

// mind returns the model with the given hash, or a model with all weights 0 if the hash is unknown.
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

// describe names an operation for use in a verdict's message, such as "the click of user A/u7 that client c3 sent to
// node a1 at 5.000 s".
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

// got returns the request and the reply of a recommendation. ok is false if op is not a successful recommendation.
func got(op *history.Op) (in r.Recommend, out r.Shown, ok bool) {
	in, asks := op.In.(r.Recommend)
	b, ok := op.Out.(r.Recommended)
	return in, b.Shown, ok && asks
}
