package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	clockTick = 10 * time.Millisecond // the unit of CPU time in /proc
	exitWait  = time.Minute           // after an interrupt, until lab is killed
)

var cleanCommit = regexp.MustCompile(`\bcommit ([0-9a-f]{7,}),`)

// A lab is the binary that is measured.
type lab struct {
	path    string
	scratch string // a folder for programs and saved runs
}

// An outcome is one run in lab's JSON output.
type outcome struct {
	Seed            uint64
	Vary            []uint64
	Verdict, Reason string
	Folder          string
	Signatures      []string
	Findings        []finding // of a run of a set
	Guarantees      []finding // of a single run
}

type finding struct{ ID, Verdict, Reason string }

// newLab returns the binary of --lab. For the designs, the default is a new build with their mistakes.
func newLab(ctx context.Context, o options, bugs []bug, scratch string) (lab, error) {
	if o.designs && o.lab == "" {
		l := lab{filepath.Join(scratch, "lab"), scratch}
		return l, buildLab(ctx, cmp.Or(o.source, o.root), bugs, l.path)
	}
	path, err := filepath.Abs(cmp.Or(o.lab, "lab"))
	if err != nil {
		return lab{}, err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return lab{}, fmt.Errorf("%w: run make, or pass --lab", err)
	}
	for _, b := range bugs {
		if !bytes.Contains(binary, []byte(b.mistake)) {
			return lab{}, fmt.Errorf("%s lacks the mistake %s: omit --lab, or create it with --build", path, b.name)
		}
	}
	return lab{path, scratch}, nil
}

// commit returns the commit from which lab was built, or "" if it is unknown or the source had other changes.
func (l lab) commit(ctx context.Context) string {
	out, _ := exec.CommandContext(ctx, l.path, "version").Output()
	if match := cleanCommit.FindSubmatch(out); match != nil {
		return string(match[1])
	}
	return ""
}

func (l lab) store() string { return filepath.Join(l.scratch, "store") }

// command returns a subcommand of lab that runs in dir on one CPU, and prints JSON.
func (l lab) command(ctx context.Context, dir, mistake, name string, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, l.path, append([]string{name, "--store", l.store(), "--format", "json"}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOMAXPROCS=1", mistakeVariable+"="+mistake)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = exitWait
	return cmd
}

// runControl runs the correct version with the seed, the knobs and the plan of a saved run.
func (l lab) runControl(ctx context.Context, b bug, run outcome) (control outcome, err error) {
	name, args := "replay", []string{run.Folder}
	switch {
	case b.fix != "":
		args = append(args, "--set", b.fix)
	case b.mistake == "": // a replay cannot change the arguments of a program
		name = "run"
		args, err = l.plannedControl(ctx, b, run)
		if err != nil {
			return control, err
		}
	}
	cmd := l.command(ctx, b.dir, "", name, args)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, _ := cmd.Output() // the output tells a verdict from an error
	if json.Unmarshal(out, &control) != nil || control.Verdict == "" {
		return control, fmt.Errorf("the control of seed %d has no verdict: %s", run.Seed, bytes.TrimSpace(stderr.Bytes()))
	}
	return control, nil
}

// plannedControl returns the arguments of lab run for the correct version, with the seed and the faults of a saved run.
func (l lab) plannedControl(ctx context.Context, b bug, run outcome) ([]string, error) {
	var saved struct{ Schedule json.RawMessage }
	if err := readJSON(filepath.Join(run.Folder, "run.json"), &saved); err != nil {
		return nil, err
	}
	plan := filepath.Join(l.scratch, "plan.json")
	if err := os.WriteFile(plan, fmt.Appendf(nil, `{"format": 1, "faults": %s}`, saved.Schedule), 0o600); err != nil {
		return nil, err
	}
	return l.build(ctx, b.dir, append([]string{"--seed", fmt.Sprint(run.Seed), "--plan", plan}, b.control...))
}

// build returns the arguments with the path of dir's program in place of {bin}.
func (l lab) build(ctx context.Context, dir string, args []string) ([]string, error) {
	args = slices.Clone(args)
	i := slices.Index(args, "{bin}")
	if i < 0 {
		return args, nil
	}
	args[i] = filepath.Join(l.scratch, filepath.Base(dir)+".bin")
	if exists(args[i]) {
		return args, nil
	}
	cmd := exec.CommandContext(ctx, l.path, "build", "-o", args[i], ".")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("lab build: %w: %s", err, out)
	}
	return args, nil
}

// runSet executes lab run, and returns the complete runs and the CPU time of lab and its children. It interrupts lab
// when that time reaches the limit. The time counts from the creation of the store, which follows lab's builds.
func (l lab) runSet(ctx context.Context, b bug, args []string, limit time.Duration) (
	runs []outcome, cpu time.Duration, err error) {
	limited, interrupt := context.WithCancel(ctx)
	defer interrupt()
	cmd := l.command(limited, b.dir, b.mistake, "run", args)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		return nil, 0, err
	}
	builds := make(chan time.Duration)
	go func() {
		poll(limited, clockTick, func() bool { return exists(l.store()) })
		start := cpuTime(cmd.Process.Pid)
		poll(limited, 10*clockTick, func() bool { return cpuTime(cmd.Process.Pid)-start >= limit })
		interrupt()
		builds <- start
	}()
	_ = cmd.Wait() // the output tells a verdict from an error
	interrupted := limited.Err() != nil
	interrupt()
	cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime() - <-builds

	var set struct{ Runs []outcome }
	err = json.Unmarshal(stdout.Bytes(), &set)
	switch {
	case interrupted:
		return set.Runs[:max(0, len(set.Runs)-1)], cpu, ctx.Err()
	case err != nil || len(set.Runs) == 0:
		return nil, cpu, fmt.Errorf("lab printed no runs (%s): %s", cmd.ProcessState, bytes.TrimSpace(stderr.Bytes()))
	}
	return set.Runs, cpu, nil
}

// poll returns when the condition holds or ctx ends.
func poll(ctx context.Context, every time.Duration, condition func() bool) {
	for ctx.Err() == nil && !condition() {
		time.Sleep(every)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// cpuTime returns the CPU time of a process and of the children that it has waited for, or 0 if the process is gone.
// lab waits for its simulated processes at the end of each run.
func cpuTime(pid int) (total time.Duration) {
	const utime, cstime = 11, 14 // indexes of the first and the last time, after the command's name
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	for i := utime; i <= cstime && i < len(fields); i++ {
		ticks, _ := strconv.Atoi(fields[i])
		total += time.Duration(ticks) * clockTick
	}
	return total
}
