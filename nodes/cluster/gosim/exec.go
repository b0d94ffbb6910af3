package gosim

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// ErrNotRunning is the error of a command for a service that is down or paused.
var ErrNotRunning = errors.New("the service is down or paused")

// A Command is a program that runs beside the program of a service, as with docker exec.
type Command struct {
	Path   string // as in Program
	Args   []string
	Env    []string          // NAME=VALUE, in addition to the service's
	User   string            // "" means the service's
	Dir    string            // likewise
	Stdout func(data []byte) // nil sends it to the log
	Stderr func(data []byte) // likewise
	Exited func(Exit)        // also called if the service ends first

	Offline bool // it runs while the service is down, as with docker compose run
}

// Exec starts a command on the machine of a running service. The command ends when the service does. Exec returns a
// function that kills the command and its descendants.
func (c *Cluster) Exec(id nodes.ID, command Command) (kill func(), err error) {
	m := c.services[id]
	offline := command.Offline && m != nil && m.process == nil
	if !offline && (!c.Running(id) || m.process.Paused()) {
		return nil, ErrNotRunning
	}
	program := m.service.Program
	program.Path, program.Args = command.Path, command.Args
	program.Env = overrideEnv(program.Env, command.Env)
	program.User = cmp.Or(command.User, program.User)
	program.Dir = cmp.Or(command.Dir, program.Dir)
	usual := m.scheduler.usual
	p, err := m.start(program, command.Stdout, command.Stderr, func(e kernel.Exit) {
		command.Exited(describeExit(program, e))
	})
	m.scheduler.usual = usual // it belongs to the service's program
	if err != nil {
		return nil, fmt.Errorf("run %s in %s: %w", command.Args[0], id, err)
	}
	p.CloseInput()
	p.Program.Command = p.PID
	kill = func() {
		for _, other := range m.Processes() {
			if other.Program.Command == p.PID {
				other.Kill()
			}
		}
	}
	if offline {
		return kill, nil
	}
	if service := &m.process.Program; m.process.Guest == nil || p.Guest == nil { // otherwise they share a container
		exited := service.Exited
		service.Exited = func(e kernel.Exit) {
			kill()
			exited(e)
		}
	}
	return kill, nil
}

// overrideEnv returns the variables of base that more does not set, followed by more.
func overrideEnv(base, more []string) []string {
	overridden := func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.ContainsFunc(more, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	}
	return append(slices.DeleteFunc(slices.Clone(base), overridden), more...)
}

// Wait handles events until done returns true, which it calls once per step of virtual time. Unlike [Cluster.Run], Wait
// may be called from a function that was passed to After. The next call of Run reports any crash of a program.
func (c *Cluster) Wait(step time.Duration, done func() bool) error {
	return c.drive(func() error {
		for !done() {
			if err := c.Cluster.Run(c.Cluster.Now() + step); err != nil {
				return err
			}
		}
		return nil
	})
}

// ReadDir returns the modes of the entries of a folder on a service's disk, by name. It follows symbolic links to the
// folder, and returns nil if there is no such folder.
func (c *Cluster) ReadDir(id nodes.ID, dir string) map[string]fs.FileMode {
	if m := c.services[id]; m != nil {
		return m.disk.readDir(dir)
	}
	return nil
}
