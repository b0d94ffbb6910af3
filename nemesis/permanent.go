package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"faultlab/nodes"
)

// This file injects the faults with [Fault.Permanent].

// A lossObserver is a [Clients] whose operator reacts to the permanent loss of nodes.
type lossObserver interface{ Lost(ids []nodes.ID) }

// lose is like [takeDown] for a permanent fault. Killed nodes never boot, and wiped nodes boot after f.For.
func lose(ctx context.Context, t Target, f Fault, strike func([]nodes.ID) error) (func(context.Context) error, Strike, error) {
	t = t.holding()
	boot, w, err := takeDown(ctx, t, f, strike)
	if err != nil || !w.Took {
		return boot, w, err
	}
	w.Permanent = w.Nodes
	if observer, ok := t.Clients.(lossObserver); ok {
		observer.Lost(w.Nodes)
	}
	if f.Is("wipe") {
		t.After(f.For, func() { t.held.errs = append(t.held.errs, boot(ctx)) })
	}
	return noHeal, w, nil
}

// checkPermanent returns an error if f.Permanent is invalid.
func (g Ground) checkPermanent(f Fault) error {
	switch {
	case !f.Permanent:
		return nil
	case !f.Is("kill") && !f.Is("wipe"), f.Anytime, len(f.Until)+len(f.Set) > 0:
		return errors.New(`only kill and wipe take "permanent", and not with "anytime", "until" or "set"`)
	case len(g.MessageTypes) == 0:
		return errors.New(`"permanent" needs the built-in nodes of a design`)
	case f.Is("wipe") && f.For < replacedWithin:
		return fmt.Errorf("a permanent wipe must last %s or more, so that an operator can react", replacedWithin)
	}
	return nil
}

// losesRegion reports whether f is the permanent loss of one of several regions. The groups within that region stay
// unavailable, but the other regions keep them from starting again without their data.
func (g Ground) losesRegion(f Fault) bool {
	regions := g.Topology.Regions()
	isTarget := func(region string) bool { return slices.Equal(g.union(f.Nodes, nil), g.Topology.In(region)) }
	return f.Permanent && len(regions) > 1 && slices.ContainsFunc(regions, isTarget)
}
