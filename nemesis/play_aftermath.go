package nemesis

import (
	"time"

	"faultlab/nodes"
)

// A heal does not shorten the delay of an fsync that has started, or of a message in flight. This file keeps the window of
// a fault open until those delays have passed.

// maxAftermath keeps the times of a run within the limits of a run folder.
const maxAftermath = 12 * time.Hour

// delay returns the longest time that f adds to an fsync or a message. For a distribution without a useful bound, it
// returns the p99.
func (f Fault) delay() time.Duration {
	q := f.Quality
	switch {
	case f.Damage != nil:
		return f.Damage.Delay
	case q == nil:
		return 0
	case q.Spread == nodes.Constant:
		return q.Delay + q.Jitter
	case q.Spread == nodes.Uniform, q.Spread == nodes.Normal:
		return 2*q.Delay + q.Jitter
	}
	return 5*q.Delay + q.Jitter
}

// lingers reports whether the delays of f are too long for the grace period that the checks allow after any heal.
func (f Fault) lingers() bool { return f.delay() > stallDelay }

// aftermath returns for how long a fault that was just healed may still have an effect. The delays of overlapping faults
// add up. The checks of a compose file allow for delays themselves, so its windows do not grow.
func (p *Player) aftermath(healed *activeFault) time.Duration {
	f := healed.fault
	if !healed.window.Strike.Took || !f.lingers() || p.t.Ground.policy().Servers {
		return 0
	}
	sum := f.delay()
	for _, a := range p.active {
		if a.window.Strike.Took && a.fault.Kind == f.Kind {
			sum = min(sum+a.fault.delay(), maxAftermath)
		}
	}
	return min(sum, maxAftermath)
}
