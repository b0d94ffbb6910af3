// Package explain shows why a run failed. It replays the run with tracing, and tells the story of the events that led to
// the violation. Further replays shrink the run, and find out which faults are necessary. On request, they also measure
// when the failure became certain.
package explain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// Options are the arguments of Explain.
type Options struct {
	// Start starts a cluster of a deterministic runtime, and must be safe for concurrent use. If it is nil, nothing is
	// replayed, and the explanation comes from the run's own Trace.
	Start func(nodes.Spec) (labs.Cluster, error)
	// Check is the id of the violation to explain. "" means the first of [labs.Run.Violations], or a crash that
	// came earlier; see [labs.Run.Earliest].
	Check string
	// Command is the command line that explains the original run, for notes that suggest a flag. "" means "lab explain".
	Command string
	// Budget scales the number of replays: 2 allows twice the default work, and 0.5 half of it. 0 means 1. Work is counted
	// in simulated events and operations, so the explanation does not depend on the machine.
	Budget float64
	// NoShrink explains the run as it is.
	NoShrink bool
	// Certainty adds the replays that show when the failure became certain. They have a budget of their own.
	Certainty bool
	// Progress is called as the work proceeds, from one goroutine at a time. It may be nil.
	Progress func(Progress)
	// First is called with the explanation of the failed run as it is, before further replays refine it. It is not called
	// if there is nothing to refine. The callback may keep its argument, which Explain does not change. First may be nil.
	First func(*Explanation)
}

var (
	// ErrNotReproduced means that the replay of a failed run did not have the violation, as on a build without the bug.
	ErrNotReproduced = errors.New("the run does not fail when it is replayed on this build")
	// ErrNotViolated means that Options.Check names no violation of the run.
	ErrNotViolated = errors.New("the run has no such violation")
)

// Progress says how far the work is.
type Progress struct {
	Stage       string  // "tracing", "shrinking", "comparing", "testing faults", "continuing" or "reading states"
	Done, Total int     // runs of this stage; Total is an estimate, and a stage may end early
	Spent       float64 // the share of the budget that all stages have used, from 0 to 1; the work may end before 1
}

// An Explanation says why a run failed. For a run that did not fail it has only Run and Trace, and a Story if
// the verdict is unknown and a node exited.
type Explanation struct {
	Original *labs.Run
	Run      *labs.Run // the run that the story is about: the shrunk one, or Original
	Trace    *trace.Trace

	// Violation is the result that is explained. Its ID is "" if the crash of a node is explained.
	Violation labs.Judged
	Story     Story
	Contrast  *Contrast  // nil unless a known bug was switched on, and its first effect is in the trace
	Faults    []Fault    // of Original, in the order of time; then one for each kind of admin action of Run
	Certainty *Certainty // nil if it was not measured
	Bug       *Bug       // nil unless a known bug was switched on
	Notes     []string   // what was left out and why, a sentence each
	// Incomplete is set in the argument of Options.First, and if the work was interrupted.
	Incomplete bool
}

// Explain explains a run. If ctx ends, it returns what it has found so far, with a note. Trace is then nil if the first
// traced replay had not ended, or if a built-in design was being shrunk. A shrunk run replaces the original only after it
// has been traced.
func Explain(ctx context.Context, lab labs.Lab, run *labs.Run, o Options) (*Explanation, error) {
	x := &Explanation{Original: run, Run: run, Trace: run.Trace}
	failed, err := x.choose(o.Check, cmp.Or(o.Command, "lab explain"))
	if err != nil {
		return nil, err
	}
	if failed {
		x.Faults, x.Bug = untested(lab, run), knownBug(lab, run.Options.Bug)
		x.noteMissingCitations()
	}
	if o.Start == nil {
		if failed {
			x.note("A real-time run cannot be replayed, so it was not shrunk and its faults were not tested.")
			x.tellStory(nil)
		} else {
			x.tellUnknown()
		}
		return x, nil
	}
	r := newReplayer(ctx, lab, x, o)
	stages := []func() error{r.traceOnly}
	if failed {
		stages = []func() error{r.traceOriginal, r.reportFirst, r.shrink, r.contrast, r.testFaults, r.measureCertainty,
			r.readStates}
	}
	for _, stage := range stages {
		if err := stage(); ctx.Err() != nil {
			x.Incomplete = true
			x.note("The work was interrupted, so this explanation is incomplete.")
			break
		} else if err != nil {
			return nil, err
		}
	}
	if failed {
		x.tellStory(r)
		x.noteSettings()
	} else {
		x.tellUnknown()
	}
	return x, nil
}

// reportFirst passes a copy of the explanation to Options.First, if a later stage has work to do.
func (r *replayer) reportFirst() error {
	refinable := r.shrinkable() || r.hasKnownBug() || len(r.x.Faults) > 0 || r.measurable()
	if r.o.First == nil || !refinable {
		return nil
	}
	first := *r.x
	first.Faults, first.Notes = slices.Clone(first.Faults), slices.Clone(first.Notes)
	first.Story.Steps = slices.Clone(first.Story.Steps)
	first.Incomplete = true
	first.noteSettings()
	r.o.First(&first)
	return nil
}

// noteMissingCitations says how to cite operations, if a check of the client has cited none.
func (x *Explanation) noteMissingCitations() {
	ofClient := func(e history.Event) bool {
		d, ok := e.Event.(nodes.Describer)
		return ok && slices.Contains(x.Violation.Times, e.At) && d.Describe().Type == tracetext.ClientCheck
	}
	if spelling.IsGenerated(x.Violation.ID) && len(x.Violation.Ops) == 0 && slices.ContainsFunc(x.Run.History.Events, ofClient) {
		x.Notes = slices.Insert(x.Notes, 0, "The check cites no operation. Pass the operations that show the violation to "+
			"Violated, and the story will follow them.")
	}
}

func (x *Explanation) noteSettings() {
	if knobs := x.Run.Knobs(); len(knobs) > 0 {
		x.note("The run has these settings: %s.", strings.Join(knobs, ", "))
	}
}

// choose sets the violation to explain, and reports whether the run has a failure to explain.
func (x *Explanation) choose(check, command string) (failed bool, err error) {
	all := x.Run.Violations()
	if check == "" && len(all) > 0 {
		const hint = ". To explain that: %s --check %s"
		main, earliest := all[0], x.Run.Earliest()
		if earliest == "" {
			relation := "also violated %s"
			if len(main.Ops) > 0 || len(main.Times) > 0 {
				relation = "later violated %s, which may be an effect"
			}
			x.note("The original run "+relation+hint, spelling.Spoken(main.ID, main.Name), command, main.ID)
		} else {
			check = main.ID
		}
		i := slices.IndexFunc(all, func(j labs.Judged) bool { return j.ID == earliest })
		if i > 0 && !(main.Basic && x.Run.Gravest(earliest)) { // a basic violation explains the others of its class
			x.note("The original run violated %s earlier, which may be the cause"+hint,
				spelling.Spoken(earliest, all[i].Name), command, earliest)
		}
	}
	i := slices.IndexFunc(all, func(j labs.Judged) bool { return j.ID == check })
	if i >= 0 {
		x.Violation = all[i]
		return true, nil
	}
	if check != "" {
		return false, fmt.Errorf("%s: %w", check, ErrNotViolated)
	}
	return x.Run.FirstCrash() != nil, nil
}

// tellStory sets the story, if there is a trace. If r is not nil, the story includes the results of its replays.
func (x *Explanation) tellStory(r *replayer) {
	if x.Trace == nil {
		return
	}
	in := x.incident()
	if r != nil {
		in.passing, in.states = &r.passing, r.states
	}
	x.Story = tellIncident(x.Trace, in)
}

// tellUnknown sets the story of a run with an unknown verdict, if a node exited and stayed down.
func (x *Explanation) tellUnknown() {
	if x.Trace != nil && x.Run.Verdict == history.Undetermined {
		x.Story = tellExit(x.Trace)
	}
}

func (x *Explanation) note(format string, args ...any) {
	x.Notes = append(x.Notes, fmt.Sprintf(format, args...))
}
