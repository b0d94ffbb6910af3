package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// A Window records what actually happened to one fault of a schedule.
type Window struct {
	Fault      Fault
	Strike     Strike
	Start, End time.Duration // since the start of the cluster: when injection started, and when its effects ended

	Struck, Healing time.Duration // when injection ended and healing started; Start and End if both take no time

	// Origin is the time from which Fault.For counts. It is later than Fault.At if the fault has waited for a step, an
	// event or a stop. It is 0 if that wait has not ended, and in a schedule with cues.
	Origin time.Duration

	Taken Taken // the step that triggered it; has no Name if no step did
}

// A Player injects a schedule into a cluster. All calls to it and from it run on the cluster's event loop, one at a time.
type Player struct {
	t      Target
	active []*activeFault // in the order of the schedule, each until its window is reported
	done   func(i int, w Window)
	closed bool
	cued   *cuePlayer // nil unless the schedule has cues

	start   time.Duration // of the fault phase
	changed time.Duration // when a fault last started or ended
	thinned bool          // see [Schedule.Thinned]

	delay        time.Duration // of a schedule without cues, because stops have outlasted their planned time
	delayedUntil time.Duration // when delay was last updated

	restUntil time.Duration // no fault starts before this time; see [Fault.UntilServed]

	elections      map[string]election // by group
	packetsAtStart packetCounts        // nil unless the run observes traffic
}

type activeFault struct {
	i      int
	window Window
	fault  Fault // the fault to inject: that of the window, with its targets resolved once its step is taken
	struck bool
	gone   bool // it was healed before its time
	heal   func(context.Context) error
	unmet  string // why it has not been injected, while it waits for an Event

	overdue bool // its planned time is over, but it waits for a process to exit or for a failover

	packets packetCounts // at its injection; nil unless it degrades links, and the run observes traffic
}

// Play schedules the injection and healing of all faults of s. Fault.At is relative to the parameter start. The
// callback done is called once for each fault, with the fault's index in s, when the fault has been healed or could not
// be injected. Errors of the runtime are reported in Strike.Why. A fault that could not be healed stays active until
// [Player.HealAll].
func Play(ctx context.Context, t Target, s Schedule, start time.Duration, done func(i int, w Window)) *Player {
	p := &Player{t: t.holding(), done: done, elections: map[string]election{}, start: start, thinned: s.Thinned()}
	p.packetsAtStart = t.packets()
	if s.Cued() {
		p.playCued(ctx, s, start)
		return p
	}
	for i, f := range s {
		a := p.add(i, f, start)
		t.After(max(0, start+f.At-t.Now()), func() {
			if t.Ground.awaitsEvent(f) {
				p.awaitEvent(ctx, a, start)
				return
			}
			if f.Step != nil && !p.closed {
				p.await(ctx, a, start)
				return
			}
			p.strikeAfterStops(ctx, a, start)
		})
	}
	return p
}

func (p *Player) add(i int, f Fault, start time.Duration) *activeFault {
	a := &activeFault{i: i, fault: f, window: Window{Fault: f, Start: start + f.At, End: start + f.At}, heal: noHeal}
	p.active = append(p.active, a)
	return a
}

// Strike injects an additional fault now. The fault is reported with index i, and lasts for f.For or until
// [Player.Heal] is called.
func (p *Player) Strike(ctx context.Context, i int, f Fault, start time.Duration) {
	p.strike(ctx, p.add(i, f, start), start)
}

// Active reports whether the i-th fault has not been healed yet.
func (p *Player) Active(i int) bool {
	return slices.ContainsFunc(p.active, func(a *activeFault) bool { return a.i == i })
}

// Struck returns the effect of the i-th fault, or the zero Strike if the fault is not active.
func (p *Player) Struck(i int) (s Strike) {
	for _, a := range p.active {
		if a.i == i {
			if s = a.window.Strike; a.fault.Kind == Custom && s.late != nil { // its steps follow one another
				s.late(&s)
			}
		}
	}
	return s
}

// Injected returns the windows of the faults that have been injected and not yet healed, as if they ended now.
func (p *Player) Injected() (windows []Window) {
	for _, a := range p.active {
		if w := a.window; a.struck {
			w.End = max(w.Start, p.t.Now())
			if w.Strike.late != nil && a.fault.Kind != "clock" { // that of a clock fault resets what the cluster has seen
				w.Strike.late(&w.Strike)
			}
			windows = append(windows, w)
		}
	}
	return windows
}

// Heal heals the i-th fault early. It does nothing if the fault is not active.
func (p *Player) Heal(ctx context.Context, i int) error {
	for _, a := range p.active {
		if a.i != i {
			continue
		}
		if !a.struck { // it is still waiting, for example for a node to have its role
			a.struck = true
			a.window.Start, a.window.Strike.Why = p.t.Now(), "it was healed before it could strike"
		}
		err := p.heal(ctx, a)
		if err == nil {
			a.gone = true
			p.report(a)
		}
		return err
	}
	return nil
}

// HealInjected heals the faults that have been injected. Later faults still start at their times.
func (p *Player) HealInjected(ctx context.Context) (err error) {
	for _, a := range slices.Clone(p.active) {
		if a.struck {
			err = errors.Join(err, p.Heal(ctx, a.i))
		}
	}
	return err
}

// waitStep is the polling interval of a fault that waits for some node to have the targeted role.
const waitStep = time.Millisecond

func (p *Player) strike(ctx context.Context, a *activeFault, start time.Duration) {
	if p.over() || a.gone {
		return
	}
	f := a.fault
	a.window.Origin = start + f.At
	if _, nobody := p.t.aim(f); nobody != "" && p.t.Now() < start+f.At+min(f.Wait, f.For) {
		p.t.After(waitStep, func() { p.strike(ctx, a, start) })
		return
	}
	if p.inject(ctx, a) {
		p.t.After(max(0, start+f.At+f.For-p.t.Now()), func() { p.finish(ctx, a) })
	} else {
		p.finish(ctx, a)
	}
}

// inject injects a fault, and reports whether it must stay active, if only to keep down a node that is down already.
func (p *Player) inject(ctx context.Context, a *activeFault) (lasts bool) {
	f, w := p.aimAtTraffic(a), &a.window
	if a.fault.SeeksTraffic {
		a.fault, w.Fault = f, f
	}
	a.struck = true
	w.Start = p.t.Now()
	p.changed = w.Start
	k, ok := Find(f.Kind)
	switch {
	case p.t.Omits != nil && p.t.Omits(a.i):
		w.Strike.Why = "it was left out"
	case !ok:
		w.Strike.Why = fmt.Sprintf("%q is no fault", f.Kind)
	case k.refuses(p.t.Cluster, f) != "":
		w.Strike.Why = k.refuses(p.t.Cluster, f)
	default:
		t := p.t
		t.end = func() { p.finish(ctx, a) }
		heal, strike, err := k.Inject(ctx, t, f)
		w.Strike, w.Struck = strike, p.t.Now()
		p.t.countTry(f, strike)
		if heal != nil {
			a.heal = heal
		}
		if err != nil {
			w.Strike.Took, w.Strike.Why = false, err.Error()
			return false
		}
		if len(strike.Cuts)+len(strike.Hurts) > 0 && k.Links != nil && strike.late == nil {
			a.packets = p.t.packets()
		}
		p.awaitFailover(a)
		return len(strike.Nodes)+len(strike.Cuts)+len(strike.Hurts) > 0 || strike.late != nil
	}
	return false
}

// finish heals an active fault and reports it. A fault that is permanent or cannot be healed stays active.
func (p *Player) finish(ctx context.Context, a *activeFault) {
	permanent := a.fault.Permanent && a.window.Strike.Took
	if p.over() || a.gone || permanent || p.awaitsExit(ctx, a) {
		return
	}
	if err := p.heal(ctx, a); err == nil {
		p.restAfterFailover(a)
		p.report(a)
	}
}

func (p *Player) heal(ctx context.Context, a *activeFault) error {
	if a.window.Healing == 0 { // it may take more than one attempt
		p.noteIdleLinks(a)
		a.window.Healing = p.t.Now()
	}
	return a.heal(ctx)
}

func (p *Player) report(a *activeFault) {
	for i, b := range p.active {
		if a == b {
			p.active = append(p.active[:i:i], p.active[i+1:]...)
			a.window.End = max(a.window.Start, p.t.Now())
			p.changed = p.t.Now()
			if late := a.window.Strike.late; late != nil {
				late(&a.window.Strike)
			}
			a.window.End += p.aftermath(a)
			p.done(a.i, a.window)
			return
		}
	}
}

// HealAll ends the schedule. It heals and reports the active faults, and reports pending faults as never injected. No fault is
// injected afterwards. HealAll is idempotent. The error covers failures to heal, and failures between an injection and its
// healing.
func (p *Player) HealAll(ctx context.Context) error {
	p.closed = true
	if c, ok := p.t.Cluster.(LateCopies); ok {
		c.DropLateCopies() // recovery is judged without faults
	}
	errs := p.t.held.errs
	p.t.held.errs = nil
	for _, a := range p.active[:len(p.active):len(p.active)] {
		if !a.struck {
			a.window.Start = p.t.Now()
			a.window.Strike.Why = cmp.Or(a.unmet, "the phase ended before it could strike")
		}
		if err := p.heal(ctx, a); err != nil {
			err = fmt.Errorf("healing %s: %w", a.window.Fault, err)
			a.window.Strike.Why = err.Error()
			errs = append(errs, err)
		}
		p.report(a)
	}
	return errors.Join(errs...)
}
