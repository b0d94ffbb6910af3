package docker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/api/types/container"

	"faultlab/nodes"
)

// This file runs and kills tasks. A task is a command that runs in a container while faults may be injected into that
// container.

// ErrInterrupted is the error of a task whose container ended while the task ran.
var ErrInterrupted = errors.New("the service was killed or has exited")

// taskVariable is the environment variable that marks the processes started by [Compose.RunTask]. Child processes
// inherit it.
const taskVariable = "LAB_TASK"

// statusKilled is the exit status of a process that SIGKILL ended, as when its container ends.
const statusKilled = 128 + 9

// RunTask is like [Compose.Exec], but returns a status only if it is the command's own. The error is [ErrNotRunning] if a
// fault kept the command from starting, and [ErrInterrupted] if the container ended. number names the task for KillTasks.
func (c *Compose) RunTask(ctx context.Context, id nodes.ID, number int, command Command) (status int, err error) {
	s, err := c.service("run a command in", id)
	if err != nil {
		return 0, err
	}
	c.mu.Lock()
	p, pauses := s.process, s.pauses
	c.mu.Unlock()
	var first firstBytes
	command.Env = append(slices.Clip(command.Env), fmt.Sprint(taskVariable, "=", number))
	command.Stdout = io.MultiWriter(&first, orDiscard(command.Stdout))
	status, err = c.Exec(ctx, id, command)
	if err == nil && status == 0 || ctx.Err() != nil || errors.Is(err, ErrNotRunning) && len(first) == 0 {
		return status, err
	}
	// The engine prints this text in place of the command's output if the container was frozen or gone.
	refused := bytes.HasPrefix(first, []byte("OCI runtime exec failed")) || bytes.HasPrefix(first, []byte("cannot exec in a"))
	if status == statusKilled || refused || err != nil { // the engine reports the end of the container a little later
		await(ctx, drainTimeout+time.Second, p.over)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch ended := p.killed || !p.running(); {
	case (refused || err != nil) && (ended || s.pauses != pauses || s.paused):
		return 0, ErrNotRunning
	case p.killed || ended && status == statusKilled: // a command may see the server die just before it dies itself
		return 0, ErrInterrupted
	}
	return status, err
}

// firstBytes is a writer that keeps the start of its input.
type firstBytes []byte

func (b *firstBytes) Write(p []byte) (int, error) {
	*b = append(*b, p[:min(len(p), 64-len(*b))]...)
	return len(p), nil
}

// KillTasks sends SIGKILL to the processes of the numbered tasks in a service. The Docker engine cannot do that, and
// the image may have no shell, so lab starts a container of its own in the service's PID namespace.
func (c *Compose) KillTasks(ctx context.Context, id nodes.ID, numbers []int) error {
	s, err := c.service("kill commands in", id)
	if err != nil {
		return err
	}
	processes := container.PidMode("container:" + c.containerOf(s))
	args := []string{killTasksCommand}
	for _, n := range numbers {
		args = append(args, strconv.Itoa(n))
	}
	probe, err := c.createProbe(ctx, s, &container.Config{Image: c.sidecarImage, Cmd: args},
		&container.HostConfig{PidMode: processes, CapAdd: []string{"SYS_PTRACE", "DAC_READ_SEARCH", "KILL"}})
	if err == nil {
		defer c.engine.discard(context.WithoutCancel(ctx), probe)
		var output string
		var status int
		if output, status, err = c.runProbe(ctx, probe); err == nil && status != 0 {
			err = errors.New(cmp.Or(output, "the helper container failed"))
		}
	}
	if err != nil && c.Running(id) {
		return fmt.Errorf("docker: kill commands in %s: %w", id, err)
	}
	return nil
}

// Finished reports whether a service has exited with status 0 as its normal end.
func (c *Compose) Finished(id nodes.ID) bool {
	s := c.index[id]
	return s != nil && isClosed(s.finished) && !c.Running(id)
}
