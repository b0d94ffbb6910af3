package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/internal/starve"
)

// A Cell is a sandbox for untrusted programs. They get a minimal environment and no network. They can access only this
// machine's tools, the folders lent to them, and a folder of their own. Each node runs as a separate user, and all processes
// of that user end with the node. With a nil Cell, programs run with the lab's own privileges.
type Cell struct {
	first int      // the first of usersMax otherwise unused user ids
	lent  []string // folders that all programs in the cell may read
}

// usersMax is the number of user ids in a sandbox. The first user runs builds, and the others run nodes.
const usersMax = 128

// StartIn is like [Start], but runs the nodes in a sandbox.
func StartIn(spec nodes.Spec, cell *Cell) (*Cluster, error) {
	if len(spec.Program) == 0 {
		return nil, errors.New("process: there is no program to run")
	}
	return start(spec, spec.Program, false, cell, nil)
}

// Lend lets all programs in the sandbox read a folder, which must be inside a folder that was passed to [Cell.Give].
// It may also name a file or folder that all users may read.
func (c *Cell) Lend(folder string) {
	if c != nil {
		c.lent = append(c.lent, folder)
	}
}

// env returns the environment of a program that works in the given folder.
func (c *Cell) env(folder string) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + folder, "TMPDIR=" + folder, "LANG=C.UTF-8"}
}

// maxOutput is how many bytes of a command's output are kept, half from its start and half from its end.
const maxOutput = 16 << 10

// A headAndTail keeps the start and the end of a text.
type headAndTail struct{ first, last []byte }

func (m *headAndTail) Write(text []byte) (int, error) {
	n := len(text)
	k := min(maxOutput/2-len(m.first), n)
	m.first = append(m.first, text[:k]...)
	if m.last = append(m.last, text[k:]...); len(m.last) > maxOutput {
		m.last = append(m.last[:0], m.last[len(m.last)-maxOutput/2:]...)
	}
	return n, nil
}

func (m *headAndTail) String() string {
	last := m.last
	if len(last) > maxOutput/2 {
		last = last[len(last)-maxOutput/2:]
	}
	if len(last) < len(m.last) || len(m.last) == maxOutput/2 {
		return string(m.first) + "\n...\n" + string(last)
	}
	return string(bytes.Join([][]byte{m.first, last}, nil))
}

// A starvedError is the error of a command that was stopped after it had lost much of its time to a busy machine.
type starvedError struct {
	had time.Duration
	err error
}

func (e *starvedError) Error() string {
	return fmt.Sprintf("the machine was too busy, and left the command only %.1f s", e.had.Seconds())
}
func (e *starvedError) Unwrap() error { return e.err }
func (e *starvedError) Starved() bool { return true }

// Run runs a command in a folder until it exits or ctx is done, and then kills all processes that it started. It returns the
// command's output. In a cell, the folder must have been passed to Give, and env is the whole environment. With a nil Cell,
// env is added to the lab's environment.
//
// If ctx ends a command that has lost over a tenth of its time to a busy machine, the error has a method Starved, which
// returns true.
func (c *Cell) Run(ctx context.Context, folder string, command, env []string) (said string, err error) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Env = folder, append(os.Environ(), env...)
	group(cmd)
	if c != nil {
		cmd.Env = env
		if err := c.confine(cmd); err != nil {
			return "", err
		}
	}
	out := &headAndTail{}
	cmd.Stdout, cmd.Stderr = out, out
	cmd.WaitDelay = time.Second
	if err := cmd.Start(); err != nil {
		return "", &Unrunnable{command[0], explainStartError(cause(err))}
	}
	err = wait(ctx, cmd)
	signalGroup(cmd.Process.Pid, kill)
	c.clear(folder)
	if errors.Is(err, exec.ErrWaitDelay) { // the command exited, but one of its children was still running
		err = nil
	}
	return strings.TrimSpace(out.String()), err
}

// wait waits for a command that has started, and stops it when ctx ends.
func wait(ctx context.Context, cmd *exec.Cmd) error {
	began, meter := time.Now(), starve.Watch(cmd.Process.Pid)
	defer meter.Stop()
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	had, elapsed := meter.Had(), time.Since(began)
	signalGroup(cmd.Process.Pid, end) // lab build then stops its compilers, which are in another process group
	force := time.AfterFunc(time.Second, func() { _ = cmd.Process.Kill() })
	defer force.Stop()
	<-ended
	if had < elapsed-elapsed/10 {
		return &starvedError{had, ctx.Err()}
	}
	return ctx.Err()
}
