package kernel

import (
	"fmt"
	"time"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This file stops a program that loops on system calls. A call takes microseconds of virtual time and ten times as much
// real time, so a limit on virtual time would end such a loop only after many minutes.

// Each virtual second allows 20,000 calls, and each message from outside the machine allows 1,000.
const timePerCall, callsPerInput = 50 * time.Microsecond, 1000

// A callBudget is a leaky bucket of system calls. A program shares one with its descendants. Each health check and each
// restart thus has its own, and many short programs do not add up to a loop.
type callBudget struct {
	excess    int64 // the calls that neither time nor input accounts for
	allowance int64 // the machine's total allowance at the last call
}

// NoteInput records that another machine or lab has sent the machine a message, which may cause work.
func (m *Machine) NoteInput() {
	m.granted += callsPerInput
	m.work.granted += workPerInput
}

// NoteProgress records that a program has done something that no loop can repeat, such as loading another file of its
// image. Erlang makes 500,000 calls without a pause while it loads a server.
func (m *Machine) NoteProgress() { m.granted += max(m.CallLimit, 0) }

// CountCall records a system call of the process. It ends the process with a [Limit] if its program has made too many.
// It must not be called from a handler.
func (p *Process) CountCall(number int) {
	m, b := p.Machine, p.budget
	allowance := int64(m.Loop.Now()/timePerCall) + m.granted
	b.excess, b.allowance = max(b.excess-(allowance-b.allowance), 0)+1, allowance
	if m.CallLimit > 0 && b.excess > m.CallLimit && !p.ended {
		const why = "it reached the limit of %d system calls without a pause or input: %s seems to loop on %s"
		p.Fail(Limit(fmt.Sprintf(why, m.CallLimit, p.Name, abi.CallName(number))))
	}
}
