package kernel

import "faultlab/nodes/cluster/gosim/internal/abi"

// A Sync says whether a [Step] is the start of a system call that makes data durable, such as fsync. Such a call is
// reported twice: with Sync set before it has any effect, and like any other call afterwards.
type Sync int

const (
	NoSync    Sync = iota
	FirstSync      // the first one of a file since it was opened for writing
	LaterSync
)

// start makes the first attempt to execute a system call. A call such as fsync is first reported to Machine.OnStep, so
// that a fault can be injected before the call takes effect.
func (c *Call) start() {
	const accessMode, dataSync = 3, 0x1000 // O_SYNC includes O_DSYNC
	p, m := c.Process, c.Process.Machine
	var d *Description
	switch c.Number {
	case abi.SysFsync, abi.SysFdatasync:
		d = p.File(c.Int(0))
	case abi.SysWrite, abi.SysPwrite, abi.SysWritev, abi.SysPwritev:
		if d = p.File(c.Int(0)); d != nil && d.Flags&dataSync == 0 {
			d = nil
		}
	}
	if d == nil {
		c.attempt()
		return
	}
	sync := LaterSync
	if !d.synced && d.Flags&accessMode != ReadOnly {
		d.synced, sync = true, FirstSync
	}
	if m.OnStep != nil {
		m.OnStep(Step{Number: c.Number, Path: d.path(), Sync: sync})
	}
	m.Loop.After(0, p.guarded(c.attempt)) // also without a listener, which must not change the run
}
