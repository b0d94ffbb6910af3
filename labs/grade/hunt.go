package grade

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
)

// Catch grades a bug-hunting assignment ([Hunt]). The submitted fault plan or list of requests earns points for each
// bug that it exposes, provided that the design without bugs passes under the same submission.
func (g *Grader) Catch(ctx context.Context, p Program, plan nemesis.Schedule, requests []history.Op) (*Grade, error) {
	if why := g.Hunt.rejection(plan, requests); why != "" {
		return g.Nothing(why), nil
	}
	ctx, cancel := context.WithTimeout(ctx, g.Budget)
	defer cancel()
	if plan == nil {
		plan = nemesis.Schedule{}
	}
	h := huntGrader{Grader: g, program: p, faults: plan, requests: requests, runSeeds: g.seeds(g.Seeds, "hunt")}
	if zero, err := h.checkBaseline(ctx); zero != nil || err != nil {
		return zero, err
	}
	return h.gradeBugs(ctx)
}

// rejection returns why a submission is outside the limits of the hunt, or "" if it is within them.
func (h *Hunt) rejection(plan nemesis.Schedule, requests []history.Op) string {
	counted := 0
	for _, op := range requests {
		if op.Phase != history.Final {
			counted++
		}
	}
	switch {
	case len(plan) > h.Longest:
		return fmt.Sprintf("the plan has %s, but the limit is %d", plural.Count(len(plan), "fault"), h.Longest)
	case counted > h.Requests:
		return fmt.Sprintf("the submission has %s, but the limit is %d", plural.Count(counted, "request"), h.Requests)
	case slices.ContainsFunc(plan, func(f nemesis.Fault) bool { return f.Bin != "" }):
		return "the plan names a program (bin), which a hunt does not allow"
	case slices.ContainsFunc(plan, func(f nemesis.Fault) bool { return f.Anytime || strings.HasPrefix(f.Request, "{") }):
		return "the plan uses anytime or a request in JSON, which a hunt does not allow"
	}
	return ""
}

// A huntGrader grades one submission to a bug-hunting assignment.
type huntGrader struct {
	*Grader
	program  Program
	faults   nemesis.Schedule
	requests []history.Op
	runSeeds []seed
}

// A bugTally summarizes the runs with one bug.
type bugTally struct {
	finished, failed int
	firstFailure     *labs.Run // nil if no run failed
	firstSeed        seed      // the seed of firstFailure
}

// conclusive reports whether further runs cannot change the score under the given value of Hunt.Credit.
func (t bugTally) conclusive(credit string) bool {
	switch credit {
	case AnySeed:
		return t.failed > 0
	case AllSeeds:
		return t.failed < t.finished
	}
	return false
}

// runBug runs the design with a bug, or without one if bug is "". It stops after the last seed, or when the tally is
// conclusive.
func (h huntGrader) runBug(ctx context.Context, bug, credit string) (bugTally, error) {
	runSeed := func(ctx context.Context, s seed) (*labs.Run, error) {
		c := h.Hunt.Conditions
		o := labs.Options{
			Seed: s.number, Time: c.Time, Calm: c.Calm, Rate: c.Rate, Clients: c.Clients, Nodes: c.Nodes, Bug: bug,
			Nemesis: []string{"plan"}, Plan: h.faults, Requests: h.requests, On: h.program.On,
		}
		o.Start = h.program.Start(ctx, o)
		return runOnce(ctx, h.Lab, o)
	}
	var t bugTally
	var doubt error
	_, err := runEach(ctx, false, h.runSeeds, runSeed, func(i int, run *labs.Run) bool {
		if run.Doubted() {
			doubt = fmt.Errorf("%w, because the submitted faults or requests break an assumption of the checks, which puts a "+
				"failure in doubt; lab run shows the cause", ErrCannotJudge)
			return true
		}
		t.finished++
		if h.Tick != nil {
			h.Tick(cmp.Or(bug, "no bug"), t.finished, len(h.runSeeds))
		}
		if run.Verdict == history.Fail {
			t.failed++
			if t.firstFailure == nil {
				t.firstFailure, t.firstSeed = run, h.runSeeds[i]
			}
		}
		return t.conclusive(credit)
	})
	return t, cmp.Or(err, doubt)
}

// checkBaseline runs the design without a bug. It returns a nil grade if no run fails. Otherwise it
// returns the submission's final grade, which has no points.
func (h huntGrader) checkBaseline(ctx context.Context) (*Grade, error) {
	t, err := h.runBug(ctx, "", AnySeed)
	if why, invalid := optionsError(err); invalid {
		return h.Nothing("the plan cannot be run: " + why), nil
	}
	switch {
	case err != nil:
		return nil, err
	case t.failed > 0:
		why := "the plan earns no points, because the design fails under it even without a bug"
		if h.mayShow(t.firstSeed) {
			why += ": " + t.firstFailure.Reason
			if v := t.firstFailure.Violations(); len(v) > 0 {
				why += fmt.Sprintf(" %s %s: %s", v[0].ID, v[0].Name, v[0].Reason)
			}
		}
		return h.Nothing(why), nil
	}
	return nil, nil
}

// gradeBugs runs and scores each bug in turn.
func (h huntGrader) gradeBugs(ctx context.Context) (*Grade, error) {
	grade := h.Blank()
	r := &grade.Tasks[0]
	for i := range r.Earned {
		e := &r.Earned[i]
		t, err := h.runBug(ctx, e.ID, h.Hunt.Credit)
		if err != nil {
			return nil, err
		}
		h.scoreBug(e, t)
	}
	grade.add()
	return grade, nil
}

// scoreBug sets the points, the verdict and the reason of a bug from its tally.
func (h huntGrader) scoreBug(e *Earned, t bugTally) {
	credit, total := h.Hunt.Credit, len(h.runSeeds)
	caught := t.failed > 0 && (credit != AllSeeds || t.failed == total)
	switch {
	case caught:
		e.Points = float64(e.Most)
		if credit == EachSeed {
			e.Points = share(e.Most, t.failed, total)
		}
		e.Verdict = history.Pass
		e.Why = fmt.Sprintf("caught in %d of %s", t.failed, plural.Count(t.finished, "run"))
		if v := t.firstFailure.Violations(); len(v) > 0 && h.mayShow(t.firstSeed) {
			e.Why += fmt.Sprintf(": %s %s was violated with seed %d: %s",
				v[0].ID, v[0].Name, t.firstSeed.number, v[0].Reason)
		}
	case t.failed > 0:
		e.Verdict, e.Why = history.Fail, "the bug must be caught in every run, but at least one run missed it"
	default:
		e.Verdict, e.Why = history.Fail, "not caught in "+plural.Count(t.finished, "run")
	}
}

// mayShow reports whether the student may see the details of a run with this seed.
func (h huntGrader) mayShow(s seed) bool { return !s.secret && h.Show.Public == ShowAll }
