package cmd

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/atomicfile"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// This file has the regressions of Go tests.

// goMeasuredSeeds is the fewest seeds with which --measure runs a Go test, and the seeds of an unmeasured regression.
const goMeasuredSeeds = 200

// saveGoRegression writes the regression of a failed test into a folder, and returns a line about it. The hit rate is the
// test's failure rate. An existing file stays, since a user may have edited it.
func saveGoRegression(folder string, p *gotest.Package, t *gotest.Test, o gotest.Options) (string, error) {
	first := t.Groups[0]
	r := &regression.File{
		Format: labs.Format, Lab: regression.GoTestLab, Guarantee: t.Name, Broke: dateAndVersion(), Args: first.Args,
	}
	name := filepath.Join(folder, path.Base(p.ImportPath)+"-"+t.Name+".yaml")
	if old, err := regression.Read(name); err == nil && !old.IsGoTest(name, p.Dir, t.Name) { // two packages share a name
		name = filepath.Join(folder, strings.ReplaceAll(p.ImportPath, "/", "-")+"-"+t.Name+".yaml")
	}
	if _, err := os.Lstat(name); err == nil {
		return "exists:     " + name, nil
	}
	r.SetPackage(name, p.Dir)
	r.AddFlag("seed", fmt.Sprint(first.Seeds[0]))
	if o.FailFast || t.Runs == 1 { // such a sample was chosen for its failure
		r.SetFlag("seeds", fmt.Sprint(goMeasuredSeeds))
	} else {
		setGoRate(r, t, 1)
	}
	text, err := r.Encode([]string{escape.Text(p.ImportPath + " " + t.Name + ": " + first.Reason)})
	if err == nil {
		err = os.MkdirAll(folder, 0o777)
	}
	if err == nil {
		err = atomicfile.Replace(name, text)
	}
	if err != nil {
		return "", usage.Errorf("--save %s: %w", folder, usage.Cause(err))
	}
	return "saved:      " + name, nil
}

// setGoRate stores the failure rate of a test in its regression, with the seeds that catch it, but at least fewest.
func setGoRate(r *regression.File, t *gotest.Test, fewest int) (seeds int) {
	rate := hitrate.Rate{Hits: t.Failed, Runs: t.Runs}
	if rate.Runs > hitrate.MaxRuns {
		rate = hitrate.Rate{Hits: max(1, t.Failed*hitrate.MaxRuns/t.Runs), Runs: hitrate.MaxRuns}
	}
	seeds = max(min(rate.Needed(), hitrate.MaxRuns), fewest)
	r.SetRate(rate, seeds)
	return seeds
}

// knownGoTests returns a gotest.Options.Known for the open regressions under paths.
func knownGoTests(paths []string) (func(dir, test string) string, error) {
	names, err := regression.Find(paths)
	files := make([]*regression.File, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		files[i], err = regression.Read(names[i])
	}
	return func(dir, test string) string {
		for i, file := range files {
			if file.Open != "" && file.IsGoTest(names[i], dir, test) {
				return names[i]
			}
		}
		return ""
	}, err
}

// goTestOptions returns the options of a Go test's regression. name is the path of its file.
func (a *app) goTestOptions(name string, r *regression.File, hostAccess bool) (o gotest.Options, err error) {
	if r.Package == "" || r.ID() == "" {
		return o, usage.Errorf("the regression of a Go test needs the fields package and promise")
	}
	args := []string{"-run", "^" + regexp.QuoteMeta(r.ID()) + "$"}
	for flag, value := range r.Flags() {
		if known := []string{"seed", "seeds"}; !slices.Contains(known, flag) {
			return o, usage.Errorf("run: %s", usage.Unknown("flag", flag, known))
		}
		args = append(args, "--"+flag+"="+value)
	}
	f := &goTestFlags{}
	if o, err = f.parse(a.goTestCommand(f), append(args, r.Args...)); err != nil {
		return o, usage.Errorf("%w", err)
	}
	if r.Date != "" {
		if o.Date, err = gosim.ParseDate(r.Date); err != nil {
			return o, usage.Errorf("date: %w", err)
		}
	}
	// Flags such as -toolexec and -ldflags can run any program.
	risky := slices.DeleteFunc(slices.Clone(o.Build), func(flag string) bool {
		return strings.HasPrefix(flag, "-tags=") || strings.HasPrefix(flag, "-mod=")
	})
	if len(risky) > 0 {
		err = permitCommand("the regression", append([]string{"go", "test", "-c"}, risky...), hostAccess)
	}
	o.Dir, o.Packages = relativePath(r.PackagePath(name)), nil
	return o, err
}

// runGoRegression runs the regression of a Go test, until a seed fails.
func (a *app) runGoRegression(ctx context.Context, name string, r *regressionRun,
	f *regressFlags) (result regression.Result, err error) {
	started, o := time.Now(), *r.goTest
	result = regression.Result{
		File: name, Lab: r.Lab, Guarantee: r.Guarantee, Since: r.Holds, Command: a.commandLine("regress", name),
		Verdict: history.Undetermined, Outcome: regression.TestsNothing,
	}
	defer func() { result.Took = time.Since(started) }()
	if _, err := os.Stat(o.Dir); err != nil {
		result.Reason = "the package folder " + o.Dir + " does not exist"
		return result, nil
	}
	suite, err := a.buildGoTests(ctx, o.Flags, f.output.Quiet)
	if err != nil {
		return result, fmt.Errorf("%s: %w", name, err)
	}
	defer suite.Close()
	if f.measure {
		if o.Seeds, err = a.measureGoRegression(ctx, name, r, suite, f); err != nil {
			return result, err
		}
	}
	o.FailFast = true
	o.Known = func(_, test string) string { // the file may select further tests, whose failures must not end the search
		if test == r.ID() {
			return ""
		}
		return name
	}
	all, err := a.runGoTests(ctx, suite, o, f.output.Quiet)
	if err != nil {
		return result, err
	}
	result.Reason = "the package has no test " + r.ID()
	for _, p := range all.Packages {
		if p.BuildError != "" {
			result.Reason = p.Reason + ": " + p.BuildError
		}
	}
	for _, t := range all.All() {
		if t.Name == r.ID() {
			judgeGoRegression(&result, r.File, t, ctx.Err() != nil)
		}
	}
	return result, nil
}

// judgeGoRegression fills in the result of a regression from the runs of its test.
func judgeGoRegression(result *regression.Result, r *regression.File, t *gotest.Test, interrupted bool) {
	runs := regression.Runs{Done: t.Runs, Why: t.Rate(), Interrupted: interrupted}
	if t.Unknown == 0 { // an unknown run may be the bug itself
		runs.Decided = t.Runs - t.Skipped
	}
	if len(t.Groups) > 0 {
		first := t.Groups[0]
		runs.Why, result.Command = first.Reason, first.Command
		if first.Verdict == history.Fail {
			runs.Failure = &regression.Failure{Seed: first.Seeds[0], Guarantee: r.Guarantee, Reason: first.Reason}
		}
	}
	if runs.Failure != nil && r.Open != "" {
		runs.Failure.Kind = regression.Expected
	}
	r.Judge(result, runs)
}

// measureGoRegression measures the failure rate of a test with the seeds after the file's first, and updates the file. It
// returns the file's number of seeds.
func (a *app) measureGoRegression(ctx context.Context, name string, r *regressionRun, suite *gotest.Suite,
	f *regressFlags) (seeds int, err error) {
	o := *r.goTest
	seeds = o.Seeds
	o.Seed, o.Seeds, o.For = o.Seed+1, max(seeds, goMeasuredSeeds), f.budget.value
	all, err := a.runGoTests(ctx, suite, o, f.output.Quiet)
	if err != nil {
		return 0, err
	}
	if ctx.Err() != nil {
		return 0, &statusError{Unknown, fmt.Errorf("interrupted; %s is unchanged", name)}
	}
	for _, t := range all.All() {
		if t.Name == r.ID() && t.Failed > 0 {
			seeds = setGoRate(r.File, t, seeds)
			_, power := r.Power(seeds)
			f.output.Say(name + ": " + power)
			return seeds, r.NoteRate(name)
		}
	}
	f.output.Say(name + " is unchanged: no fresh seed failed; measure a build that has the bug, or raise --budget")
	return seeds, nil
}
