package grade

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/labs"
)

const (
	defaultBudget = 10 * time.Minute
	defaultTime   = 20 * time.Second
	buildTime     = 2 * time.Minute
	defaultFaults = 5
	maxSeeds      = 1000 // the most seeds of one task
)

var plainName = regexp.MustCompile(`^[\pL\pN][\pL\pN._-]*$`)

// fill sets the defaults, and validates the assignment.
func (a *Assignment) fill() error {
	if a.Format != 1 {
		return fmt.Errorf("format is %d, but this version of lab reads only format 1", a.Format)
	}
	if !plainName.MatchString(a.Name) {
		return fmt.Errorf("name %q: use one word of letters, digits, dots, dashes and underscores", a.Name)
	}
	if a.Title == "" {
		a.Title = a.Name
	}
	if a.Lab == "" {
		return errors.New("lab is missing: name the lab to run, such as lab: echo")
	}
	if a.LabVersion != "" && !versionPin.MatchString(a.LabVersion) {
		return fmt.Errorf("lab-version: %s: use a version such as 1.1 or 1.1.0, "+
			"or 1.1.0+COMMIT with at least 7 digits of the commit", a.LabVersion)
	}
	if a.Services != "" && a.Services != NoServices {
		return fmt.Errorf("services: %s: use none, or omit the field", a.Services)
	}
	if !slices.Contains([]string{"", "ext4", "strict"}, a.DiskModel) {
		return fmt.Errorf("disk-model: unknown model %q: use ext4 or strict", a.DiskModel)
	}
	// A task inherits the budget, the time and the seeds, unless it overrides them.
	if a.Budget == 0 {
		a.Budget = defaultBudget
	}
	if a.Time == 0 {
		a.Time = defaultTime
	}
	// An assignment with only secret seeds gets no public ones.
	if len(a.Seeds.Public) == 0 && a.Seeds.Secret == 0 {
		a.Seeds.Public = []uint64{1, 2, 3}
	}
	if err := a.Seeds.check(); err != nil {
		return err
	}
	if a.Show.Public == "" {
		a.Show.Public = ShowAll
	}
	if a.Show.Secret == "" {
		a.Show.Secret = ShowExample
	}
	switch {
	case !slices.Contains([]string{ShowAll, ShowExample, ShowPoints}, a.Show.Public):
		return fmt.Errorf("show: public: %s: use all, example or points", a.Show.Public)
	case a.Show.Secret == ShowAll:
		return errors.New("show: secret: all would reveal the secret seeds; use example or points")
	case !slices.Contains([]string{ShowExample, ShowPoints}, a.Show.Secret):
		return fmt.Errorf("show: secret: %s: use example or points", a.Show.Secret)
	case (len(a.Tasks) > 0) == (a.Hunt != nil):
		return errors.New("an assignment must have either tasks or a hunt, but not both")
	}
	// A hunt runs the design's own nodes under the student's plan. Refuse the fields about a submitted program, so that a
	// teacher does not rely on a field without effect.
	if a.Hunt != nil {
		if len(a.Build) > 0 {
			return errors.New("build: a hunt builds nothing, because students submit a fault plan; remove the field")
		}
		if a.DiskModel != "" {
			return errors.New("disk-model: a hunt runs the lab's own nodes, which have no file system")
		}
		if a.Clean != nil || a.Credit != "" {
			return errors.New("clean and credit apply only to tasks; a hunt has its own field credit")
		}
		if a.Search != nil {
			return errors.New("search: a hunt has no program to search; remove the field")
		}
		return a.Hunt.fill(a)
	}
	if len(a.Build) == 0 {
		return errors.New("build is missing: name the program to run, such as build: [{program: [node.wasm]}]")
	}
	for i := range a.Build {
		b := &a.Build[i]
		if len(b.Program) == 0 {
			return fmt.Errorf("build %d: program is missing: name the node's command, such as [node.wasm]", i+1)
		}
		if b.On != "" && b.On != OnSim {
			return fmt.Errorf("build %d: on: %s: use sim, or omit the field", i+1, b.On)
		}
		if b.Time == 0 {
			b.Time = buildTime
		}
		// Only the syntax matters here. A malformed pattern would otherwise match no submission, without an error.
		if _, err := filepath.Match(b.When, ""); err != nil {
			return fmt.Errorf("build %d: when: %s is not a valid file name pattern", i+1, b.When)
		}
		if err := cmp.Or(b.checkFileNames(), b.addRace()); err != nil {
			return fmt.Errorf("build %d: %w", i+1, err)
		}
	}
	sum := 0
	for i := range a.Tasks {
		t := &a.Tasks[i]
		if err := t.fill(a, i); err != nil {
			return fmt.Errorf("%s: %w", t.where(), err)
		}
		sum += t.Points.Sum()
	}
	// A single task may have no points, as when only the search or clean uses its violations.
	if sum == 0 {
		return errors.New("no task has points")
	}
	if a.Search != nil {
		if err := a.Search.fill(a); err != nil {
			return fmt.Errorf("search: %w", err)
		}
	}
	// Clean may be nil.
	return a.Clean.check(a.Tasks)
}

func (s Seeds) check() error {
	for i, seed := range s.Public {
		if slices.Contains(s.Public[:i], seed) {
			return fmt.Errorf("seeds: the public seed %d is listed twice", seed)
		}
	}
	switch {
	case s.Secret < 0:
		return fmt.Errorf("seeds: secret: %d: the number of secret seeds must not be negative", s.Secret)
	case len(s.Public)+s.Secret == 0:
		return errors.New("seeds: at least one public or secret seed is required")
	case len(s.Public)+s.Secret > maxSeeds:
		return fmt.Errorf("seeds: there are %d seeds, but the limit is %d", len(s.Public)+s.Secret, maxSeeds)
	}
	return nil
}

// or returns c with its unset values taken from d, and validates the result.
func (c Conditions) or(d Conditions) (Conditions, error) {
	for _, v := range []struct{ mine, others *int }{{&c.Nodes, &d.Nodes}, {&c.Clients, &d.Clients}, {&c.Rate, &d.Rate}} {
		if *v.mine == 0 {
			*v.mine = *v.others
		}
		if *v.mine < 0 {
			return c, errors.New("nodes, clients and rate must be at least 1")
		}
	}
	if c.Time == 0 {
		c.Time = d.Time
	}
	if c.Calm == 0 {
		c.Calm = d.Calm
	}
	outOfRange := func(d time.Duration) bool { return d < time.Second || d > time.Hour }
	if outOfRange(c.Time) || c.Calm != 0 && outOfRange(c.Calm) {
		return c, errors.New("time and calm must be between 1s and 1h")
	}
	return c, labs.Options{Nodes: c.Nodes, Clients: c.Clients, Rate: c.Rate}.Validate()
}

// where names the task in an error.
func (t *Task) where() string {
	if t.searches {
		return "the search"
	}
	return fmt.Sprintf("task %q", t.Name)
}

func (t *Task) fill(a *Assignment, i int) (err error) {
	if t.Name == "" {
		t.Name = fmt.Sprint(i + 1)
	}
	if slices.ContainsFunc(a.Tasks[:i], func(u Task) bool { return u.Name == t.Name }) {
		return errors.New("two tasks have this name; rename one, because secret seeds are derived from the name")
	}
	if t.Conditions, err = t.Conditions.or(a.Conditions); err != nil {
		return err
	}
	switch {
	case t.Plan != "" && len(t.Nemesis) > 0:
		return errors.New("plan and nemesis are both set; use only one, because a plan lists all faults")
	case t.Plan == "" && len(t.Nemesis) == 0:
		return errors.New("nemesis is missing: list the faults to inject, such as [partition] or [none]")
	case len(t.Points) == 0:
		return errors.New("points are missing: list the guarantees that earn points, such as {B1: 5}")
	}
	t.Credit = cmp.Or(t.Credit, a.Credit, AllSeeds)
	if !slices.Contains([]string{AllSeeds, EachSeed, Pooled}, t.Credit) {
		return fmt.Errorf("credit: %s: use all, seeds or pooled", t.Credit)
	}
	if t.Seeds == nil {
		t.Seeds = &a.Seeds
	}
	if err := t.Seeds.check(); err != nil {
		return err
	}
	if t.Budget == 0 || t.Budget > a.Budget {
		t.Budget = a.Budget
	}
	if t.Visibility == "" {
		t.Visibility = Visibilities[0]
	}
	if !slices.Contains(Visibilities, t.Visibility) {
		return fmt.Errorf("visibility: %s: use one of %s", t.Visibility, strings.Join(Visibilities, ", "))
	}
	if t.Availability < 0 || t.Availability > 1 {
		return errors.New("availability must be a fraction from 0 to 1")
	}
	return nil
}

func (h *Hunt) fill(a *Assignment) (err error) {
	if h.Bugs.Sum() == 0 {
		return errors.New("hunt: bugs are missing: list the bugs to find, such as [one, another] or {one: 5} " +
			"(see lab list bugs)")
	}
	if h.Longest == 0 && h.Requests == 0 {
		h.Longest = defaultFaults
	}
	if h.Longest < 0 || h.Requests < 0 {
		return errors.New("hunt: longest and requests must not be negative")
	}
	if h.Credit == "" {
		h.Credit = AnySeed
	}
	if !slices.Contains([]string{AnySeed, AllSeeds, EachSeed}, h.Credit) {
		return fmt.Errorf("hunt: credit: %s: use any, all or seeds", h.Credit)
	}
	if h.Conditions, err = h.Conditions.or(a.Conditions); err != nil {
		return fmt.Errorf("hunt: %w", err)
	}
	return nil
}

// Fits returns an error if the assignment needs something that the lab lacks: a guarantee, a bug, a fault, or a number of nodes.
func (a *Assignment) Fits(lab labs.Lab) error {
	if h := a.Hunt; h != nil {
		if _, err := lab.Topology(h.Nodes); err != nil {
			return fmt.Errorf("hunt: nodes: %d: %w", h.Nodes, err)
		}
		if lab.System.New == nil {
			return fmt.Errorf("hunt: lab %s has no built-in nodes, so it has no known bugs to find", lab.Name)
		}
		for _, b := range h.Bugs {
			if _, known := lab.System.Bug(b.Name); !known {
				return fmt.Errorf("hunt: lab %s has no bug %s (see lab list bugs)", lab.Name, b.Name)
			}
		}
		return nil
	}
	for _, t := range slices.Concat(a.Search.Tasks(), a.Tasks) {
		if err := t.fits(lab, a.clean()); err != nil {
			return fmt.Errorf("%s: %w", t.where(), err)
		}
	}
	return nil
}

func (t *Task) fits(lab labs.Lab, clean *Clean) error {
	topology, err := lab.Topology(t.Nodes)
	if err != nil {
		return fmt.Errorf("nodes: %d: %w", t.Nodes, err)
	}
	if t.Consistency != "" && !slices.Contains(lab.Internal.Models, t.Consistency) {
		return fmt.Errorf("consistency: lab %s does not support the model %s (supported: [%s])",
			lab.Name, t.Consistency, strings.Join(lab.Internal.Models, ", "))
	}
	if t.Availability > 0 && lab.Internal.Demanded == nil {
		return fmt.Errorf("availability: lab %s has fixed availability guarantees; remove the field", lab.Name)
	}
	var known []string
	for _, g := range lab.Promises(topology, t.demands()) {
		known = append(known, g.ID)
	}
	var scored []string
	for _, p := range t.Points {
		scored = append(scored, p.Name)
	}
	check := func(field string, ids ...string) error {
		for _, id := range ids {
			if id != "" && !slices.Contains(known, id) {
				return fmt.Errorf("%s: lab %s has no guarantee %s (it has %s)", field, lab.Name, id, strings.Join(known, ", "))
			}
		}
		return nil
	}
	guaranteesField, faultsField := "clean", "nemesis"
	if t.searches {
		guaranteesField, faultsField = "guarantees", "faults"
	}
	err = cmp.Or(check("points", scored...), check("needs", t.Needs), check("requires", t.Requires...),
		check(guaranteesField, clean.guarantees()...))
	if err != nil {
		return err
	}
	if len(t.Nemesis) == 0 { // the task has a plan
		return nil
	}
	if err := lab.CheckFaults(topology, labs.Options{Nemesis: t.Nemesis, Program: []string{"submission"}}); err != nil {
		return fmt.Errorf("%s: %w", faultsField, err)
	}
	return nil
}

func (t *Task) demands() labs.Demands {
	return labs.Demands{Consistency: t.Consistency, Availability: t.Availability}
}
