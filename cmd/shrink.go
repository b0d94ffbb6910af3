package cmd

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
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
	var out output
	st := store{}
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
		RunE: a.again("shrink", &out, &st, func(ctx context.Context, dir string) error {
			return a.doShrink(ctx, dir, &out, st, f)
		}),
		PreRun: func(c *cobra.Command, _ []string) { f.limited = c.Flags().Changed("attempts") },
	}
	c.Flags().StringVar(&f.save, "save", "", "also save the smallest run in this `file`, for lab regress")
	c.Flags().StringVar(&st.dir, "store", defaultStore, "the `folder` for saved runs; its last run is the default RUN")
	c.Flags().IntVar(&f.attempts, "attempts", defaultAttempts, fmt.Sprintf("for a compose file or Go programs: the maximum number of `runs` "+
		"to try; with 0, --save saves the run as it is (default: %d on containers, %d in the simulator)",
		defaultAttempts, simulatedAttempts))
	c.Flags().Lookup("attempts").DefValue = "0" // the usage has both defaults
	hostAccess(c, &f.hostAccess)
	out.tableFlags(c)
	checkFlag(c, &f.check, "as in the saved run")
	return c
}

func (a *app) doShrink(ctx context.Context, dir string, out *output, st store, f shrinkFlags) error {
	if f.save != "" {
		if filepath.Ext(f.save) == "" {
			f.save += ".yaml"
		}
		if _, err := os.Stat(f.save); err == nil {
			return badly("--save %s: the file already exists; choose another name", f.save)
		}
	}
	save := f.save
	if f.attempts < 0 || f.attempts == 0 && save == "" || f.attempts > labs.ShrinkRuns {
		return badly("--attempts %d: it must be between 1 and %d, or 0 with --save", f.attempts, labs.ShrinkRuns)
	}
	saved, lab, _, err := a.loadPromptly(ctx, dir)
	if err == nil {
		err = reselect(saved, lab, f.check)
	}
	if err != nil {
		return err
	}
	where, err := placeOf(lab, saved.Options)
	switch {
	case err != nil:
		return err
	case saved.Verdict != history.Fail:
		return badly("nothing failed in %s, so there is nothing to shrink", dir)
	case f.attempts == 0 && (lab.Description != nil || simulatesGo(lab, saved.Options)):
		return a.saveRegression(ctx, f, saved, lab, out, false)
	case simulatesGo(lab, saved.Options):
		return a.shrinkGo(ctx, dir, saved, lab, out, st, f)
	case lab.Description != nil:
		return a.shrinkCompose(ctx, dir, saved, lab, out, st, f)
	case f.attempts != defaultAttempts:
		return badly("--attempts applies only to a run of a compose file or of Go programs")
	case where.real && save != "":
		out.say("the run used real time, so it is saved without shrinking")
		return a.saveRegression(ctx, f, saved, lab, out, false)
	case where.real:
		return badly("cannot shrink %s: runs with --on %s are not deterministic; use --save to keep it as a regression, or shrink a simulated run", dir, where.name)
	}
	if err := st.open(lab.Name); err != nil {
		return err
	}
	if st.build, err = build(); err != nil {
		return err
	}
	out.say(fmt.Sprintf("%s; shrinking %s", where.about, dir))
	bar, runs, faults := a.bar(out.quiet), 0, len(saved.Schedule)
	run, ended := labs.Shrink(ctx, lab, saved, where.begin(saved.Options.Program), func(r *labs.Run, smaller bool) {
		if runs++; smaller {
			faults = len(r.Schedule)
		}
		bar.show(func() string { return count(runs, "run") + ", " + count(faults, "fault") + " left" })
	})
	bar.clear()
	switch {
	case run == nil && ended != nil:
		return classed(ended)
	case run == nil && ctx.Err() != nil:
		return verdict{Unknown}
	case run == nil:
		out.say("the saved violation does not occur on this build")
		if save != "" {
			return a.saveRegression(ctx, f, saved, lab, out, true)
		}
		return nil
	}
	return a.showShrunk(ctx, shrunk{saved, run, runs, labs.ShrinkRuns, classed(ended)}, lab, out, st, f)
}

// A shrunk is the result of shrinking a saved run.
type shrunk struct {
	saved, least *labs.Run
	runs, limit  int
	ended        error // of the last attempt, with its exit status
}

// showShrunk keeps and prints the smallest run. It also writes that run as a regression, if --save was given.
func (a *app) showShrunk(ctx context.Context, s shrunk, lab labs.Lab, out *output, st store, f shrinkFlags) error {
	saved, run, runs, ended, save := s.saved, s.least, s.runs, s.ended, f.save
	folder, err := st.saveAgain(run, lab, a.name)
	if err != nil {
		return err
	}
	again := a.replayLine(lab, folder)
	if err := st.point(folder); err != nil {
		return err
	}
	was, is := saved.Options, run.Options
	note := fmt.Sprintf("shrunk in %s: faults from %d to %d", count(runs, "run"), len(saved.Schedule), len(run.Schedule))
	if lab.Description == nil || was.Clients != is.Clients {
		note += fmt.Sprintf(", clients from %d to %d", was.Clients, is.Clients)
	}
	if lab.Job == nil {
		note += fmt.Sprintf(", load from %s to %s", short(was.Time), short(is.Time))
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
		notes = append(notes, "this is the smallest run found within the limit of "+count(runs, "run"))
	}
	result := shown{run: run, lab: lab, folder: folder, command: again, notes: notes}
	if save == "" {
		result.next = followUp{next: a.saveCommand(lab, folder)}
	}
	if err := out.print(result); err != nil {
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
	return status(run.Verdict)
}

// saveAgain saves a run that only lab replay can reproduce. It writes the report twice, because that command names the new
// folder.
func (s store) saveAgain(run *labs.Run, lab labs.Lab, program string) (string, error) {
	folder, err := s.save(run, lab)
	if err != nil {
		return "", err
	}
	s.command = func(uint64, ...uint64) string { return program + " replay " + quoted(folder) + hostArgument(lab) }
	if _, err := labs.Report(folder, s.page(run)); err != nil {
		return "", badly("cannot write the report of %s: %w", folder, cause(err))
	}
	return folder, nil
}

// saveRegression writes a failed run as a regression file, and prints the path. holds is true if the run no longer fails.
func (a *app) saveRegression(ctx context.Context, f shrinkFlags, run *labs.Run, lab labs.Lab, out *output, holds bool) error {
	path := f.save
	r, err := newRegression(run, lab)
	if err != nil {
		return err
	}
	if lab.Description != nil {
		r.addCompose(path, lab, run.Options)
	}
	if holds {
		r.Holds = today()
	}
	why := regressionComment(run, lab, "")
	seeds, note := 3, ""
	if place, _ := placeOf(lab, run.Options); !place.real && !holds && ctx.Err() == nil {
		broke, err := a.trial(ctx, path, r, &regressFlags{hostAccess: f.hostAccess, output: output{quiet: out.quiet}})
		if err != nil {
			return err
		}
		if ctx.Err() == nil {
			seeds, note = enough(broke), fmt.Sprintf("; %d of %d seeds reproduce it", broke, trialSeeds)
		}
	}
	r.set("seeds", strconv.Itoa(seeds))
	text, err := r.text(why)
	if err != nil {
		return err
	}
	err = os.MkdirAll(filepath.Dir(path), 0o777)
	if err == nil {
		err = replaceFile(path, text)
	}
	if err != nil {
		return badly("--save %s: %w", path, cause(err))
	}
	out.say("saved: " + path + note + "; run it with " + a.name + " regress " + quoted(path) + hostArgument(lab))
	return nil
}

// trialSeeds is the number of seeds with which a regression is tried before it is saved.
const trialSeeds = 8

// trial runs a regression as lab regress would, and returns how many seeds violate the guarantee. That estimates the failure
// rate on another build, whose random choices differ.
func (a *app) trial(ctx context.Context, name string, r *regression, f *regressFlags) (broke int, err error) {
	if len(r.Compose) > 0 {
		if err := r.loadCompose(ctx, a, name, nil, f); err != nil {
			return 0, err
		}
	}
	lab, o, _, err := r.options(a, name, nil)
	if err != nil {
		return 0, err
	}
	o.Brief = true
	bar, done := a.bar(f.output.quiet), 0
	set, err := labs.DoSet(ctx, lab, o, trialSeeds, nil, func(labs.Line) {
		done++
		bar.show(func() string { return fmt.Sprintf("trying the regression: %d of %d seeds", done, trialSeeds) })
	})
	bar.clear()
	if err != nil {
		return 0, classed(err)
	}
	for _, l := range set.Runs {
		if l.Verdict == history.Fail && (r.id() == "" || l.Of(r.id(), history.Fail) != "") {
			broke++
		}
	}
	return broke, nil
}

// enough returns the number of seeds, from 2 to 20, that reproduces a failure with 99% probability, given that broke of
// trialSeeds seeds did.
func enough(broke int) int {
	share := min(float64(broke)/trialSeeds, 0.99)
	if share <= 0 {
		return 20
	}
	return min(max(2, int(math.Ceil(math.Log(0.01)/math.Log(1-share)))), 20)
}
