package nemesis

import (
	"slices"
	"time"
)

// This file decides when the load of a run may be reduced; see [Fault.Thin].

// The load is complete for these times around each start and end of a fault.
const (
	loadBefore = 2 * time.Second
	loadAfter  = 5 * time.Second
)

// Thinned reports whether s has a fault with [Fault.Thin].
func (s Schedule) Thinned() bool { return slices.ContainsFunc(s, func(f Fault) bool { return f.Thin }) }

// Phase returns the length of the fault phase for s if the user has set no bound. That is the usual length, unless s is
// [Schedule.Thinned] and needs more.
func (s Schedule) Phase(usual time.Duration) time.Duration {
	if !s.Thinned() {
		return usual
	}
	var end time.Duration
	for _, f := range s {
		end = max(end, f.At+f.For)
		if f.Step != nil {
			end = max(end, f.At+f.Step.Within+f.Step.After+f.For)
		}
	}
	if s.Cued() { // cues take longer than planned
		end += usual
	}
	return max(usual, end.Truncate(time.Second)+loadAfter)
}

// Thins reports whether the load is reduced now: a fault with [Fault.Thin] is active, and no fault has just started or
// ended, or is about to. A minute without any change counts as such a fault, which may have missed its step.
func (p *Player) Thins() bool {
	now := p.t.Now()
	if !p.thinned || now < p.changed+loadAfter {
		return false
	}
	active := now > p.changed+time.Minute
	next := p.phaseEnd()
	for _, a := range p.active {
		active = active || a.struck && a.fault.Thin
		due := p.start + a.fault.At
		if a.struck {
			due += a.fault.For
		} else {
			due += p.delay
		}
		next = min(next, due)
	}
	if c := p.cued; c != nil && c.due >= now {
		next = min(next, c.due)
	}
	return active && now+loadBefore <= next
}

// Finished reports whether all faults have ended, and the system has had the complete load since then.
func (p *Player) Finished() bool {
	return len(p.active) == 0 && (p.cued == nil || len(p.cued.ahead) == 0) && p.t.Now() >= p.changed+loadAfter
}

// EndSoon shortens the fault phase of a thinned schedule, and returns its new length. It leaves time to restore the
// load, so the run is the same as if the phase had had that length from the start.
func (p *Player) EndSoon() time.Duration {
	soon := (p.t.Now() - p.start + loadBefore).Truncate(time.Second) + time.Second
	p.t.Phase = min(p.phaseEnd()-p.start, soon)
	return p.t.Phase
}

// phaseEnd returns the cluster time at which the fault phase ends.
func (p *Player) phaseEnd() time.Duration {
	if p.t.Phase == 0 {
		return p.start + 24*time.Hour
	}
	return p.start + p.t.Phase
}

// over reports whether only [Player.HealAll] may still act. A thinned schedule leaves the last instant of the phase to
// HealAll, so that a fault ends in the same way whether its own duration or [Player.EndSoon] ends it there.
func (p *Player) over() bool { return p.closed || p.thinned && p.t.Now() >= p.phaseEnd()+p.delay }
