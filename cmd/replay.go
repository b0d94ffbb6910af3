package cmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/labs"
)

func (a *app) replayCommand() *cobra.Command {
	var out output
	var check, set []string
	var exact, allowed bool
	st := store{}
	c := &cobra.Command{
		Use:   "replay [RUN]",
		Short: "Do a saved run again",
		Long: `replay does a saved run again and judges it. On the build that made the run it gives the same
bytes, and says so. Another build may draw differently: there the saved faults hit whom they
hit, clients ask what they asked, and the verdicts may differ, as in a regression test.
RUN is a run folder; without it, the last one. The replay leaves a run folder of its own.

For a compose file, replay reads the file and its client as they are now, starts fresh containers,
and injects the same faults at the same times. --set changes or adds values, to try a fix.

The exit status is that of lab run; with --exact it is 1 unless the bytes are the same.`,
		Example: `  lab replay
  lab replay store/LAB/20260102T150405Z-7 --exact`,
		Args:              atMost(1, "one run folder"),
		ValidArgsFunction: completeFolders,
		RunE: a.again("replay", &out, &st, func(ctx context.Context, dir string) error {
			return a.doReplay(ctx, dir, &out, st, exact, allowed, check, set)
		}),
	}
	c.Flags().BoolVar(&exact, "exact", false, "demand the same bytes")
	c.Flags().StringVar(&st.dir, "store", defaultStore, "the `folder` that run folders are kept in, and whose last run is meant where none is named")
	setAgain(c, &set)
	hostAccess(c, &allowed)
	out.tableFlags(c)
	checkFlag(c, &check, "as in the saved run")
	return c
}

// again is what a command does whose argument is a run that is to be done again, and that leaves a run folder of its own.
func (a *app) again(name string, out *output, st *store, do func(ctx context.Context, dir string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		dir, err := st.find(args)
		if err != nil {
			return err
		}
		if err := out.open(a); err != nil {
			return err
		}
		defer out.discard()
		st.started = time.Now()
		check, _ := c.Flags().GetStringSlice("check")
		command := a.name + " " + name + " " + quoted(dir) + checkArgument(check)
		if set := c.Flags().Lookup("set"); set != nil && set.Changed {
			command += " --set " + quoted(joinSettings(*set.Value.(settingsFlag).words))
		}
		if allowed, _ := c.Flags().GetBool(hostAccessFlag); allowed {
			command += " --" + hostAccessFlag
		}
		st.command = func(uint64, ...uint64) string { return command }
		return do(c.Context(), dir)
	}
}

func (a *app) doReplay(ctx context.Context, dir string, out *output, st store, exact, allowed bool, check, set []string) error {
	saved, lab, origin, err := a.loadPromptly(ctx, dir)
	if err == nil {
		err = reselect(saved, lab, check)
	}
	if err == nil {
		err = changeSettings(saved, set)
	}
	if err != nil {
		return err
	}
	if st.build, err = build(); err != nil {
		return err
	}
	where, err := placeOf(lab, saved.Options)
	if err != nil {
		return err
	}
	o, same := saved.Again(), origin.Build == st.build
	if !same && !exact {
		o = saved.Anew()
	}
	if len(o.Program) > 0 {
		if where.program == nil {
			return badly("%s: it is a run of a program of others on %s, which knows none", dir, where.name)
		}
		if err := where.runnable(o.Program[0]); err != nil {
			return badly("%s: its program can no longer be run: %w", dir, err)
		}
	}
	o.Start, o.Real = where.begin(o.Program), where.real
	if lab.Description != nil {
		var system *composeSystem
		if system, o, err = a.reloadCompose(ctx, dir, saved, lab, allowed, out.quiet); err != nil {
			return err
		}
		lab = system.Lab()
	}
	if err := st.open(lab.Name); err != nil {
		return err
	}
	if err := interruptible(ctx, func() error { _, err := preflight(lab, o); return err }); err != nil {
		return err
	}
	out.say(where.about + "; a replay of " + dir)
	run, err := a.do(ctx, lab, o, out.quiet, st)
	if err != nil {
		return err
	}
	folder, err := st.save(run, lab)
	if err != nil {
		return err
	}
	if err := st.point(folder); err != nil {
		return err
	}
	differ, err := compare(dir, folder)
	if err != nil {
		return err
	}
	if check != nil { // another selection gives other results
		differ = slices.DeleteFunc(differ, func(name string) bool { return name == labs.ResultsFile })
	}
	var note string
	switch {
	case saved.Stopped:
		note = "the saved run was interrupted, so the replay cannot be compared with it"
	case run.Stopped:
		note = "the replay was interrupted, so it cannot be compared with the saved run"
	case where.real:
		note = "the replay had the same faults; on real time, the histories always differ"
	case len(differ) == 0 && same:
		note = "the replay has the same bytes as the saved run"
	case len(differ) == 0:
		note = "another build made the saved run, but the replay has the same bytes"
	case same:
		note = "the run is NOT deterministic: the same build gave other bytes in " + strings.Join(differ, ", ")
	default:
		note = "another build made the saved run, and the replay has other bytes in " + strings.Join(differ, ", ")
	}
	result := shown{run: run, lab: lab, folder: folder, command: st.command(o.Seed), next: a.afterFailure(lab, o, folder), notes: []string{note}}
	if err := out.print(result); err != nil {
		return err
	}
	if exact && (len(differ) > 0 || run.Stopped) {
		fmt.Fprintf(a.err, "lab: --exact: %s\n", note)
		return verdict{Failed}
	}
	return status(run.Verdict)
}

// setAgain adds --set to a command that runs a saved run or a regression again.
func setAgain(c *cobra.Command, words *[]string) {
	c.Flags().Var(settingsFlag{words}, "set", "for a compose file: `NAME=VALUE`, which changes or adds to the saved values")
}

// changeSettings applies the words of --set to the saved run of a compose file.
func changeSettings(saved *labs.Run, words []string) error {
	set, err := variables(words)
	if err != nil || len(set) == 0 {
		return err
	}
	if saved.Description == nil {
		return badly("--set applies only to the run of a compose file")
	}
	all := map[string]string{}
	maps.Copy(all, saved.Options.Settings.Map())
	maps.Copy(all, set)
	saved.Options.Settings = labs.NewSettings(all)
	return nil
}

// compare returns which of the files of two runs differ that should not.
func compare(dir, with string) (differ []string, err error) {
	for _, name := range labs.Repeated() {
		saved, err := digest(filepath.Join(dir, name))
		if err != nil && !os.IsNotExist(err) {
			return nil, badly("%w", err)
		}
		again, err := digest(filepath.Join(with, name))
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(saved, again) {
			differ = append(differ, name)
		}
	}
	return differ, nil
}

// digest returns the hash of a file without holding the file in memory; nil if it is not a regular file.
func digest(path string) ([]byte, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	h := sha256.New()
	_, err = io.Copy(h, file)
	return h.Sum(nil), err
}

// loadPromptly is like load, but returns soon after ctx ends.
func (a *app) loadPromptly(ctx context.Context, dir string) (*labs.Run, labs.Lab, labs.Origin, error) {
	var run *labs.Run
	var lab labs.Lab
	var origin labs.Origin
	if err := interruptible(ctx, func() (err error) { run, lab, origin, err = a.load(dir); return err }); err != nil {
		return nil, labs.Lab{}, labs.Origin{}, err
	}
	return run, lab, origin, nil
}
