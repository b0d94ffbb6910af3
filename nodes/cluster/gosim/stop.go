package gosim

import (
	"time"

	"faultlab/internal/stops"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// Terminate sends a signal to the program of a service, and kills the program if it still runs after the grace period.
// The observer gets an event for that kill. Options.Exited is called only if the program crashes meanwhile.
func (c *Cluster) Terminate(id nodes.ID, signal int, grace time.Duration) error {
	return c.withProcess("stop", id, func(p *kernel.Process) {
		m, exited := c.services[id], p.Program.Exited
		p.Program.Exited = func(e kernel.Exit) {
			killing := m.killing
			m.killing = killing || e.Cause == kernel.Exited || e.Cause == kernel.Signaled
			exited(e)
			m.killing = killing
		}
		c.After(grace, func() {
			if !p.Ended() {
				c.log(id, "lab: the program did not stop within "+grace.String()+", so it is killed")
				if c.spec.Observer != nil {
					c.spec.Observer.Event(c.Now(), id, stops.GraceExpired{Grace: grace})
				}
				p.Kill()
			}
		})
		m.signal = signal
		p.Signal(signal)
	})
}
