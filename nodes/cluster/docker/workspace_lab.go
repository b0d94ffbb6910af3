package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// RunLab runs the Linux build of this program in the workspace, with the arguments and the streams of a command, and
// returns its exit status. The container has no network, and its root file system is read-only. If withEngine is true,
// the program can use the Docker engine.
//
// When ctx ends, the program gets SIGINT, and RunLab waits for it. The container is removed even if this process is
// killed.
func (w Workspace) RunLab(ctx context.Context, command Command, withEngine bool) (status int, err error) {
	e, err := connectAndClean(ctx, false)
	if err != nil {
		return 0, err
	}
	run := newRun()
	o, err := e.workspaceOptions(ctx, w, run, command.Args)
	if err != nil {
		return 0, cmp.Or(ctx.Err(), err)
	}
	// The engine's seccomp profile permits ptrace and process_vm_readv only with this capability. The container has its
	// own PID namespace, so the capability reaches no other process.
	o.HostConfig.CapAdd = []string{"SYS_PTRACE"}
	o.HostConfig.ReadonlyRootfs = true // a file outside the user's folders would be lost without notice
	o.Config.OpenStdin, o.Config.StdinOnce = command.Stdin != nil, command.Stdin != nil
	if len(w.Private) > 0 {
		o.Config.User = "0:0"
		o.HostConfig.CapAdd = append(o.HostConfig.CapAdd, "CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETUID")
	}
	for _, folder := range w.Private {
		o.HostConfig.Tmpfs[folder] = "mode=700"
	}
	if withEngine {
		e.shareSocket(&o)
	}

	guard := watch(run)
	defer func() {
		removing, cancel := uninterrupted(ctx)
		defer cancel()
		left := e.remove(removing, run)
		guard.dismiss(left == nil)
		err = errors.Join(err, left)
	}()
	creating, cancel := uninterrupted(ctx)
	defer cancel()
	made, err := e.api.ContainerCreate(creating, o)
	if err != nil {
		return 0, workspaceError(err)
	}
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	w.progress("")
	return e.runAttached(ctx, made.ID, command)
}

// shareSocket gives a container access to the engine.
func (e *engine) shareSocket(o *client.ContainerCreateOptions) {
	const usual = "/var/run/docker.sock"
	socket, local := strings.CutPrefix(e.api.DaemonHost(), "unix://")
	if !local || runtime.GOOS != "linux" || strings.Contains(socket, "/.docker/desktop/") {
		socket = usual // in the engine's virtual machine
	}
	o.HostConfig.Mounts = append(o.HostConfig.Mounts, mount.Mount{Type: mount.TypeBind, Source: socket, Target: usual})
	o.HostConfig.GroupAdd = []string{"0"}
	groups, _ := os.Getgroups() // one of them grants this process its access
	for _, group := range groups {
		o.HostConfig.GroupAdd = append(o.HostConfig.GroupAdd, fmt.Sprint(group))
	}
}

// runAttached starts a container, and copies its streams until it exits.
func (e *engine) runAttached(interrupt context.Context, id string, command Command) (int, error) {
	ctx := context.WithoutCancel(interrupt)
	streams, err := e.api.ContainerAttach(ctx, id, client.ContainerAttachOptions{
		Stream: true, Stdin: command.Stdin != nil, Stdout: true, Stderr: true,
	})
	if err != nil {
		return 0, workspaceError(err)
	}
	defer streams.Close()
	if err := e.boot(ctx, id); err != nil {
		return 0, workspaceError(err)
	}
	defer context.AfterFunc(interrupt, func() {
		e.api.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGINT"}) // it fails if the program has ended
	})()
	if command.Stdin != nil {
		go func() {
			io.Copy(streams.Conn, command.Stdin)
			streams.CloseWrite()
		}()
	}
	if _, err := stdcopy.StdCopy(orDiscard(command.Stdout), orDiscard(command.Stderr), streams.Reader); err != nil {
		return 0, fmt.Errorf("docker: copy the output of the container: %w", err)
	}
	status, err := e.wait(ctx, id)
	if err != nil {
		return 0, fmt.Errorf("docker: wait for the container: %w", err)
	}
	return status, nil
}
