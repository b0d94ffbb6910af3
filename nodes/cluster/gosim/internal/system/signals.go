//go:build linux && (amd64 || arm64)

package system

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const (
	lastSignal    = 64
	signalSetSize = 8
)

func (s *system) handleSignals() {
	s.Handle(unix.SYS_KILL, s.kill)
	s.Handle(unix.SYS_TKILL, func(c *kernel.Call) (int64, error) { return 0, s.killThread(c, 0) })
	s.Handle(unix.SYS_TGKILL, func(c *kernel.Call) (int64, error) { return 0, s.killThread(c, 1) })
	s.Handle(unix.SYS_RT_SIGACTION, setSignalAction)
	s.Handle(unix.SYS_RT_SIGPROCMASK, s.maskSignals)
	s.Handle(unix.SYS_RT_SIGPENDING, func(c *kernel.Call) (int64, error) {
		if c.Args[1] > signalSetSize {
			return 0, unix.EINVAL
		}
		c.CopyOut(c.Args[0], make([]byte, c.Args[1]))
		return 0, nil
	})
	s.Handle(abi.SysPause, func(c *kernel.Call) (int64, error) { return 0, c.Block(kernel.NoTimeout) })
}

func (s *system) kill(c *kernel.Call) (int64, error) {
	const all = -1
	pid := c.Int(0)
	var targets []*kernel.Process
	for _, p := range s.Processes() {
		selected := pid == p.PID
		switch group := p.Group; {
		case pid == all:
			selected = p != c.Process
		case pid == 0:
			selected = group == c.Process.Group
		case pid < 0:
			selected = group == -pid
		}
		if selected {
			targets = append(targets, p)
		}
	}
	if len(targets) == 0 && pid != kernel.ParentPID { // init ignores the signal
		return 0, unix.ESRCH
	}
	return 0, raise(c.Int(1), targets...)
}

// killThread sends a signal to the thread that an argument names. The first argument names its process.
func (s *system) killThread(c *kernel.Call, thread int) error {
	if c.Int(0) <= 0 || c.Int(thread) <= 0 {
		return unix.EINVAL
	}
	p, err := s.process(c, c.Int(thread))
	if err != nil || p.PID != c.Int(0) {
		return unix.ESRCH
	}
	return raise(c.Int(thread+1), p)
}

func raise(signal int, targets ...*kernel.Process) error {
	if signal < 0 || signal > lastSignal {
		return unix.EINVAL
	}
	for _, p := range targets {
		p.Raise(signal)
	}
	return nil
}

// setSignalAction handles rt_sigaction. Servers use it after a shutdown signal: they restore the default action, so
// that the same signal can then terminate them.
func setSignalAction(c *kernel.Call) (int64, error) {
	const byDefault, ignore = 0, 1
	var action struct{ Handler, Flags, Restorer, Mask uint64 }
	signal, sets := c.Int(0), c.Args[1] != 0
	if c.Args[3] != signalSetSize {
		return 0, unix.EINVAL
	}
	if sets {
		c.Load(c.Args[1], &action)
	}
	switch {
	case signal < 1 || signal > lastSignal, sets && (signal == int(unix.SIGKILL) || signal == int(unix.SIGSTOP)):
		return 0, unix.EINVAL
	case c.Args[2] != 0 || action.Handler > ignore:
		return 0, c.Unsupported(unix.ENOSYS, "reading or installing a signal handler with rt_sigaction")
	case !sets:
	case action.Handler == byDefault:
		c.Process.SetSignalAction(signal, kernel.DefaultAction)
	default:
		c.Process.SetSignalAction(signal, kernel.IgnoreAction)
	}
	return 0, nil
}

// maskSignals handles rt_sigprocmask. The mask delays no signal, because on Linux another thread of the program would
// receive it.
func (s *system) maskSignals(c *kernel.Call) (int64, error) {
	const unblockable = 1<<(unix.SIGKILL-1) | 1<<(unix.SIGSTOP-1)
	if c.Args[3] != signalSetSize {
		return 0, unix.EINVAL
	}
	own := s.of(c.Process)
	old := own.blockedSignals
	if c.Args[1] != 0 {
		var set uint64
		c.Load(c.Args[1], &set)
		switch set &^= unblockable; c.Int(0) {
		case unix.SIG_BLOCK:
			own.blockedSignals |= set
		case unix.SIG_UNBLOCK:
			own.blockedSignals &^= set
		case unix.SIG_SETMASK:
			own.blockedSignals = set
		default:
			return 0, unix.EINVAL
		}
	}
	c.StoreOptional(c.Args[2], old)
	return 0, nil
}
