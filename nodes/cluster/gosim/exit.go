package gosim

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// An Exit describes the end of a program.
type Exit struct {
	Status  int  // as a shell shows it
	Crashed bool // Run reports it as an error
}

// exited handles the end of a service's program that no fault has killed.
func (c *Cluster) exited(m *machine, e kernel.Exit) {
	exit := Exit{Status: e.Status, Crashed: e.Cause != kernel.Exited && e.Cause != kernel.Signaled}
	switch {
	case e.Cause == kernel.Failed:
		c.errors = append(c.errors, fmt.Errorf("service %s: %w", m.member.ID, e.Err))
	case exit.Crashed:
		c.errors = append(c.errors, &nodes.Broken{Node: m.member.ID, At: c.Now(), What: fmt.Sprint(e.Cause, e.Call, e.Output)})
	}
	if c.options.Exited != nil {
		c.options.Exited(m.member.ID, exit)
	}
}
