package grade

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// This file tests the shares of a guarantee, such as that of the served requests, on many runs together. One run has too
// few requests to tell 87% from 90%.

// A pooledShare is the sum of one share of a guarantee over the runs of a task.
type pooledShare struct {
	history.Share
	task string // "" for the runs of all tasks and of the search
	id   string
	runs int
}

// pooledShares holds the sums of a grade, in the order of their first runs.
type pooledShares []pooledShare

// add adds the shares of a run to the sums of a task, and to those of all runs.
func (all *pooledShares) add(task string, run *labs.Run) {
	for _, j := range run.Judged {
		if j.Verdict == history.Fail { // such a run has its own deduction, which may be only a part of the points
			continue
		}
		for _, s := range j.Shares {
			all.addTo(task, j.ID, s)
			all.addTo("", j.ID, s)
		}
	}
}

func (all *pooledShares) addTo(task, id string, s history.Share) {
	i := slices.IndexFunc(*all, func(p pooledShare) bool {
		return p.task == task && p.id == id && p.What == s.What && p.PerMille == s.PerMille
	})
	if i < 0 {
		*all = append(*all, pooledShare{Share: s, task: task, id: id, runs: 1})
		return
	}
	sum := &(*all)[i]
	sum.Good += s.Good
	sum.Total += s.Total
	sum.runs++
}

// tooLow returns the first sum that counts and is significantly too low, or nil.
func (all pooledShares) tooLow(counts func(pooledShare) bool) *pooledShare {
	for _, p := range all {
		if counts(p) && checker.BelowShare(p.Good, p.Total, p.PerMille) {
			return &p
		}
	}
	return nil
}

// deductForShares takes the points of the entries whose guarantees have too low a share. An entry of a task counts the
// runs of that task. The entry of [Clean] or of the search counts the runs of each task, and all runs together.
func (g *Grader) deductForShares(r *Result, t *Task, all pooledShares) {
	for k := range r.Earned {
		e := &r.Earned[k]
		low := all.tooLow(func(p pooledShare) bool {
			if t == nil {
				return slices.Contains(g.clean().guarantees(), p.id)
			}
			return p.task == t.Name && (p.id == e.ID || p.id == t.Needs)
		})
		if low == nil || e.Points == 0 {
			continue
		}
		e.Points, e.Verdict = 0, history.Fail
		e.Why = fmt.Sprintf("%s was violated by %s together", g.named("", low.id), plural.Count(low.runs, "run"))
		if g.Show.Public == ShowPoints || g.Key != nil && g.Show.Secret == ShowPoints {
			continue
		}
		// Exact counts would let a program signal a secret seed.
		e.Why += fmt.Sprintf(": only %d%% of the %s; %s are required",
			100*low.Good/low.Total, low.What, judging.Percent(low.PerMille))
		e.Expected = g.statements(cmp.Or(t, new(Task)), low.id)
		e.Seen = "in no single run, because one run has too few requests; lab run --verbose prints the counts of a run"
	}
}
