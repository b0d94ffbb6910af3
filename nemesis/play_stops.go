package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// This file lets a graceful stop last until the process has exited; see [Fault.UntilExit]. The rest of the schedule
// waits meanwhile, so faults that were planned one after another never overlap. A fault with [Fault.UntilServed] counts as
// such a stop.

// untilExit returns a copy of k whose graceful stops have [Fault.UntilExit], unless the spec gives their duration.
func (k Kind) untilExit() Kind {
	if k.set.has(nameFor) || !slices.Contains([]string{kill.Name, rollingRestart.Name, Custom}, k.Name) {
		return k
	}
	draw := k.Draw
	k.Draw = func(r *rand.Rand, g Ground, form string) Fault {
		f := draw(r, g, form)
		f.UntilExit = f.stopsGracefully() ||
			f.Kind == Custom && slices.ContainsFunc(g.services().Faults[f.Form], Action.mayAwaitExit)
		return f
	}
	return k
}

func (f Fault) stopsGracefully() bool { return f.Graceful || f.Kind == rollingRestart.Name }

// mayAwaitExit reports whether the action may be a graceful stop that lasts as long as the whole fault.
func (a Action) mayAwaitExit() bool {
	graceful := splitSpec(a.Fault)[0] == rollingRestart.Name || strings.Contains(a.Fault, ":graceful=")
	return graceful && a.duration() == 0 && !a.Permanent
}

// stopping reports whether healing the fault now would cut short a stop that must last until the exit.
func (a *activeFault) stopping() bool {
	unfinished := a.window.Strike.unfinished
	return (a.fault.UntilExit || a.fault.UntilServed > 0) && unfinished != nil && unfinished()
}

// awaitsExit reports whether a fault whose planned time is over must stay active. It then tries to finish it later.
func (p *Player) awaitsExit(ctx context.Context, a *activeFault) bool {
	now := p.t.Now()
	if p.hasOverdue() && p.cued == nil {
		p.delay += now - p.delayedUntil
	}
	p.delayedUntil = now
	a.overdue = a.stopping()
	if a.overdue {
		poll := waitStep
		if a.fault.UntilServed > 0 {
			poll = failoverPoll
		}
		p.t.After(poll, func() { p.finish(ctx, a) })
	}
	return a.overdue
}

// waitsForStop reports whether a stop holds back the later faults.
func (p *Player) waitsForStop() bool {
	// On containers, the injection of an outage may take longer than the planned time until the next one.
	failingOver := func(a *activeFault) bool {
		return a.struck && a.fault.UntilServed > 0 && p.t.Now() >= a.window.Origin+a.fault.For
	}
	return p.hasOverdue() || p.t.Now() < p.restUntil || p.cued == nil && slices.ContainsFunc(p.active, failingOver)
}

// hasOverdue reports whether a stop has outlasted its planned time, and is still in progress.
func (p *Player) hasOverdue() bool {
	return slices.ContainsFunc(p.active, func(a *activeFault) bool { return a.overdue })
}

// strikeAfterStops injects a fault of a schedule without cues, as much later as stops have delayed the schedule.
func (p *Player) strikeAfterStops(ctx context.Context, a *activeFault, start time.Duration) {
	left := start + a.fault.At + p.delay - p.t.Now()
	switch {
	case p.closed || a.fault.Anytime || a.fault.Kind == Manual:
		p.strike(ctx, a, start)
	case p.waitsForStop() || p.delay > 0 && left > 0:
		p.t.After(max(left, waitStep), func() { p.strikeAfterStops(ctx, a, start) })
	default:
		p.strike(ctx, a, start+p.delay)
	}
}

// afterStops calls resume when no stop holds the schedule back any longer. It reports false, and does not call resume,
// if no stop holds the schedule back now.
func (c *cuePlayer) afterStops(resume func()) bool {
	if !c.waitsForStop() {
		return false
	}
	c.t.After(waitStep, func() {
		if !c.afterStops(resume) {
			c.t.After(time.Nanosecond, resume) // a replay must not reach this moment before the end of the stop
		}
	})
	return true
}

// Stopping reports whether a fault with [Fault.UntilExit] still waits for a process to exit. It also returns how much
// longer than planned the fault phase must last, because such faults have delayed the later ones.
func (p *Player) Stopping() (active bool, delay time.Duration) {
	return slices.ContainsFunc(p.active, (*activeFault).stopping) || p.t.Now() < p.restUntil, p.delay
}
