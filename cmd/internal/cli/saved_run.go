package cli

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/compose"
)

// load reads a run folder and judges it.
func (a *app) load(dir string) (*labs.Run, labs.Lab, labs.Origin, error) {
	if _, err := os.Stat(filepath.Join(dir, store.SummaryFile)); err == nil {
		return nil, labs.Lab{}, labs.Origin{}, usage.Errorf("%s is a multi-seed run: "+
			"name the folder of a single run (%s lists the saved ones)", dir, store.SummaryFile)
	}
	run, lab, origin, err := labs.Load(dir, a.readers())
	if err != nil && !errors.As(err, new(*labs.Crash)) {
		err = &statusError{Usage, err}
	}
	return run, lab, origin, err
}

// savedRuntime returns the runtime of a saved run. A Go program that saves a simulated run need not name it.
func savedRuntime(run *labs.Run) string { return cmp.Or(run.Options.On, onSim) }

// loadInterruptibly is like load, but returns soon after ctx ends.
func (a *app) loadInterruptibly(ctx context.Context, dir string) (*labs.Run, labs.Lab, labs.Origin, error) {
	var run *labs.Run
	var lab labs.Lab
	var origin labs.Origin
	if err := interruptible(ctx, func() (err error) { run, lab, origin, err = a.load(dir); return err }); err != nil {
		return nil, labs.Lab{}, labs.Origin{}, err
	}
	return run, lab, origin, nil
}

// withSavedRun returns the RunE of a command that takes a saved run, runs it again, and saves a new run folder.
func (a *app) withSavedRun(name string, out *output.Writer, st *store.Store,
	do func(ctx context.Context, dir string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		if stored, err := storedGoTest(args); err != nil {
			return err
		} else if stored != nil && (name == "replay" || name == "explain") {
			return a.replayGoTest(c, args[0], stored)
		}
		dir, err := st.Find(args)
		if err != nil {
			return err
		}
		if err := a.openOutput(out); err != nil {
			return err
		}
		defer out.Discard()
		st.Started = time.Now()
		check, _ := c.Flags().GetStringSlice("check")
		command := a.name + " " + name + " " + shellQuote(dir) + checkArgument(check)
		for _, name := range []string{"on", "set"} {
			if flag := c.Flags().Lookup(name); flag != nil && flag.Changed {
				command += " --" + name + " " + shellQuote(flag.Value.String())
			}
		}
		for _, name := range []string{hostAccessFlag, trustFlag} {
			if given, _ := c.Flags().GetBool(name); given {
				command += " --" + name
			}
		}
		st.Command = func(uint64, ...uint64) string { return command }
		_, stop := memory.Pace(1, memory.Generous)
		defer stop()
		return do(c.Context(), dir)
	}
}

// readers returns the labs with which saved runs are read.
func (a *app) readers() []labs.Lab {
	all := slices.Clone(a.labs)
	for _, project := range a.projects {
		all = append(all, project.Internal.Stages...)
	}
	return append(all, compose.Saved())
}

// saveForReplay saves a run that only lab replay can reproduce, and returns its folder.
func (a *app) saveForReplay(st store.Store, run *labs.Run, lab labs.Lab) (string, error) {
	folder, err := st.Save(run, lab)
	if err != nil {
		return "", err
	}
	return folder, st.WriteReport(folder, run, a.replayLine(lab, folder))
}
