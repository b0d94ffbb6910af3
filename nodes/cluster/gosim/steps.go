package gosim

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file reports the system calls and log lines of services to the faults that wait for them.

// Names for Trigger.Call that stand for more than one system call.
const (
	Fsync      = "fsync"       // fsync, fdatasync, or a write with O_SYNC or O_DSYNC
	FirstFsync = "first-fsync" // the first Fsync after a file was opened for writing
	Rename     = "rename"
)

// A Trigger selects the log lines or the system calls of services that [Cluster.Await] waits for.
type Trigger struct {
	On   []nodes.ID
	Log  *regexp.Regexp // matches a line of output
	Call string         // the name of a system call, which includes its variants: unlink includes unlinkat
	Path string         // a glob for the path of the call's file, or for its last elements; "" matches any call
}

// A watcher holds the state of one call of [Cluster.Await].
type watcher struct {
	Trigger
	numbers []int // of the calls
	found   func(nodes.ID) (enough bool)
	removed bool
}

// watchers holds the listeners for a machine's system calls and log lines.
type watchers struct {
	waiting []*watcher
	kinds   func(nodes.ID, StepKind) // may be nil
}

// callNumbers returns the numbers of the system calls that a name stands for, or nil if there is no such call.
func callNumbers(name string) (numbers []int) {
	variants := map[string]string{
		Fsync: "fdatasync", FirstFsync: "fsync fdatasync", Rename: "renameat2", "truncate": "ftruncate",
		"open": "openat2 creat", "accept": "accept4", "chmod": "fchmod fchmodat", "chown": "fchown lchown fchownat",
		"read": "pread64 readv preadv", "write": "pwrite64 writev pwritev", "stat": "fstat lstat newfstatat statx",
	}
	for _, name := range append(strings.Fields(variants[name]), name, name+"at") {
		if number, exists := abi.CallNumber(name); exists {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// IsCall reports whether a name is valid as Trigger.Call.
func IsCall(name string) bool { return name != "" && callNumbers(name) != nil }

// Await calls found each time the trigger matches, until found returns true or cancel is called. System calls that fail
// do not match. found must not inject a fault directly, but the functions that it schedules without a delay run before
// the program's next system call or log line. At that point a matching fsync has not started yet, whereas any other
// call has taken effect.
func (c *Cluster) Await(t Trigger, found func(nodes.ID) (enough bool)) (cancel func(), err error) {
	w := &watcher{Trigger: t, found: found}
	if t.Log == nil {
		if w.numbers = callNumbers(t.Call); !IsCall(t.Call) {
			return nil, fmt.Errorf("gosim: Linux has no system call %q", t.Call)
		}
	}
	for _, id := range t.On {
		if _, err := c.service("wait for a step of", id); err != nil {
			return nil, err
		}
	}
	for _, id := range t.On {
		m := c.services[id]
		m.watchers.waiting = append(slices.Clip(m.watchers.waiting), w)
		m.listen()
	}
	return func() { c.unwatch(w) }, nil
}

// HasCall is [IsCall], for package nemesis, which imports no runtime.
func (*Cluster) HasCall(name string) bool { return IsCall(name) }

// AwaitStep is [Cluster.Await] with the fields of a Trigger, for package nemesis. The call counts only if log is "".
func (c *Cluster) AwaitStep(on []nodes.ID, log, call, glob string, found func(nodes.ID) bool) (_ func(), err error) {
	t := Trigger{On: on}
	if log == "" {
		t.Call, t.Path = call, glob
	} else if t.Log, err = regexp.Compile(log); err != nil {
		return nil, err
	}
	return c.Await(t, found)
}

func (c *Cluster) unwatch(w *watcher) {
	w.removed = true
	for _, id := range w.On {
		m := c.services[id]
		// Modify a copy, because the machine may be iterating over the list.
		m.watchers.waiting = slices.DeleteFunc(slices.Clone(m.watchers.waiting), func(w *watcher) bool { return w.removed })
		m.listen()
	}
}

// listen makes the kernel report system calls only while a watcher is waiting for them.
func (m *machine) listen() {
	m.OnStep = nil
	watched := m.watchers.kinds != nil || m.cluster.traffic != nil
	if watched || slices.ContainsFunc(m.watchers.waiting, func(w *watcher) bool { return w.Log == nil }) {
		m.OnStep = m.called
	}
}

// called handles a system call of the machine.
func (m *machine) called(s kernel.Step) {
	const inProgress = syscall.Errno(115) // EINPROGRESS of Linux, with which a non-blocking connect succeeds
	if s.Result < 0 && s.Result != -int64(inProgress) {
		return
	}
	for _, w := range m.watchers.waiting {
		if w.matches(s) && m.notify(w) {
			text := "lab: a fault was triggered by the " + abi.CallName(s.Number)
			if s.Path != "" {
				text += fmt.Sprintf(" of %q", s.Path)
			}
			m.cluster.log(m.member.ID, text)
		}
	}
	if m.cluster.traffic != nil && s.Sync != kernel.NoSync {
		m.cluster.traffic(m.member.ID, m.member.ID, nodes.Syncing)
	}
	if m.watchers.kinds != nil {
		if kind, notable := callKind(s); notable {
			m.watchers.kinds(m.member.ID, kind)
		}
	}
}

// printed handles a line of output of the machine.
func (m *machine) printed(line []byte) {
	for _, w := range m.watchers.waiting {
		if w.Log != nil && w.Log.Match(line) {
			m.notify(w)
		}
	}
	if m.watchers.kinds != nil {
		if pattern := linePattern(line); pattern != "" {
			m.watchers.kinds(m.member.ID, StepKind{Log: pattern})
		}
	}
}

// notify calls a watcher's callback, and reports whether the callback wants no more events.
func (m *machine) notify(w *watcher) bool {
	if w.removed || !w.found(m.member.ID) {
		return false
	}
	m.cluster.unwatch(w)
	return true
}

func (w *watcher) matches(s kernel.Step) bool {
	var same bool
	switch w.Call {
	case Fsync:
		same = s.Sync != kernel.NoSync
	case FirstFsync:
		same = s.Sync == kernel.FirstSync
	case "fdatasync":
		same = s.Sync != kernel.NoSync && slices.Contains(w.numbers, s.Number)
	default:
		same = s.Sync == kernel.NoSync && slices.Contains(w.numbers, s.Number)
	}
	return same && (w.Path == "" || matchesTail(w.Path, s.Path))
}

// matchesTail reports whether a glob matches a path or its last elements.
func matchesTail(glob, file string) bool {
	for more := file != ""; more; _, file, more = strings.Cut(file, "/") {
		if matched, _ := path.Match(glob, file); matched {
			return true
		}
	}
	return false
}
