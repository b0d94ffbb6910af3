package gosim

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// This file connects a cluster to Spec.Tracer. Package tracing creates the trace entries.

// TraceSource names the kind of trace that the cluster records.
func (*Cluster) TraceSource() string { return "go" }

// TraceCall attributes the traffic of a client's machine, from now on, to the operation that a client has just started.
// The traffic of a routine call, such as a poll, is marked as routine. It does nothing without a tracer.
func (c *Cluster) TraceCall(machine, client nodes.ID, routine bool) {
	if c.traced != nil {
		c.traced.Machine(machine, true).Call(client, routine)
	}
}

// TraceSession is like [Cluster.TraceCall] for a machine that has the processes of several clients. It applies only to the
// processes with this session ID.
func (c *Cluster) TraceSession(machine nodes.ID, session int, client nodes.ID, routine bool) {
	if c.traced != nil {
		c.traced.Machine(machine, true).CallIn(session, client, routine)
	}
}

// startTrace returns the tracer for package sim, which is nil if the spec has none.
func (c *Cluster) startTrace() nodes.Tracer {
	if c.spec.Tracer == nil {
		return nil
	}
	c.traced = tracing.New(c.spec.Tracer, c.Now)
	c.traced.StartingUp = c.options.StartUp
	return c.traced
}

// startTrace starts tracing the machine. It must be called before other OnExit callbacks are registered, so that the
// exit of a process is recorded before its effects.
func (m *machine) startTrace() {
	c := m.cluster
	if c.traced == nil {
		return
	}
	_, service := c.spec.Topology.Member(m.member.ID)
	if m.Traced = c.traced.Machine(m.member.ID, !service); service {
		m.OnExit(func(p *kernel.Process) {
			if p == m.process {
				m.Traced.Ended(endText(m.service.Program, p.Ending))
			}
		})
	}
}

// endText says in a few words how a process has ended.
func endText(p Program, e kernel.Exit) string {
	const signaled, sigKill = 128, 9
	switch {
	case e.Cause == kernel.Exited:
		return fmt.Sprint("exited with status ", e.Status)
	case e.Cause != kernel.Signaled:
		return "crashed: " + describeExit(p, e).Why
	case e.Status == signaled+sigKill:
		return nodes.Killed
	}
	return fmt.Sprint("ended by signal ", e.Status-signaled)
}

func tracePause(p *kernel.Process) {
	if traced := p.Machine.Traced; traced != nil {
		traced.Paused(p.Paused())
	}
}
