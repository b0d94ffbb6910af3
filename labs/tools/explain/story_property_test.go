package explain

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

var damagedTraces = flag.Int("damaged-traces", 100, "tell stories about this many damaged copies of a trace")

// thinned returns a copy of a trace with only the events that keep accepts. Like [trace.Read], it allows no delivery without
// its send, no loss without its write, and no Return without its Invoke.
func thinned(t *trace.Trace, keep func(*trace.Event) bool) *trace.Trace {
	thin, ids := *t, make([]trace.ID, len(t.Events)+1)
	thin.Events = nil
	for _, e := range t.Events {
		orphan := t.Content(&e) != &e && ids[e.Cause] == 0 || e.Kind == trace.Return && ids[e.Ref] == 0
		if !orphan && keep(&e) {
			thin.Events = append(thin.Events, e)
			ids[e.ID] = trace.ID(len(thin.Events))
		}
	}
	for i := range thin.Events {
		e := &thin.Events[i]
		e.ID, e.Cause, e.Ref = ids[e.ID], ids[e.Cause], ids[e.Ref]
	}
	return &thin
}

// damaged returns a copy of a trace that lacks random events, and has random changes in others.
func damaged(t *trace.Trace, r *rand.Rand) *trace.Trace {
	some := func() *trace.Event { return &t.Events[r.IntN(len(t.Events))] }
	a, b, share := some(), some(), r.Float64()
	filters := []func(*trace.Event) bool{
		func(*trace.Event) bool { return true },
		func(*trace.Event) bool { return r.Float64() > share*share },
		func(e *trace.Event) bool { return e.ID >= a.ID },
		func(e *trace.Event) bool { return e.ID < a.ID },
		func(e *trace.Event) bool { return e.ID < a.ID || e.ID > b.ID },
		func(e *trace.Event) bool { return e.Kind != a.Kind },
		func(e *trace.Event) bool { return e.Kind == trace.Invoke || e.Kind == trace.Return || e.Kind == a.Kind },
	}
	d := thinned(t, filters[r.IntN(len(filters))])
	d.Source = []trace.Source{trace.Simulator, trace.Simulator, trace.GoPrograms, trace.Processes, trace.Containers}[r.IntN(5)]
	changes := []func(*trace.Event){
		func(*trace.Event) {},
		func(e *trace.Event) { e.Body = e.Body[:r.IntN(len(e.Body)+1)] },
		func(e *trace.Event) { e.Type, e.Text, e.Body = "", "", "" },
		func(e *trace.Event) { e.Op = some().Op },
		func(e *trace.Event) { e.Node = some().Node },
		func(e *trace.Event) { e.Cause = trace.ID(r.IntN(int(e.ID))) },
		func(e *trace.Event) { e.Kind = some().Kind },
	}
	change, shift := changes[r.IntN(len(changes))], time.Duration(r.IntN(2))*some().At
	for i := range d.Events {
		e := &d.Events[i]
		if e.At = max(0, e.At-shift); r.Float64() < share/2 {
			change(e)
		}
	}
	return d
}

// randomIncident returns the real violation, a violation of random operations and times, or a crash.
func randomIncident(t *trace.Trace, real labs.Judged, operations []int, r *rand.Rand) incident {
	at := time.Duration(r.IntN(2)) * time.Duration(r.Int64N(int64(t.End)))
	node := t.Nodes[r.IntN(len(t.Nodes))]
	switch r.IntN(4) {
	case 0:
		return incident{keys: real.Keys, times: real.Times, cited: real.Ops}
	case 1:
		return incident{broken: &nodes.Broken{Node: nodes.ID(node), At: at}}
	}
	in := []incident{{}, {keys: real.Keys, times: real.Times}, {keys: []string{node}, times: []time.Duration{at}}}[r.IntN(3)]
	for range r.IntN(5) {
		in.cited = append(in.cited, operations[r.IntN(len(operations))])
	}
	return in
}

// wellFormed returns an error if a story has a step or a finding that a page cannot show.
func wellFormed(story Story, t *trace.Trace) error {
	for i, step := range story.Steps {
		switch {
		case i > 0 && step.At < story.Steps[i-1].At:
			return fmt.Errorf("step %d is out of order: %+v", i, step)
		case step.Text == "" || utf8.RuneCountInString(step.Label) > maxLabel:
			return fmt.Errorf("step %d has no text, or a long label: %+v", i, step)
		case slices.ContainsFunc(step.Events, func(id trace.ID) bool { return t.Event(id) == nil }):
			return fmt.Errorf("step %d has an event that is not in the trace: %+v", i, step)
		}
	}
	for _, f := range story.Findings {
		if len(f.Steps) == 0 {
			return fmt.Errorf("no step shows the finding %q", f.Text)
		}
	}
	return nil
}

func TestADamagedTraceHasAWellFormedStory(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the queue")
	}
	run, err := missingFsync()
	if err != nil || run.Verdict != history.Fail {
		t.Fatalf("the run did not fail: %v", err)
	}
	// A small trace keeps the test fast: the cited operations, the fault, and little else.
	violation := run.Violations()[0]
	slice := tellIncident(run.Trace, (&Explanation{Run: run, Violation: violation}).incident()).Slice
	whole := thinned(run.Trace, func(e *trace.Event) bool {
		i, _ := slices.BinarySearch(slice, e.ID-min(e.ID, 30))
		return i < len(slice) && slice[i] <= e.ID+30
	})
	cited := []int{-1, len(run.History.Ops)} // these two are not in the trace
	for _, op := range newIndex(whole).ops {
		cited = append(cited, op.invoke.Op)
	}
	for seed := range uint64(*damagedTraces) {
		seed += rotation.FirstSeed(*damagedTraces) - 1
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			d, in := damaged(whole, r), randomIncident(whole, violation, cited, r)
			if err := wellFormed(tellIncident(d, in), d); err != nil {
				t.Error(err)
			}
			contrast(d, whole)
			contrast(whole, d)
		})
	}
}
