package cmd

import (
	"context"
	"fmt"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/labs"
)

// simulatedAttempts is the default of lab shrink --attempts for Go programs in the simulator.
const simulatedAttempts = 100

// shrinkGo shrinks a failed run of Go programs in the simulator.
func (a *app) shrinkGo(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	out *output.Writer, st store.Store, f shrinkFlags) (err error) {
	if !f.limited {
		f.attempts = simulatedAttempts
	}
	if st.Build, err = buildID(); err != nil {
		return err
	}
	from, lab, err := a.restartable(ctx, dir, saved, lab, f.hostAccess, out.Quiet)
	if err != nil {
		return err
	}
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	out.Say(fmt.Sprintf("shrinking %s in the simulator, in at most %s; Ctrl-C keeps the smallest run so far",
		dir, phrase.Count(f.attempts, "attempt")))
	bar, runs := a.bar(out.Quiet), 0
	progress := func() string { return fmt.Sprintf("attempt %d of at most %d", runs+1, f.attempts) }
	bar.Show(progress)
	run, ended := labs.ShrinkCostly(ctx, lab, from, from.Options.Start, f.attempts, func(r *labs.Run, smaller bool) {
		if runs++; smaller {
			bar.Clear()
			out.Say(fmt.Sprintf("attempt %d fails: %s, %s",
				runs, output.FaultPhase(r), phrase.Count(r.Options.Clients, "client")))
		}
		bar.Show(progress)
	})
	bar.Clear()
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
	out.Say("the saved violation does not occur with these programs; lab replay says where the run diverges")
	if f.save != "" {
		return a.saveRegression(ctx, f, saved, lab, out, true)
	}
	return nil
}
