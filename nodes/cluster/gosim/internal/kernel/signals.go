package kernel

import (
	"slices"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// Signals of Linux on amd64.
const (
	sigHangUp, sigInterrupt, sigQuit, sigAbort, sigKill, sigTerminate = 1, 2, 3, 6, 9, 15

	signalCount = 65
)

// signals is the state of package os/signal in a process.
type signals struct {
	dispositions [signalCount]uint64
	pending      []int
	queue        Queue
}

func (s *signals) set(signal, disposition uint64) {
	if signal < signalCount && signal != sigKill {
		s.dispositions[signal] = disposition
	}
}

// Signal sends a signal. A Go program ignores most signals that it does not handle. A paused process receives only SIGKILL
// before it is resumed. A handler must not call Signal directly, but may schedule it.
func (p *Process) Signal(signal int) {
	if signal == sigKill {
		p.end(Exit{Cause: Signaled, Status: 128 + signal})
	} else if signal > 0 && signal < signalCount {
		p.guarded(func() { p.receive(signal) })()
	}
}

func (p *Process) receive(signal int) {
	s := &p.signals
	switch disposition := s.dispositions[signal]; {
	case disposition == abi.SignalIgnore:
	case disposition == abi.SignalNotify:
		if !slices.Contains(s.pending, signal) {
			s.pending = append(s.pending, signal)
			s.queue.Notify(In)
		}
	case signal == sigHangUp || signal == sigInterrupt || signal == sigTerminate:
		p.end(Exit{Cause: Signaled, Status: 128 + signal})
	case signal == sigQuit || signal == sigAbort:
		p.end(Exit{Cause: Signaled, Status: 2})
	}
}

// nextSignal handles abi.CallNextSignal.
func nextSignal(c *Call) (int64, error) {
	s := &c.Process.signals
	if len(s.pending) == 0 {
		return 0, c.Block(NoTimeout, &s.queue)
	}
	signal := s.pending[0]
	s.pending = s.pending[1:]
	return int64(signal), nil
}
