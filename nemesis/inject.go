package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the injection code that the kinds of fault share. Faults may overlap on a node, and healing one must
// not undo another. So the faults that keep a node down or paused are counted, and the node is booted or resumed when
// the last of them is healed.

// holds is the state shared by the faults of one [Schedule], such as how many faults keep each node down or paused.
type holds struct {
	down   map[nodes.ID]int
	paused map[nodes.ID]int
	skews  map[nodes.ID][]*skew
	calls  []*Call // of all user-defined faults
	errs   []error // errors between the injection and the healing of a fault; HealAll returns them
}

// A skew is the effect of one fault on one clock. The skews of a clock add up.
type skew struct {
	offset   time.Duration
	driftPPM int
}

func (t Target) holding() Target {
	if t.held == nil {
		t.held = &holds{down: map[nodes.ID]int{}, paused: map[nodes.ID]int{}, skews: map[nodes.ID][]*skew{}}
	}
	return t
}

// aim returns the targets of f: f.Nodes, or the nodes that currently have f.Role. If no node has the role, the result
// why explains that.
func (t Target) aim(f Fault) (ids []nodes.ID, why string) {
	if len(f.Nodes) > 0 || f.Role == "" {
		return f.Nodes, ""
	}
	aim, err := t.Ground.target(f.Role)
	if f.Kind == Custom { // Target.cast picks a follower once the leader is known
		aim = target{word: Leader, role: Leader}
	} else if err != nil { // Target.Ground is optional
		aim = target{word: f.Role, role: f.Role}
	}
	if t.Resolve != nil && aim.role != "" {
		ids = t.Resolve(aim.role)
	}
	if aim.word != aim.role {
		ids = aim.resolve(f.generator(), t.Ground, ids)
	}
	if len(ids) == 0 && aim.role == Leader {
		return nil, "no node reported that it was the leader"
	}
	if len(ids) == 0 {
		return nil, "nobody was " + f.Role + " when it struck"
	}
	return slices.Clone(ids), ""
}

// noHeal is the heal function of a fault that had no effect.
func noHeal(context.Context) error { return nil }

// takeDown takes the targets of f down by calling strike. Healing boots those that no other fault keeps down, and pauses them again
// if a pause is still active. The fault counts as effective even on a node that is already down, because that node stays down
// longer.
func takeDown(ctx context.Context, t Target, f Fault, strike func(ids []nodes.ID) error) (func(context.Context) error, Strike, error) {
	t = t.holding()
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	w := Strike{Nodes: ids, Down: ids, Took: len(ids) > 0}
	ran := false
	for _, id := range ids {
		ran = ran || t.held.down[id] == 0
		t.held.down[id]++
	}
	if !ran {
		w.Why = join(ids) + ": down already"
	}
	err := strike(ids)
	released := false
	heal := func(ctx context.Context) error {
		if !released {
			for _, id := range ids {
				t.held.down[id]--
			}
		}
		released = true
		return t.boot(ctx, only(ids, func(id nodes.ID) bool { return t.held.down[id] == 0 }))
	}
	return heal, w, err
}

// forEach calls do for one node after another, until it returns an error.
func forEach(ctx context.Context, ids []nodes.ID, do func(context.Context, nodes.ID) error) error {
	for _, id := range ids {
		if err := do(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// kill kills the nodes, concurrently if the runtime supports that.
func (t Target) kill(ctx context.Context, ids []nodes.ID) error {
	if c, ok := t.Cluster.(Together); ok {
		return c.KillAll(ctx, ids)
	}
	return forEach(ctx, ids, t.Cluster.(Processes).Kill)
}

// boot boots the nodes, concurrently if the runtime supports that, and pauses again those with an active pause.
func (t Target) boot(ctx context.Context, ids []nodes.ID) error {
	c, able := t.Cluster.(Together)
	var errs []error
	if able && len(ids) > 0 {
		errs = append(errs, c.BootAll(ctx, ids))
	}
	for _, id := range ids {
		if !able {
			errs = append(errs, t.Cluster.(Processes).Boot(ctx, id))
		}
		t.refreeze(ctx, id)
	}
	return errors.Join(errs...)
}

// refreeze pauses a node that boots while a pause is active, because a crash ends a pause. It schedules the pause after the
// boot, which a runtime may run as a separate event.
func (t Target) refreeze(ctx context.Context, id nodes.ID) {
	if t.held.paused[id] == 0 {
		return
	}
	t.After(0, func() {
		if t.held.paused[id] > 0 && t.held.down[id] == 0 {
			if err := t.Cluster.(Pauses).Pause(ctx, id); err != nil {
				t.held.errs = append(t.held.errs, err)
			}
		}
	})
}

// freeze pauses the targets of f that are not down. Healing resumes those that no other fault keeps paused.
func freeze(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	t = t.holding()
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	up := only(ids, func(id nodes.ID) bool { return t.held.down[id] == 0 })
	w := Strike{Nodes: ids, Down: up, Took: len(up) > 0}
	var errs []error
	ran := false
	for _, id := range up {
		ran = ran || t.held.paused[id] == 0
		t.held.paused[id]++
		errs = append(errs, t.Cluster.(Pauses).Pause(ctx, id))
	}
	if !ran {
		w.Why = join(ids) + ": down or paused already"
	}
	released := false
	heal := func(ctx context.Context) error {
		var errs []error
		for _, id := range up {
			if !released {
				t.held.paused[id]--
			}
			if t.held.paused[id] == 0 {
				errs = append(errs, t.Cluster.(Pauses).Resume(ctx, id))
			}
		}
		released = true
		return errors.Join(errs...)
	}
	return heal, w, errors.Join(errs...)
}

// degrade degrades the links of f, intermittently if f.Every is set. If f has a Role, it degrades only the links between the
// nodes that have the role now and the other nodes.
func degrade(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	links, quality := f.Links, nodes.Quality{Cut: true}
	if f.Quality != nil {
		quality = *f.Quality
	}
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	if f.Role != "" {
		links = only(links, func(l nodes.Link) bool { return slices.Contains(ids, l.From) != slices.Contains(ids, l.To) })
	}
	if len(f.Types) > 0 {
		return degradeTypes(ctx, t, f, ids, links)
	}
	w := Strike{Nodes: ids, Took: len(links) > 0}
	switch {
	case !w.Took:
		w.Why = "it has no links to harm"
		return noHeal, w, nil
	case quality.Cut:
		w.Cuts = links
	default:
		w.Hurts = links
	}
	heal, err := toggleLinks(ctx, t, f.Every, func(ctx context.Context) (func(context.Context) error, error) {
		return t.Cluster.(Links).Degrade(ctx, links, quality)
	})
	return heal, w, err
}

// toggleLinks is like [toggle] for a function that degrades links, and returns the function that heals them.
func toggleLinks(ctx context.Context, t Target, every time.Duration,
	inject func(context.Context) (func(context.Context) error, error)) (func(context.Context) error, error) {
	undo := noHeal
	on := func(ctx context.Context) error {
		heal, err := inject(ctx)
		if err == nil {
			undo = heal
		}
		return err
	}
	off := func(ctx context.Context) error { return undo(ctx) }
	return toggle(ctx, t, every, on, off)
}

// toggle calls the functions on and off alternately, at intervals of every/2. If the parameter every is zero, it only
// calls on, once. The returned heal function stops the alternation and calls off. Each call of the heal function
// returns the errors that occurred in the meantime.
func toggle(ctx context.Context, t Target, every time.Duration, on, off func(context.Context) error) (func(context.Context) error, error) {
	var errs []error
	stopped := false
	var turn func(isOn bool)
	turn = func(isOn bool) {
		t.After(every/2, func() {
			switch {
			case stopped:
				return
			case isOn:
				errs = append(errs, off(ctx))
			default:
				errs = append(errs, on(ctx))
			}
			turn(!isOn)
		})
	}
	err := on(ctx)
	if every > 0 && err == nil {
		turn(true)
	}
	return func(ctx context.Context) error {
		stopped = true
		return errors.Join(append(errs[:len(errs):len(errs)], off(ctx))...)
	}, err
}

// skewed skews the clocks of the targets of f.
func skewed(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	t = t.holding()
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	mine := &skew{}
	for _, id := range ids {
		t.held.skews[id] = append(t.held.skews[id], mine)
	}
	set := func(s skew) func(context.Context) error {
		return func(ctx context.Context) error {
			*mine = s
			var errs []error
			for _, id := range ids {
				var sum skew
				for _, s := range t.held.skews[id] {
					sum.offset += s.offset
					sum.driftPPM += s.driftPPM
				}
				errs = append(errs, t.Cluster.(Clocks).Skew(ctx, id, sum.offset, sum.driftPPM))
			}
			return errors.Join(errs...)
		}
	}
	heal, err := toggle(ctx, t, f.Every, set(skew{f.Offset, f.DriftPPM}), set(skew{}))
	w := Strike{Nodes: ids, Took: len(ids) > 0}
	if c, verifies := t.Cluster.(skewVerifier); verifies && err == nil {
		w.late = func(w *Strike) {
			if w.Took = len(only(ids, c.SkewSeen)) > 0; !w.Took {
				w.Why = "no program in " + join(ids) + " read the skewed clock"
			}
		}
	}
	return heal, w, err
}
