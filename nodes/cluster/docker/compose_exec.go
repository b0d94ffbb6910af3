package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"faultlab/nodes"
)

// ErrNotRunning is the error of a command for a service that is down or paused.
var ErrNotRunning = errors.New("the service is down or paused")

// A Command is a program to run in the container of a service.
type Command struct {
	Args []string // the program and its arguments
	Env  []string // "NAME=value", in addition to the service's environment
	User string   // "" for the service's user
	Dir  string   // "" for the service's working directory

	Stdin          io.Reader // nil for no input
	Stdout, Stderr io.Writer // nil discards the output; they may be the same writer
}

// Exec runs a command in the container of a service and returns its exit status. If ctx ends first, Exec closes the
// command's input and output and returns. The engine cannot kill a command, so the command may go on.
func (c *Compose) Exec(ctx context.Context, id nodes.ID, command Command) (status int, err error) {
	s, err := c.service("run a command in", id)
	if err != nil {
		return 0, err
	}
	c.mu.Lock()
	container, able := s.container, s.process.running() && !s.paused
	s.commanded = s.commanded || c.begun
	c.mu.Unlock()
	if able {
		status, err = c.engine.exec(ctx, container, command)
	}
	if !able || errdefs.IsConflict(err) || stoppedAlready(err) {
		err = ErrNotRunning
	}
	if err != nil {
		return 0, fmt.Errorf("docker: run a command in %s: %w", id, cmp.Or(ctx.Err(), err))
	}
	return status, nil
}

// RunOffline runs a command in a new container with the image, the settings and the volumes of a service that is down. It
// returns the exit status. Of the command, it uses Args, User and Stdout, which gets all output.
func (c *Compose) RunOffline(ctx context.Context, id nodes.ID, command Command) (status int, err error) {
	s, err := c.service("run a command for", id)
	if err != nil {
		return 0, err
	}
	if c.project == nil {
		return 0, errAdopted
	}
	s.operation.Lock()
	defer s.operation.Unlock()
	options, err := c.containerOptions(s)
	if err != nil {
		return 0, err
	}
	options.Name = c.run + "-offline-" + string(id)
	options.Config.Entrypoint, options.Config.Cmd = command.Args, nil
	options.Config.Tty, options.Config.OpenStdin = false, false
	options.Config.User = cmp.Or(command.User, options.Config.User)
	steady, cancel := uninterrupted(ctx)
	defer cancel()
	container, err := c.engine.create(steady, s, options)
	if err != nil {
		return 0, err
	}
	defer c.engine.discard(steady, container) // Close retries after a failure
	output, err := c.attach(ctx, container)
	if err != nil {
		return 0, err
	}
	defer output.Close()
	defer context.AfterFunc(ctx, output.Close)()
	if err := c.engine.boot(ctx, container); err != nil {
		return 0, err
	}
	if _, err := stdcopy.StdCopy(command.Stdout, command.Stdout, output.Reader); err != nil {
		return 0, cmp.Or(ctx.Err(), err)
	}
	return c.engine.wait(ctx, container)
}

func (e *engine) exec(ctx context.Context, container string, command Command) (int, error) {
	made, err := e.api.ExecCreate(ctx, container, client.ExecCreateOptions{
		Cmd: command.Args, Env: command.Env, User: command.User, WorkingDir: command.Dir,
		AttachStdin: command.Stdin != nil, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return 0, err
	}
	streams, err := e.api.ExecAttach(ctx, made.ID, client.ExecAttachOptions{})
	if err != nil {
		return 0, err
	}
	defer streams.Close()
	defer context.AfterFunc(ctx, streams.Close)()
	if command.Stdin != nil {
		go func() {
			io.Copy(streams.Conn, command.Stdin)
			streams.CloseWrite()
		}()
	}
	if _, err := stdcopy.StdCopy(orDiscard(command.Stdout), orDiscard(command.Stderr), streams.Reader); err != nil {
		return 0, err
	}
	for delay := 5 * time.Millisecond; ; delay = min(2*delay, time.Second) { // the output may end before the command
		seen, err := e.api.ExecInspect(ctx, made.ID, client.ExecInspectOptions{})
		if err != nil || !seen.Running {
			return seen.ExitCode, err
		}
		if err := sleep(ctx, delay); err != nil {
			return 0, err
		}
	}
}

func orDiscard(w io.Writer) io.Writer {
	if w == nil {
		return io.Discard
	}
	return w
}
