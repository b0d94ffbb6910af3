package kernel

// Blocked reports whether the call has waited.
func (c *Call) Blocked() bool { return c.blocks > 0 }

// Ended reports whether the call has returned or has been abandoned.
func (c *Call) Ended() bool { return c.released }

// Interrupt ends a blocked call because a signal has arrived, unless the call is Uninterruptible. The handler gets a
// last attempt, in which [Call.Block] returns EINTR. If the call is still in its first attempt, that is the last one.
func (c *Call) Interrupt() {
	if c.Uninterruptible {
		return
	}
	c.interrupted = true
	if c.Blocked() {
		c.attempt()
	}
}

// Interrupted reports whether this is the last attempt of a call that a signal interrupts.
func (c *Call) Interrupted() bool { return c.interrupted }

// HadTimeout reports whether the last wait of the call had a timeout. Linux does not restart such a call after a
// signal handler.
func (c *Call) HadTimeout() bool { return c.hadTimeout }

// Abandon ends a call without a result.
func (c *Call) Abandon() { c.release() }

// HoldCalls keeps the blocked calls of the process from continuing, or lets them continue again. Unlike a pause, this
// affects no other event of the process.
func (p *Process) HoldCalls(hold bool) {
	p.callsHeld = hold
	for _, c := range p.blocked {
		c.wake(0)
	}
}
