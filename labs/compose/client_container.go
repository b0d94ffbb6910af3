package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes/cluster/docker"
)

// This file moves the client into a container of its own, if this machine has no route to the services.

// A movedClient describes a client that the file places on this machine, and that runs in a container.
type movedClient struct {
	workspace docker.Workspace
	command   []string
	built     *client.Program // nil unless it is Go source
}

// moveClient prepares a container for the client, if the Docker engine or the user requires one. Otherwise it returns nil.
func (s *System) moveClient(ctx context.Context) (*movedClient, error) {
	always, never, err := docker.WorkspacePolicy()
	if err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	if never || s.adopted != nil {
		return nil, nil
	}
	engine, err := docker.FindInstallation(ctx)
	if err != nil || !always && !engine.Isolated { // the start of the services reports a missing engine
		return nil, nil
	}
	settings := s.file.Settings.Client
	m := &movedClient{command: slices.Clone(settings.Command)}
	m.workspace = docker.Workspace{Dir: settings.Dir, Folders: []docker.Folder{{Path: settings.Dir, Writable: true}}}
	m.workspace.Progress = func(step string) { s.options.Progress("the client's container: " + step) }
	if m.built, err = client.PrepareForLinux(ctx, settings.Command, settings.Dir, engine.Arch); err != nil {
		return nil, err
	}
	if m.built != nil {
		m.command[0] = docker.ClientProgram
		return m, nil
	}
	program := clientFile(settings)
	m.workspace.Programs = []string{program}
	if dir, needed := programFolder(program); needed {
		m.workspace.Folders = append(m.workspace.Folders, docker.Folder{Path: dir})
	}
	for i, word := range m.command {
		if absolute(settings.Dir, word) == program {
			m.command[i] = docker.ContainerPath(program)
		}
	}
	if isPythonFile(program) && strings.HasPrefix(filepath.Base(m.command[0]), "python") && !isPythonFile(m.command[0]) {
		m.command[0] = "python3" // not the interpreter of a virtualenv on this machine
	}
	return m, nil
}

// close removes the temporary files of a client, which may be nil.
func (m *movedClient) close() {
	if m != nil && m.built != nil {
		m.built.Close()
	}
}

// startClientContainer starts the container of a moved client, and returns a runner for the client's processes.
func (c *cluster) startClientContainer(ctx context.Context, addresses map[string]string) (_ client.Runner, err error) {
	m := c.system.moved
	options := docker.ClientOptions{Services: c.Compose, Forwards: map[uint16]netip.AddrPort{}}
	if m.built != nil {
		options.Program = m.built.Binary()
	}
	for _, p := range hostPorts(c.system.file.Project) {
		if address, err := netip.ParseAddr(addresses[p.service]); err == nil && p.protocol == "tcp" {
			options.Forwards[p.number] = netip.AddrPortFrom(address, uint16(p.target))
		}
	}
	if c.clientContainer, err = m.workspace.StartClient(ctx, options); err != nil {
		return client.Runner{}, err
	}
	run := func(ctx context.Context, args, env []string, stdin io.Reader, stdout, stderr io.Writer) error {
		status, err := c.clientContainer.Exec(ctx,
			docker.Command{Args: args, Env: env, Stdin: stdin, Stdout: stdout, Stderr: stderr})
		if err == nil && status != 0 {
			return fmt.Errorf("exit status %d", status)
		}
		return err
	}
	return client.Moved(run, m.command, addresses, os.Getenv), nil
}

// clientPort returns the address at which the client reaches a published port of a service, such as "5432/tcp".
func (c *cluster) clientPort(service, port string, published netip.AddrPort) string {
	if c.system.moved == nil {
		return published.String()
	}
	number, _, _ := strings.Cut(port, "/")
	return c.Hosts()[service].String() + ":" + number
}

// isOptional reports whether a run without a workload goes on after this error of its client, and the reason.
func (s *System) isOptional(err error) (why string, optional bool) {
	if broken, is := errors.AsType[*ClientError](err); is {
		return broken.Problem, true
	}
	if cannot, is := errors.AsType[*docker.Cannot](err); is && s.moved != nil {
		return cannot.Error(), true
	}
	return "", false
}
