package gosim

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"faultlab/internal/warning"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file records the calls that the simulated kernel lacks, and whether their failure can explain a violation.

const (
	// maxUnsupported limits the names that are recorded, because a name may contain a number that the program chooses.
	maxUnsupported = 100
	// survival is the virtual time for which a program must keep running to have survived the failure of a call.
	survival = 100 * time.Millisecond
)

// Unsupported is the event of the first use of a system call or feature that the simulator lacks.
type Unsupported struct {
	What string `json:"what"`
}

// Warning describes the event in one line for the run's report.
func (u Unsupported) Warning() string {
	return "used " + u.What + ", which the simulator does not support"
}

// WarningKind returns warning.Information. The program sees an error, as on an older kernel. The record of the call
// decides the cases that affect a verdict; see nodes.UnsupportedCall.
func (Unsupported) WarningKind() warning.Kind { return warning.Information }

// An unsupportedCall is the record of one machine's uses of one call.
type unsupportedCall struct {
	nodes.UnsupportedCall
	watched  *kernel.Process // the service's process, for the time survival after the call has failed
	survived bool
}

// UnsupportedCalls returns the unsupported calls of each machine, in the order of their first use.
func (c *Cluster) UnsupportedCalls() (all []nodes.UnsupportedCall) {
	for _, u := range c.unsupportedCalls {
		all = append(all, u.UnsupportedCall)
	}
	return all
}

// UnsupportedUse describes the first use of an unsupported call or feature by an ordinary executable, with its place in
// the program, or returns "".
func (c *Cluster) UnsupportedUse() string { return c.firstUnsupported }

// Missing returns the requests that the simulator could not serve on a machine, or on any machine if id is "". Those are
// the unsupported calls, and the last refused calls and absent files of /proc and /sys.
func (c *Cluster) Missing(id nodes.ID) (all []string) {
	for _, u := range c.unsupportedCalls {
		if id == "" || u.Node == id {
			all = append(all, u.What)
		}
	}
	for _, m := range c.machines {
		if id == "" || m.member.ID == id {
			all = append(all, m.Missing...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// reportUnsupported records a system call or feature that the simulated kernel lacks. It logs the first use by any
// program in the cluster.
func (m *machine) reportUnsupported(what string) {
	c, id := m.cluster, m.member.ID
	if p := m.Caller; p != nil && p.Guest != nil && c.firstUnsupported == "" {
		c.firstUnsupported = fmt.Sprintf("%s used %s, which the simulator does not support, %s%s",
			id, what, c.moment(), inPlace(p.Guest.Place()))
	}
	if !c.unsupported[what] {
		if len(c.unsupported) >= maxUnsupported {
			what = "further calls"
		}
		if !c.unsupported[what] {
			c.logUnsupported(id, what)
		}
	}
	u := m.unsupportedCall(what)
	if call := m.Call; call != nil {
		call.OnFailure = func(errno syscall.Errno) { m.callFailed(u, isCritical(call.Number, call.Args, errno)) }
	}
}

func (c *Cluster) logUnsupported(id nodes.ID, what string) {
	c.unsupported[what] = true
	c.log(id, "lab: the simulator does not support "+what)
	if c.spec.Observer != nil {
		c.spec.Observer.Event(c.Now(), id, Unsupported{what})
	}
}

// unsupportedCall returns the machine's record of a call, and adds it if it is missing.
func (m *machine) unsupportedCall(what string) *unsupportedCall {
	c, id := m.cluster, m.member.ID
	same := func(u *unsupportedCall) bool { return u.Node == id && u.What == what }
	if i := slices.IndexFunc(c.unsupportedCalls, same); i >= 0 {
		return c.unsupportedCalls[i]
	}
	u := &unsupportedCall{UnsupportedCall: nodes.UnsupportedCall{Node: id, What: what}}
	if c.begun || !c.options.StartUp {
		u.At = c.Now()
	}
	c.unsupportedCalls = append(c.unsupportedCalls, u)
	return u
}

// callFailed records that an unsupported call has returned an error, and watches whether the service survives that.
func (m *machine) callFailed(u *unsupportedCall, critical bool) {
	u.Failed = true
	p := m.process
	if m.cluster.services[m.member.ID] != m || p == nil { // the files and locks of a client are not under test
		return
	}
	u.Critical = u.Critical || critical
	if u.survived || u.watched == p {
		return
	}
	u.watched = p
	m.cluster.After(survival, func() {
		if u.watched != p {
			return
		}
		u.watched = nil
		if !p.Ended() {
			u.survived, u.Fatal = true, false
		}
	})
}

// markFatalCalls is called when the service has ended with an error. It marks the calls that have just failed.
func (m *machine) markFatalCalls() {
	for _, u := range m.cluster.unsupportedCalls {
		if u.Node == m.member.ID && u.watched != nil {
			u.Fatal = true
		}
	}
}

// isCritical reports whether a system call that failed would have read, written or synced stored data, or taken a lock.
// A correct program may lose data or exclusion without such a call. The other calls tune or inspect the machine, or send
// a message, which any network may lose.
func isCritical(number int, args [6]uint64, errno syscall.Errno) bool {
	const setLease, getLease, mapShared = 1024, 1025, 1 // of Linux
	switch abi.CallName(number) {
	case "preadv2", "pwritev2", "io_submit", "io_pgetevents", "getdents", "remap_file_pages", "futex":
		return true
	case "fcntl":
		return int32(args[1]) == setLease || int32(args[1]) == getLease
	case "mmap":
		return args[3]&mapShared != 0
	}
	return errno == syscall.ENOSPC // the simulator's limit on files or semaphores
}
