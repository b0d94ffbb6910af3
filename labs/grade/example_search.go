package grade

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/nemesis"
)

// Limits on the search for examples. They count runs, so that every machine finds the same examples.
const (
	searchRuns     = 20  // in one grade
	seedsTried     = 8   // with the faults of a secret run
	shrinkRuns     = 4   // that shorten an example after its faults have been reduced
	suggestedSeeds = 100 // that a student is told to try if no example is found

	shrinkWork = 15 * time.Second // for a run of a Search; see labs.Run.Work
)

// findExample shows a run with the failure of l and a seed that is not secret. A secret run is never shown, because a
// program could print its random inputs, from which the seed might be recovered.
//
// For a task, it reuses the faults of a secret run, rounded to 0.1 s, unless they have cues. Those are too many to
// reduce, and their durations could reveal the seed. With SameSeeds it reuses no faults. For a [Search], see
// [feedback.showSmallPlan].
func (fb *feedback) findExample(ctx context.Context, l loss) {
	for _, other := range fb.public {
		if other.failure() == l.failure() && l.recursIn(other.run) && l.mayCite(other.task.Visibility) {
			other.entry = l.entry
			fb.show(other)
			return
		}
	}
	if l.task.searches && l.verdict == history.Fail {
		fb.showSmallPlan(ctx, l)
		return
	}
	reducible := l.verdict == history.Fail && !l.run.Schedule.Cued() && !fb.hasPlanFile(l.task)
	if l.seed.secret {
		o, seeds := fb.options(ctx, fb.program, l.task, 1), l.task.Seeds.others(searchRuns)
		if reducible && !fb.SameSeeds { // otherwise the whole class would learn these faults
			o.Plan, o.Nemesis = rounded(l.run.Again().Plan), []string{"plan"}
			if l.task.Faults == nil { // otherwise the teacher chose the names
				o.Plan = anonymous(o.Plan, l.run.Schedule)
			}
			seeds = seeds[:seedsTried]
		}
		if !fb.reproduce(ctx, &l, o, seeds) {
			fb.suggestSeeds(l, o)
			return
		}
	}
	if reducible && !fb.program.Real {
		fb.shrink(ctx, &l)
	}
	fb.show(l)
}

// suggestSeeds says that no command reproduces a failure, and gives a command that tries many seeds with the faults of o.
func (fb *feedback) suggestSeeds(l loss, o labs.Options) {
	const words = "lab has not reproduced this with a seed that it may show. The command below tries more seeds, and may find nothing."
	l.entry.Example = &Example{Words: []string{words}}
	l.entry.Try = fb.command(l, o, suggestedSeeds)
}

// showSmallPlan shrinks a run of a [Search], and shows it with a seed that is not secret. The faults of a secret run are
// not rounded, because they must hit within milliseconds, but they are made [anonymous].
func (fb *feedback) showSmallPlan(ctx context.Context, l loss) {
	l.run.Options.Vary = nil // lab run does not take it with a plan
	generated := l.run.Schedule
	withPlan := func() labs.Options {
		o := l.run.Again()
		o.Seed = 1
		o.Nemesis, o.Plan = []string{"plan"}, reseeded(anonymous(o.Plan, generated))
		return o
	}
	seeds := l.task.Seeds.others(searchRuns)
	affordable := min(seedsTried, int(shrinkWork/l.run.Work()))
	// A plan that is shrunk for one seed seldom fails with another, so the other seeds come first.
	public := !l.seed.secret || fb.reproduce(ctx, &l, withPlan(), seeds[:affordable])
	id := l.id
	if l.kind == crashed {
		id = ""
	}
	// An error costs only the size of the plan.
	budget := shrinkWork + 2*l.run.Work()
	small, _ := labs.ShrinkWithin(ctx, fb.Lab, l.run, id, fb.program.Start(ctx, l.run.Options), budget, nil)
	if small != nil {
		l.finding, l.run = fb.find(l.task, small, l.id), small
		fb.describe(l) // the faults that remain are necessary
	}
	if public && small == nil {
		l.run.Options.Nemesis, l.run.Options.Plan = []string{"plan"}, l.run.Again().Plan
	}
	if public || fb.reproduce(ctx, &l, withPlan(), seeds) {
		fb.show(l)
		return
	}
	// The plan has failed to reproduce the failure. With other seeds, its cues also often outlast the run, whose verdict is
	// then unknown. The variant generates faults that fit each run.
	o := fb.options(ctx, fb.program, l.task, seeds[0])
	o.Check = fb.Search.Guarantees
	fb.suggestSeeds(l, o)
}

// siteCue matches a call site in a cue, with its count, file and function. Its group is the side and the kind of call.
var siteCue = regexp.MustCompile(`(?:\d+ )?((?:before|after) [a-z]+)(?::\S*)?(?: in \S+)?`)

// anonymous returns a copy of a secret run's faults without the names of files, functions and message types. A program
// chooses those names, and could spell its seed with them. Only the samples of types that lab has generated remain.
func anonymous(s, generated nemesis.Schedule) nemesis.Schedule {
	withoutNames := func(cues []string) (all []string) {
		for _, cue := range cues {
			all = append(all, siteCue.ReplaceAllString(cue, "$1"))
		}
		return all
	}
	isSample := func(entry string) bool {
		has := func(f nemesis.Fault) bool { return f.Step == nil && slices.Contains(f.Types, entry) }
		return strings.Contains(entry, spelling.SampleSeparator) && slices.ContainsFunc(generated, has)
	}
	s = slices.Clone(s)
	for i, f := range s {
		s[i].When, s[i].Until = withoutNames(f.When), withoutNames(f.Until)
		if slices.ContainsFunc(f.Types, func(entry string) bool { return !isSample(entry) }) {
			s[i].Types = nil
		}
		if f.Step != nil && !f.Step.Explores() {
			s[i].Step = new(*f.Step)
			s[i].Step.Name = nemesis.AnyStep
		}
	}
	return s
}

// reseeded returns a copy of a schedule without the random numbers that it has from its seed.
func reseeded(s nemesis.Schedule) nemesis.Schedule {
	s = slices.Clone(s)
	for i := range s {
		if d := s[i].Damage; d != nil {
			s[i].Damage = new(*d)
			s[i].Damage.Seed = uint64(i + 1)
		}
	}
	return s
}

// rounded returns a copy of a schedule without the details that could reveal its seed.
func rounded(s nemesis.Schedule) nemesis.Schedule {
	const tenth = 100 * time.Millisecond
	s = reseeded(s)
	for i := range s {
		s[i].At, s[i].For = s[i].At.Truncate(tenth), max(s[i].For.Truncate(tenth), tenth)
		if step := s[i].Step; step != nil {
			coarse := *step
			coarse.After = coarse.After.Truncate(time.Millisecond)
			s[i].Step = &coarse
		}
	}
	return s
}

// reproduce runs o with the seeds until a run has the failure of l, and puts that run into l. It reports whether it
// found one. It tries no program that runs in real time.
func (fb *feedback) reproduce(ctx context.Context, l *loss, o labs.Options, seeds []uint64) (found bool) {
	if fb.program.Real {
		return false
	}
	do := func(ctx context.Context, s seed) (*labs.Run, error) {
		o := o
		o.Seed, o.Start = s.number, fb.program.Start(ctx, o)
		return runOnce(ctx, fb.Lab, o)
	}
	allowed := Seeds{Public: seeds[:min(len(seeds), fb.runsLeft)]}
	// An error costs only the example.
	ran, _ := runEach(ctx, false, fb.seeds(allowed, ""), do, func(_ int, run *labs.Run) bool {
		f := fb.find(l.task, run, l.id)
		found = f.verdict != history.Pass && f.failure() == l.failure() && l.recursIn(run)
		if found {
			l.finding, l.run = f, run
		}
		return found
	})
	fb.runsLeft -= ran
	return found
}

// shrink replaces the run of l by a smaller one with the same violation. It removes faults first, because the necessary
// faults are the most useful hint, and there is no time for full shrinking.
func (fb *feedback) shrink(ctx context.Context, l *loss) {
	for i := 0; i < len(l.run.Schedule); {
		o := l.run.Again()
		o.Nemesis, o.Plan = []string{"plan"}, slices.Delete(slices.Clone(o.Plan), i, i+1)
		if !fb.reproduce(ctx, l, o, []uint64{o.Seed}) {
			i++
		}
	}
	if fb.runsLeft < shrinkRuns {
		return
	}
	fb.runsLeft -= shrinkRuns
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	alone, ran := *l.run, 0
	alone.Judged = slices.DeleteFunc(slices.Clone(alone.Judged), func(j labs.Judged) bool {
		return j.ID != l.id || j.Verdict != history.Fail
	})
	alone.Options.Nemesis = []string{"plan"}
	small, _ := labs.Shrink(ctx, fb.Lab, &alone, fb.program.Start(ctx, alone.Options), func(*labs.Run, bool) {
		if ran++; ran == shrinkRuns {
			stop()
		}
	})
	if small != nil {
		l.finding, l.run = fb.find(l.task, small, l.id), small
	}
}
