package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// The type simulated is a System running in the simulator. It holds the simulated machines, which provide the
// fault-injection methods, and the client processes.
type simulated struct {
	*gosim.Cluster
	operator
	system *System // nil if the cluster is not started
	output *output
	step   currentStep

	services []*simulatedService // sorted by name
	pool     *client.SimulatedPool
	startUp  context.Context // ends when start-up is interrupted
	run      context.Context // ends when the run is interrupted; nil until the run has started
	err      error           // the first one that ends the run
	closed   bool

	signaled map[nodes.ID]int // by service, the last of its lives that got a stop signal

	blocked int      // the number of commands that the run is waiting for
	overdue []func() // the timers of the run that became due meanwhile

	mailbox *mailbox          // nil unless assertions are collected
	harness *simulatedHarness // nil unless test commands run

	topology   nodes.Topology // has the knobs of the run
	corruption workload.Corruption
}

// UnstartedSimulation returns a cluster that only shows which faults a simulated System supports.
func UnstartedSimulation() labs.Cluster { return &simulated{Cluster: &gosim.Cluster{}, closed: true} }

// Simulated reports whether the services run in the simulator, and not in containers.
func (s *System) Simulated() bool { return s.about.Simulated }

// Within sets the context of the run.
func (c *simulated) Within(ctx context.Context) {
	c.run = ctx
	c.Cluster.Within(ctx)
}

func (c *simulated) fail(err error) { c.err = cmp.Or(c.err, err) }

// Call calls a function in the process of a client. Faults of the client's links affect the connections of that process.
func (c *simulated) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	session, request := c.system.request(c.topology, from.ID, to, body, wait)
	machine := c.clientMachine(from)
	if !c.system.simulation.client.SharesMachine { // otherwise the pool knows the process
		c.TraceCall(machine.ID, from.ID, request.Function == client.Leader)
	}
	check, _ := body.(checkCall)
	if check.final { // it may compute for its whole time limit without a system call
		c.SetSpinLimit(max(wait, time.Minute))
	}
	c.pool.Call(session, machine, request, func(reply client.Reply) {
		if check.final {
			c.SetSpinLimit(0)
		}
		if reply.Outcome == client.TimedOut {
			done(nil, false)
			return
		}
		out, err := c.system.screenedReply(c.topology, &c.corruption, body, request, reply)
		if c.fail(err); err == nil {
			done(out, true)
		}
	})
}

// CancelCalls ends the unanswered calls of a client.
func (c *simulated) CancelCalls(id nodes.ID) { c.pool.Cancel(string(id)) }

// clientMachine returns the machine of a client. It has the client's name, unless a service has that name.
func (c *simulated) clientMachine(m nodes.Member) nodes.Member {
	for c.service(m.ID) != nil {
		m.ID = "client-" + m.ID
	}
	return m
}

// Use makes a service run a program of x-lab.upgrade from its next boot on; see nemesis.Builds.
func (c *simulated) Use(ctx context.Context, id nodes.ID, program string) error {
	if c.service(id) != nil && c.service(id).plan.runsImage {
		if program == "" {
			return nil
		}
		return fmt.Errorf("upgrade %s: %s", id, noImageUpgrade)
	}
	path, built := c.system.simulation.upgrades[program]
	if !built && program != "" {
		return fmt.Errorf("upgrade %s: x-lab.upgrade does not name the program %s", id, program)
	}
	return c.Cluster.Use(ctx, id, path)
}

// Run handles all events up to that time. The error is a *nodes.Broken if a service has crashed, and a *ClientError if the
// client has failed.
func (c *simulated) Run(until time.Duration) error {
	if err := c.Cluster.Run(until); err != nil {
		return err
	}
	if c.run != nil && c.run.Err() != nil { // the interruption may have killed a client
		return nil
	}
	return c.failure()
}

func (c *simulated) failure() error {
	if c.err != nil || c.pool == nil {
		return c.err
	}
	return c.pool.Err()
}

// Close ends all processes. After a complete run it returns a *ClientError if a function of the client has never worked,
// unless a crash of a service may be the reason.
func (c *simulated) Close() error {
	if c.closed {
		return nil
	}
	c.closed = true
	var err error
	if c.run != nil && c.run.Err() == nil {
		if err = c.failure(); err == nil && c.pool != nil && !c.crashed() {
			err = c.withPorts(c.pool.Review(), false)
		}
	}
	return errors.Join(err, c.Cluster.Close())
}
