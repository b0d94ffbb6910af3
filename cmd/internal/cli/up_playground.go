package cli

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/serve"
)

// This file starts a lab or a saved run in the playground of lab up.

// loadConsole returns the lab, the options and the start of the cluster that the arguments name.
func (a *app) loadConsole(ctx context.Context, c *cobra.Command, f *upFlags) (o serve.ConsoleOptions, err error) {
	name, subject, foreign := f.Files[0], "a compose file", "bug bin stage nodes at port"
	on := onDocker
	load := func() (err error) {
		system, options, err := a.loadUp(ctx, f)
		if err == nil {
			o.Lab, o.Run = system.Lab(), options
		}
		return err
	}
	switch {
	case isRunFolder(name):
		subject, foreign = "a saved run", "bug bin stage nodes set seed rate workload timeout profile port"
		on = onSim
		load = func() (err error) { o, err = a.openSaved(ctx, name, f); return err }
	case !a.isCompose(name):
		subject, foreign = "a lab", "at workload timeout profile"
		on = f.On
		load = func() (err error) { o, err = a.openLab(c, name, f); return err }
	}
	for flag := range strings.FieldsSeq(foreign) {
		if c.Flags().Changed(flag) {
			return o, usage.Errorf("--%s does not apply to %s", flag, subject)
		}
	}
	if f.Given("on") && f.On != on {
		return o, usage.Errorf("--on %s does not apply to %s, which lab up runs with --on %s", f.On, subject, on)
	}
	if len(f.Files) > 1 && !a.isCompose(name) {
		return o, usage.Errorf("lab up takes one lab or run: %q is one argument too many", f.Files[1])
	}
	err = load()
	return o, err
}

// isRunFolder reports whether a folder holds a saved run or a multi-seed run.
func isRunFolder(dir string) bool {
	_, noRun := os.Stat(filepath.Join(dir, "run.json"))
	_, noSet := os.Stat(filepath.Join(dir, store.SummaryFile))
	return noRun == nil || noSet == nil
}

// openLab prepares a new run of a lab, by default in the simulator.
func (a *app) openLab(c *cobra.Command, name string, f *upFlags) (o serve.ConsoleOptions, err error) {
	spec := runspec.Default()
	spec.Seed, spec.Rate, spec.Set = f.Seed, f.Rate, f.Set
	spec.Bug, spec.Bin, spec.Nodes, spec.Nemesis = f.Bug, f.Bin, f.Nodes, []string{"none"}
	if err := spec.Parse("on", cmp.Or(f.On, onSim)); err != nil { // a program must not choose another runtime
		return o, err
	}
	flags := runFlags{Spec: spec, stage: f.stage}
	o.Lab, err = a.labToRun(c, append([]string{name}, f.Args...), &flags)
	if err != nil {
		return o, err
	}
	o.Run, err = flags.options(o.Lab)
	if err != nil {
		return o, err
	}
	o.Run.Seed, o.Run.Nemesis = f.Seed, nil
	if o.Run.Real {
		return publish(c, f, o)
	}
	if c.Flags().Changed("port") {
		return o, usage.Errorf("--port needs --on process or --on docker")
	}
	o.Run.Time = 0 // the playground has its own limit
	o.Start = serve.Start{Idle: true, Key: exampleKey(o.Lab)}
	return o, nil
}

// exampleKey returns the key of a lab's first example of a request, or "".
func exampleKey(lab labs.Lab) string {
	for _, request := range lab.Help.ManualRequests {
		if words := strings.Fields(request); len(words) == 2 {
			return words[1]
		}
	}
	return ""
}

// openSaved prepares the replay of a saved run.
func (a *app) openSaved(ctx context.Context, dir string, f *upFlags) (o serve.ConsoleOptions, err error) {
	flags := &inspectFlags{at: f.at, quiet: true, hostAccess: f.HostAccess}
	in, err := a.loadInspection(ctx, flags, []string{dir})
	if err != nil {
		return o, err
	}
	if t := in.saved.Traits(); t.Services || !t.Deterministic {
		return o, usage.Errorf("the playground opens only the simulated runs of a lab; for this run, use lab inspect")
	}
	if err := in.prepareReplay(ctx); err != nil {
		return o, err
	}
	o.Lab, o.Run = in.replay.Lab, in.replay.Options
	o.Start = serve.Start{Saved: in.saved, At: flags.at.time}
	return o, nil
}
