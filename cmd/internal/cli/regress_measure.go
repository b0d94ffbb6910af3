package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// This file measures the hit rate of a regression, for lab shrink --save and lab regress --measure.

// blindSeeds is the most seeds of a regression that no fresh seed has hit.
const blindSeeds = 20

// A budgetFlag is the value of --budget, whose default depends on the subject.
type budgetFlag struct {
	value time.Duration
	given bool
}

func (*budgetFlag) Type() string { return "duration" }

func (b *budgetFlag) String() string {
	if !b.given {
		return ""
	}
	return b.value.String()
}

func (b *budgetFlag) Set(text string) (err error) {
	b.given = true
	b.value, err = time.ParseDuration(text)
	if b.value < 0 {
		return errors.New("it may not be negative")
	}
	return err
}

func (b *budgetFlag) orDefault(t labs.Traits) time.Duration {
	if b.given {
		return b.value
	}
	return hitrate.DefaultBudget(t)
}

// countRuns shows the progress of a [hitrate.Meter].
func (p *startProgress) countRuns(stage string, runs int) {
	p.label(stage)
	p.show(func() string { return plural.Count(runs, "run") })
}

// measure is [hitrate.Meter.Measure] with a progress line.
func (a *app) measure(ctx context.Context, m *hitrate.Meter, lab labs.Lab, o labs.Options,
	quiet bool) (hitrate.Sample, error) {
	if o.Real && !quiet {
		a.warn(fmt.Sprintf("measuring the hit rate in real time, for up to %s; --budget sets that time, and Ctrl-C skips it",
			phrase.Duration(m.Budget)))
	} else {
		a.announce("measuring the hit rate on fresh seeds", quiet)
	}
	ctx, progress := a.progressOf(ctx, lab, o, quiet)
	defer progress.clear()
	m.Progress = progress.countRuns
	return m.Measure(ctx, lab, o)
}

// chooseSeeds stores a hit rate in r, with as many seeds as the goal needs and the budget allows, but at least fewest.
// It returns the number of seeds, and a sentence about their power.
func chooseSeeds(r *regression.File, s hitrate.Sample, budget time.Duration, fewest int) (int, string) {
	needed := blindSeeds
	if s.Hits > 0 {
		needed = s.NeededSeeds()
	}
	seeds := max(min(needed, s.Affordable(budget)), fewest)
	r.SetRate(s.Rate, seeds)
	_, text := r.Power(seeds)
	short := fmt.Sprintf("%s; --budget %s does not allow %g%%", text, phrase.Duration(budget), 100*hitrate.Goal)
	switch {
	case r.Weak(seeds):
		return seeds, short + ", so the file is unknown unless it fails; measure it again with a larger --budget"
	case seeds < needed:
		return seeds, fmt.Sprintf("%s, which needs %d runs", short, needed)
	}
	return seeds, text
}

// measureAgain measures a regression on this build, and updates its file. It keeps the faults and all earlier seeds.
// A failure of the measurement counts like one of the file's own seeds.
func (a *app) measureAgain(ctx context.Context, name string, r *regressionRun, overrides map[string]string,
	f *regressFlags) error {
	lab, o, flags, err := r.options(a, name, overrides)
	if err != nil {
		return err
	}
	m := &hitrate.Meter{Seed: o.Seed, Budget: f.budget.orDefault(lab.Traits(o))}
	m.Hit = func(run *labs.Run) bool {
		if !run.Failed() {
			return false
		}
		failure := r.Failure(run, lab)
		failure.Reason = cmp.Or(failure.Reason, run.Reason, strings.Join(run.Signatures(), ", "))
		failure.Note += "; --measure has run this seed, but the file does not"
		if failure.Before(r.measured) {
			r.measured = &failure
		}
		return r.Hit(run)
	}
	sample, err := a.measure(ctx, m, lab, o, f.output.Quiet)
	switch {
	case ctx.Err() != nil:
		return &statusError{Unknown, fmt.Errorf("interrupted; %s is unchanged", name)}
	case err != nil:
		return withStatus(fmt.Errorf("%s: %w", name, err))
	case sample.Hits == 0:
		f.output.Say(fmt.Sprintf("%s is unchanged: no hit in %s; measure a build that has the bug, or raise --budget",
			name, plural.Count(sample.Runs, "fresh seed")))
		return nil
	}
	_, power := chooseSeeds(r.File, sample, m.Budget, flags.Seeds)
	f.output.Say(name + ": " + power)
	return r.NoteRate(name)
}
