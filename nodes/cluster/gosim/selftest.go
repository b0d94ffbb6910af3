package gosim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/selftest"
)

// This file checks that the overlay works with a toolchain. A patch that fits the source has no effect if Go bypasses the
// patched function, so the self-test runs a program and observes the effects.

// requireSelfTest returns an error unless an untested toolchain passes the self-test.
func (b *builder) requireSelfTest(ctx context.Context, t toolchain) error {
	if err := Available(); err != nil {
		return t.unsupported("the self-test for an untested release cannot run here\n(" + err.Error() + ")")
	}
	b.warn(t.GOVERSION + " is untested, so lab runs a self-test first")
	err := b.selfTest(ctx, t)
	if failed, is := errors.AsType[*BuildError](err); err == nil || is && failed.Machine { // it already names the fix
		return err
	}
	return t.unsupported("it fails lab's self-test\n(" + err.Error() + ")")
}

// selfTest builds the program of package selftest with a toolchain, and runs it. The error describes the failed check.
func (b *builder) selfTest(ctx context.Context, t toolchain) error {
	path, err := b.buildSelfTest(ctx, t, nil)
	if err != nil {
		return err
	}
	p := selfTestProgram(path)
	for _, check := range []func(context.Context) error{p.checkOwnReports, p.checkSeeds, p.checkCrashes} {
		if err := check(ctx); err != nil {
			return err
		}
	}
	if b.raced == nil {
		return nil
	}
	if path, err = b.buildSelfTest(ctx, t, []string{"all"}); err != nil {
		return err
	}
	return selfTestProgram(path).checkRaces(ctx)
}

// buildSelfTest returns the path of the program. The build ignores the user's flags, which may change inlining, and
// saves time by generating no debug information. raced is as in the builder.
func (b *builder) buildSelfTest(ctx context.Context, t toolchain, raced []string) (path string, err error) {
	dir := filepath.Join(b.temp, fmt.Sprint("selftest", len(raced)))
	path = filepath.Join(dir, "program")
	flags := buildFlags{{"o", path}, {"gcflags", "all=-dwarf=false"}, {"ldflags", "-w"}}
	own := &builder{flags: flags, all: flags, arch: Arch, temp: dir, goPath: t.command(), replace: map[string]string{}}
	if own.raced = raced; raced != nil {
		own.flags = append(own.flags, buildFlag{"tags", "race"})
	}
	own.Dir = filepath.Join(dir, "source")
	own.env = append(slices.Clone(b.env),
		"GOARCH="+Arch, "GOTOOLCHAIN=local", "GOFLAGS=-mod=mod", "GOWORK=off", "GO111MODULE=on")
	if err := selftest.WriteSource(own.Dir); err != nil {
		return "", err
	}
	if err := own.run(ctx, nil, "mod", "init", "lab.invalid/selftest"); err != nil {
		return "", err
	}
	return path, own.compile(ctx, t)
}

// A selfTestProgram is the path of the built program.
type selfTestProgram string

// A selfTestRun is the result of one scenario.
type selfTestRun struct {
	lines   []string
	ending  kernel.Exit
	exit    Exit // describes ending
	covered bool // the coverage counters show that some statements ran, and that others did not
}

// run runs a scenario to its end.
func (p selfTestProgram) run(ctx context.Context, scenario string, seed uint64, preemption int) (r selfTestRun, err error) {
	const limit, memory = 10 * time.Second, 64 << 20
	spec := nodes.Spec{Seed: seed}
	spec.Topology.Members = []nodes.Member{{ID: testMachine, Region: "here", Zone: "here"}}
	program := Program{Path: string(p), Args: []string{"selftest", scenario}, Memory: memory}
	c, err := Start(spec, []Service{{ID: testMachine, Program: program}}, Options{Preemption: preemption})
	if err != nil {
		return r, err
	}
	defer c.Close()
	c.Within(ctx)
	out := &lines{max: maxLine, take: func(line []byte) { r.lines = append(r.lines, string(line)) }}
	process, err := c.services[testMachine].start(program, out.write, func([]byte) {}, func(kernel.Exit) {})
	if err != nil {
		return r, err
	}
	if err := c.runUntil(ctx, limit, process.Ended); err != nil {
		return r, err
	}
	if !process.Ended() {
		return r, fmt.Errorf("the scenario %s does not end within %v of virtual time", scenario, limit)
	}
	r.ending = process.Ending
	r.exit = describeExit(program, r.ending)
	if profile := c.Coverage(); profile != nil {
		count := profile.Count()
		r.covered = count.Reached > 0 && count.Reached < count.Statements
	}
	return r, nil
}

// complete is like run for a scenario that must exit with status 0.
func (p selfTestProgram) complete(ctx context.Context, scenario string, seed uint64, preemption int) (selfTestRun, error) {
	r, err := p.run(ctx, scenario, seed, preemption)
	if err != nil || r.exit == (Exit{}) {
		return r, err
	}
	return r, fmt.Errorf("the scenario %s fails: %s", scenario, cmp.Or(r.exit.Why, fmt.Sprint("status ", r.exit.Status)))
}

// checkOwnReports runs the scenarios that print a line for each failed check.
func (p selfTestProgram) checkOwnReports(ctx context.Context) error {
	const mostLines = 8
	for _, s := range []struct {
		scenario   string
		preemption int
	}{{"costs", NoPreemption}, {"switches", 1}, {"machine", 30}} {
		r, err := p.complete(ctx, s.scenario, 1, s.preemption)
		switch {
		case err != nil:
			return err
		case len(r.lines) > mostLines:
			return fmt.Errorf("%s;\nand %d more", strings.Join(r.lines[:mostLines], ";\n"), len(r.lines)-mostLines)
		case len(r.lines) > 0:
			return errors.New(strings.Join(r.lines, ";\n"))
		case !r.covered:
			return errors.New("lab cannot read the coverage counters")
		}
	}
	return nil
}

// checkSeeds checks that the seed, and nothing else, decides each source of nondeterminism.
func (p selfTestProgram) checkSeeds(ctx context.Context) error {
	for _, preemption := range []int{NoPreemption, 30} {
		var outputs [][]string
		for _, seed := range []uint64{1, 1, 2} {
			r, err := p.complete(ctx, "random", seed, preemption)
			if err != nil {
				return err
			}
			outputs = append(outputs, r.lines)
		}
		if err := compareSeeds(outputs[0], outputs[1], outputs[2]); err != nil {
			return err
		}
	}
	return nil
}

// compareSeeds compares two outputs for one seed, and an output for another seed. Each line is "SOURCE: VALUE".
func compareSeeds(first, again, other []string) error {
	if len(first) == 0 || len(again) != len(first) {
		return errors.New("the output of the scenario random is incomplete")
	}
	for i, line := range first {
		source, _, _ := strings.Cut(line, ":")
		if again[i] != line {
			return fmt.Errorf("%s differs between two runs with one seed", source)
		}
		if slices.Contains(other, line) {
			return fmt.Errorf("%s does not depend on the seed", source)
		}
	}
	return nil
}

// checkCrashes checks that lab learns why a program has crashed.
func (p selfTestProgram) checkCrashes(ctx context.Context) error {
	r, err := p.run(ctx, "panic", 1, NoPreemption)
	if err != nil {
		return err
	}
	described := strings.Contains(r.exit.Why, "planted") && strings.Contains(r.exit.Stack, "main.crash")
	if r.ending.Cause != kernel.Panicked || !described {
		return errors.New("lab does not get the message and the stack of a panic")
	}
	r, err = p.run(ctx, "leak", 1, NoPreemption)
	if err != nil {
		return err
	}
	if r.ending.Cause != kernel.OutOfMemory {
		return errors.New("the limit of the heap has no effect")
	}
	return nil
}

// checkRaces checks that a program with the race detector reports each kind of race, and no ordered accesses.
func (p selfTestProgram) checkRaces(ctx context.Context) error {
	for _, kind := range []string{"variable", "map", "append", "copy"} {
		r, err := p.run(ctx, kind, 1, NoPreemption)
		if err != nil {
			return err
		}
		if !r.exit.Race || strings.Count(r.exit.Stack, "race.go:") < 2 {
			return fmt.Errorf("-race does not report both accesses in the scenario %s", kind)
		}
	}
	_, err := p.complete(ctx, "ordered", 1, 30)
	return err
}
