package grade

import (
	"errors"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
)

// This file has the rules that look at the runs of all tasks: Assignment.Clean and Task.Requires. See also shares.go.

// Clean gives points to a submission that violates none of some guarantees in any run of any task. A bug thus costs
// these points once, however often it shows.
type Clean struct {
	Points     int  `yaml:"points"`
	Guarantees List `yaml:"guarantees"`
}

// cleanTask is the name under which a grade lists the points of [Clean].
const cleanTask = "all runs"

// clean returns the points that a violation in any run costs, or nil.
func (a *Assignment) clean() *Clean {
	if a.Search != nil {
		return &a.Search.Clean
	}
	return a.Clean
}

func (c *Clean) guarantees() []string {
	if c == nil {
		return nil
	}
	return c.Guarantees
}

func (c *Clean) check(tasks []Task) error {
	scored := func(t Task) bool {
		return slices.ContainsFunc(t.Points, func(p Point) bool { return slices.Contains(c.Guarantees, p.Name) })
	}
	switch {
	case c == nil:
	case c.Points < 1 || len(c.Guarantees) == 0:
		return errors.New("clean: give points and guarantees, such as {points: 20, guarantees: [B1, B2]}")
	case !slices.ContainsFunc(tasks, scored): // a program that does nothing violates nothing
		return errors.New("clean: a task must give points for at least one of these guarantees")
	case slices.ContainsFunc(tasks, func(t Task) bool { return t.Name == cleanTask }):
		return fmt.Errorf("clean: its points are listed as %q; rename the task of that name", cleanTask)
	}
	return nil
}

// blank returns the entry of a grade. It may quote any task, so it is no more visible than the least visible one. The
// parameter guarantees names c.Guarantees.
func (c *Clean) blank(name, guarantees string, tasks []Task) Result {
	visibility := 0
	for _, t := range tasks {
		visibility = max(visibility, slices.Index(Visibilities, t.Visibility))
	}
	about := "No run of any task violates " + guarantees + "."
	return Result{
		Name: name, Most: c.Points, Done: true, Visibility: Visibilities[visibility],
		Earned: []Earned{{ID: "clean", Name: "no-violation", About: about, Most: c.Points}},
	}
}

// An overall holds what the runs of all tasks have shown so far.
type overall struct {
	runs       int
	held       map[string]bool // the guarantees that held in some run
	violations tally           // of the guarantees of Clean
	task       *Task           // of violations.first
	shares     pooledShares
}

// unheld returns those of the guarantees that have held in no run.
func (all *overall) unheld(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return all.held[id] })
}

func (g *Grader) requirementMissed(ids []string) string {
	return "the task requires " + g.named(" and ", ids...) + ", which held in no run"
}

// observe adds a run of task t.
func (g *Grader) observe(all *overall, t *Task, s seed, run *labs.Run) {
	all.runs++
	all.shares.add(t.Name, run)
	for _, j := range run.Judged {
		all.held[j.ID] = all.held[j.ID] || j.Verdict == history.Pass
	}
	for _, id := range g.clean().guarantees() {
		f := g.findInRun(run, id)
		if f.against() && (!all.violations.lost || all.violations.seed.secret && !s.secret) {
			f.why = g.cleaned(f.why)
			all.violations, all.task = tally{}, t
			all.violations.add(f, s, run)
		}
	}
}

// settled reports whether further runs can change only the points of their own task.
func (g *Grader) settled(all *overall) bool {
	unmet := func(t Task) bool { return len(all.unheld(t.Requires)) > 0 }
	return (g.clean() == nil || all.violations.lost) && !slices.ContainsFunc(g.Tasks, unmet)
}

// withholding returns a copy of a grade without the points of the tasks whose required guarantees have not held, and
// without those that [Grader.deductForShares] takes.
func (g *Grader) withholding(grade *Grade, all *overall) *Grade {
	result := *grade
	result.Tasks = slices.Clone(grade.Tasks)
	for i, t := range g.Tasks {
		missing := all.unheld(t.Requires)
		earned := slices.Clone(grade.Tasks[i].Earned)
		for k := range earned {
			if e := &earned[k]; len(missing) > 0 && e.Points > 0 {
				e.Points, e.Verdict = 0, max(e.Verdict, history.Undetermined)
				e.Why, e.Expected = g.requirementMissed(missing), g.statements(&t, missing...)
			}
		}
		result.Tasks[i].Earned = earned
		g.deductForShares(&result.Tasks[i], &t, all.shares)
	}
	if g.clean() != nil {
		last := &result.Tasks[len(g.Tasks)]
		last.Earned = slices.Clone(last.Earned)
		g.deductForShares(last, nil, all.shares)
	}
	result.add()
	return &result
}

// scoreViolation scores the last entry of a grade after a violation of its guarantees.
func (g *Grader) scoreViolation(r *Result, all *overall) {
	e := &r.Earned[0]
	g.score(&Task{Credit: AllSeeds}, e, &all.violations, all.runs)
	e.Why = fmt.Sprintf("%s in %s: %s", g.named("", all.violations.first.id), all.task.where(), e.Why)
}

// scoreClean scores the last entry of a grade whose tasks have all run. The absence of violations counts
// only if the guarantees have earned most of their points in the tasks.
func (g *Grader) scoreClean(grade *Grade, all *overall) {
	r := &grade.Tasks[len(g.Tasks)]
	e := &r.Earned[0]
	if all.violations.lost {
		g.scoreViolation(r, all)
		return
	}
	scored, earned := 0, 0
	for i, result := range g.withholding(grade, all).Tasks[:len(g.Tasks)] {
		t := &g.Tasks[i]
		for _, entry := range result.Earned {
			if !slices.Contains(g.Clean.Guarantees, entry.ID) || len(g.seeds(*t.Seeds, t.Name)) == 0 {
				continue
			}
			scored++
			if entry.Verdict == history.Pass {
				earned++
			}
		}
	}
	if earned == 0 || 3*earned < 2*scored {
		e.Verdict = history.Undetermined
		e.Why = fmt.Sprintf("its guarantees earned points in only %d of %d cases; two thirds are required", earned, scored)
		return
	}
	e.Verdict, e.Points, e.Why = history.Pass, float64(e.Most), "held in "+runs(all.runs, all.runs)
}
