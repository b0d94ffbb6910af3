package explain

import (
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

// circumstance notes the kind of observations about the effect of a fault, and returns them. The kind is the name and the
// number of sentences, because a detector adds a sentence for each further fact. An observation about the behaviour of a
// node gets no kind: the passing replays have the same bug, so they may show the true cause too.
func (s *slice) circumstance(name string, all ...observation) []observation {
	for _, o := range all {
		statement, _, _ := strings.Cut(o.text, "\n")
		s.kinds[o.text] = fmt.Sprint(name, "/", strings.Count(statement, ". "))
	}
	return all
}

// compareFindings tells the stories of similar operations in passing replays, and notes the kinds of finding that at
// least half of those stories have.
func (r *replayer) compareFindings() error {
	x, controls := r.x, r.passing.controls(r.x.Run, min(maxControls, r.affordable()))
	hasCircumstance := slices.ContainsFunc(x.Story.Findings, func(f Finding) bool { return f.kind != "" })
	if !hasCircumstance || len(controls) == 0 || len(x.Story.Steps) == 0 {
		return nil
	}
	r.begin("comparing", len(controls))
	var stories []Story
	for _, o := range controls {
		o.Trace = &labs.TraceOptions{From: max(0, x.Story.Steps[0].At-time.Second), Limit: r.briefLimit(briefEvents)}
		run, err := labs.Do(r.ctx, r.lab, o)
		if r.ctx.Err() != nil {
			return r.ctx.Err()
		} else if err != nil {
			x.note("A passing replay could not be traced, so a finding may be common in passing runs: %v.", err)
			break
		}
		r.advance(run.Work())
		if similar, traced := x.counterpart(run); traced {
			stories = append(stories, tell(run, run.Trace, similar, nil))
		}
	}
	r.common = commonKinds(stories)
	return nil
}

// counterpart returns the violation with similar operations of a passing replay. traced is false if the replay has no
// such operations, or if its trace has a gap during them.
func (x *Explanation) counterpart(control *labs.Run) (similar labs.Judged, traced bool) {
	steps, ops, hasGap := x.Story.Steps, control.History.Ops, (&index{Trace: control.Trace}).hasGap
	cited := slices.DeleteFunc(x.Run.Evidence(x.Violation.Result), func(op history.Op) bool { return op.Call < steps[0].At })
	similar = x.Violation
	similar.Result = history.Result{Ops: similarOperations(cited, ops)}
	if len(similar.Ops) == 0 {
		return similar, len(cited) == 0 && !hasGap(steps[0].At, steps[len(steps)-1].At)
	}
	return similar, !slices.ContainsFunc(similar.Ops, func(i int) bool { return hasGap(ops[i].Call, ops[i].Return) })
}

// commonKinds returns the kinds of finding that at least half of the stories have.
func commonKinds(stories []Story) map[string]bool {
	counts, common := map[string]int{}, map[string]bool{}
	for _, story := range stories {
		for _, f := range story.Findings {
			counts[f.kind]++
			common[f.kind] = f.kind != "" && 2*counts[f.kind] >= len(stories)
		}
	}
	return common
}

// controls returns the options of the last n passing replays that have the system and at least the faults of a run.
func (p *passingLogs) controls(run *labs.Run, n int) (all []labs.Options) {
	for _, replay := range slices.Backward(p.replays) {
		if replay.options.Bug == run.Options.Bug && replay.faults >= faultsOf(run) && len(all) < n {
			all = append(all, replay.options)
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
