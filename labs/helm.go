package labs

import (
	"context"
	"errors"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Beat is how often a run that is steered asks for orders, in the time of its cluster.
const Beat = 100 * time.Millisecond

// A Helm steers a run while it is under way: with it faults are done by hand. Options.Steer is called with it at each Beat
// of the phase with faults, which lasts until End, and for Options.Time at most; it may take its time on the simulator,
// whose clock then stands still. What was done is the run's schedule, so that the run can be done again like any other. A
// Helm is of use only in that call.
type Helm struct {
	e       *engine
	ctx     context.Context // to undo what was done, even when the run is interrupted
	strikes *strikes
	ground  nemesis.Ground
	began   time.Duration
	limit   time.Duration // length of the phase at most
	over    bool
	thinned int // how often the clients' rate has been halved
}

// steered calls Steer at each beat from now on. The calls stand in the cluster's queue before all that nodes will do, as
// the faults of a plan do, so that these strike at the same points when the run is done again.
func (e *engine) steered(ctx context.Context, s *strikes, until time.Duration) {
	now := e.cluster.Now()
	e.helm = &Helm{e: e, ctx: ctx, strikes: s, ground: e.ground, began: now, limit: until - now}
	if e.o.Real { // such a run may last for hours, so its beats are not scheduled in advance
		e.cluster.After(Beat, e.helm.beat)
		return
	}
	for at := Beat; at < e.helm.limit; at += Beat {
		e.cluster.After(at, func() {
			if !e.helm.over && !e.healing {
				e.o.Steer(e.helm)
			}
		})
	}
}

// beat calls Steer in a run on real time, and schedules the next call.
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
	h.e.o.Steer(h)
	h.e.cluster.After(Beat, h.beat)
}

// thinEvery is the number of operations after which the clients of a steered run on real time halve their rate, until
// the fault phase ends. The history then grows only with the logarithm of the time.
const thinEvery = 100_000

// left says that the phase with faults is over before its time.
func (h *Helm) left() bool { return h != nil && h.over && !h.e.healing }

// release makes the run one whose phase with faults had the length that it came to, and returns when it ended.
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

// lasted gives a fault of the schedule the time that it came to last.
func (h *Helm) lasted(i int, w nemesis.Window) {
	if h == nil {
		return
	}
	f := &h.e.run.Schedule[i]
	f.For = max(time.Millisecond, min(f.For, w.Healing-h.began-f.At))
	if f.Kind == nemesis.Custom { // all of its steps have run, even if it was healed before their time
		for _, a := range h.ground.Services.Faults[f.Form] {
			f.For = max(f.For, a.After+time.Millisecond)
		}
	}
}

// Now is how long the phase with faults has lasted.
func (h *Helm) Now() time.Duration { return h.e.cluster.Now() - h.began }

// Began is when it did, in the time of the history.
func (h *Helm) Began() time.Duration { return h.began }

// Limit is how long it may last.
func (h *Helm) Limit() time.Duration { return h.limit }

// Topology is what the run stands on.
func (h *Helm) Topology() nodes.Topology { return h.e.run.Topology }

// Targets returns the part of the topology that faults can be aimed at.
func (h *Helm) Targets() nodes.Topology { return h.ground.Topology }

// History is what was recorded so far. An operation that is under way has no Return.
func (h *Helm) History() *history.History { return h.e.h }

// Broken are the nodes that broke so far.
func (h *Helm) Broken() []*nodes.Broken { return h.e.run.Broken }

// Roles are those of the lab that somebody can have.
func (h *Helm) Roles() []string { return h.ground.Roles }

// Leads says who has each role of the lab now, as far as it is known.
func (h *Helm) Leads() map[string][]nodes.ID {
	who := map[string][]nodes.ID{}
	for _, role := range h.ground.Roles {
		if ids := h.e.resolve(role); len(ids) > 0 {
			who[role] = ids
		}
	}
	return who
}

// Faults are those that were done, in the order of time; active says which of them last.
func (h *Helm) Faults() (all nemesis.Schedule, active []bool) {
	for i, f := range h.e.run.Schedule {
		all, active = append(all, f), append(active, h.strikes.player.Active(i))
	}
	return all, active
}

// Struck is what the fault that stands at that place of Faults does, if it is active.
func (h *Helm) Struck(i int) nemesis.Strike { return h.strikes.player.Struck(i) }

// Strike does a fault now, for its For or, if that is 0, until it is healed. The error is a sentence that says why it cannot
// be done.
func (h *Helm) Strike(f nemesis.Fault) error {
	if f.Step != nil {
		return errors.New("a fault by hand is injected at once, so it waits for no step or event")
	}
	f.At = h.Now()
	if f.For <= 0 {
		f.For = h.limit - f.At
	}
	g := h.ground
	all := append(slices.Clone(h.e.run.Schedule), nemesis.Schedule{f}.Linked(g)...)
	f = all[len(all)-1]
	if err := all.Validate(g, h.limit); err != nil {
		if why := errors.Unwrap(err); why != nil { // which does not say again what was asked for
			return why
		}
		return err
	}
	if why := f.Refused(h.e.cluster, g); why != "" {
		return errors.New(f.Kind + ": " + why)
	}
	if _, why := doable(all[len(all)-1:], h.e.cluster); len(why) > 0 {
		return errors.New(why[0])
	}
	h.e.run.Schedule, h.e.run.Struck = all, append(h.e.run.Struck, nil)
	i := len(all) - 1
	h.strikes.player.Strike(h.ctx, i, f, h.began)
	windows := h.strikes.windows
	if h.strikes.player.Active(i) || windows[len(windows)-1].Took {
		return nil
	}
	// The fault is over and had no effect, so the run forgets it.
	h.e.run.Schedule, h.e.run.Struck, h.strikes.windows = all[:i], h.e.run.Struck[:i], windows[:len(windows)-1]
	return errors.New(faultName(f.Kind, f.Form) + " had no effect: " + windows[len(windows)-1].Why)
}

// Draw draws what a fault is aimed at by chance, as --nemesis does: spec is "kill", "slow:region:delay=200ms".
func (h *Helm) Draw(spec string) (nemesis.Fault, error) {
	k, form, err := h.ground.Parse(spec)
	if err != nil {
		return nemesis.Fault{}, err
	}
	r := generator(h.e.o.Seed+uint64(len(h.e.run.Schedule)), "by hand")
	if h.ground.Services != nil {
		return nemesis.DrawOne(r, h.ground, spec, h.e.cluster)
	}
	f := k.Draw(r, h.ground, form)
	if f.Kind == "" {
		return f, errors.New(spec + ": here is nothing that it could be done to")
	}
	return f, nil
}

// Heal ends the fault that stands at that place of Faults, if it is active.
func (h *Helm) Heal(i int) error { return h.strikes.player.Heal(h.ctx, i) }

// End ends the phase with faults: what is active is healed, and the run goes on to its end as any other does.
func (h *Helm) End() error {
	var errs []error
	for i := range h.e.run.Schedule {
		errs = append(errs, h.Heal(i))
	}
	h.over = true
	return errors.Join(errs...)
}
