package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/labs"
	"faultlab/nemesis"
)

// defaultAttempts is the default of lab shrink --attempts.
const defaultAttempts = 12

// shrinkCompose shrinks a failed run of a compose file on fresh containers.
func (a *app) shrinkCompose(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	out *output.Writer, st store.Store, f shrinkFlags) error {
	if err := a.confirmPrograms(ctx, dir, saved, lab, f.hostAccess, out.Quiet); err != nil {
		return err
	}
	system, o, err := a.reloadCompose(ctx, dir, saved, lab, f.hostAccess, out.Quiet)
	if err != nil {
		return err
	}
	lab = system.Lab()
	if _, err := preflight(lab, o); err != nil {
		return err
	}
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	if st.Build, err = buildID(); err != nil {
		return err
	}
	out.Say(fmt.Sprintf("shrinking %s on real containers, in at most %s; Ctrl-C keeps the smallest run so far",
		dir, phrase.Count(f.attempts, "attempt")))
	runs, tries := 0, map[string]int{}
	system.progress.label("attempt 1")
	from := *saved
	from.Options = o
	run, ended := labs.ShrinkReal(ctx, lab, &from, o.Start, f.attempts, func(r *labs.Run, smaller bool) {
		if r.Stopped {
			return
		}
		runs++
		outcome := "the violation did not occur"
		if smaller {
			outcome = "the same violation"
		}
		what, candidate := output.FaultPhase(r)+faultNames(r.Schedule), fmt.Sprint(r.Options.Time, r.Schedule)
		if tries[candidate]++; tries[candidate] > 1 {
			what += ", again in case the violation depends on timing"
		}
		system.progress.above(func() { out.Say(fmt.Sprintf("attempt %d: %s: %s", runs, what, outcome)) })
		system.progress.label(fmt.Sprint("attempt ", runs+1))
	})
	system.progress.clear()
	if ended != nil {
		ended = abortedError(st, lab, ended)
	}
	switch {
	case run != nil:
		return a.showShrunk(ctx, shrunk{saved, run, runs, f.attempts, ended}, lab, out, st, f)
	case ended != nil:
		return ended
	case ctx.Err() != nil:
		return errInterrupted()
	}
	out.Say(fmt.Sprintf("the saved violation did not occur in %s; it is fixed, or it depends on timing",
		phrase.Count(runs, "attempt")))
	if f.save != "" {
		return a.saveRegression(ctx, f, saved, lab, out, false)
	}
	return nil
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
