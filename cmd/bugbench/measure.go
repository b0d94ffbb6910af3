package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

// setSize is the number of seeds in a search. A failure or the budget normally ends the set much earlier.
const setSize = 10_000

// seedStride separates the seeds of consecutive bugs, so that one lucky seed does not find several of them. It is a
// prime, because a build may pick its generator by the remainder of the seed.
const seedStride = 1_000_003

// A result is the measurement of one bug, or the sum of several measurements.
type result struct {
	Name     string    `json:"name"`
	Group    string    `json:"group"`
	Args     string    `json:"args"`
	Seeds    []uint64  `json:"first_seeds"` // one for each measurement
	Budget   float64   `json:"budget_seconds"`
	CPU      float64   `json:"cpu_seconds"` // without builds and controls
	Hits     int       `json:"hits"`
	Runs     int       `json:"runs"`
	Unknown  int       `json:"unknown"`
	Other    int       `json:"other_failures"` // failed runs that are not hits
	Failures []failure `json:"failures,omitempty"`
	Error    string    `json:"error,omitempty"`

	// FalseHits has the real cause of each hit that only shares the bug's symptom. A maintainer adds these to the record
	// after analyzing the hits. The pages count them as other failures.
	FalseHits []string `json:"false_hits,omitempty"`
}

// measureAll measures and prints each bug. An error in one measurement does not prevent the others.
func measureAll(ctx context.Context, o options, bugs []bug, out io.Writer) (*report, error) {
	scratch, err := os.MkdirTemp("", "bugbench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	l, err := newLab(ctx, o, bugs, scratch)
	if err != nil {
		return nil, err
	}
	rep := &report{Lab: l.path, Commit: cmp.Or(o.commit, l.commit(ctx)), Nemesis: o.nemesis, Hits: o.hits}
	if o.record && rep.Commit == "" {
		return nil, errNoCommit
	}
	if o.plans {
		rep.Nemesis = "plans"
	}
	if err := rep.save(o.json); err != nil {
		return nil, err
	}
	fmt.Fprintf(out, "%s, nemesis %s, from seed %d\n\n", rep.Lab, rep.Nemesis, o.seed)
	printHeader(out)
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
		rep.Results = append(rep.Results, r)
		r.print(out)
		problems = append(problems, rep.save(o.json))
	}
	rep.printSummaries(out)
	return rep, errors.Join(problems...)
}

// measure runs a control as one set. For a bug, it starts a new set after each failure, so that no hit profits from
// what the search learned in an earlier hit.
func measure(ctx context.Context, l lab, o options, b bug) (result, error) {
	if o.long {
		b.args = append([]string{"--long"}, b.args...)
	}
	r := result{
		Name: b.name, Group: b.group, Args: strings.Join(b.args, " "), Seeds: []uint64{o.seed}, Budget: o.budget.Seconds(),
	}
	args, err := l.build(ctx, b.dir, b.args)
	if err != nil {
		return r, err
	}
	faults := []string{"--nemesis", o.nemesis}
	if o.plans {
		faults = append([]string{"--plan", b.plan}, b.planFlags...)
	}
	var spent time.Duration
	runSet := func(seeds int, limit time.Duration, flags ...string) error {
		defer os.RemoveAll(l.store())
		flags = append(flags, "--seed", fmt.Sprint(o.seed+uint64(r.Runs)), "--seeds", fmt.Sprint(seeds))
		runs, cpu, err := l.runSet(ctx, b, slices.Concat(flags, faults, args), limit)
		spent += cpu
		for _, run := range runs {
			err = errors.Join(err, r.count(ctx, l, b, run))
		}
		return err
	}
	if b.group == controls {
		err = runSet(o.controls, math.MaxInt64)
	} else {
		for err == nil && spent < o.budget && (o.hits == 0 || r.Hits < o.hits) {
			err = runSet(setSize, o.budget-spent, "--fail-fast")
		}
	}
	r.CPU = spent.Seconds()
	return r, err
}

func (r *result) count(ctx context.Context, l lab, b bug, run outcome) error {
	r.Runs++
	if run.Verdict == "unknown" {
		r.Unknown++
	}
	if run.Verdict != "fail" {
		return nil
	}
	f, err := classify(ctx, l, b, run)
	if f.isHit() {
		r.Hits++
	} else {
		r.Other++
	}
	r.Failures = append(r.Failures, f)
	return err
}
