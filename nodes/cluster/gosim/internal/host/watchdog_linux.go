//go:build amd64 || arm64

package host

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This file stops a process that keeps its turn, or takes too much memory. It trusts nothing that the process says.

const (
	checkEvery = 50 * time.Millisecond
	stackWait  = 5 * time.Second // for a spinning process to print its stack

	// A process needs CPU time to fill memory, so its memory is measured once per this much CPU time.
	measureEvery = 20 * time.Millisecond
	memorySlack  = 64 << 20 // for the stack and the page tables, beyond the limit of the data
)

// A longTurn is the state of the checks of one turn.
type longTurn struct {
	began   time.Duration // the CPU time at the first check
	checked time.Time
	slept   time.Duration // since the process was last seen awake
}

// check returns an error if lab must stop waiting for a process that has the turn.
func (t *longTurn) check(p *Process) error {
	if err := p.patrol(); err != nil {
		return err
	}
	if status, exited := p.reap(unix.WNOHANG); exited {
		return p.vanished(status)
	}
	if ctx := p.core.Context; ctx != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	limit := cmp.Or(p.core.SpinLimit, DefaultSpinLimit)
	t.began = cmp.Or(t.began, p.cpuTime())
	if p.cpuTime()-t.began > limit {
		return &Spinning{Limit: limit, Stack: p.quit()}
	}
	// The runtime never sleeps in its turn. A process that only waits for a CPU or a disk has another state.
	if bytes.HasPrefix(field(p.status(), "State"), []byte("S")) && atomic.LoadUint32(&p.Shared.Turn) == abi.ProgramsTurn {
		t.slept += min(time.Since(t.checked), checkEvery)
	} else {
		t.slept = 0
	}
	t.checked = time.Now()
	if t.slept > limit {
		return Limit("it went to sleep in the real kernel, outside the simulator")
	}
	return nil
}

// patrol returns an error if the process must not run any more. From time to time it checks all processes of the core,
// because a process can also run outside its turn.
func (p *Process) patrol() error {
	c := p.core
	if time.Since(c.patrolled) < checkEvery {
		return p.failure
	}
	c.patrolled = time.Now()
	for _, other := range c.processes {
		if other.Shared == nil || other.failure != nil {
			continue
		}
		other.failure = other.measure()
		if other.failure != nil {
			_ = unix.Kill(other.pid, unix.SIGKILL)
		}
	}
	return p.failure
}

// RecentCPUTime returns the real CPU time that the process had used a moment ago.
func (p *Process) RecentCPUTime() time.Duration { return p.measured }

// measure returns an error if the process has too much memory. RLIMIT_DATA covers neither page tables nor pages that
// the process has made read-only.
func (p *Process) measure() error {
	used := p.cpuTime()
	if used-p.measured < measureEvery {
		return nil
	}
	p.measured = used
	status, total := p.status(), int64(0)
	for _, name := range []string{"RssAnon", "VmSwap", "VmPTE"} {
		number, _, _ := bytes.Cut(field(status, name), []byte(" "))
		kibibytes, _ := strconv.ParseInt(string(number), 10, 64) // a process that has ended has no such field
		total += kibibytes << 10
	}
	if total > p.dataLimit+memorySlack {
		return Limit(fmt.Sprintf("its memory exceeded the limit of %d MiB", p.dataLimit>>20))
	}
	return p.checkWindows()
}

// status returns the text of /proc/PID/status, or nil.
func (p *Process) status() []byte {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(p.pid) + "/status")
	return text
}

// field returns a value from the result of [Process.status].
func field(status []byte, name string) []byte {
	_, rest, _ := bytes.Cut(status, []byte("\n"+name+":"))
	value, _, _ := bytes.Cut(rest, []byte("\n"))
	return bytes.TrimSpace(value)
}

// vanished returns the error of a process that ended without telling lab. Only SIGKILL can come from outside the
// program, as when the machine is out of memory: the runtime reports the other signals.
func (p *Process) vanished(status unix.WaitStatus) error {
	const maxOutput = 4 << 10
	text := fmt.Sprint("the real process ended with status ", status.ExitStatus())
	if status.Signaled() {
		text = "the real process ended by the signal " + unix.SignalName(status.Signal())
	}
	if status.Signaled() && status.Signal() == unix.SIGKILL {
		return errors.New(text)
	}
	return &Vanished{How: text, Output: p.output(maxOutput)}
}

// quit makes a process print its stacks and exit.
func (p *Process) quit() string {
	const maxOutput = 256 << 10 // the running goroutine comes first
	_ = unix.Kill(p.pid, unix.SIGQUIT)
	for deadline := time.Now().Add(stackWait); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if _, exited := p.reap(unix.WNOHANG); exited || p.measure() != nil {
			break
		}
	}
	return p.output(maxOutput)
}
