package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// This file has the regressions of Go tests.

// unmeasuredGoSeeds is the number of seeds of a Go test's regression whose hit rate is unknown.
const unmeasuredGoSeeds = 200

// saveGoRegression writes the regression of one failure of a test into a folder, and returns a line about it. An
// existing file stays, since a user may have edited it.
func (a *app) saveGoRegression(ctx context.Context, p *gotest.Package, t *gotest.Test, g *gotest.Group,
	o gotest.Options, f *goTestFlags) (string, error) {
	folder := f.save
	name, exists := goRegressionName(folder, p, t, g)
	if exists {
		return "exists:     " + name, nil
	}
	r := &regression.File{
		Format: labs.Format, Lab: regression.GoTestLab, Guarantee: t.Name, Broke: dateAndVersion(), Args: g.Args,
	}
	r.Signature.Add(t.New(g))
	r.Signature.Add(g.Signatures)
	r.SetPackage(name, p.Dir)
	r.AddFlag("seed", fmt.Sprint(g.Seeds[0]))
	chosen := o.FailFast || t.Runs == 1 // such a sample was chosen for its failure
	weak := chosen || r.Weak(setGoRate(r, t, 1))
	if chosen {
		r.SetFlag("seeds", fmt.Sprint(unmeasuredGoSeeds))
	}
	text, err := r.Encode([]string{escape.Text(p.ImportPath + " " + t.Name + ": " + g.Reason)})
	if err == nil {
		err = os.MkdirAll(folder, 0o777)
	}
	if err == nil {
		err = atomicfile.Replace(name, text)
	}
	if err != nil {
		return "", usage.Errorf("--save %s: %w", folder, usage.Cause(err))
	}
	if weak {
		if err := a.measureSavedGoTest(ctx, name, r, o.Build, f.output.Quiet); err != nil {
			a.warn(fmt.Sprintf("%s is unknown unless it fails: %s; for a pass, %s", name, err, regression.Remedy))
		}
	}
	return "saved:      " + name, nil
}

// measureSavedGoTest measures the hit rate of a regression that was just saved, and updates its file. buildFlags are
// those of the command.
func (a *app) measureSavedGoTest(ctx context.Context, name string, r *regression.File, buildFlags []string,
	quiet bool) error {
	f := &regressFlags{}
	f.output.Quiet = quiet
	o, err := a.goTestOptions(name, &regressionRun{File: r, buildFlags: buildFlags}, false)
	if err != nil {
		return err
	}
	suite, err := a.buildGoTests(ctx, o.Flags, quiet)
	if err != nil {
		return err
	}
	defer suite.Close()
	_, t, err := a.measureGoTest(ctx, name, r, suite, o, f)
	if err != nil {
		return err
	}
	if t == nil {
		return errors.New("no fresh seed hit the bug")
	}
	seeds := setGoRate(r, t, 1)
	if err := r.NoteRate(name); err != nil || !r.Weak(seeds) {
		return err
	}
	_, power := r.Power(seeds)
	return errors.New(power)
}

// goRegressionName returns the path of the file that already has a failure, or else an unused path.
func goRegressionName(folder string, p *gotest.Package, t *gotest.Test, g *gotest.Group) (name string, exists bool) {
	stem := filepath.Join(folder, path.Base(p.ImportPath)+"-"+t.Name)
	old, err := regression.Read(stem + ".yaml")
	if err == nil && !old.IsGoTest(stem+".yaml", p.Dir, t.Name) { // two packages share a name
		stem = filepath.Join(folder, strings.ReplaceAll(p.ImportPath, "/", "-")+"-"+t.Name)
	}
	name = stem + ".yaml"
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name, false
		}
		old, err := regression.Read(name)
		if err == nil && old.IsGoTest(name, p.Dir, t.Name) && old.Describes(t.New(g)[0]) {
			return name, true
		}
		name = fmt.Sprintf("%s-%d.yaml", stem, n)
	}
}

// goHits returns the number of a test's runs that show the bug of a regression.
func goHits(r *regression.File, t *gotest.Test) int {
	if len(r.Signature) == 0 || r.Signature[0] == t.Name+"/*" {
		return t.Failed + t.Doubted
	}
	return t.Hits(r.Signature[0])
}

// setGoRate stores the hit rate of a regression, with the seeds that catch its bug, but at least fewest.
func setGoRate(r *regression.File, t *gotest.Test, fewest int) (seeds int) {
	rate := hitrate.Rate{Hits: goHits(r, t), Runs: t.Runs}
	if rate.Runs > hitrate.MaxRuns {
		rate = hitrate.Rate{Hits: max(1, rate.Hits*hitrate.MaxRuns/t.Runs), Runs: hitrate.MaxRuns}
	}
	seeds = max(min(rate.Needed(), hitrate.MaxRuns), fewest)
	r.SetRate(rate, seeds)
	return seeds
}

// knownGoTests returns a gotest.Options.Known for the open regressions under paths that still show their bugs. buildFlags
// are those of the command.
func (a *app) knownGoTests(ctx context.Context, paths, buildFlags []string) (func(dir, test string) labs.Known, error) {
	names, err := regression.Find(paths)
	files := make([]*regression.File, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		files[i], err = regression.Read(names[i])
	}
	f := &regressFlags{buildFlags: buildFlags}
	f.output.Quiet = true
	return func(dir, test string) (known labs.Known) {
		for i, file := range files {
			switch name := names[i]; {
			case file.Open == "" || !file.IsGoTest(name, dir, test):
			case file.Known(name) == nil:
				a.warn(fmt.Sprintf(excusesNothing, name))
			case a.stillFails(ctx, name, nil, f):
				known = append(known, file.Known(name)...)
			}
		}
		return known
	}, err
}

// goTestOptions returns the options of a Go test's regression. name is the path of its file.
func (a *app) goTestOptions(name string, r *regressionRun, hostAccess bool) (o gotest.Options, err error) {
	misplaced := givenNames(map[string]bool{
		"faults": r.Faults != nil, "compose": r.Compose != nil, "test": r.Test != nil, "machine": r.Machine != "",
	})
	if misplaced != "" {
		return o, usage.Errorf("the regression of a Go test cannot have the field %s", misplaced)
	}
	if r.Package == "" || r.ID() == "" {
		return o, usage.Errorf("the regression of a Go test needs the fields package and promise")
	}
	args := []string{ // the defaults repeat the runs of versions without these flags
		"--machine", gotest.FixedMachine, "--latency", gotest.SeededMachine, "--schedule", gotest.RareSchedule,
		"-run", "^" + regexp.QuoteMeta(r.ID()) + "$",
	}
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
	misplaced = givenNames(map[string]bool{
		"--save": f.save != "", "--store": f.store.Dir != "", "--known": f.search.known != nil,
		"--format": f.output.Formats != nil, "-C": o.Dir != "", "a package": o.Packages != nil, "--jobs": f.search.jobs != 0,
	})
	if misplaced != "" {
		return o, usage.Errorf("the field args cannot have %s", misplaced)
	}
	if r.Date != "" {
		if o.Date, err = gosim.ParseDate(r.Date); err != nil {
			return o, usage.Errorf("date: %w", err)
		}
	}
	o.Dir, o.Packages = relativePath(r.PackagePath(name)), nil
	own := slices.DeleteFunc(slices.Clone(o.Build), func(flag string) bool { return slices.Contains(r.buildFlags, flag) })
	return o, permitBuildFlags("the regression", own, hostAccess)
}

var packagePatterns = regexp.MustCompile(`^[\w.][\w./~-]*(,[\w.][\w./~-]*)*$`)

// permitBuildFlags refuses the flags in a file with which go can run any program, such as -toolexec and -ldflags.
func permitBuildFlags(from string, flags []string, hostAccess bool) error {
	risky := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool {
		name, value, _ := strings.Cut(flag, "=")
		if name == "-racepkg" { // it becomes part of -gcflags
			return packagePatterns.MatchString(value)
		}
		return slices.Contains([]string{"-tags", "-mod", "-race", "-cover", "-covermode", "-coverpkg"}, name)
	})
	if len(risky) == 0 {
		return nil
	}
	return permitCommand(from, append([]string{"go", "test", "-c"}, risky...), hostAccess)
}

// runGoRegression runs the regression of a Go test, until a seed has a failure that the file does not expect.
func (a *app) runGoRegression(ctx context.Context, name string, r *regressionRun,
	f *regressFlags) (result regression.Result, err error) {
	started, o := time.Now(), *r.goTest
	result = r.newResult(name, a.commandLine("regress", name))
	defer func() { result.Took = time.Since(started) }()
	if _, err := os.Stat(o.Dir); err != nil {
		r.Judge(&result, regression.Runs{Why: "the package folder " + o.Dir + " does not exist"})
		return result, nil
	}
	suite, err := a.buildGoTests(ctx, o.Flags, f.output.Quiet)
	if err != nil {
		return result, fmt.Errorf("%s: %w", name, err)
	}
	defer suite.Close()
	o.Known = func(_, test string) labs.Known { return knownOfTest(name, r.File, test) }
	var sets []*gotest.Results
	if f.measure {
		measured, err := a.measureGoRegression(ctx, name, r, suite, &o, f)
		if err != nil {
			return result, err
		}
		sets = append(sets, measured)
	}
	o.FailFast = true
	if r.untilFailure {
		o.Enough = func(t *gotest.Test) bool { return t.Failed+t.Doubted > 0 }
	}
	all, err := a.runGoTests(ctx, suite, o, f.output.Quiet)
	if err != nil {
		return result, err
	}
	runs := countGoRuns(r.File, all)
	runs.Interrupted = ctx.Err() != nil
	var failed *gotest.Results
	for _, set := range append(sets, all) {
		for _, t := range set.All() {
			for _, g := range t.Groups {
				if failure := goFailure(r.File, t, g); failure != nil && failure.Before(runs.Failure) {
					runs.Failure, result.Command, failed = failure, g.Command, set
				}
			}
		}
	}
	r.Judge(&result, runs)
	if failed == nil || r.untilFailure {
		return result, nil
	}
	if err = f.store.Open(r.Lab); err == nil {
		result.Folder, err = f.store.SaveFiles(r.Lab, failed.Seed, failed.Seeds, failed.Save)
	}
	a.unsaved.note(err)
	return result, nil
}

// knownOfTest returns the failures that a regression expects of one of the tests that it runs. A crash of a shared process
// is blamed on the test that was running, so a signature of the file's own test counts for each test.
func knownOfTest(name string, r *regression.File, test string) labs.Known {
	known := r.Known(name)
	for _, f := range r.Known(name) {
		if failure, own := strings.CutPrefix(f.Signature, r.ID()+"/"); own && failure != "*" && test != r.ID() {
			known = append(known, labs.KnownFailure{Signature: test + "/" + failure, Source: name})
		}
	}
	return known
}

// countGoRuns counts the runs of a regression's test.
func countGoRuns(r *regression.File, all *gotest.Results) regression.Runs {
	runs := regression.Runs{Why: "the package has no test " + r.ID()}
	for _, p := range all.Packages {
		if p.BuildError != "" {
			runs.Why = p.Reason + ": " + p.BuildError
		}
	}
	for _, t := range all.All() {
		if t.Name == r.ID() {
			runs.Done, runs.Decided, runs.Why = t.Runs, t.Runs-t.Skipped, "the test was skipped"
		}
		if i := slices.IndexFunc(t.Groups, func(g *gotest.Group) bool { return !g.Failed() }); i >= 0 {
			runs.Suspect = t.Name + " is " + t.Rate() + ": " + t.Groups[i].Reason
		}
	}
	return runs
}

// goFailure describes the failure of a group for a regression. It returns nil if the group has none.
func goFailure(r *regression.File, t *gotest.Test, g *gotest.Group) *regression.Failure {
	if !g.Failed() {
		return nil
	}
	f := &regression.Failure{Kind: regression.Own, Seed: g.Seeds[0], Guarantee: t.Name, Reason: g.Reason}
	switch {
	case g.Known != "":
		f.Kind = regression.Expected
	case g.Doubted:
		f.Kind = regression.Doubted
	case t.Name != r.ID():
		f.Kind = regression.Other
	}
	if r.Open != "" && g.Known == "" {
		f.Note = r.NotOpenFor(t.New(g))
	}
	if !g.Doubted {
		f.Note += regression.Caveat(g.Unsupported)
	}
	return f
}

// measureGoRegression measures the hit rate of a regression. It updates the file and the seeds of own, which are the
// file's options. It returns the runs of the measurement.
func (a *app) measureGoRegression(ctx context.Context, name string, r *regressionRun, suite *gotest.Suite,
	own *gotest.Options, f *regressFlags) (*gotest.Results, error) {
	all, t, err := a.measureGoTest(ctx, name, r.File, suite, *own, f)
	if err != nil {
		return nil, err
	}
	if t == nil {
		f.output.Say(name + " is unchanged: no fresh seed hit the bug; measure a build that has the bug, or raise --budget")
		return all, nil
	}
	own.Seeds = setGoRate(r.File, t, own.Seeds)
	_, power := r.Power(own.Seeds)
	f.output.Say(name + ": " + power)
	return all, r.NoteRate(name)
}

// measureGoTest runs the seeds after the first one of a regression, until they have enough hits or the budget is used up.
// o are the file's options. It returns all runs, and the results of the file's test, which are nil if no seed hit the bug.
func (a *app) measureGoTest(ctx context.Context, name string, r *regression.File, suite *gotest.Suite, o gotest.Options,
	f *regressFlags) (all *gotest.Results, hit *gotest.Test, err error) {
	o.Seed++
	o.FailFast = false
	o.For = f.budget.orDefault(labs.Traits{Deterministic: true, Kernel: true})
	o.Enough = func(t *gotest.Test) bool {
		return t.Name == r.ID() && goHits(r, t) >= hitrate.EnoughHits || t.Runs >= hitrate.MaxRuns
	}
	if !f.output.Quiet {
		a.warn(fmt.Sprintf("measuring the hit rate of %s, for up to %s; Ctrl-C skips it", name, phrase.Duration(o.For)))
	}
	if all, err = a.runGoTests(ctx, suite, o, f.output.Quiet); err != nil {
		return nil, nil, err
	}
	if ctx.Err() != nil {
		return nil, nil, &statusError{Unknown, fmt.Errorf("interrupted; %s is unchanged", name)}
	}
	for _, t := range all.All() {
		if t.Name == r.ID() && goHits(r, t) > 0 {
			hit = t
		}
	}
	return all, hit, nil
}
