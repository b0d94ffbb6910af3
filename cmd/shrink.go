package cmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

type shrinkFlags struct {
	save       string
	check      []string
	attempts   int
	limited    bool // --attempts was given
	hostAccess bool
}

func (a *app) shrinkCommand() *cobra.Command {
	var out output.Writer
	st := store.Store{}
	var f shrinkFlags
	c := &cobra.Command{
		Use:   "shrink [RUN]",
		Short: "Reduce a failed run to the smallest run that still fails",
		Long: `shrink repeats a failed run with default knobs, fewer faults, fewer clients and less time, for as
long as its most basic violation remains; --check ID picks another violation. The result is a new
run folder, from which no single fault can be removed. This takes some tens of runs, and stops
after ` + strconv.Itoa(labs.ShrinkRuns) + ` with the smallest so far.
RUN is a run folder of the simulator or of a compose file; the default is the last run.

On containers each attempt starts fresh services and takes real time. shrink drops faults
and shortens the run within --attempts, so the result need not be minimal.

For Go programs in the simulator each attempt takes seconds of CPU time. shrink first cuts off the
end of the run, tries candidates on all processors, and stops after --attempts runs.

--save also writes the smallest run as a regression file for lab regress. A real-time run of a
built-in lab, or a run that no longer fails, is saved without shrinking.

The exit status is 1, that of the smallest run. It is 0 if the run no longer fails, as on a build
in which the bug is fixed.`,
		Example: `  lab run LAB --bug BUG --nemesis all
  lab shrink
  lab shrink --save regress/lost-ack`,
		Args:              atMost(1, "one run folder"),
		ValidArgsFunction: completeFolders,
		RunE: a.withSavedRun("shrink", &out, &st, func(ctx context.Context, dir string) error {
			return a.doShrink(ctx, dir, &out, st, f)
		}),
		PreRun: func(c *cobra.Command, _ []string) { f.limited = c.Flags().Changed("attempts") },
	}
	c.Flags().StringVar(&f.save, "save", "", "also save the smallest run in this `file`, for lab regress")
	c.Flags().StringVar(&st.Dir, "store", defaultStore, "the `folder` for saved runs; its last run is the default RUN")
	c.Flags().IntVar(&f.attempts, "attempts", defaultAttempts,
		fmt.Sprintf("for a compose file or Go programs: the maximum number of `runs` "+
			"to try; with 0, --save saves the run as it is (default: %d on containers, %d in the simulator)",
			defaultAttempts, simulatedAttempts))
	c.Flags().Lookup("attempts").DefValue = "0" // the usage has both defaults
	addHostAccessFlag(c, &f.hostAccess)
	verboseOutputFlags(c, &out)
	checkFlag(c, &f.check, "as in the saved run")
	return c
}

func (a *app) doShrink(ctx context.Context, dir string, out *output.Writer, st store.Store, f shrinkFlags) error {
	if f.save != "" {
		if filepath.Ext(f.save) == "" {
			f.save += ".yaml"
		}
		if _, err := os.Stat(f.save); err == nil {
			return usage.Errorf("--save %s: the file already exists; choose another name", f.save)
		}
	}
	save := f.save
	if f.attempts < 0 || f.attempts == 0 && save == "" || f.attempts > labs.ShrinkRuns {
		return usage.Errorf("--attempts %d: it must be between 1 and %d, or 0 with --save", f.attempts, labs.ShrinkRuns)
	}
	saved, lab, _, err := a.loadInterruptibly(ctx, dir)
	if err == nil {
		err = reselect(saved, lab, f.check)
	}
	if err != nil {
		return err
	}
	where, err := runtimeNamed(saved.Options.On)
	switch {
	case err != nil:
		return err
	case saved.Verdict != history.Fail:
		return usage.Errorf("nothing failed in %s, so there is nothing to shrink", dir)
	case f.attempts == 0 && (lab.Description != nil || savedTraits(saved).Kernel):
		if !where.real { // the simulator tries the regression before it is saved
			if err := a.confirmPrograms(ctx, dir, saved, lab, f.hostAccess, out.Quiet); err != nil {
				return err
			}
		}
		return a.saveRegression(ctx, f, saved, lab, out, false)
	case savedTraits(saved).Kernel:
		return a.shrinkGo(ctx, dir, saved, lab, out, st, f)
	case lab.Description != nil:
		return a.shrinkCompose(ctx, dir, saved, lab, out, st, f)
	case f.attempts != defaultAttempts:
		return usage.Errorf("--attempts applies only to a run of a compose file or of Go programs")
	case where.real && save != "":
		out.Say("the run used real time, so it is saved without shrinking")
		return a.saveRegression(ctx, f, saved, lab, out, false)
	case where.real:
		return usage.Errorf("cannot shrink %s: runs with --on %s are not deterministic; "+
			"use --save to keep it as a regression, or shrink a simulated run", dir, where.name)
	}
	if saved, lab, err = a.restartable(ctx, dir, saved, lab, f.hostAccess, out.Quiet); err != nil {
		return err
	}
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	if st.Build, err = buildID(); err != nil {
		return err
	}
	out.Say(fmt.Sprintf("%s; shrinking %s", subjectOf(saved.Options).about(), dir))
	bar, runs, faults := a.bar(out.Quiet), 0, len(saved.Schedule)
	run, ended := labs.Shrink(ctx, lab, saved, nil, func(r *labs.Run, smaller bool) {
		if runs++; smaller {
			faults = len(r.Schedule)
		}
		bar.Show(func() string { return phrase.Count(runs, "run") + ", " + phrase.Count(faults, "fault") + " left" })
	})
	bar.Clear()
	if ended != nil {
		ended = abortedError(st, lab, ended)
	}
	switch {
	case run == nil && ended != nil:
		return ended
	case run == nil && ctx.Err() != nil:
		return silentExit{Unknown}
	case run == nil:
		out.Say("the saved violation does not occur on this build")
		if save != "" {
			return a.saveRegression(ctx, f, saved, lab, out, true)
		}
		return nil
	}
	return a.showShrunk(ctx, shrunk{saved, run, runs, labs.ShrinkRuns, ended}, lab, out, st, f)
}

// A shrunk is the result of shrinking a saved run.
type shrunk struct {
	saved, least *labs.Run
	runs, limit  int
	ended        error // of the last attempt, with its exit status
}

// showShrunk keeps and prints the smallest run. It also writes that run as a regression, if --save was given.
func (a *app) showShrunk(ctx context.Context, s shrunk, lab labs.Lab, out *output.Writer, st store.Store,
	f shrinkFlags) error {
	saved, run, runs, ended, save := s.saved, s.least, s.runs, s.ended, f.save
	folder, err := a.saveForReplay(st, run, lab)
	if err != nil {
		return err
	}
	again := a.replayLine(lab, folder)
	if err := st.SetLatest(folder); err != nil {
		return err
	}
	was, is := saved.Options, run.Options
	note := fmt.Sprintf("shrunk in %s: faults from %d to %d",
		phrase.Count(runs, "run"), len(saved.Schedule), len(run.Schedule))
	if lab.Description == nil || was.Clients != is.Clients {
		note += fmt.Sprintf(", clients from %d to %d", was.Clients, is.Clients)
	}
	if lab.Job == nil {
		note += fmt.Sprintf(", load from %s to %s", phrase.Duration(was.Time), phrase.Duration(is.Time))
	}
	notes := []string{note}
	switch left := run.Knobs(); {
	case len(left) > 0:
		notes = append(notes, "the run did not fail without --set "+strings.Join(left, ","))
	case len(saved.Knobs()) > 0:
		notes = append(notes, "the run also fails with every knob at its default")
	}
	switch {
	case ended != nil:
		notes = append(notes, "this is the smallest run so far; the next attempt ended with an error")
	case ctx.Err() != nil:
		notes = append(notes, "this is the smallest run so far; shrinking was interrupted")
	case runs == s.limit:
		notes = append(notes, "this is the smallest run found within the limit of "+phrase.Count(runs, "run"))
	}
	result := runResult(run, lab, folder, again, notes...)
	if save == "" {
		result.Next = output.FollowUp{Next: a.saveCommand(lab, folder)}
	}
	if err := out.PrintRun(result); err != nil {
		return err
	}
	if ended != nil {
		return ended
	}
	if save != "" {
		if err := a.saveRegression(ctx, f, run, lab, out, false); err != nil {
			return err
		}
	}
	return verdictError(run.Verdict)
}
