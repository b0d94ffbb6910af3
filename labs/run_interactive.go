package labs

import (
	"context"
	"errors"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Beat is the interval, in cluster time, at which an interactive run calls Options.Hooks.Steer.
const Beat = 100 * time.Millisecond

// A Helm gives interactive control of a run, so that faults can be injected by hand. It is passed to Options.Hooks.Steer once
// per [Beat] of the fault phase, and is valid only during that call. The fault phase lasts until [Helm.End] is called,
// and at most for Options.Time. On the simulator Steer may block, because the clock stands still during the call. The
// injected faults become the run's schedule, so the run can be replayed like any other.
//
// Options.Hooks.Pause also gets a Helm, in every phase. Outside the fault phase, its faults get nemesis.Fault.Anytime.
type Helm struct {
	e       *engine
	ctx     context.Context // for healing faults, even if the run is interrupted
	ground  nemesis.Ground
	began   time.Duration
	limit   time.Duration // maximum length of the fault phase
	over    bool
	healing bool // a call of Heal is in progress
	thinned int  // how often the clients' rate has been halved
}

// steered schedules a call of Options.Hooks.Steer once per [Beat] from now on. Like the faults of a plan, the calls are
// queued before any later event of the nodes, so that a replay injects each fault at the same point.
func (e *engine) steered(ctx context.Context, until time.Duration) {
	now := e.cluster.Now()
	e.helm = &Helm{e: e, ctx: ctx, ground: e.ground, began: now, limit: until - now}
	if e.o.Real { // such a run may last for hours, so its beats are not scheduled in advance
		e.cluster.After(Beat, e.helm.beat)
		return
	}
	for at := Beat; at < e.helm.limit; at += Beat {
		e.cluster.After(at, func() {
			if !e.helm.over && !e.healing {
				e.o.Hooks.Steer(e.helm)
			}
		})
	}
}

// beat calls Options.Hooks.Steer in a real-time run, and schedules the next call.
func (h *Helm) beat() {
	if h.over || h.e.healing {
		return
	}
	if len(h.e.h.Ops) >= (h.thinned+1)*thinEvery {
		h.thinned++
		for _, c := range h.e.clients {
			c.mean *= 2
		}
	}
	h.e.o.Hooks.Steer(h)
	h.e.cluster.After(Beat, h.beat)
}

// thinEvery is the number of operations after which the clients of an interactive real-time run halve their request
// rate. The halving repeats until the fault phase ends, so the history grows only logarithmically with time.
const thinEvery = 100_000

// left reports whether End has cut the fault phase short and healing has not started yet. h may be nil.
func (h *Helm) left() bool { return h != nil && h.over && !h.e.healing }

// release records the actual length of the fault phase in the run's options, and returns when the phase ended.
func (h *Helm) release() time.Duration {
	now := h.e.cluster.Now()
	h.over = true
	for _, c := range h.e.clients {
		c.mean >>= h.thinned
	}
	h.e.o.Time = now - h.began
	h.e.run.Options.Time, h.e.run.Options.Plan = h.e.o.Time, h.e.run.Schedule
	return now
}

// lasted records the actual duration of fault i in the schedule. h may be nil.
func (h *Helm) lasted(i int, w nemesis.Window) {
	if h == nil {
		return
	}
	f := &h.e.run.Schedule[i]
	least := time.Millisecond
	if h.e.pauses != nil { // a person may heal a fault without running the clock
		least = time.Nanosecond
	}
	f.For = max(least, min(f.For, w.Healing-max(w.Origin, h.began+f.At)))
	if f.Step != nil && w.Origin == 0 && h.healing { // a replay must not inject it when its step comes
		step := *f.Step
		step.Within = time.Nanosecond
		if w.Taken.Name == "" { // the wait can end at the same time
			step.Within = max(step.Within, w.Healing-h.began-f.At)
		}
		f.Step = &step
	}
	if f.Kind == nemesis.Custom { // all of its steps have run, even if it was healed before their time
		for _, a := range h.ground.Services.Faults[f.Form] {
			f.For = max(f.For, a.After+time.Millisecond)
		}
	}
}

// Now returns the time since the fault phase started.
func (h *Helm) Now() time.Duration { return h.e.cluster.Now() - h.began }

// Began returns when the fault phase started, on the clock of the history.
func (h *Helm) Began() time.Duration { return h.began }

// Limit returns the maximum length of the fault phase, or after that phase the latest end of a new fault.
func (h *Helm) Limit() time.Duration { return h.limit }

// Topology returns the topology of the run.
func (h *Helm) Topology() nodes.Topology { return h.e.run.Topology }

// Targets returns the part of the topology that faults can be aimed at.
func (h *Helm) Targets() nodes.Topology { return h.ground.Topology }

// History returns the history so far. An operation in progress has no Return.
func (h *Helm) History() *history.History { return h.e.h }

// Broken returns the node failures, such as panics, that have been recorded so far.
func (h *Helm) Broken() []*nodes.Broken { return h.e.run.Broken }

// Roles returns the roles that faults can be aimed at.
func (h *Helm) Roles() []string { return h.ground.Roles }

// Leads returns the nodes that currently have each role. It omits roles that no node is known to have.
func (h *Helm) Leads() map[string][]nodes.ID {
	who := map[string][]nodes.ID{}
	for _, role := range h.ground.Roles {
		if ids := h.e.resolve(role); len(ids) > 0 {
			who[role] = ids
		}
	}
	return who
}

// Faults returns the faults injected so far, in order, and whether each is still active. In a run with
// a plan, the faults that have yet to start are included, and count as active from the start of the fault phase.
func (h *Helm) Faults() (all nemesis.Schedule, active []bool) {
	for i, f := range slices.Concat(h.e.run.Schedule, h.e.overtime.planned) {
		all, active = append(all, f), append(active, h.e.injector != nil && h.e.injector.player.Active(i))
	}
	return all, active
}

// Struck returns the effect of the fault at index i of [Helm.Faults], if that fault is active.
func (h *Helm) Struck(i int) nemesis.Strike {
	if h.e.injector == nil {
		return nemesis.Strike{}
	}
	return h.e.injector.player.Struck(i)
}

// takeControl makes the actions of a pause a part of the run.
func (h *Helm) takeControl() {
	h.e.helm = h
	h.e.startFaults(h.ctx, h.began)
}

// ManualOps returns the indexes in the history of the requests that a person has sent; see nemesis.ManualRequest.
func (h *Helm) ManualOps() []int { return h.e.manualOps }

// Strike injects a fault now. The fault lasts for f.For or, if that is 0, until it is healed. The error is a sentence that says
// why the fault cannot be injected.
func (h *Helm) Strike(f nemesis.Fault) error {
	if f.Step != nil {
		return errors.New("a manual fault is injected immediately, so it cannot wait for a step or an event")
	}
	h.takeControl()
	f.At = h.Now()
	f.Anytime = h.e.phase != history.Safety || h.e.healing
	if f.For <= 0 {
		f.For = h.limit - f.At
	}
	g := h.ground
	all := append(slices.Clone(h.e.run.Schedule), nemesis.Schedule{f}.Linked(g)...)
	f = all[len(all)-1]
	if err := all.Validate(g, h.limit); err != nil {
		if why := errors.Unwrap(err); why != nil { // the inner error does not repeat the fault
			return why
		}
		return err
	}
	if why := f.Refused(h.e.cluster, g); why != "" {
		return errors.New(f.Kind + ": " + why)
	}
	if _, why := supportedFaults(all[len(all)-1:], h.e.cluster); len(why) > 0 {
		return errors.New(why[0])
	}
	h.e.run.Schedule, h.e.run.Struck = all, append(h.e.run.Struck, nil)
	i := len(all) - 1
	h.e.strike(h.ctx, i, h.began)
	windows := h.e.injector.windows
	if h.e.injector.player.Active(i) || windows[len(windows)-1].Took {
		return nil
	}
	// The fault has already ended without any effect, so remove it from the record of the run.
	h.e.run.Schedule, h.e.run.Struck, h.e.injector.windows = all[:i], h.e.run.Struck[:i], windows[:len(windows)-1]
	delete(h.e.injector.missed, i)
	return errors.New(verdict.FaultName(f.Kind, f.Form) + " had no effect: " + windows[len(windows)-1].Why)
}

// Draw generates a fault with a random target, as --nemesis does. Examples of spec are "kill" and "slow:region:delay=200ms".
func (h *Helm) Draw(spec string) (nemesis.Fault, error) {
	k, form, err := h.ground.Parse(spec)
	if err != nil {
		return nemesis.Fault{}, err
	}
	r := generator(h.e.o.Seed+uint64(len(h.e.run.Schedule)), "by hand")
	if policyOf(h.ground).Sequential {
		return nemesis.DrawOne(r, h.ground, spec, h.e.cluster)
	}
	f := k.Draw(r, h.ground, form)
	if f.Kind == "" {
		return f, errors.New(spec + ": this cluster has no suitable target for the fault")
	}
	return f, nil
}

// Heal ends the fault at index i of Faults, if it is active.
func (h *Helm) Heal(i int) error {
	h.takeControl()
	h.healing = true
	defer func() { h.healing = false }()
	return h.e.injector.player.Heal(h.ctx, i)
}

// End ends the fault phase. Active faults are healed, and the run continues with its remaining phases.
func (h *Helm) End() error {
	if h.e.phase == history.WarmUp {
		return errors.New("the fault phase has not started")
	}
	h.takeControl()
	var errs []error
	for i := range h.e.run.Schedule {
		errs = append(errs, h.Heal(i))
	}
	h.over = true
	err := errors.Join(errs...)
	if err == nil && h.e.pauses != nil && !h.e.cued && !h.e.healing { // cues count from the earlier faults
		h.e.dropMissed()
	}
	return err
}
