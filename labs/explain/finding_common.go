package explain

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// This file looks for the findings of a story in passing replays. A fact that those have too does not set the failure apart.

// maxControls is the number of passing replays that are traced.
const maxControls = 3

// classify notes the kind of an observation: its detector, and its number of sentences. A detector adds a sentence for
// each further fact.
func (s *slice) classify(o *observation, detector any) {
	statement, _, _ := strings.Cut(o.text, "\n")
	s.kinds[o.text] = fmt.Sprint(reflect.ValueOf(detector).Pointer(), "/", strings.Count(statement, ". "))
}

// compareFindings tells the stories of similar operations in passing replays, and notes the kinds of finding that at
// least half of those stories have.
func (r *replayer) compareFindings() error {
	x, controls := r.x, r.passing.controls(r.x.Run)
	if !slices.ContainsFunc(x.Story.Findings, func(f Finding) bool { return f.kind != "" }) || len(x.Story.Steps) == 0 {
		return nil
	}
	r.begin("comparing", len(controls))
	counts := map[string]int{}
	for _, o := range controls {
		o.Trace = &labs.TraceOptions{From: max(0, x.Story.Steps[0].At-time.Second), Limit: r.briefLimit(briefEvents)}
		run, err := labs.Do(r.ctx, r.lab, o)
		if err != nil || r.ctx.Err() != nil {
			return cmp.Or(r.ctx.Err(), err)
		}
		r.advance(run.Work())
		similar := x.Violation
		similar.Result = history.Result{Ops: similarOperations(x.Run.Evidence(x.Violation.Result), run.History.Ops)}
		for _, f := range tell(run, run.Trace, similar, nil).Findings {
			counts[f.kind]++
		}
	}
	r.common = map[string]bool{}
	for kind, n := range counts {
		r.common[kind] = kind != "" && 2*n >= len(controls)
	}
	return nil
}

// controls returns the options of the last passing replays that have the system and at least the faults of a run.
func (p *passingLogs) controls(run *labs.Run) (all []labs.Options) {
	for i, o := range slices.Backward(p.options) {
		if o.Bug == run.Options.Bug && p.sizes[i].faults >= sizeOf(run).faults && len(all) < maxControls {
			all = append(all, o)
		}
	}
	return all
}

// similarOperations returns, for each cited operation, the index of the operation of another run that has the same types
// and outcome and is nearest in time.
func similarOperations(cited, ops []history.Op) (indexes []int) {
	for _, want := range cited {
		best := -1
		for i, op := range ops {
			alike := reflect.TypeOf(op.In) == reflect.TypeOf(want.In) && reflect.TypeOf(op.Out) == reflect.TypeOf(want.Out)
			nearer := best < 0 || (op.Call-want.Call).Abs() < (ops[best].Call-want.Call).Abs()
			if alike && nearer && op.Outcome == want.Outcome && !slices.Contains(indexes, i) {
				best = i
			}
		}
		if best >= 0 {
			indexes = append(indexes, best)
		}
	}
	slices.Sort(indexes)
	return indexes
}

// demote marks the findings of the common kinds, and moves them to the end.
func (story *Story) demote(common map[string]bool) {
	var own, others []Finding
	for _, f := range story.Findings {
		f.Common = common[f.kind]
		if f.Common {
			others = append(others, f)
		} else {
			own = append(own, f)
		}
	}
	story.Findings = append(own, others...)
}
