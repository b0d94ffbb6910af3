package cli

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

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// This file has the regressions of Go tests.

// goMeasuredSeeds is the fewest seeds with which --measure runs a Go test, and the seeds of an unmeasured regression.
const goMeasuredSeeds = 200

// saveGoRegression writes the regression of one failure of a test into a folder, and returns a line about it. An
// existing file stays, since a user may have edited it.
func (a *app) saveGoRegression(folder string, p *gotest.Package, t *gotest.Test, g *gotest.Group,
	o gotest.Options) (string, error) {
	name, exists := goRegressionName(folder, p, t, g)
	if exists {
		return "exists:     " + name, nil
	}
	r := &regression.File{
		Format: labs.Format, Lab: regression.GoTestLab, Guarantee: t.Name, Broke: dateAndVersion(), Args: g.Args,
		Printed: true,
	}
	r.Signature.Add(t.New(g))
	r.Signature.Add(g.Signatures)
	r.SetPackage(name, p.Dir)
	r.AddFlag("seed", fmt.Sprint(g.Seeds[0]))
	if o.FailFast || t.Runs == 1 { // such a sample was chosen for its failure
		r.SetFlag("seeds", fmt.Sprint(goMeasuredSeeds))
	} else {
		setGoRate(r, t, 1)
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
	if warning := blanketWarning(r); warning != "" {
		a.warn(name + ": " + warning)
	}
	return "saved:      " + name, nil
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

// blanketWarning returns a warning if the regression of a Go test cannot tell its failure from others, and otherwise "".
func blanketWarning(r *regression.File) string {
	const remedy = "delete it, and save it again with lab go test --save"
	if len(r.Signature) == 0 {
		return "the file has no signature, so it excuses every failure of its test; " + remedy
	}
	if i := slices.IndexFunc(r.Signature, gotest.Bare); i >= 0 {
		return "the signature " + r.Signature[i] + " has no message, so an open file excuses every failure of that test " +
			"that ends in a plain t.Fail or t.FailNow; once the failure has a message, " + remedy
	}
	return ""
}

// addKnown adds the failures that the regression of a Go test expects. name is the path of its file.
func addKnown(known *gotest.Known, name string, r *regression.File) {
	known.All = append(known.All, r.Known(name)...)
	if !r.Printed || slices.ContainsFunc(r.Signature, gotest.Bare) {
		known.Unprinted = append(known.Unprinted, r.Known(name)...)
	}
}

// knownGoTests returns a gotest.Options.Known for the open regressions under paths that do not hold now.
func (a *app) knownGoTests(ctx context.Context, paths []string) (func(dir, test string) gotest.Known, error) {
	names, err := regression.Find(paths)
	files := make([]*regression.File, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		files[i], err = regression.Read(names[i])
	}
	f := &regressFlags{}
	f.output.Quiet = true
	return func(dir, test string) (known gotest.Known) {
		for i, file := range files {
			if file.Open == "" || !file.IsGoTest(names[i], dir, test) || a.holdsNow(ctx, names[i], nil, f) {
				continue
			}
			if warning := blanketWarning(file); warning != "" {
				a.warn(names[i] + ": " + warning)
			}
			addKnown(&known, names[i], file)
		}
		return known
	}, err
}

// goTestWarnings returns sentences about the flags and fields that the regression of a Go test does not use.
func goTestWarnings(r *regressionRun, f *regressFlags) []string {
	warnings := r.goTest.Ignored()
	warnings = append(warnings, ignored("not applicable to a Go test, which runs in the simulator", map[string]bool{
		"--on": f.on != "", "--bug": f.bug != "", "--bin": f.bin != "", "--check": f.check != nil, "--set": len(f.set) > 0,
		"the field faults": r.Faults != nil, "the field compose": r.Compose != nil, "the field test": r.Test != nil,
	})...)
	if warning := blanketWarning(r.File); r.Open != "" && warning != "" {
		warnings = append(warnings, warning)
	}
	return warnings
}

// goTestOptions returns the options of a Go test's regression, and adds to its warnings. name is the path of its file.
func (a *app) goTestOptions(name string, r *regressionRun, hostAccess bool) (o gotest.Options, err error) {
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
	r.warnings = ignored("not applicable in the field args", map[string]bool{
		"--save": f.save != "", "--store": f.store.Dir != "", "--known": f.search.known != nil,
		"--format": f.output.Formats != nil, "-C": o.Dir != "", "a package": o.Packages != nil, "--jobs": f.search.jobs != 0,
	})
	if r.Date != "" {
		if o.Date, err = gosim.ParseDate(r.Date); err != nil {
			return o, usage.Errorf("date: %w", err)
		}
	}
	o.Dir, o.Packages = relativePath(r.PackagePath(name)), nil
	return o, permitBuildFlags("the regression", o.Build, hostAccess)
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
	o.Known = func(_, test string) (known gotest.Known) {
		if test != r.ID() { // it only shares the process; see goFailure
			known.All = labs.Known{{Signature: test + "/*", Source: name}}
		} else if !r.untilFailure {
			addKnown(&known, name, r.File)
		}
		return known
	}
	var sets []*gotest.Results
	if f.measure {
		measured, err := a.measureGoRegression(ctx, name, r, suite, &o, f)
		if err != nil {
			return result, err
		}
		sets = append(sets, measured)
	}
	o.FailFast = true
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
	for _, t := range all.All() {
		if t.Name != r.ID() && t.Failed > 0 && result.Held() {
			result.AddNote("the file also runs " + t.Name + ", which failed")
		}
	}
	if failed == nil || r.untilFailure {
		return result, nil
	}
	if err = f.store.Open(r.Lab); err == nil {
		result.Folder, err = f.store.SaveFiles(r.Lab, failed.Seed, failed.Seeds, failed.Save)
	}
	if err != nil { // the command in the result repeats the output
		a.warn(err.Error())
	}
	return result, nil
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
		if t.Name != r.ID() {
			continue
		}
		runs = regression.Runs{Done: t.Runs, Decided: t.Runs - t.Skipped, Why: "the test skipped itself"}
		if len(t.Groups) > 0 {
			runs.Suspect = "the test is " + t.Rate() + ": " + t.Groups[0].Reason
		}
	}
	return runs
}

// goFailure describes the failure of a group for a regression. It returns nil if the group has none, or if the failure
// belongs to another test. A crash of a shared process is blamed on the test that was running, so the file's signature
// counts for each test of that process.
func goFailure(r *regression.File, t *gotest.Test, g *gotest.Group) *regression.Failure {
	isFiles := func(signature string) bool {
		return slices.Contains(r.Signature, r.ID()+strings.TrimPrefix(signature, t.Name))
	}
	own := t.Name == r.ID()
	if !g.Failed() || !own && !(g.Together && slices.ContainsFunc(slices.Concat(g.Signatures, g.Unprinted), isFiles)) {
		return nil
	}
	f := &regression.Failure{Kind: regression.Own, Seed: g.Seeds[0], Guarantee: t.Name, Reason: g.Reason}
	if r.Open != "" && g.Known != "" {
		f.Kind = regression.Expected
	} else if g.Doubted {
		f.Kind = regression.Doubted
	}
	if r.Open != "" && g.Known == "" {
		f.Note = regression.NotOpenFor(t.New(g))
	}
	if !g.Doubted {
		f.Note += regression.Caveat(g.Unsupported)
	}
	return f
}

// measureGoRegression measures the hit rate of a regression with the seeds after the file's first. It updates the file
// and the seeds of own, which are the file's options. It returns the runs of the measurement.
func (a *app) measureGoRegression(ctx context.Context, name string, r *regressionRun, suite *gotest.Suite,
	own *gotest.Options, f *regressFlags) (*gotest.Results, error) {
	o := *own
	o.Seed, o.Seeds, o.For = o.Seed+1, max(o.Seeds, goMeasuredSeeds), f.budget.value
	all, err := a.runGoTests(ctx, suite, o, f.output.Quiet)
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, &statusError{Unknown, fmt.Errorf("interrupted; %s is unchanged", name)}
	}
	for _, t := range all.All() {
		if t.Name == r.ID() && goHits(r.File, t) > 0 {
			own.Seeds = setGoRate(r.File, t, own.Seeds)
			_, power := r.Power(own.Seeds)
			f.output.Say(name + ": " + power)
			return all, r.NoteRate(name)
		}
	}
	f.output.Say(name + " is unchanged: no fresh seed hit the bug; measure a build that has the bug, or raise --budget")
	return all, nil
}
