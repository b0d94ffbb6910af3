package cmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

// A regressionRun is a regression file that is being prepared to run.
type regressionRun struct {
	*regression.File
	system *composeSystem // of the file's compose files, once they are loaded
}

// regressionFlags are the flags of lab run that a regression may have, in the order in which they are written.
var regressionFlags = []string{
	"seed", "seeds", "time", "calm", "rate", "clients", "nodes", "on", "bin", "image", "set", "knobs", "bug", "nemesis",
	"vary", "beyond", "consistency", "availability", "disk-model", "check", "workload", "timeout", "profile",
}

// flags returns the flags of lab run that the file gives. The flags in overrides take precedence.
func (r *regressionRun) flags(a *app, overrides map[string]string) (*cobra.Command, *runFlags, error) {
	c, f := &cobra.Command{}, &runFlags{args: r.Args}
	f.flags(a, c)
	set := func(flag, value string) error {
		if flag == hostAccessFlag {
			return usage.Errorf("run: a file cannot grant host access; give --%s to lab regress", hostAccessFlag)
		}
		if !slices.Contains(regressionFlags, flag) {
			return usage.Errorf("run: %s", usage.Unknown("flag", flag, regressionFlags))
		}
		if err := c.Flags().Set(flag, value); err != nil {
			return usage.Errorf("run: %s: expected %s, not %q",
				flag, describeType(c.Flags().Lookup(flag).Value.Type()), value)
		}
		return nil
	}
	for flag, value := range r.Flags() {
		if _, overruled := overrides[flag]; overruled && flag != "set" { // a value of --set replaces only its own name
			continue
		}
		if err := set(flag, value); err != nil {
			return nil, nil, err
		}
	}
	for flag, value := range overrides {
		if err := set(flag, value); err != nil {
			return nil, nil, err
		}
	}
	return c, f, nil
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
	c, flags, err := r.flags(a, overrides)
	if err != nil {
		return fail(err)
	}
	f = *flags
	if f.compose.system = r.system; r.system != nil {
		f.on = r.system.runtime()
		if !c.Flags().Changed("time") {
			f.time = defaultTime(lab)
		}
	}
	f.chooseRuntime(c)
	if o, err = f.options(c, lab); err != nil {
		return fail(err)
	}
	if o.Check == nil && r.system == nil { // as in the versions without tiers, whose files keep their verdicts
		o.Check = []string{labs.CheckAll}
	}
	if !c.Flags().Changed("knobs") { // a file names all of its knobs, and files from before there were knobs have none
		o.Knobs = labs.KnobsDefault
	}
	if r.Faults != nil {
		if c.Flags().Changed("nemesis") || c.Flags().Changed("vary") {
			return fail(usage.Errorf("faults cannot be combined with the flags nemesis and vary, which generate faults"))
		}
		o.Nemesis, o.Plan = []string{"plan"}, *r.Faults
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
	c, flags, err := r.flags(a, overrides)
	if err != nil {
		return err
	}
	flags.compose.files = r.ComposePaths(name)
	flags.compose.workload = regression.ResolveWorkload(name, flags.compose.workload)
	flags.compose.hostAccess, flags.output.Quiet = f.hostAccess, f.output.Quiet
	_, err = a.composeLab(ctx, c, flags)
	r.system = flags.compose.system
	return err
}

// onContainers reports whether the regression has compose files that run on containers.
func (r *regressionRun) onContainers() bool { return r.system != nil && !r.system.Simulated() }
