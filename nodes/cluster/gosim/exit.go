package gosim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/host"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/postmortem"
)

// An Exit describes the end of a program.
type Exit struct {
	Status int // as a shell shows it
	// Crashed is true if the program panicked, or if the simulator stopped it. For a service, Run returns that as an error.
	Crashed bool
	// RuntimeLimit is true if the simulator stopped the program, which may be correct.
	RuntimeLimit bool
	// Race is true if a program that was built with -race ended at a data race. Stack then has both accesses.
	Race bool
	// Why describes a crash in one line, and Stack is the stack of the goroutine that caused it.
	Why, Stack string
}

// moment returns the current time as a phrase.
func (c *Cluster) moment() string {
	if c.options.StartUp && !c.begun {
		return "during start-up"
	}
	return fmt.Sprintf("at %.6f s", c.Now().Seconds())
}

// exited handles the end of a service's program that no fault has killed.
func (c *Cluster) exited(m *machine, e kernel.Exit) {
	if e.Cause == kernel.Panicked && e.Status < signalStatus && postmortem.Parse(e.Output).OutOfMemory() {
		e.Cause = kernel.NoMemory
	}
	id, exit := m.member.ID, describeExit(m.service.Program, e)
	exit.RuntimeLimit = exit.Crashed && e.Cause != kernel.Panicked
	if exit.Status != 0 {
		m.markFatalCalls()
	}
	crash := &nodes.Broken{
		Node: id, At: c.Now(), What: exit.Why, Stack: exit.Stack, RuntimeLimit: exit.RuntimeLimit, Cause: crashCause(e),
	}
	excusable := e.Cause == kernel.Panicked && !exit.Race
	switch {
	case e.Cause == kernel.Failed:
		if ctx := c.core.Context; ctx == nil || ctx.Err() == nil {
			c.errors = append(c.errors, fmt.Errorf("service %s: %w", id, e.Err))
		}
	case excusable && c.options.Expected != nil && c.options.Expected(crash, exit.Status):
		exit.Crashed = false
		c.log(id, "lab: this crash is expected: "+exit.Why)
	case excusable && m.diskFaulted:
		// Many servers panic on purpose when their disk fails, because they cannot continue safely.
		exit.Crashed = false
		c.log(id, "lab: this panic is not a failure, because a fault has damaged the disk")
	case exit.Crashed:
		c.log(id, "lab: "+exit.Why)
		c.errors = append(c.errors, crash)
	}
	if e.Cause == kernel.Spinning { // the other services often have the same loop, and each would take as long
		c.halted = true
		for _, other := range c.machines[:len(c.services)] {
			other.kill()
		}
	}
	if c.options.Exited != nil {
		c.options.Exited(id, exit)
	}
}

// watchHandlers reports a panic that net/http has recovered in a service, like one that ends the program.
func (m *machine) watchHandlers(line string) {
	c := m.cluster
	if c.options.StartUp && !c.begun || m.diskFaulted {
		return
	}
	crash := m.recovered.Line(line)
	if crash == nil || c.services[m.member.ID] != m {
		return
	}
	crash.Node, crash.At = m.member.ID, c.Now()
	if c.options.Expected == nil || !c.options.Expected(crash, 0) {
		c.errors = append(c.errors, crash)
	}
}

func describeExit(p Program, e kernel.Exit) Exit {
	if p.Path == "" && (e.Cause != kernel.Panicked || e.Status != goPanicStatus) {
		return describeOrdinaryExit(e)
	}
	exit := Exit{Status: e.Status, Crashed: e.Cause != kernel.Exited && e.Cause != kernel.Signaled}
	if vanished, is := errors.AsType[*host.Vanished](e.Err); is {
		exit.Why, exit.Stack = vanished.Error(), vanished.Output
		return exit
	}
	if e.Cause == kernel.Exhausted {
		e.Output = busyGoroutine(e.Output)
	}
	crash := postmortem.Parse(e.Output)
	exit.Stack = crash.Stack()
	switch place := crash.Place(); e.Cause {
	case kernel.Panicked:
		exit.Why, exit.Race = crash.Message+place, crash.Earlier != nil
	case kernel.OutOfMemory:
		// Unlike a cgroup, the limit counts pages that were never touched, so exceeding it does not prove a bug.
		exit.Why = fmt.Sprintf("its heap exceeded the limit of %d MiB%s; unless that is a leak, raise mem_limit",
			cmp.Or(p.Memory, DefaultMemory)>>20, place)
	case kernel.NoMemory:
		exit.Why = "Linux refused it more memory" + place + "; raise mem_limit, or lower --jobs"
	case kernel.RawCall:
		exit.Why = fmt.Sprintf("it made the system call %s in assembly%s; the simulator refused the call, "+
			"and supports only calls through the packages syscall and golang.org/x/sys/unix", e.Call, place)
	case kernel.Spinning:
		exit.Why = fmt.Sprintf("the watchdog found it spinning%s, with %v; "+
			"a loop that waits for another goroutine must use sync/atomic or call runtime.Gosched", place, e.Err)
	case kernel.Failed, kernel.Exhausted:
		exit.Why = e.Err.Error() + place
	}
	return exit
}

// busyGoroutine returns the stack of the first goroutine in a dump that is not blocked, or "".
func busyGoroutine(dump string) string {
	for stack := range strings.SplitSeq(dump, "\n\n") {
		if g, _ := parseGoroutine(stack); slices.Contains([]string{"running", "runnable", "preempted"}, g.State) {
			return stack
		}
	}
	return ""
}
