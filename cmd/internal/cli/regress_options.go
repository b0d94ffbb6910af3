package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

// A regressionRun is a regression file that is being prepared to run.
type regressionRun struct {
	*regression.File
	system *composeSystem  // of the file's compose files, once they are loaded
	goTest *gotest.Options // nil unless it is the regression of a Go test

	confirmation *confirmation // nil unless --on changes the runtime
	untilFailure bool          // any failure ends the runs, and none is saved
	buildFlags   []string      // of the user's own command, so the file may use them without host access

	warnings []string            // about the flags that apply only to other files
	measured *regression.Failure // of the runs of --measure; nil if none failed
}

// newResult returns the result of the regression before its first run. name is the path of its file.
func (r *regressionRun) newResult(name, command string) regression.Result {
	return regression.Result{File: name, Lab: r.Lab, Guarantee: r.Guarantee, Since: r.Holds, Command: command}
}

// givenNames returns the names that map to true, sorted and separated by commas.
func givenNames(given map[string]bool) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(given)), func(name string) bool { return !given[name] })
	return strings.Join(names, ", ")
}

// warn prints a warning on standard error.
func (a *app) warn(sentence string) { fmt.Fprintln(a.err, "lab: "+escape.Line(sentence)) }

// newRegression returns the regression that reproduces a failed run.
func newRegression(run *labs.Run, lab labs.Lab) (*regression.File, error) {
	o := run.Again()
	named := *run
	named.Schedule = run.Named()
	faults := named.Plan(lab)
	r := &regression.File{Format: labs.Format, Lab: run.Lab, Broke: dateAndVersion(), Faults: &faults}
	if run.Variant != nil {
		if err := yaml.Unmarshal(run.Variant, &r.Test); err != nil {
			return nil, err
		}
	}
	r.SetFailure(run, mainViolation(run))
	s, t := runspec.Of(lab, o), lab.Traits(o)
	s.Nemesis, s.Vary = nil, nil // Faults has their result
	s.PorcupineAll, s.Long = false, false
	if lab.Internal.Job != nil {
		s.Rate = 0
	}
	if runsCommand(lab) {
		s.Clients = 0
	}
	switch {
	case t.Services:
		s.Nodes, r.Args = 0, s.Args
	case t.Stdio:
		omit(&s.On, runtimeOfProgram(s.Bin))
		s.Bin = relativePath(s.Bin)
		for _, arg := range s.Args {
			r.Args = append(r.Args, relativePath(arg))
		}
	default:
		omit(&s.On, onSim)
	}
	if len(s.Check) == 0 && t.Foreign { // a file without check counts every check
		s.Check = []string{labs.CheckGuarantees}
	} else if !t.Services && slices.Equal(s.Check, []string{labs.CheckAll}) {
		s.Check = nil
	}
	r.AddFlag("seed", fmt.Sprint(s.Seed))
	r.AddFlags(s.Flags(runspec.Range))
	return r, nil
}

// noBug is the value of lab regress --bug that turns off the known bug of a file.
const noBug = "none"

// flags returns the flags of lab run that the file at the path name gives. The flags in overrides take precedence.
func (r *regressionRun) flags(name string, overrides map[string]string) (f runFlags, err error) {
	f = runFlags{Spec: runspec.Default(), compose: r.system}
	f.Args = r.Args
	f.Knobs = labs.KnobsDefault // a file names all of its knobs, and files from before there were knobs have none
	for flag, value := range r.Flags() {
		if flag == hostAccessFlag {
			return f, usage.Errorf("run: a file cannot grant host access; give --%s to lab regress", hostAccessFlag)
		}
		if flag == "bug" {
			value = r.CurrentBug(value)
		}
		if _, overruled := overrides[flag]; !overruled || flag == "set" { // a value of --set replaces only its own name
			err = cmp.Or(err, f.Parse(flag, value))
		}
	}
	for flag, value := range overrides {
		if flag != "bug" || value != noBug {
			err = cmp.Or(err, f.Parse(flag, value))
		}
	}
	if err != nil {
		return f, usage.Errorf("run: %w", err)
	}
	f.Files, f.Workload = r.ComposePaths(name), regression.ResolveWorkload(name, f.Workload)
	return f, nil
}

// options returns the lab and options that lab run would derive from the file, with the overrides applied. A compose
// file must have been loaded.
func (r *regressionRun) options(a *app, name string,
	overrides map[string]string) (lab labs.Lab, o labs.Options, f runFlags, err error) {
	fail := func(err error) (labs.Lab, labs.Options, runFlags, error) {
		return lab, o, f, &statusError{exitStatus(err), fmt.Errorf("%s: %w", name, err)}
	}
	if r.system != nil {
		lab = r.system.Lab()
	} else if lab, err = a.lab(r.Lab); err != nil {
		return fail(err)
	}
	if r.Test != nil {
		if lab, err = testVariant(lab, r.Test); err != nil {
			return fail(err)
		}
	}
	if f, err = r.flags(name, overrides); err != nil {
		return fail(err)
	}
	if !f.Given("time") {
		f.Time = defaultTime(lab)
	}
	if o, err = f.options(lab); err != nil {
		return fail(err)
	}
	o.ExactClients = f.Given("clients") && overrides["clients"] == ""
	if o.Check == nil && r.system == nil { // as in the versions without tiers, whose files keep their verdicts
		o.Check = []string{labs.CheckAll}
	}
	if r.Faults != nil {
		if f.Given("nemesis") || f.Given("vary") {
			return fail(usage.Errorf("faults cannot be combined with the flags nemesis and vary, which generate faults"))
		}
		o.Nemesis, o.Plan = []string{"plan"}, *r.Faults
	}
	switch on := overrides["on"]; {
	case on == onSim && !r.savedInSimulator():
		r.confirmation = dropFaults(lab, &o)
	case on == onDocker && !r.savedOnContainers(lab):
		r.confirmation = dropFaults(lab, &o)
		f.Seeds = min(f.Seeds, confirmSeeds)
	}
	return lab, o, f, nil
}

// loadCompose loads the compose files that the regression refers to. The parameter name is the path of the regression
// file.
func (r *regressionRun) loadCompose(ctx context.Context, a *app, name string, overrides map[string]string,
	f *regressFlags) error {
	if err := permitCommand("the regression", r.Args, f.hostAccess); err != nil {
		return err
	}
	flags, err := r.flags(name, overrides)
	if err != nil {
		return err
	}
	if flags.savedDate, err = r.SavedDate(); err != nil {
		return err
	}
	flags.savedMachine = r.Machine
	flags.HostAccess, flags.output.Quiet = f.hostAccess, f.output.Quiet
	_, err = a.composeLab(ctx, &flags)
	r.system = flags.compose
	return err
}

// onContainers reports whether the regression has compose files that run on containers.
func (r *regressionRun) onContainers() bool { return r.system != nil && !r.system.Simulated() }
