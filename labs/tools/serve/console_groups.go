package serve

import (
	"math/rand/v2"

	"faultlab/labs"
	"faultlab/labs/internal/groups"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// groups returns the state of the design's Raft groups, or nil if it has none. active says which faults are in effect.
func (c *Console) groups(helm *labs.Helm, faults nemesis.Schedule, active []bool) []groups.Row {
	if c.o.Lab.Ground == nil || c.o.Lab.Traits(c.o.Run).UserCode() {
		return nil
	}
	if c.tracker == nil || !c.hand.Place.Real { // a playground may have gone back in time
		c.tracker = groups.NewTracker(c.o.Lab.Ground(helm.Topology()), c.describer(helm.Topology()))
	}
	c.tracker.Observe(helm.History().Events)
	f := groups.Faults{
		Down: map[nodes.ID]bool{}, Paused: map[nodes.ID]bool{}, DiskFails: map[nodes.ID]bool{},
		Cut: map[nodes.Link]bool{},
	}
	for _, id := range c.crashed {
		f.Down[id] = true
	}
	for i, fault := range faults {
		if !active[i] {
			continue
		}
		struck := helm.Struck(i)
		for _, id := range struck.Down {
			switch {
			case fault.Kind == "membership": // the node keeps running, and events report the new voters
			case fault.Kind == "pause":
				f.Paused[id] = true
			case fault.Damage != nil && !fault.Damage.Form.Stored():
				f.DiskFails[id] = true
			default:
				f.Down[id] = true
			}
		}
		for _, link := range struck.Cuts {
			f.Cut[link] = true
		}
	}
	return c.tracker.Rows(f)
}

// describer returns a workload that only describes the design's data, or nil if the design has no workload.
func (c *Console) describer(t nodes.Topology) labs.Workload {
	create := c.o.Lab.Workload
	if create == nil {
		create = c.o.IdleWorkload
	}
	if create == nil {
		return nil
	}
	return create(t, rand.New(rand.NewPCG(1, 1)))
}
