package grade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// This file has the cases in which the runs cannot show which points a program deserves.

// ErrCannotJudge means that there is no grade, because this machine or runtime cannot judge the program.
var ErrCannotJudge = errors.New("there is no grade")

// errBusy means that a program on real time missed points, and that a busy machine may be the cause.
var errBusy = fmt.Errorf("%w, because the machine was too busy for nodes that run in real time; try again when it is idle",
	ErrCannotJudge)

// counted returns the guarantees whose results in a run of t can change any points.
func (g *Grader) counted(t *Task) []string {
	ids := slices.Concat([]string{t.Needs}, t.Requires, g.clean().guarantees())
	for _, p := range t.Points {
		ids = append(ids, p.Name)
	}
	for _, other := range g.Tasks {
		ids = append(ids, other.Requires...)
	}
	return ids
}

// doubt returns an error if a run has a doubted failure that could change points. A deduction might be unjust, and
// ignoring the run would let a program hide any violation behind a system call that the simulator lacks.
func (g *Grader) doubt(t *Task, s seed, run *labs.Run) error {
	ids := g.counted(t)
	i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.Doubt && slices.Contains(ids, j.ID) })
	critical := slices.ContainsFunc(run.UnsupportedCalls, func(c nodes.UnsupportedCall) bool { return c.Critical })
	why := run.Reason
	switch {
	case hasCrash(run):
		return nil
	case i >= 0 && len(run.UnsupportedCalls) == 0 && run.Stalled() != "":
		return errBusy
	case i >= 0:
		why = g.named("", run.Judged[i].ID) + ": " + run.Judged[i].Reason
	case run.Has(""): // a crash that does not fail the run is doubted
	case critical && run.Whole == history.Undetermined:
	default:
		return nil
	}
	if g.Keep != nil {
		g.Keep(t.Name, "no grade", run)
	}
	if s.secret || g.Show.Public != ShowAll {
		why = "the run may not be shown; --public may name the call, and a teacher can save the run with --store"
	}
	return fmt.Errorf("%w, because the program made a system call that the simulator lacks, so its run is in doubt:\n%s\n"+
		"replace that call, and grade again", ErrCannotJudge, clipped(g.cleaned(why), maxReasonChars))
}

// checkProcesses returns an error unless processes can show all that the assignment tests.
func (g *Grader) checkProcesses(ctx context.Context, p Program) error {
	refuse := func(why string) error {
		return fmt.Errorf("%w, because %s\n%s\ngrade on a machine that can simulate the program; "+
			"lab doctor says what this one lacks", ErrCannotJudge, why, p.Notice)
	}
	if g.Search != nil {
		return refuse("the search needs the simulator")
	}
	for i := range g.Tasks {
		t := &g.Tasks[i]
		topology, _ := g.Lab.Topology(t.Nodes)
		for _, guarantee := range g.Lab.Promises(topology, t.demands()) {
			if guarantee.Timed && slices.Contains(g.counted(t), guarantee.ID) {
				return refuse(fmt.Sprintf("only the simulator can judge %s in %s", g.named("", guarantee.ID), t.where()))
			}
		}
		for _, s := range g.seeds(*t.Seeds, t.Name) {
			_, skipped, err := labs.Plan(g.Lab, g.options(ctx, p, t, s.number))
			if errors.As(err, new(*labs.Unsupported)) {
				skipped = []string{err.Error()}
			}
			if len(skipped) > 0 {
				return refuse(fmt.Sprintf("processes cannot get all faults of %s: %s", t.where(), strings.Join(skipped, "; ")))
			}
		}
	}
	return nil
}
