//go:build linux && (amd64 || arm64)

package native

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/system"
)

// This file has the system calls that set actions and masks, and those that wait for signals.

// signalSetSize is the size of a signalSet in bytes.
const signalSetSize = 8

// loadSignalSet reads a set, without the signals that cannot be blocked.
func loadSignalSet(c *kernel.Call, address, size uint64) (set signalSet, err error) {
	if size != signalSetSize {
		return 0, unix.EINVAL
	}
	c.Load(address, &set)
	return set &^ unblockable, nil
}

func (t *thread) sigaction(c *kernel.Call) (int64, error) {
	signal, sets := int32(c.Int(0)), c.Args[1] != 0
	if c.Args[3] != signalSetSize || signal < 1 || signal > lastSignal {
		return 0, unix.EINVAL
	}
	old := t.actions[signal]
	if sets {
		if unblockable.has(signal) {
			return 0, unix.EINVAL
		}
		c.Load(c.Args[1], &t.actions[signal])
		t.actions[signal].Mask &^= unblockable
		if t.ignores(signal) {
			t.discardSignals(setOf(signal))
		} else {
			t.resumeTimers(signal)
		}
	}
	c.StoreOptional(c.Args[2], old)
	return 0, nil
}

func (t *thread) sigprocmask(c *kernel.Call) (int64, error) {
	if c.Args[3] != signalSetSize {
		return 0, unix.EINVAL
	}
	old := t.mask
	if c.Args[1] != 0 {
		var set signalSet
		c.Load(c.Args[1], &set)
		switch c.Int(0) {
		case unix.SIG_BLOCK:
			t.setMask(old | set)
		case unix.SIG_UNBLOCK:
			t.setMask(old &^ set)
		case unix.SIG_SETMASK:
			t.setMask(set)
		default:
			return 0, unix.EINVAL
		}
	}
	c.StoreOptional(c.Args[2], old)
	return 0, nil
}

func (t *thread) pendingSignals() signalSet { return t.pending.signals() | t.sharedPending.signals() }

func (t *thread) sigpending(c *kernel.Call) (int64, error) {
	if c.Args[1] > signalSetSize {
		return 0, unix.EINVAL
	}
	c.CopyOut(c.Args[0], pack(t.pendingSignals() & t.mask)[:c.Args[1]])
	return 0, nil
}

func (t *thread) sigaltstack(c *kernel.Call) (int64, error) {
	const autoDisarm = 1 << 31
	old := t.describeAltStack()
	if c.Args[0] != 0 {
		var stack signalStack
		c.Load(c.Args[0], &stack)
		switch {
		case old.Flags == stackInUse:
			return 0, unix.EPERM
		case stack.Flags&autoDisarm != 0:
			return 0, c.Unsupported(unix.EINVAL, "SS_AUTODISARM")
		case stack.Flags > stackDisabled:
			return 0, unix.EINVAL
		case stack.Flags == stackDisabled:
			t.altStack = signalStack{}
		case stack.Size < minSignalStack:
			return 0, unix.ENOMEM
		default:
			t.altStack = signalStack{Base: stack.Base, Size: stack.Size}
		}
	}
	c.StoreOptional(c.Args[1], old)
	return 0, nil
}

func (t *thread) sigtimedwait(c *kernel.Call) (int64, error) {
	set, err := loadSignalSet(c, c.Args[0], c.Args[3])
	if err != nil {
		return 0, err
	}
	timeout, err := system.LoadTimeout(c, c.Args[2])
	if err != nil {
		return 0, err
	}
	if info, found := t.takeSignal(set); found {
		c.StoreOptional(c.Args[1], info)
		return int64(info.Signal), nil
	}
	return 0, blockUntil(c, timeout, c.Elapsed(), unix.EAGAIN, &t.signalArrivals)
}

func (t *thread) sigsuspend(c *kernel.Call) (int64, error) {
	if err := t.startTemporaryMask(c, c.Args[0], c.Args[1]); err != nil {
		return 0, err
	}
	return 0, c.Block(kernel.NoTimeout)
}

// startTemporaryMask replaces the mask until the call has ended, or until it has been interrupted and a handler starts.
func (t *thread) startTemporaryMask(c *kernel.Call, address, size uint64) error {
	if c.Blocked() {
		return nil
	}
	mask, err := loadSignalSet(c, address, size)
	if err == nil {
		t.savedMask, t.hasSavedMask = t.mask, true
		t.setMask(mask)
	}
	return err
}

func (t *thread) endTemporaryMask() {
	if t.hasSavedMask {
		t.hasSavedMask = false
		t.setMask(t.savedMask)
	}
}

// dispatchWithMask lets the machine execute a call with a temporary mask, unless the mask's address is NULL.
func (t *thread) dispatchWithMask(c *kernel.Call, address, size uint64) (int64, error) {
	if address != 0 {
		if err := t.startTemporaryMask(c, address, size); err != nil {
			return 0, err
		}
	}
	// Unlike epoll_pwait, these calls let a pending signal in even if their timeout is zero.
	if (c.Number == unix.SYS_PPOLL || c.Number == unix.SYS_PSELECT6) && !c.Blocked() && t.deliverable() != 0 {
		c.Interrupt()
	}
	return t.Machine.Dispatch(c)
}

func (t *thread) ppoll(c *kernel.Call) (int64, error) {
	return t.dispatchWithMask(c, c.Args[3], c.Args[4])
}

func (t *thread) epollPwait(c *kernel.Call) (int64, error) {
	return t.dispatchWithMask(c, c.Args[4], c.Args[5])
}

func (t *thread) pselect(c *kernel.Call) (int64, error) {
	var mask struct{ Address, Size uint64 }
	if c.Args[5] != 0 {
		c.Load(c.Args[5], &mask)
	}
	return t.dispatchWithMask(c, mask.Address, mask.Size)
}
