package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// setSize is the number of seeds in a search. A failure or the budget normally ends the set much earlier.
const setSize = 10_000

// seedStride separates the seeds of consecutive bugs, so that one lucky seed does not find several of them. It is a
// prime, because lab picks its scheduler by the remainder of the seed.
const seedStride = 1_000_003

// A result is the measurement of one bug.
type result struct {
	Name     string         `json:"name"`
	Group    string         `json:"group"`
	Args     []string       `json:"args,omitempty"`
	Hits     int            `json:"hits"`
	Runs     int            `json:"runs"`
	Unknown  int            `json:"unknown"`
	Other    int            `json:"other_failures"` // failed runs without the bug's symptom
	CPU      float64        `json:"cpu_seconds"`
	PerHit   float64        `json:"cpu_seconds_per_hit,omitempty"`
	Violated map[string]int `json:"violated,omitempty"` // hits by guarantee; "crash" stands for a broken node
	Failures []failure      `json:"failures,omitempty"`
	Error    string         `json:"error,omitempty"`
}

// A failure is a failed run. The flags --seed and --vary of lab run repeat it.
type failure struct {
	Seed    uint64            `json:"seed"`
	Vary    []uint64          `json:"vary,omitempty"`
	Hit     bool              `json:"hit"`
	Reasons map[string]string `json:"reasons"` // with the keys of result.Violated
}

// measureAll measures and reports each bug. An error in one measurement does not prevent the others.
func measureAll(ctx context.Context, o options, bugs []bug, out io.Writer) (err error) {
	var l lab
	if l.path, err = filepath.Abs(o.lab); err != nil || !exists(l.path) {
		return fmt.Errorf("there is no binary %s: run make, or pass --lab", o.lab)
	}
	if l.scratch, err = os.MkdirTemp("", "bugbench-"); err != nil {
		return err
	}
	defer os.RemoveAll(l.scratch)
	rep := report{Lab: o.lab, Nemesis: o.nemesis, Seed: o.seed, Budget: o.budget.Seconds(), Hits: o.hits}
	if o.record {
		rep.Commit, err = l.commit(ctx)
		if err != nil {
			return err
		}
	}
	if o.plans {
		rep.Nemesis = "plans"
	}
	if err := rep.save(o.json); err != nil {
		return err
	}
	rep.printHeader(out, bugs)
	var problems []error
	for _, b := range bugs {
		r, err := measure(ctx, l, o, b)
		o.seed += seedStride
		if ctx.Err() != nil {
			problems = append(problems, errors.New("interrupted"))
			break
		}
		if err != nil {
			r.Error = err.Error()
			problems = append(problems, fmt.Errorf("%s could not be measured", b.name))
		}
		if b.group == controls && r.Hits > 0 {
			problems = append(problems, fmt.Errorf("%s violated a guarantee", b.name))
		}
		rep.add(r)
		rep.printRow(out, r)
		problems = append(problems, rep.save(o.json))
	}
	rep.printSummaries(out)
	if err := errors.Join(problems...); err != nil || !o.record {
		return err
	}
	return rep.record(o.root)
}

// measure runs a control as one set. For a bug, it starts a new set after each failure, so that no hit profits from
// what the search learned in an earlier hit.
func measure(ctx context.Context, l lab, o options, b bug) (result, error) {
	r := result{Name: b.name, Group: b.group, Args: b.args, Violated: map[string]int{}}
	args, err := l.build(ctx, b)
	if err != nil {
		return r, err
	}
	faults := []string{"--nemesis", o.nemesis}
	if o.plans {
		faults = []string{"--plan", b.plan}
	}
	var spent time.Duration
	runSet := func(seeds int, limit time.Duration, flags ...string) error {
		flags = append(flags, "--seed", fmt.Sprint(o.seed+uint64(r.Runs)), "--seeds", fmt.Sprint(seeds))
		runs, cpu, err := l.runSet(ctx, b.dir, slices.Concat(flags, faults, args), limit)
		spent += cpu
		for _, run := range runs {
			r.count(b, run)
		}
		return err
	}
	if b.group == controls {
		err = runSet(o.controls, math.MaxInt64)
	} else {
		for err == nil && r.Hits < o.hits && spent < o.budget {
			err = runSet(setSize, o.budget-spent, "--fail-fast")
		}
	}
	r.CPU = spent.Seconds()
	if r.Hits > 0 {
		r.PerHit = r.CPU / float64(r.Hits)
	}
	return r, err
}

func (r *result) count(b bug, run outcome) {
	r.Runs++
	if run.Verdict == "unknown" {
		r.Unknown++
	}
	if run.Verdict != "fail" {
		return
	}
	matches := func(reason string) bool { return b.symptom == nil || b.symptom.MatchString(reason) }
	f := failure{Seed: run.Seed, Vary: run.Vary, Reasons: map[string]string{}}
	for _, finding := range run.Findings {
		if finding.Verdict == "fail" {
			f.Reasons[finding.ID] = finding.Reason
		}
	}
	// Beside a violation, the run's own reason need not describe a failure: a fault may just have had no effect.
	if len(f.Reasons) == 0 || b.symptom != nil && matches(run.Reason) {
		f.Reasons["crash"] = run.Reason
	}
	for id, reason := range f.Reasons {
		if matches(reason) {
			f.Hit = true
			r.Violated[id]++
		}
	}
	if f.Hit {
		r.Hits++
	} else {
		r.Other++
	}
	r.Failures = append(r.Failures, f)
}
