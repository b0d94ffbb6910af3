package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	clockTick = 10 * time.Millisecond // the unit of CPU time in /proc
	exitWait  = time.Minute           // after an interrupt, until lab is killed
)

// A lab is the binary that is measured.
type lab struct {
	path    string
	scratch string // a folder for programs and saved runs
}

// An outcome is one run in the JSON output of a set.
type outcome struct {
	Seed            uint64
	Vary            []uint64
	Verdict, Reason string
	Findings        []struct{ ID, Verdict, Reason string }
}

// build returns the bug's arguments, with the path of its program in place of {bin}.
func (l lab) build(ctx context.Context, b bug) ([]string, error) {
	args := slices.Clone(b.args)
	i := slices.Index(args, "{bin}")
	if i < 0 {
		return args, nil
	}
	args[i] = filepath.Join(l.scratch, filepath.Base(b.dir)+".bin")
	if exists(args[i]) {
		return args, nil
	}
	cmd := exec.CommandContext(ctx, l.path, "build", "-o", args[i], ".")
	cmd.Dir = b.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("lab build: %w: %s", err, out)
	}
	return args, nil
}

// runSet executes lab run, and returns the complete runs and the CPU time of lab and its children. It interrupts lab
// when that time reaches the limit. The time counts from the creation of the store, which follows lab's builds.
func (l lab) runSet(ctx context.Context, dir string, args []string, limit time.Duration) (
	runs []outcome, cpu time.Duration, err error) {
	store := filepath.Join(l.scratch, "store")
	defer os.RemoveAll(store)
	limited, interrupt := context.WithCancel(ctx)
	defer interrupt()
	args = append([]string{"run", "--store", store, "--format", "json"}, args...)
	cmd := exec.CommandContext(limited, l.path, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOMAXPROCS=1") // one run at a time, also in builds without --jobs
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = exitWait
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		return nil, 0, err
	}
	builds := make(chan time.Duration)
	go func() {
		poll(limited, clockTick, func() bool { return exists(store) })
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
