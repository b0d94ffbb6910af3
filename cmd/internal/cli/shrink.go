package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
)

type shrinkFlags struct {
	save       string
	check      []string
	attempts   int
	jobs       int
	limited    bool // --attempts was given
	budget     budgetFlag
	hostAccess bool
}

func (a *app) shrinkCommand() *cobra.Command {
	var out output.Writer
	st := store.Store{}
	var f shrinkFlags
	c := &cobra.Command{
		Use:   "shrink [RUN]",
		Short: "Reduce a failed run to the smallest run that still fails",
		Long: `shrink repeats a failed run with default knobs, fewer faults, admin actions and clients, and less
time, for as long as its most basic violation remains; --check ID picks another violation. The
result is a new run folder. RUN is a run folder; the default is the last run.

For a safety violation or crash in the simulator, it then removes requests, except those sent by
hand, and judges only safety. --save keeps all requests, because other seeds need them. If RUN has
already lost requests, --save restores them only in the regression file, and saves no further run.

shrink ends when no single fault can be removed, or after --attempts runs with the smallest so far.
In the simulator it tries --jobs candidates at a time. On processes and containers each attempt
starts fresh nodes and takes real time.

--save also writes a regression file for lab regress. If few seeds hit the bug, it first searches
for faults that hit more often. It then measures the hit rate on fresh seeds, and gives the file
enough seeds to catch the bug with a probability of 99%, or says that --budget is too small.
In real time, the measurement takes up to 10 minutes, and the search needs --budget. A file without
a hit rate can fail, but it cannot pass.

A run that no longer fails is saved without shrinking. So is a real-time run of a built-in lab,
unless --attempts is given.

The exit status is 1, that of the smallest or the saved run. It is 0 if a simulated replay no
longer fails, as on a build in which the bug is fixed. It is 2 if no attempt in real time fails.`,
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
	simulatedGo := labs.Traits{Deterministic: true, Kernel: true}
	c.Flags().IntVar(&f.attempts, "attempts", 0,
		fmt.Sprintf("the maximum number of `runs` to try; with 0, --save does not shrink the run "+
			"(default: %d on real time, %d for simulated Go programs, otherwise %d)",
			labs.Traits{}.ShrinkAttempts(), simulatedGo.ShrinkAttempts(), labs.ShrinkRuns))
	c.Flags().Var(&f.budget, "budget", "with --save: the estimated CPU `time` for raising and measuring the hit rate, "+
		"and for each later run of the file; 0 skips both (default: 10m on real time and for simulated Go programs, otherwise 2m)")
	jobsFlag(c, &f.jobs)
	addHostAccessFlag(c, &f.hostAccess)
	a.addTrustFlag(c)
	verboseOutputFlags(c, &out)
	checkFlag(c, &f.check, "as in the saved run")
	return c
}

func (a *app) doShrink(ctx context.Context, dir string, out *output.Writer, st store.Store, f shrinkFlags) error {
	if f.save != "" {
		if !regression.IsYAML(f.save) { // lab regress would not find it in its folder
			f.save += ".yaml"
		}
		if _, err := os.Stat(f.save); err == nil {
			return usage.Errorf("--save %s: the file already exists; choose another name", f.save)
		}
	}
	if f.budget.given && f.save == "" {
		return usage.Errorf("--budget applies only with --save; --attempts limits the shrinking")
	}
	unshrunk := f.limited && f.attempts == 0
	if f.attempts < 0 || unshrunk && f.save == "" || f.attempts > labs.ShrinkRuns {
		return usage.Errorf("--attempts %d: it must be between 1 and %d, or 0 with --save", f.attempts, labs.ShrinkRuns)
	}
	saved, lab, _, err := a.loadInterruptibly(ctx, dir)
	if err == nil {
		err = reselect(saved, lab, f.check)
	}
	if err != nil {
		return err
	}
	if !saved.Failed() {
		return usage.Errorf("nothing failed in %s, so there is nothing to shrink", dir)
	}
	exact := saved.Traits().Deterministic
	if !exact && f.jobs > 1 {
		return errRealTimeJobs(f.jobs)
	}
	if !exact && !saved.Traits().Services && f.save != "" && !f.limited {
		out.Say("the run used real time, so it is saved without shrinking; give --attempts to shrink it first")
		unshrunk = true
	}
	if !unshrunk || exact || f.saveBudget(saved) > 0 {
		saved, lab, err = a.restartable(ctx, dir, saved, lab, f.hostAccess, out.Quiet)
	} else { // no program is executed now, but the regression would execute them
		err = a.confirmPrograms(ctx, dir, saved, lab, f.hostAccess, true)
	}
	if err != nil {
		return err
	}
	var small *labs.Run // the saved run, if only the regression needs more requests
	if o, changed := saved.Again().WithFullLoad(); changed && f.save != "" {
		small = saved
		if full, err := labs.Do(ctx, lab, o); err == nil && full.Has(mainViolation(saved)) {
			saved = full
		}
	}
	if unshrunk {
		failure := verdictError(saved.Verdict)
		if exact && f.saveBudget(saved) > 0 {
			if has, err := labs.Attempt(ctx, lab, saved.Again(), mainViolation(saved)); err == nil && !has {
				out.Say("the saved violation does not occur on this build")
				f.budget.given = true // only an explicit budget is spent on a bug that may be fixed
				failure = nil
			}
		}
		return cmp.Or(a.saveRegression(ctx, f, saved, saved, lab, out, false), failure)
	}
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	if st.Build, err = buildID(); err != nil {
		return err
	}
	s := shrunk{saved: saved, fullLoad: f.save != "", limit: cmp.Or(f.attempts, saved.Traits().ShrinkAttempts())}
	if small != nil {
		a.announce("restoring all requests for the regression, because other seeds need them", out.Quiet)
	} else {
		out.Say(fmt.Sprintf("shrinking %s in at most %s; Ctrl-C keeps the smallest run so far",
			dir, plural.Count(s.limit, "attempt")))
	}
	ctx, progress := a.progressOf(ctx, lab, saved.Options, out.Quiet)
	if err := s.search(ctx, lab, progress, out); err != nil {
		s.ended = abortedError(st, lab, err)
	}
	switch {
	case s.least != nil && small != nil:
		return a.saveBeside(ctx, s, runResult(small, lab, dir, a.replayLine(lab, dir)), out, f)
	case s.least != nil:
		return a.showShrunk(ctx, s, lab, out, st, f)
	case s.ended != nil:
		return s.ended
	case ctx.Err() != nil:
		return errInterrupted()
	case exact:
		out.Say("the saved violation does not occur on this build; lab replay says what has changed")
	default:
		out.Say(fmt.Sprintf("the saved violation did not occur in %s; it is fixed, or it depends on timing",
			plural.Count(s.runs, "attempt")))
	}
	var failure error = silentExit{Unknown}
	if exact {
		failure = otherFailure(ctx, lab, saved, out)
		f.budget = budgetFlag{given: true} // a measurement would spend its whole budget on a bug that may be fixed
	}
	if failure == nil && ctx.Err() != nil { // a stopped run does not show that the build passes
		return errInterrupted()
	}
	if f.save != "" {
		err = a.saveRegression(ctx, f, saved, saved, lab, out, failure == nil)
	}
	return cmp.Or(err, failure)
}

// otherFailure repeats a run with its full load and all checks, of which the attempts have only one. If the run fails,
// it prints the signatures and returns the exit status.
func otherFailure(ctx context.Context, lab labs.Lab, saved *labs.Run, out *output.Writer) error {
	o, _ := saved.Again().WithFullLoad()
	o.Start = saved.Options.Start
	run, err := labs.Do(ctx, lab, o)
	if err != nil || !run.Failed() {
		return withStatus(err)
	}
	out.Say("but the run fails with " + strings.Join(run.Signatures(), ", "))
	return verdictError(run.Verdict)
}

// progressOf returns the progress line for the runs of a subject, and the context for those runs. Without a terminal, a
// long stage prints lines.
func (a *app) progressOf(ctx context.Context, lab labs.Lab, o labs.Options, quiet bool) (context.Context, *startProgress) {
	if !quiet && !a.progress {
		return ctx, &startProgress{bar: terminal.NewLog(a.err)}
	}
	p := &startProgress{bar: a.bar(quiet)}
	if system, ok := o.Subject.(*composeSystem); ok {
		p = system.progress
	}
	if showsFaults(lab, o) {
		ctx = p.follow(ctx, nil)
	}
	return ctx, p
}

// announce names the next stage of the work on standard error, if no progress line does so.
func (a *app) announce(stage string, quiet bool) {
	if !quiet && !a.progress {
		a.warn(stage)
	}
}

// A shrunk is the result of shrinking a saved run.
type shrunk struct {
	saved, least *labs.Run
	runs, limit  int
	fullLoad     bool  // no single requests are removed
	ended        error // of the last attempt, with its exit status
}

// search shrinks the saved run. It prints each attempt on real time, and each success of another costly subject.
func (s *shrunk) search(ctx context.Context, lab labs.Lab, progress *startProgress, out *output.Writer) (err error) {
	defer progress.clear()
	traits, faults, tries := s.saved.Traits(), len(s.saved.Schedule), map[string]int{}
	announce := func() {
		progress.label(fmt.Sprint("attempt ", s.runs+1))
		progress.show(func() string { return plural.Count(faults, "fault") + " left" })
	}
	announce()
	tried := func(r *labs.Run, smaller bool) {
		s.runs++
		what, outcome := output.FaultPhase(r)+faultNames(r.Schedule), "the violation did not occur"
		if knobs := len(r.Knobs()); knobs > 0 {
			what += ", " + plural.Count(knobs, "changed knob")
		}
		if kinds := r.Options.Actions; len(kinds) > 0 {
			what += ", --actions " + strings.Join(kinds, ",")
		}
		if smaller {
			faults, outcome = len(r.Schedule), "the same violation"
		}
		candidate := fmt.Sprint(r.Options.Time, r.Schedule, r.Knobs(), r.Options.Actions)
		tries[candidate]++
		if traits.Deterministic {
			what += ", " + plural.Count(r.Options.Clients, "client") + ", " + plural.Count(len(r.History.Ops), "operation")
		} else if tries[candidate] > 1 {
			what += ", again in case the violation depends on timing"
		}
		if !traits.Deterministic || traits.Costly() && smaller {
			progress.above(func() { out.Say(fmt.Sprintf("attempt %d: %s: %s", s.runs, what, outcome)) })
		}
		announce()
	}
	if s.fullLoad {
		s.least, err = labs.ShrinkCostly(ctx, lab, s.saved, nil, s.limit, tried)
	} else {
		s.least, err = labs.Minimize(ctx, lab, s.saved, mainViolation(s.saved), nil, s.limit, 0, tried)
	}
	return err
}

// faultNames returns the kinds of the faults, as " (kill, failover)", so that attempts of the same size can be told
// apart. It returns "" if there are no faults.
func faultNames(faults nemesis.Schedule) string {
	var names []string
	for _, f := range faults {
		name := f.Kind
		if name == nemesis.Custom {
			name = f.Form
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " (" + strings.Join(names, ", ") + ")"
}

// showShrunk keeps and prints the smallest run. It also writes that run as a regression, if --save was given.
func (a *app) showShrunk(ctx context.Context, s shrunk, lab labs.Lab, out *output.Writer, st store.Store,
	f shrinkFlags) (err error) {
	saved, run, runs, ended, save := s.saved, s.least, s.runs, s.ended, f.save
	folder := a.unsaved.folder(a.saveForReplay(st, run, lab))
	again := cmp.Or(a.replayLine(lab, folder), st.Command(0))
	a.unsaved.note(st.SetLatest(folder))
	was, is := saved.Options, run.Options
	var changes []string
	compare := func(what string, from, to any) {
		if from != to {
			changes = append(changes, fmt.Sprintf("%s from %v to %v", what, from, to))
		}
	}
	compare("faults", len(saved.Schedule), len(run.Schedule))
	compare("clients", was.Clients, is.Clients)
	if lab.Internal.Job == nil {
		compare("fault phase", phrase.Duration(was.Time), phrase.Duration(is.Time))
		compare("operations", len(saved.History.Ops), len(run.History.Ops))
	}
	note := fmt.Sprintf("shrunk in %s: %s", plural.Count(runs, "run"),
		cmp.Or(strings.Join(changes, ", "), "no fault, client or operation was removed"))
	notes := []string{note}
	switch left := run.ActionKinds(); {
	case len(left) > 0 && len(saved.Actions()) == len(run.Actions()):
		notes = append(notes, "admin actions that remain: "+strings.Join(left, ", "))
	case len(left) > 0:
		notes = append(notes, fmt.Sprintf("admin actions from %d to %d: %s",
			len(saved.Actions()), len(run.Actions()), strings.Join(left, ", ")))
	case len(saved.Actions()) > 0:
		notes = append(notes, "the run also fails without the workload's admin actions")
	}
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
		notes = append(notes, "this is the smallest run found within the limit of "+plural.Count(runs, "run"))
	}
	result := runResult(run, lab, folder, again, notes...)
	if save == "" && folder != "" {
		next := a.name + " shrink " + shellQuote(folder) + " --save regress/NAME --attempts 0" + hostArgument(lab)
		result.Next = output.FollowUp{Next: next}
	}
	result.Next.Confirm = a.afterFailure(lab, run.Options, folder).Confirm
	if err := out.PrintRun(result); err != nil {
		return err
	}
	if ended != nil { // a measurement would meet the same error
		f.budget = budgetFlag{given: true}
	}
	if save != "" {
		err = a.saveRegression(ctx, f, run, saved, lab, out, false)
	}
	return cmp.Or(ended, err, verdictError(run.Verdict))
}

// saveBeside writes the regression for a small run, from which requests had been removed. The run of the regression is
// larger, so it is neither kept nor printed. The small run is the result for flags that request one.
func (a *app) saveBeside(ctx context.Context, s shrunk, small output.Run, out *output.Writer, f shrinkFlags) error {
	if out.Quiet || out.Verbose || len(out.Formats) > 0 {
		if err := out.PrintRun(small); err != nil {
			return err
		}
	}
	if s.ended != nil { // a measurement would meet the same error
		f.budget = budgetFlag{given: true}
	}
	err := a.saveRegression(ctx, f, s.least, s.saved, small.Lab, out, false)
	return cmp.Or(s.ended, err, verdictError(s.least.Verdict))
}
