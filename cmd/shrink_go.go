package cmd

import (
	"context"
	"fmt"

	"faultlab/labs"
)

// simulatedAttempts is the default of lab shrink --attempts for Go programs in the simulator.
const simulatedAttempts = 100

// shrinkGo shrinks a failed run of Go programs in the simulator.
func (a *app) shrinkGo(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	out *output, st store, f shrinkFlags) (err error) {
	if !f.limited {
		f.attempts = simulatedAttempts
	}
	if st.build, err = build(); err != nil {
		return err
	}
	from, lab, err := a.restartable(ctx, dir, saved, lab, f.hostAccess, out.quiet)
	if err != nil {
		return err
	}
	if err := st.open(lab.Name); err != nil {
		return err
	}
	out.say(fmt.Sprintf("shrinking %s in the simulator, in at most %s; Ctrl-C keeps the smallest run so far",
		dir, count(f.attempts, "attempt")))
	bar, runs := a.bar(out.quiet), 0
	progress := func() string { return fmt.Sprintf("attempt %d of at most %d", runs+1, f.attempts) }
	bar.show(progress)
	run, ended := labs.ShrinkCostly(ctx, lab, from, from.Options.Start, f.attempts, func(r *labs.Run, smaller bool) {
		if runs++; smaller {
			bar.clear()
			out.say(fmt.Sprintf("attempt %d fails: %s, %s", runs, faultPhase(r), count(r.Options.Clients, "client")))
		}
		bar.show(progress)
	})
	bar.clear()
	if ended != nil {
		ended = st.aborted(lab, ended)
	}
	switch {
	case run != nil:
		return a.showShrunk(ctx, shrunk{saved, run, runs, f.attempts, ended}, lab, out, st, f)
	case ended != nil:
		return ended
	case ctx.Err() != nil:
		return errInterrupted()
	}
	out.say("the saved violation does not occur with these programs; lab replay says where the run diverges")
	if f.save != "" {
		return a.saveRegression(ctx, f, saved, lab, out, true)
	}
	return nil
}

// restartable returns a copy of a saved run of the simulator whose Options.Start is set, and the lab that runs it again.
func (a *app) restartable(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	hostAccess, quiet bool) (*labs.Run, labs.Lab, error) {
	from, simulator, program := *saved, places[0], saved.Options.Program
	if lab.Description != nil {
		system, o, err := a.reloadCompose(ctx, dir, saved, lab, hostAccess, quiet)
		if err != nil {
			return nil, lab, err
		}
		from.Options, lab = o, system.Lab()
	} else {
		if len(program) > 0 {
			if err := simulator.runnable(program[0]); err != nil {
				return nil, lab, badly("%s: its program can no longer be run: %w", dir, err)
			}
		}
		from.Options.Start = simulator.begin(program)
	}
	_, err := preflight(lab, from.Again())
	return &from, lab, err
}
