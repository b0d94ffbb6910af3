package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file protects the rebuild after a wipe or a corruption in a compose file without quorums.

// RushesRebuild reports whether s destroys synced data, and may hit a second service before a service has had 10 s to
// rebuild that data. A correct system may then lose committed data. It assumes that the events of cues occur at once.
//
// The result is false if g has quorums, to which [Schedule.Excess] applies, or if g.Beyond is set.
func (s Schedule) RushesRebuild(g Ground) bool {
	destroys := func(f Fault) bool { return f.takes() == Promises }
	if g.Beyond || !slices.ContainsFunc(s, destroys) || len(g.quorums()) > 0 || len(g.Topology.Members) < 2 {
		return false
	}
	if s.Cued() {
		s = s.hurried()
	}
	for i, lost := range s {
		if !destroys(lost) {
			continue
		}
		if len(lost.Nodes) > 1 {
			return true
		}
		for j, f := range s {
			during := f.At < lost.end()+replacedWithin && lost.At < f.end()
			if j == i || !during || !f.hindersRebuild() {
				continue
			}
			known := lost.hasFixedTarget() && s.assumption(i) == s.assumption(j)
			if !known || len(lost.Nodes) == 0 || !f.hitsOnly(lost.Nodes[0]) {
				return true
			}
		}
	}
	return false
}

// rushesAfterCorruption is the rule for generated schedules. It allows any wipes, because a list of faults may have wipe:all.
func (s Schedule) rushesAfterCorruption(g Ground) bool {
	corrupts := func(f Fault) bool { return f.Damage != nil && f.Damage.Form.Stored() }
	return slices.ContainsFunc(s, corrupts) && s.RushesRebuild(g)
}

// hindersRebuild reports whether f takes services down or cuts their links. A lossless outage of all does not count.
func (f Fault) hindersRebuild() bool {
	cutsRole := f.Role != "" && (f.Kind == partition.Name || f.Kind == clog.Name) // its links are not known yet
	return (f.takesNodesDown() || f.cuts() || cutsRole) && !f.losslessOutage()
}

// hasFixedTarget reports whether f names its nodes or links, and does not leave them to a role or a step.
func (f Fault) hasFixedTarget() bool {
	return f.Role == "" && !f.targetFromStep() && len(f.Nodes)+len(f.Links) > 0
}

// hitsOnly reports whether f leaves all services but one running and connected to each other.
func (f Fault) hitsOnly(id nodes.ID) bool {
	switch {
	case !f.hasFixedTarget():
		return false
	case f.takesNodesDown():
		return slices.Equal(f.Nodes, []nodes.ID{id})
	}
	return !slices.ContainsFunc(f.Links, func(l nodes.Link) bool {
		return l.From != id && l.To != id && l.From != nodes.Clients && l.To != nodes.Clients
	})
}

// assumption returns the index of the fault whose [Fault.Assume] applies to fault i, or -1 if there is none. Under
// different assumptions, one name may stand for different nodes.
func (s Schedule) assumption(i int) int {
	if s[i].Assume == "" {
		return -1
	}
	for i >= 0 && (s[i].Assume == "" || s[i].Assume == assumeSame) {
		i--
	}
	return i
}

// hurried returns s with the times that it has if every event of a cue occurs at once.
func (s Schedule) hurried() Schedule {
	fast := slices.Clone(s)
	var now, planned time.Duration
	for _, m := range s.moments() {
		if len(m.cues) == 0 {
			now += m.at - planned
		}
		for _, text := range m.cues {
			if d, err := time.ParseDuration(text); err == nil {
				now += d
			}
		}
		now++ // moments stay distinct
		planned = m.at
		for _, i := range m.starts {
			fast[i].At = now
		}
		for _, i := range m.ends {
			fast[i].For = now - fast[i].At
		}
	}
	return fast
}
