package process

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A process may leave its node's process group, for a new group or session. Such a process is found by its mark, the
// inherited environment variable LAB_RUN. If it has also removed the mark, it is recognized by its parent: the lab
// process adopts it once the processes in between have exited.

// markName is the environment variable that identifies the run, the node and the boot of a process.
const markName = "LAB_RUN"

// newRun returns the mark (see [markName]) for a new run. It starts with this process's id and, since process ids are
// reused, its start time.
func newRun() string {
	n := os.Getpid()
	p, _ := look(n)
	return fmt.Sprintf("%d.%s.%s", n, p.began, rand.Text()[:8])
}

// inherit makes this process the parent of its orphaned descendants.
func inherit() { unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// shrinkPipe shrinks a pipe's buffer, so that a process that stops reading is noticed soon.
func shrinkPipe(pipe *os.File) {
	if raw, err := pipe.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) { unix.FcntlInt(fd, unix.F_SETPIPE_SZ, os.Getpagesize()) })
	}
}

// nonBlocking replaces a pipe's end with one that stays non-blocking in a child process.
func nonBlocking(pipe *os.File) (*os.File, error) {
	defer pipe.Close()
	fd, err := unix.FcntlInt(pipe.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	err = unix.SetNonblock(fd, true)
	return os.NewFile(uintptr(fd), pipe.Name()), err
}

// A proc holds the status of a process.
type proc struct {
	pid, parent, group, session int
	state                       byte
	began                       string // its start time since the machine booted, in clock ticks
}

// look reads the status of a process from /proc. It returns false if the process is gone.
func look(pid int) (proc, bool) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return proc{}, false
	}
	// The command name, in parentheses, may contain any character.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 20 {
		return proc{}, false
	}
	parent, _ := strconv.Atoi(fields[1])
	group, _ := strconv.Atoi(fields[2])
	session, _ := strconv.Atoi(fields[3])
	return proc{pid, parent, group, session, fields[0][0], fields[19]}, true
}

// processes returns the ids of all processes except this one.
func processes() (pids []int) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1)
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids
}

// marked returns the processes of this user whose LAB_RUN variable starts with prefix.
func marked(prefix string) (pids []int) {
	for _, pid := range processes() {
		if mark := markOf(pid); mark != "" && strings.HasPrefix(mark, prefix) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// orphans returns the processes without a LAB_RUN variable that the lab adopted when their parents exited. It also
// reaps adopted zombies, which nothing else waits for.
//
// Other code in this process, such as the simulator, also starts children in new process groups, and Linux does not tell
// those from adopted ones. A child in the lab's session is therefore an orphan only if it works in the folder dir. An
// unmarked child in another session always is, even if other code started it. A zombie is reaped only after the leader
// of its process group has exited, and the leader itself is never reaped.
func orphans(dir string) (pids []int) {
	self, ok := look(os.Getpid())
	if !ok {
		return nil
	}
	for _, pid := range processes() {
		p, ok := look(pid)
		switch {
		case !ok || p.parent != self.pid || p.group == self.group:
		case p.state == 'Z':
			if leader, exists := look(p.group); p.group != pid && (!exists || leader.state == 'Z') {
				syscall.Wait4(pid, nil, syscall.WNOHANG, nil)
			}
		case markOf(pid) == "" && !environUnreadable(pid) && (p.session != self.session || worksIn(pid, dir)):
			pids = append(pids, pid)
		}
	}
	return pids
}

// worksIn reports whether the working directory of a process is dir or a folder below it.
func worksIn(pid int, dir string) bool {
	current, err1 := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
	dir, _ = filepath.Abs(dir)
	dir, err2 := filepath.EvalSymlinks(dir)
	return err1 == nil && err2 == nil && strings.HasPrefix(current+"/", dir+"/")
}

// markOf returns the LAB_RUN variable of a process followed by a NUL, or "" if the variable is missing or unreadable.
func markOf(pid int) string {
	env, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil {
		return ""
	}
	for len(env) > 0 {
		entry, rest, _ := bytes.Cut(env, []byte{0})
		if mark, ok := bytes.CutPrefix(entry, []byte(markName+"=")); ok {
			return string(mark) + "\x00"
		}
		env = rest
	}
	return ""
}

// environUnreadable reports whether this process may not read the environment of pid, as for another user's process in
// a container. The sandbox ([Cell]) kills such a process.
func environUnreadable(pid int) bool {
	_, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	return errors.Is(err, fs.ErrPermission)
}

// halted reports whether every thread of a process is stopped, or the process is gone.
func halted(pid int) bool {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	return !slices.ContainsFunc(threads, func(t os.DirEntry) bool {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/stat", pid, t.Name()))
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		return err == nil && len(fields) > 0 && !strings.Contains("TtZX", fields[0])
	})
}

// sweep kills the processes that [orphans] returns for dir, and all processes whose LAB_RUN variable starts with prefix.
// It repeats until none is left, since they may be forking. An orphan is killed only when it is seen twice, because a
// starting process briefly looks like an orphan.
func sweep(prefix, dir string) {
	var seen []int
	for range 50 {
		left := marked(prefix)
		for _, pid := range left {
			syscall.Kill(pid, syscall.SIGKILL)
		}
		now := orphans(dir)
		for _, pid := range now {
			if slices.Contains(seen, pid) {
				syscall.Kill(pid, syscall.SIGKILL)
			}
		}
		seen = now
		if len(left) == 0 && len(now) == 0 {
			return
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// signalStrays signals the processes whose LAB_RUN variable starts with prefix and that are outside the given process
// group.
func signalStrays(prefix string, group int, s signal) {
	for _, pid := range marked(prefix) {
		if p, ok := look(pid); ok && p.group != group {
			syscall.Kill(pid, s)
		}
	}
}

// sweepAbandoned kills the processes left behind by lab processes that were killed, and returns their descriptions. It
// skips processes in other PID namespaces, because it cannot tell whether their lab process is still running.
func sweepAbandoned() (killed []string) {
	space, _ := os.Readlink("/proc/self/ns/pid")
	for _, pid := range marked("") {
		run, _, _ := strings.Cut(markOf(pid), "/")
		part := strings.SplitN(run, ".", 3)
		if theirs, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid)); len(part) != 3 || err != nil || theirs != space {
			continue
		}
		lab, err := strconv.Atoi(part[0])
		if err != nil {
			continue
		}
		if p, lives := look(lab); (!lives || p.began != part[1]) && syscall.Kill(pid, syscall.SIGKILL) == nil {
			killed = append(killed, fmt.Sprintf("process %d", pid))
		}
	}
	return killed
}
