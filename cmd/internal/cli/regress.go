package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/flagtext"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// skipCommit is the exit status that makes git bisect skip a commit.
const skipCommit = 125

type regressFlags struct {
	bug, bin string
	check    []string
	set      []string
	note     bool
	bisect   bool
	measure  bool
	jobs     int
	budget   budgetFlag
	store    store.Store
	output   output.Writer

	hostAccess bool
	buildFlags []string // see regressionRun
	on         string
}

func (a *app) regressCommand() *cobra.Command {
	var f regressFlags
	c := &cobra.Command{
		Use:   "regress PATH...",
		Short: "Run saved regressions on this build",
		Long: `regress runs the regression files that lab shrink --save or lab go test --save wrote, and fails if a
run violates a guarantee. PATH is a file or a folder of files. Each regression runs with several seeds, because
another build may make different random choices. The regression of a compose file runs on fresh
containers, or in the simulator if it says "on: sim". --on sim takes a regression of a built-in
design from containers or processes to the simulator.

The power of a regression is the probability that its runs would have caught the bug. It follows
from the hit rate in the file. --measure renews that rate, on a build with the bug.

If no run fails, a regression passes with a power of at least 90%. With a lower or unknown power it
is unknown, unless its file has the field "seeds_suffice: REASON". It is also unknown if too many of
its runs were unknown, as when a fault never took effect or the guarantee was not judged.

The exit status is 1 if a regression fails, and 2 if one is unknown or its failure is doubted.
A file with the field "open: REASON" is expected to fail, so the failures that it lists under
"signature" do not count. Any other failure does.`,
		Example: `  lab shrink --save regress/lost-ack
  lab regress regress/
  lab regress regress/ --set sync=yes
  lab regress regress/ --on docker
  lab regress regress/ --format github --format junit=lab.xml
  git bisect run lab regress --bisect regress/lost-ack.yaml`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("no regressions given: name files that lab shrink --save wrote, or their folder")
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error { return a.doRegress(c.Context(), args, &f) },
	}
	flags := c.Flags()
	flags.StringVar(&f.bug, "bug", "", "enable the known bug with this `name`, to check that a regression catches it; "+
		noBug+" turns off the bug of the files")
	flags.StringVar(&f.bin, "bin", "", "the `path` of the node program; overrides bin in the files")
	checkFlag(c, &f.check, "the selection in each file, or all")
	flags.BoolVar(&f.note, "note", false, "record today's date in the holds field of each passing file that has none")
	flags.BoolVar(&f.measure, "measure", false, "first measure the hit rate of each file, and update its rate and seeds")
	flags.Var(&f.budget, "budget", "with --measure: the estimated CPU `time` for each measurement, and for each later "+
		"run of a file (default: 10m on real time and for simulated Go programs, otherwise 2m)")
	flags.BoolVar(&f.bisect, "bisect", false, "for git bisect run: exit with 125 (skip this commit) instead of 2")
	flags.StringVar(&f.store.Dir, "store", defaultStore, "the `folder` for saved runs")
	jobsFlag(c, &f.jobs)
	confirmFlag(c, &f.on)
	overrideSettingsFlag(c, &f.set)
	addHostAccessFlag(c, &f.hostAccess)
	outputFlags(c, &f.output)
	return c
}

func (a *app) doRegress(ctx context.Context, paths []string, f *regressFlags) error {
	files, err := regression.Find(paths)
	if err != nil {
		return err
	}
	overrides := withoutEmpty(map[string]string{"bug": f.bug, "bin": f.bin, "on": f.on})
	if err := checkConfirmFlag(f.on); err != nil {
		return err
	}
	if f.note && f.on != "" {
		return usage.Errorf("--note cannot be combined with --on: a file records the result of its own runtime")
	}
	if f.check != nil {
		overrides["check"] = strings.Join(f.check, ",")
	}
	if _, err := variables(f.set); err != nil {
		return err
	}
	if f.note && f.bug == "none" {
		return usage.Errorf("--note cannot be combined with --bug none: remove the field bug from the file first")
	}
	if f.note && len(f.set) > 0 {
		return usage.Errorf("--note cannot be combined with --set; write the values into the compose file first")
	}
	if f.budget.given && (!f.measure || f.budget.value == 0) {
		return usage.Errorf("--budget needs --measure, and a time above 0")
	}
	if f.measure && overrides["on"] != "" {
		return usage.Errorf("--measure cannot be combined with --on: a file has the hit rate of its own runtime")
	}
	// Read all files first, so that an error in the last one is reported before anything runs.
	all := make([]*regressionRun, len(files))
	for i, name := range files {
		if all[i], err = a.checkedRegression(ctx, name, overrides, f); err != nil {
			return err
		}
	}
	if err := f.checkApplicable(all); err != nil {
		return err
	}
	for i, r := range all {
		for _, warning := range r.warnings {
			a.warn(files[i] + ": " + warning)
		}
	}
	if err := a.openOutput(&f.output); err != nil {
		return err
	}
	defer f.output.Discard()
	f.store.Started = time.Now()
	if f.store.Build, err = buildID(); err != nil {
		return err
	}
	verdict, results := history.Pass, []regression.Result{}
	bar := a.bar(f.output.Quiet)
	abort := func(err error) error { // an error must not hide the failures before it
		bar.Clear()
		if !slices.ContainsFunc(results, regression.Result.Failed) {
			return err
		}
		return errors.Join(err, f.output.PrintRegressions(results, verdict, time.Since(f.store.Started)))
	}
	for i, r := range all {
		if ctx.Err() != nil {
			skipped := r.newResult(files[i], a.commandLine("regress", files[i]))
			r.Judge(&skipped, regression.Runs{Interrupted: true})
			verdict, results = max(verdict, skipped.Verdict), append(results, skipped)
			continue
		}
		if f.measure && r.goTest == nil {
			bar.Clear()
			if err := a.measureAgain(ctx, files[i], r, f.overridesFor(r, overrides), f); err != nil {
				return abort(err)
			}
		}
		bar.Show(func() string { return fmt.Sprintf("%d of %d, %s", i, len(all), files[i]) })
		if r.onContainers() { // it has a progress line of its own
			bar.Clear()
		}
		var found regression.Result
		if r.goTest != nil {
			found, err = a.runGoRegression(ctx, files[i], r, f)
		} else {
			found, err = a.runRegression(ctx, files[i], r, f.overridesFor(r, overrides), f.store, &f.output)
		}
		if err != nil {
			if found.Failed() {
				verdict, results = max(verdict, found.Verdict), append(results, found)
			}
			return abort(err)
		}
		if r.confirmation != nil {
			r.confirmation.judgeRegression(&found)
		}
		for _, warning := range r.warnings {
			found.AddNote(warning)
		}
		if f.note && r.Holds == "" && found.Held() {
			if err := regression.NoteHolds(files[i], dateAndVersion()); err != nil {
				return err
			}
		}
		verdict = max(verdict, found.Verdict)
		results = append(results, found)
	}
	bar.Clear()
	if err := f.output.PrintRegressions(results, verdict, time.Since(f.store.Started)); err != nil {
		return err
	}
	if f.bisect && verdict == history.Undetermined {
		return silentExit{skipCommit}
	}
	return verdictError(verdict)
}

// checkApplicable refuses a flag that applies to none of the regressions.
func (f *regressFlags) checkApplicable(all []*regressionRun) error {
	if len(f.set) > 0 && !slices.ContainsFunc(all, func(r *regressionRun) bool { return r.system != nil }) {
		return usage.Errorf("--set applies only to the regressions of compose files")
	}
	onlyGoTests := !slices.ContainsFunc(all, func(r *regressionRun) bool { return r.goTest == nil })
	if flags := f.notForGoTests(); flags != "" && onlyGoTests {
		return usage.Errorf("%s cannot be used with the regressions of Go tests", flags)
	}
	return nil
}

// notForGoTests returns the given flags that do not apply to the regression of a Go test, or "".
func (f *regressFlags) notForGoTests() string {
	return givenNames(map[string]bool{
		"--on": f.on == onDocker, "--bug": f.bug != "", "--bin": f.bin != "", "--check": f.check != nil,
	})
}

// withoutEmpty removes the flags that have no value, and returns the map.
func withoutEmpty(flags map[string]string) map[string]string {
	maps.DeleteFunc(flags, func(_, value string) bool { return value == "" })
	return flags
}

// overridesFor returns the flag overrides for r: those common to all regressions, plus --set if r uses a compose file.
func (f *regressFlags) overridesFor(r *regressionRun, overrides map[string]string) map[string]string {
	if len(r.Compose) > 0 && len(f.set) > 0 {
		overrides = maps.Clone(overrides)
		overrides["set"] = flagtext.Join(f.set)
	}
	return overrides
}

// checkedRegression reads a regression file, and refuses it if its flags or its faults cannot work.
func (a *app) checkedRegression(ctx context.Context, name string, overrides map[string]string,
	f *regressFlags) (*regressionRun, error) {
	named := func(err error) error { return &statusError{exitStatus(err), fmt.Errorf("%s: %w", name, err)} }
	r := &regressionRun{buildFlags: f.buildFlags}
	if err := interruptible(ctx, func() (err error) { r.File, err = regression.Read(name); return err }); err != nil {
		return nil, err
	}
	if r.Lab == regression.GoTestLab {
		o, err := a.goTestOptions(name, r, f.hostAccess)
		if r.goTest = &o; err != nil {
			return nil, named(err)
		}
		if flags := f.notForGoTests(); flags != "" {
			r.warnings = []string{"a Go test runs without " + flags}
		}
		return r, nil
	}
	misplaced := givenNames(map[string]bool{
		"date": r.Date != "" && len(r.Compose) == 0, "machine": r.Machine != "" && len(r.Compose) == 0, "package": r.Package != "",
	})
	if misplaced != "" {
		return nil, named(usage.Errorf("this kind of regression cannot have the field %s", misplaced))
	}
	if len(f.set) > 0 && len(r.Compose) == 0 {
		r.warnings = []string{"it has no compose file, so it runs without --set"}
	}
	overrides = f.overridesFor(r, overrides)
	if overrides["on"] == onSim && r.hasUserCode(overrides) && !r.savedInSimulator() {
		return nil, named(errNotBuiltIn())
	}
	if len(r.Compose) > 0 {
		if err := r.loadCompose(ctx, a, name, overrides, f); err != nil {
			return nil, named(err)
		}
	}
	return r, interruptible(ctx, func() error {
		lab, o, _, err := r.options(a, name, overrides)
		if err != nil {
			return err
		}
		if _, err := preflight(lab, o); err != nil {
			return named(err)
		}
		return nil
	})
}

// runRegression runs a regression with each of its seeds. If a run ends with an error, the result still has the failure
// of an earlier seed.
func (a *app) runRegression(ctx context.Context, name string, r *regressionRun, overrides map[string]string, st store.Store,
	out *output.Writer) (t regression.Result, err error) {
	started := time.Now()
	lab, o, f, err := r.options(a, name, overrides)
	if err != nil {
		return t, err
	}
	if err := st.Open(lab.Name); err != nil {
		return t, err
	}
	again := a.name + " regress " + shellQuote(name)
	for _, flag := range []string{"bug", "bin", "check", "on", "set"} {
		if overrides[flag] != "" {
			again += " --" + flag + " " + shellQuote(overrides[flag])
		}
	}
	if r.system != nil {
		again += hostArgument(lab)
	}
	o.Set.FailFast = r.confirmation != nil || r.system != nil || r.Measured != nil // further seeds may take minutes, and add nothing
	o.Known = r.Known(name)
	if r.untilFailure {
		o.Set.FailFast, o.Known = true, nil
	}
	if r.onContainers() {
		r.system.progress.label(name)
		defer r.system.progress.clear()
		r.system.progress.above(func() {
			out.Say(fmt.Sprintf("%s: at most %s on real containers", name, plural.Count(f.Seeds, "run")))
		})
	}
	if showsFaults(lab, o) {
		line := &startProgress{bar: a.bar(out.Quiet)}
		line.label(name)
		defer line.clear()
		if r.system != nil {
			line = r.system.progress
		}
		ctx = a.followSet(ctx, line, out)
	}
	st.OmitDisks = lab.Traits(o).Kernel
	st.Command = func(uint64, ...uint64) string { return again }
	t = r.newResult(name, again)
	t.RealTime = o.Real
	t.Lab = lab.Name
	var mu sync.Mutex
	var first store.KeepFirst
	failures, unjudged := map[uint64]regression.Failure{}, map[uint64]string{}
	keep := func(run *labs.Run) (string, error) {
		mu.Lock()
		if run.Failed() {
			failures[run.Options.Seed] = r.Failure(run, lab)
		}
		unjudged[run.Options.Seed] = run.Ineffective
		for _, j := range run.Judged {
			if j.ID == r.ID() && j.Verdict != history.Pass {
				unjudged[run.Options.Seed] = j.Reason
			}
		}
		mu.Unlock()
		if r.onContainers() && !run.Stopped {
			r.system.progress.above(func() { out.Say(fmt.Sprintf("%s: seed %d: %s", name, run.Options.Seed, run.Verdict)) })
		}
		if !run.Failed() || r.untilFailure || !first.Wants(run) {
			return "", nil
		}
		return a.unsaved.folder(st.Save(run, lab)), nil
	}
	o.Record.Brief = true
	o.Check = requiringGuarantees(o.Check)
	set, err := labs.DoSet(ctx, lab, o, f.Seeds, keep, first.Prune)
	if err != nil {
		err = abortedError(st, lab, fmt.Errorf("%s: %w", name, err))
	}
	if set == nil {
		return t, err
	}
	runs := countRuns(r.File, lab, set, unjudged)
	runs.Interrupted = ctx.Err() != nil
	runs.Moved = r.confirmation != nil
	for _, l := range set.Runs {
		failure, failed := failures[l.Seed]
		if !failed || !failure.Before(runs.Failure) {
			continue
		}
		failure.Reason = cmp.Or(failure.Reason, l.Why())
		runs.Failure, t.Folder = &failure, l.Folder
		if first.Removed(l.Seed) {
			t.Folder = ""
		}
	}
	if r.measured != nil && (runs.Failure == nil || r.measured.Kind < runs.Failure.Kind) {
		runs.Failure, t.Folder = r.measured, ""
	}
	r.Judge(&t, runs)
	if t.Held() {
		noteWarnings(&t, set.Sum)
	}
	t.Took = time.Since(started)
	return t, err
}
