package gosim

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A Command is an ordinary executable that runs beside the program of a service, as with docker exec.
type Command struct {
	Args   []string
	Env    []string          // NAME=VALUE, in addition to the service's
	User   string            // "" means the service's
	Stdout func(data []byte) // nil sends it to the log
	Stderr func(data []byte) // likewise
	Exited func(Exit)        // also called if the service ends first
}

// Exec starts a command on the machine of a running service. It returns a function that kills the command.
func (c *Cluster) Exec(id nodes.ID, command Command) (kill func(), err error) {
	if !c.Running(id) {
		return nil, fmt.Errorf("%s is not running", id)
	}
	m := c.services[id]
	program := m.service.Program
	program.Path, program.Args, program.Env = "", command.Args, slices.Concat(program.Env, command.Env)
	if command.User != "" {
		program.User = command.User
	}
	p, err := m.start(program, command.Stdout, command.Stderr, func(e kernel.Exit) {
		command.Exited(describeExit(program, e))
	})
	if err != nil {
		return nil, err
	}
	p.CloseInput()
	return p.Kill, nil
}
