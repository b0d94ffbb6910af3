package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

const drawn = 10 // the number of different drills per region that the nemesis can pick

// operations lists the admin operations: those that every Raft group has, and the control plane's own.
var operations = append(labs.Administered(groups),
	labs.Operation{
		Kind: "ops", Name: "drain", About: "a machine is emptied for maintenance, and later used again", Takes: 5 * time.Second,
		Aims: machines(func(l *layout, region string, i int) []nodes.ID { return l.Machines[region][i : i+1] }), Ask: controllers,
		Do:   func(a nemesis.Aim) any { return p.Drain{Machine: a.Nodes[0]} },
		Undo: func(a nemesis.Aim) any { return p.Drain{Machine: a.Nodes[0], Off: true} },
	}, labs.Operation{
		Kind: "ops", Name: "wear",
		About: "one machine in each of two regions has rising memory errors for 8 s, and is then down for 3 s",
		Takes: 12 * time.Second,
		Aims: machines(func(l *layout, region string, i int) []nodes.ID {
			next := l.Regions[(strings.Index("ABC", region)+1)%len(l.Regions)]
			return []nodes.ID{l.Machines[region][i], l.Machines[next][(i+1)%len(l.Machines[next])]}
		}),
		Ask: func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
		Do:  func(a nemesis.Aim) any { return p.Wear{Machines: a.Nodes} },
	}, labs.Operation{
		Kind: "ops", Name: "replace",
		About: "an administrator drains a machine with failing memory, and later returns it to service",
		Takes: 15 * time.Second,
		Aims:  machines(func(l *layout, region string, i int) []nodes.ID { return l.Machines[region][i : i+1] }),
		Ask:   func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
		Do:    func(a nemesis.Aim) any { return p.Wear{Machines: a.Nodes, Drain: true} },
		Undo:  func(a nemesis.Aim) any { return p.Drain{Machine: a.Nodes[0], Off: true} },
	}, labs.Operation{
		Kind: "ops", Name: "drill",
		About: "a replica is stopped and restarted, to test that its service tolerates the loss",
		Takes: 3 * time.Second,
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, region := range t.Regions() {
				for i := range drawn {
					all = append(all, nemesis.Aim{Group: fmt.Sprint(region, "/s", i%2+1, " ", i+1)})
				}
			}
			return all
		},
		Ask: controllers,
		Do: func(a nemesis.Aim) any {
			service, id, _ := strings.Cut(a.Group, " ")
			return p.Drill{Service: service, ID: id}
		},
	},
	turned("mute", "the telemetry of a region is lost"),
	turned("freeze", "the automation of a region is stopped"),
	turned("shadow", "a second autoscaling policy runs in a region in dry-run mode"),
)

// machines returns an Operation.Aims function that yields one target for each machine. The callback argument returns
// the target's nodes for the machine with index i in a region.
func machines(at func(l *layout, region string, i int) []nodes.ID) func(nodes.Topology) []nemesis.Aim {
	return func(t nodes.Topology) (all []nemesis.Aim) {
		l := layoutOf(t)
		for _, region := range l.Regions {
			for i := range l.Machines[region] {
				all = append(all, nemesis.Aim{Group: region, Nodes: at(l, region, i)})
			}
		}
		return all
	}
}

// turned returns an admin operation that turns a region's mode on when the fault starts, and off when the fault ends.
// The first argument names the mode, such as "freeze". The second argument is the operation's description.
func turned(what, about string) labs.Operation {
	return labs.Operation{
		Kind: "ops", Name: what, About: about, Ask: controllers,
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, region := range t.Regions() {
				all = append(all, nemesis.Aim{Group: region})
			}
			return all
		},
		Do:   func(a nemesis.Aim) any { return p.Switch{Region: a.Group, What: what, On: true} },
		Undo: func(a nemesis.Aim) any { return p.Switch{Region: a.Group, What: what} },
	}
}

func controllers(t nodes.Topology, a nemesis.Aim) []nodes.ID {
	return layoutOf(t).Controllers[a.Group[:1]]
}

// unlessHeldBack relaxes g, the guarantee that admin operations complete. A drain or a replica restart drill is exempt
// if the limits on repairs may have blocked it: see heldBack. The downtime of a machine after a simulated memory
// failure counts as another fault.
func unlessHeldBack(g labs.Guarantee, known *labs.Facts[*facts]) labs.Guarantee {
	completes := g.Checker
	g.Statement += " Machine drains and replica restart drills may wait while their region has automation frozen, " +
		"lacks telemetry or repairs another machine."
	g.Checker = checker.Func(func(h *history.History) history.Result {
		due := withWear(h)
		due.Windows = slices.DeleteFunc(due.Windows, known.In(h).heldBack)
		return completes.Check(due)
	})
	return g
}

// heldBack reports whether the limits on repairs may have blocked w, an unfinished drain or replica restart drill. That
// is the case if, during w, the region had automation frozen, lacked telemetry, or finished the repair of another
// machine. The window of a drill does not name its region, so all regions are considered for a drill.
func (f *facts) heldBack(w history.Window) bool {
	if w.Took || w.Form != "drain" && w.Form != "drill" {
		return false
	}
	concerns := func(region string) bool { return len(w.Nodes) == 0 || labs.RegionOf(w.Nodes[0]) == region }
	suspends := func(on history.Window) bool {
		return on.Form != "shadow" && concerns(on.Nodes[0]) && on.Start < w.End && w.Start < on.End
	}
	occupies := func(e entry) bool {
		b, ok := e.event.(p.Repaired)
		during := w.Start < e.at && e.at < w.End
		return ok && during && concerns(b.Region) && !slices.Contains(w.Nodes, string(b.Repair.Machine))
	}
	return slices.ContainsFunc(f.turned, suspends) || slices.ContainsFunc(f.log, occupies)
}
