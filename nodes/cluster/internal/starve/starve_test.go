package starve

import (
	"os"
	"os/exec"
	"testing"
	"time"
)

func TestOnlyTimeLostToTheMachineIsDeducted(t *testing.T) {
	const ms = time.Millisecond
	before := map[int]usage{1: {ran: 10 * ms, waited: 10 * ms}}
	for _, c := range []struct {
		name          string
		elapsed, want time.Duration
		after         map[int]usage
	}{
		{"a sleeping process", 500 * ms, 500 * ms, before},
		{"a process that waits for a CPU", 500 * ms, 50 * ms, map[int]usage{1: {60 * ms, 460 * ms, 0}}},
		{"a script whose child waits for a CPU", 500 * ms, 50 * ms, map[int]usage{1: before[1], 2: {50 * ms, 450 * ms, 0}}},
		{"threads that compete with each other", 500 * ms, 500 * ms, map[int]usage{2: {250 * ms, 250 * ms, 0}, 3: {250 * ms, 250 * ms, 0}}},
		{"a suspended machine", 20 * time.Second, interval, before},
	} {
		if got := usable(c.elapsed, before, c.after); got != c.want {
			t.Errorf("%s had %v of %v, want %v", c.name, got, c.elapsed, c.want)
		}
	}
}

func TestThreadsOfChildProcessesAreMeasured(t *testing.T) {
	if _, err := os.Stat("/proc/thread-self/children"); err != nil || len(threads(os.Getpid())) == 0 {
		t.Skip("this kernel does not report children or waiting times")
	}
	child := exec.Command("sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()
	defer child.Process.Kill()
	if _, found := threads(os.Getpid())[child.Process.Pid]; !found {
		t.Error("the child was not found")
	}
}
