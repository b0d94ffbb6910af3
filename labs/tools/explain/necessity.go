package explain

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
)

// A Fault is a fault of the original run, with its part in the failure. If the kind of its window is
// [trace.AdminAction], it stands for all admin actions of one kind, and has the time of the first.
type Fault struct {
	Window history.Window // in Explanation.Run if Kept, and else in Original
	Kept   bool           // the shrunk run has it
	Need   Need
	Reason string // the evidence for Need, as a clause: "the shrunk run fails without it"
	// Runs is the number of replays without this fault, and Failed is how many of them had the violation. Both are 0 for a
	// fault that shrinking removed.
	Runs, Failed int

	place int // in the schedule of Explanation.Run, if Kept
}

// Need says whether the failure depends on a fault.
type Need string

const (
	Necessary   Need = "necessary"     // no replay without the fault had the violation, and enough replays with it did
	Unnecessary Need = "not necessary" // the violation occurs without the fault
	// Unclear means that no replay without the fault had the violation, but that chance may be the reason: the violation is
	// rare with the fault too, or the budget allowed too few replays.
	Unclear  Need = "unclear"
	Untested Need = "not tested"
)

func (n Need) mayBeNeeded() bool { return n == Necessary || n == Unclear }

const (
	leastSamples = 3  // continuations of one fork; fewer can show nothing
	usualSamples = 12 // if the budget allows
	mostSamples  = 48 // for a violation that is rare
	// significance is the largest p-value at which a fault is judged necessary for the failure.
	significance = 0.051
)

// untested returns the faults of a run, without judging whether the failure depends on them.
func untested(lab labs.Lab, run *labs.Run) (faults []Fault) {
	for i, w := range run.Windows(lab) {
		faults = append(faults, Fault{Window: w, Kept: true, Need: Untested, place: i})
		if !w.Took {
			faults[i].Reason = "it never took effect"
		}
	}
	faults = slices.DeleteFunc(faults, func(f Fault) bool { return isLoad(f.Window) })
	slices.SortStableFunc(faults, func(a, b Fault) int { return cmp.Compare(a.Window.Start, b.Window.Start) })
	return faults
}

// keptFaults returns the faults of the original run, and marks which of them shrinking kept. The shrunk run has the
// same violation, and its faults are tagged with their original positions.
func keptFaults(lab labs.Lab, original, shrunk *labs.Run) []Fault {
	faults, windows := untested(lab, original), shrunk.Windows(lab)
	for i := range faults {
		f := &faults[i]
		place := slices.IndexFunc(shrunk.Schedule, func(kept nemesis.Fault) bool { return kept.Tag == f.place })
		if f.place, f.Kept = place, place >= 0; f.Kept {
			f.Window, f.Reason = windows[place], ""
		} else {
			f.Need, f.Reason = Unnecessary, cmp.Or(f.Reason, "the shrunk run fails without it")
		}
	}
	return faults
}

// action returns the kind of admin action that f stands for, or "".
func (f *Fault) action() string {
	if f.Window.Kind != trace.AdminAction {
		return ""
	}
	return f.Window.Form
}

// adminActions returns an untested Fault for each kind of admin action of a run.
func adminActions(run *labs.Run) (all []Fault) {
	for _, a := range run.Actions() {
		if !slices.ContainsFunc(all, func(f Fault) bool { return f.action() == a.Kind }) {
			w := history.Window{Kind: trace.AdminAction, Form: a.Kind, Start: a.Start, End: a.End, Took: true}
			all = append(all, Fault{Window: w, Kept: true, Need: Untested, place: omitNone})
		}
	}
	return all
}

// withoutAction returns the options that replay the explained run without one kind of admin action. kind may be "".
func (r *replayer) withoutAction(kind string) labs.Options {
	o := r.again(r.x.Run)
	if kind == "" {
		return o
	}
	o.Actions = slices.DeleteFunc(r.x.Run.ActionKinds(), func(k string) bool { return k == kind })
	if len(o.Actions) == 0 {
		o.Actions = []string{"none"}
	}
	return o
}

// testFaults tests whether the failure needs each remaining fault and kind of admin action.
func (r *replayer) testFaults() error {
	r.x.Faults = append(r.x.Faults, adminActions(r.x.Run)...)
	var kept []*Fault
	for i := range r.x.Faults {
		if f := &r.x.Faults[i]; f.Kept {
			kept = append(kept, f)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	isAction := func(f *Fault) bool { return f.action() != "" }
	if r.affordable() < len(kept) && !isAction(kept[0]) {
		kept = slices.DeleteFunc(kept, isAction)
	}
	if r.affordable() < len(kept) {
		r.x.note("The budget was too small to test the faults of the explained run.")
		return nil
	}
	r.begin("testing faults", min(r.affordable(), len(kept)*(1+2*usualSamples)))
	open, err := r.omitEach(kept)
	if err != nil {
		return err
	}
	for done := 0; len(open) > 0 && done < mostSamples; {
		n := min(max(usualSamples, 2*done), done+r.affordable()/(2*len(open)))
		if n <= done || n < leastSamples {
			break
		}
		if open, err = r.compare(open, n); err != nil {
			return err
		}
		done = n
	}
	return r.findAlternatives(kept)
}

// without returns the options that replay a run without some of its faults, and with no other change.
func (r *replayer) without(run *labs.Run, places ...int) labs.Options {
	o := r.again(run)
	o.Branch = &labs.Branch{Omit: places}
	return o
}

// omitEach replays the run without each fault in turn. It returns the faults without which the violation was absent.
func (r *replayer) omitEach(faults []*Fault) (open []*Fault, err error) {
	var runs []labs.Options
	for _, f := range faults {
		if f.action() != "" {
			runs = append(runs, r.withoutAction(f.action()))
		} else {
			runs = append(runs, r.without(r.x.Run, f.place))
		}
	}
	failed, err := r.attempt(r.x.Run.Work(), runs...)
	if err != nil {
		return nil, err
	}
	for i, f := range faults {
		switch f.Runs = 1; {
		case !failed[i]:
			f.Need, f.Reason = Unclear, "the one replay without it does not have the violation, which may be a coincidence"
			open = append(open, f)
		case f.Window.Took:
			f.Failed, f.Need, f.Reason = 1, Unnecessary, "the same run fails without it"
		default:
			f.Failed, f.Need, f.Reason = 1, Unnecessary, "it never took effect"
		}
	}
	return open, nil
}

// compare branches the run at the start of each fault, n times with the fault and n times without it. Fresh seeds for
// the whole run would be less informative, because they seldom reach the state in which the fault was injected. It
// returns the faults whose necessity is still unclear.
func (r *replayer) compare(faults []*Fault, n int) (open []*Fault, err error) {
	var forks []fork
	for _, f := range faults {
		forks = append(forks, fork{f.Window.Start, omitNone, ""}, fork{f.Window.Start, f.place, f.action()})
	}
	if err := r.sample(n, forks...); err != nil {
		return nil, err
	}
	for i, f := range faults {
		with, without := r.outcomes[forks[2*i]], r.outcomes[forks[2*i+1]]
		f.Runs, f.Failed, f.Need = 1+without.Runs, without.Failed, need(with, without)
		f.Reason = fmt.Sprintf("from its start, %d of %d replays fail without it, and %d of %d with it", f.Failed, f.Runs, with.Failed, with.Runs)
		if f.Need == Unclear {
			f.Reason += ", so the violation is too rare to tell"
			open = append(open, f)
		}
	}
	return open, nil
}

// need judges whether a fault is necessary. It compares the failure rates of replays with and without the fault, using
// Fisher's exact test.
func need(with, without Share) Need {
	if without.Failed > 0 {
		return Unnecessary
	}
	chance := 1.0 // that all failures fall among the runs with the fault, if the fault has no effect
	for i := range with.Failed {
		chance *= float64(with.Runs-i) / float64(with.Runs+without.Runs-i)
	}
	if chance > significance {
		return Unclear
	}
	return Necessary
}

// OtherFaultsSuffice is the note of an [Explanation] whose shrunk run has only one of several ways to the violation.
const OtherFaultsSuffice = "The original run also fails without the faults that the shrunk run needs, " +
	"if its other faults remain."

// findAlternatives notes faults that can stand in for one another, which tests of single faults do not show.
func (r *replayer) findAlternatives(kept []*Fault) error {
	x := r.x
	var spare, needed []int // places in the explained run, and in the original
	for _, f := range kept {
		if f.action() != "" {
			continue
		}
		switch f.Need {
		case Unnecessary:
			spare = append(spare, f.place)
		case Necessary:
			needed = append(needed, x.Run.Schedule[f.place].Tag)
		}
	}
	if len(spare) > 1 && r.affordable() > 0 {
		failed, err := r.attempt(x.Run.Work(), r.without(x.Run, spare...))
		if err != nil {
			return err
		}
		if failed[0] {
			x.note("The run also fails without all %d unnecessary faults at once.", len(spare))
		} else {
			x.note("Each of %d faults of this run is not necessary by itself, but the replay without all of them does not "+
				"have the violation. One of them can stand in for another.", len(spare))
		}
	}
	if len(needed) > 0 && len(kept) < len(x.Faults) && r.left > r.originalWork {
		failed, err := r.attempt(r.originalWork, r.without(x.Original, needed...))
		if err != nil {
			return err
		}
		if failed[0] {
			x.note(OtherFaultsSuffice)
		}
	}
	return nil
}
