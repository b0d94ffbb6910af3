package cli

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
)

// unmeasuredSeeds is the number of seeds of a regression whose hit rate is unknown.
const unmeasuredSeeds = 3

// unmeasured is the sentence about a file that is saved without a hit rate.
const unmeasured = "its hit rate was not measured, so it is unknown unless it fails; for a pass, " + regression.Remedy

// saveBudget returns the budget for the regression of a run.
func (f shrinkFlags) saveBudget(run *labs.Run) time.Duration { return f.budget.orDefault(run.Traits()) }

// mainViolation returns the id of a failed run's most basic violation, or "" if only a node broke.
func mainViolation(run *labs.Run) string {
	if all := run.Violations(); len(all) > 0 {
		return all[0].ID
	}
	return ""
}

// A draft is a regression that is not saved yet.
type draft struct {
	*regression.File
	comment []string
}

// newDraft returns the unmeasured regression of a run, for the violation with that id.
func newDraft(path string, run *labs.Run, lab labs.Lab, id string) (draft, error) {
	r, err := newRegression(run, lab)
	if err != nil {
		return draft{}, err
	}
	if run.Traits().Services {
		r.AddCompose(path, lab)
	}
	r.SetFailure(run, id)
	r.SetFlag("seeds", strconv.Itoa(unmeasuredSeeds))
	return draft{r, regression.Comment(run, lab, id)}, nil
}

// strengthen replaces the draft of a shrunk run with one that hits more often, if it finds one, and measures it. It
// returns a sentence about the power.
func (a *app) strengthen(ctx context.Context, f shrinkFlags, d *draft, run, original *labs.Run, lab labs.Lab,
	out *output.Writer) (string, error) {
	m := &hitrate.Meter{Hit: d.Hit, Seed: run.Options.Seed, Budget: f.saveBudget(run)}
	if !run.Traits().Deterministic && !f.budget.given { // the default budget has too few runs to compare plans
		return a.measureDraft(ctx, f, d, m, out)
	}
	a.announce("searching for faults that hit the bug more often", out.Quiet)
	ctx, progress := a.progressOf(ctx, lab, run.Options, out.Quiet)
	m.Progress = progress.countRuns
	better, err := m.Improve(ctx, lab, run, original)
	progress.clear()
	if err != nil {
		return "", err
	}
	if better != nil {
		improved, err := newDraft(f.save, better, lab, d.ID())
		if err != nil {
			return "", err
		}
		whole := *better
		whole.Schedule = better.Options.Plan // with the faults whose events or cues this one run did not reach
		improved.Faults = new(whole.Plan(lab))
		d.Signature.Add(d.Companions(better))
		improved.Signature = d.Signature
		*d = improved
		out.Say("another plan hits the bug more often for its cost: " + output.FaultPhase(better))
	}
	return a.measureDraft(ctx, f, d, m, out)
}

// measureDraft gives a draft its hit rate, its seeds and the further signatures of its bug. It returns a sentence about
// the power.
func (a *app) measureDraft(ctx context.Context, f shrinkFlags, d *draft, m *hitrate.Meter,
	out *output.Writer) (string, error) {
	r := &regressionRun{File: d.File}
	if len(r.Compose) > 0 {
		flags := &regressFlags{hostAccess: f.hostAccess, output: output.Writer{Quiet: out.Quiet}}
		if err := r.loadCompose(ctx, a, f.save, nil, flags); err != nil {
			return "", err
		}
	}
	lab, o, _, err := r.options(a, f.save, nil) // the file is measured as lab regress runs it
	if err != nil {
		return "", err
	}
	var mu sync.Mutex
	var seen, failed regression.Signatures
	defer func() {
		d.Signature.Add(slices.Sorted(slices.Values(seen)))
		others := slices.DeleteFunc(slices.Sorted(slices.Values(failed)), d.Describes)
		if len(others) > 0 {
			out.Say("the faults also caused other failures, which the file does not list: " + strings.Join(others, ", "))
		}
	}()
	collect := func(run *labs.Run) {
		mu.Lock()
		defer mu.Unlock()
		seen.Add(d.Companions(run))
		failed.Add(run.Signatures())
	}
	m.Hit = func(run *labs.Run) bool { collect(run); return d.Hit(run) }
	sample, err := a.measure(ctx, m, lab, o, out.Quiet)
	if err != nil {
		return "", err
	}
	seeds, power := chooseSeeds(d.File, sample, m.Budget, 1)
	if o.Real {
		return power, nil
	}
	// The file's own seeds may show further symptoms of the bug, with which an open file would fail at once.
	o.Record.Brief = true
	ctx, progress := a.progressOf(ctx, lab, o, out.Quiet)
	defer progress.clear()
	keep := func(run *labs.Run) (string, error) { collect(run); return "", nil }
	_, err = labs.DoSet(ctx, lab, o, seeds, keep, func(l labs.Line) {
		progress.countRuns("running the file", int(l.Seed-o.Seed)+1)
	})
	return power, err
}

// withSpareTime repeats a run with cues in a longer fault phase; see [hitrate.WithSpareTime]. It returns the given run
// if the repetition loses the violation with that id.
func withSpareTime(ctx context.Context, lab labs.Lab, run *labs.Run, id string) *labs.Run {
	if !run.Schedule.Cued() || !run.Traits().Deterministic {
		return run
	}
	o := run.Again()
	o.Start = run.Options.Start
	if longer, err := labs.Do(ctx, lab, hitrate.WithSpareTime(o)); err == nil && longer.Has(id) {
		return longer
	}
	if has, err := labs.Attempt(ctx, lab, o, id); has || err != nil {
		return run
	}
	fixed := *run // this build has no violation to lose
	fixed.Options.Time = hitrate.WithSpareTime(o).Time
	return &fixed
}

// saveRegression writes a regression file for run, which was shrunk from original, and prints its path and power.
// holds is true if the run no longer fails. The file has a hit rate only if its measurement was completed.
func (a *app) saveRegression(ctx context.Context, f shrinkFlags, run, original *labs.Run, lab labs.Lab,
	out *output.Writer, holds bool) error {
	path := f.save
	run = withSpareTime(ctx, lab, run, mainViolation(original))
	d, err := newDraft(path, run, lab, mainViolation(original))
	if err != nil {
		return err
	}
	if holds {
		d.Holds = dateAndVersion()
	}
	var power string
	var failed error
	if f.saveBudget(run) > 0 && ctx.Err() == nil {
		power, failed = a.strengthen(ctx, f, &d, run, original, lab, out)
	}
	text, err := d.Encode(d.comment)
	if err != nil {
		return err
	}
	err = os.MkdirAll(filepath.Dir(path), 0o777)
	if err == nil {
		err = atomicfile.Replace(path, text)
	}
	if err != nil {
		return usage.Errorf("--save %s: %w", path, usage.Cause(err))
	}
	out.Say("saved: " + path)
	out.Say("run it with " + a.name + " regress " + shellQuote(path) + hostArgument(lab))
	out.Say(cmp.Or(power, unmeasured))
	if ctx.Err() != nil {
		return nil
	}
	return withStatus(failed)
}

// dateAndVersion returns the date and the version of this build, as free text.
func dateAndVersion() string {
	return time.Now().UTC().Format(time.DateOnly) + ", " + versionAndCommit()
}

// relativePath makes a path below the working directory relative, so that it also works in another checkout. It returns
// other paths unchanged.
func relativePath(path string) string {
	if !filepath.IsAbs(path) {
		return path
	}
	here, err := os.Getwd()
	if err != nil {
		return path
	}
	rel, err := filepath.Rel(here, path)
	if err != nil || !filepath.IsLocal(rel) {
		return path
	}
	return "." + string(filepath.Separator) + rel
}
