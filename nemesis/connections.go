package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"faultlab/internal/gateway"
	"faultlab/nodes"
)

// This file has the code that the faults on TCP connections share.

// lacksTCP is used as Kind.Lacks.
func lacksTCP(g Ground) string {
	if g.Stdio {
		return "these nodes have no TCP connections: use a compose file with --on sim"
	}
	return ""
}

// sparedPeers returns the services whose connections to the targets a kind of fault leaves alone.
func (g Ground) sparedPeers(kind string, targets []nodes.ID) []nodes.ID {
	exempt := only(g.services().Exempt[kind], func(id nodes.ID) bool { return !slices.Contains(targets, id) })
	return slices.Concat(g.services().Spared, exempt)
}

// A trafficFault starts a fault at one node. heal returns the number of requests or connections that the fault has hit.
type trafficFault func(id nodes.ID, spared ...nodes.ID) (heal func() int, err error)

// hitTraffic starts a fault at each target of f. If it hits nothing, it has no effect, and whyNone gives the reason.
func (t Target) hitTraffic(f Fault, noun string, start trafficFault, whyNone func(*Strike) string) (func(context.Context) error, Strike, error) {
	ids, why := t.aim(f)
	var started, missed []nodes.ID
	var heals []func() int // by index in started
	var errs []error
	for _, id := range ids {
		heal, err := start(id, t.Ground.sparedPeers(f.Kind, ids)...)
		errs = append(errs, err)
		if err == nil {
			started = append(started, id)
			heals = append(heals, heal)
		}
	}
	hits := -1 // until the fault is healed
	late := func(w *Strike) {
		if hits > 0 {
			w.Why, w.Missed = fmt.Sprintf("%s hit: %d", noun, hits), missed
			if len(missed) > 0 {
				w.Why += gateway.NoneHitAt + join(missed)
			}
		} else if hits == 0 && w.Took {
			w.Took, w.Why = false, whyNone(w)
		}
	}
	return func(context.Context) error {
		hits, missed = 0, nil
		for i, heal := range heals {
			n := heal()
			hits += n
			if n == 0 {
				missed = append(missed, started[i])
			}
		}
		return nil
	}, Strike{Nodes: ids, Took: len(ids) > 0, Why: why, late: late}, errors.Join(errs...)
}
