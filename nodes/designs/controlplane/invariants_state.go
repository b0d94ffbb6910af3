package controlplane

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// This file holds the invariants of a region's replicated state. A violation is a bug in this package, so it panics. They
// are not checked with a known bug, which the lab must find.

// Holds panics if the state violates an invariant of plans, machine capacity, repairs or incidents.
func (s *state) Holds() {
	used := map[nodes.ID]int{} // the room that is taken on each machine
	gold := map[nodes.ID]int{} // the part of it that gold services take
	for i := range s.Services {
		x := &s.Services[i]
		if i > 0 && x.Want.Service <= s.Services[i-1].Want.Service {
			panic("service " + x.Want.Service + " is out of order")
		}
		s.checkPlan(x)
		for j := 1; j < len(x.Plans); j++ {
			checkSuccessor(x.Plans[j-1], x.Plans[j])
		}
		for _, id := range x.plan().Replicas {
			if used[id] += x.Want.Size; used[id] > Room {
				panic(fmt.Sprintf("%s has replicas that exceed its capacity", id))
			}
			if x.Want.Class == "gold" {
				gold[id] += x.Want.Size
			}
		}
	}
	for i := range s.Services {
		if x := &s.Services[i]; x.Want.Class == "gold" { // gold services displace bronze ones
			s.checkPlaced(x, gold)
		} else {
			s.checkPlaced(x, used)
		}
	}
	s.checkRepairs()
	for i, x := range s.Incidents {
		if slices.ContainsFunc(s.Incidents[:i], func(o Incident) bool { return o.Cause == x.Cause }) {
			panic(fmt.Sprintf("%s has two open incidents", x.Cause))
		}
	}
}

// checkPlan panics if a service's current plan contradicts the service's desired state or the rules of placement.
func (s *state) checkPlan(x *Service) {
	p := x.plan()
	name := fmt.Sprintf("plan %d of %s", p.Generation, x.Want.Service)
	switch {
	case p.Generation == 0 || p.Generation > s.Generation:
		panic(name + " has an invalid generation")
	case p.Target != x.Target || p.Min != x.Want.Min || p.Elsewhere != x.Elsewhere:
		panic(name + " is out of date")
	case x.Target < x.Want.Min || x.Target > x.Want.Max || len(p.Replicas) > x.number():
		panic(name + " has a replica count outside the desired range")
	}
	rack := func(i int) string { return s.layout.Racks[p.Replicas[i]] }
	for i, id := range p.Replicas {
		switch {
		case s.out(id) || slices.Contains(x.Staying, id):
			panic(fmt.Sprintf("%s has a replica on %s, which should run none", name, id))
		case slices.Contains(p.Replicas[:i], id):
			panic(fmt.Sprintf("%s has two replicas on %s", name, id))
		case i > 1 && rack(i) != rack(0) && rack(1) == rack(0):
			panic(name + " has its first two replicas in one rack")
		}
	}
	for _, v := range p.Volumes {
		s.checkVolume(v)
	}
}

// checkSuccessor panics if p is not a valid successor of the previous plan. The generation must increase. A removed
// replica must be listed in p.Leaving. No volume may disappear. A volume may move to another pair of machines only with
// a higher epoch.
func checkSuccessor(before, p Plan) {
	name := fmt.Sprintf("plan %d of %s", p.Generation, p.Service)
	if p.Generation <= before.Generation {
		panic(name + " is out of order")
	}
	for _, id := range before.Replicas {
		if !slices.Contains(p.Replicas, id) && !slices.Contains(p.Leaving, id) {
			panic(fmt.Sprintf("%s drops the replica on %s without a grant", name, id))
		}
	}
	for _, old := range before.Volumes {
		i := slices.IndexFunc(p.Volumes, func(v Volume) bool { return v.Name == old.Name })
		if i < 0 {
			panic(name + " drops volume " + old.Name)
		}
		if v := p.Volumes[i]; v.Epoch < old.Epoch || v.Epoch == old.Epoch && !slices.Equal(v.Pair, old.Pair) {
			panic(name + " changes volume " + v.Name + " without a higher epoch")
		}
	}
}

// checkVolume panics if a volume is not on two machines of one cell, or is served by a machine that lacks part of it.
func (s *state) checkVolume(v Volume) {
	if len(v.Pair) != 2 || v.Pair[0] == v.Pair[1] || !slices.Contains(s.layout.cellOf(s.region, v.Pair[0]), v.Pair[1]) {
		panic(fmt.Sprintf("volume %s is on %v, which are not two machines of one cell", v.Name, v.Pair))
	}
	whole := v.Epoch == v.Base && slices.Equal(v.Holders, v.Pair)
	if v.From == "" && !whole || v.From != "" && v.Epoch <= v.Base {
		panic(fmt.Sprintf("volume %s is served by %v, but held by %v as of epoch %d", v.Name, v.Pair, v.Holders, v.Base))
	}
}

// checkPlaced panics if a service lacks a replica for which a machine has room.
func (s *state) checkPlaced(x *Service, used map[nodes.ID]int) {
	p := x.plan()
	for _, m := range s.Machines {
		fits := m.Out == "" && !slices.Contains(p.Replicas, m.ID) && used[m.ID]+x.Want.Size <= Room
		if fits && len(p.Replicas) < x.number() {
			panic(fmt.Sprintf("%s lacks a replica, although %s has room for it", x.Want.Service, m.ID))
		}
	}
}

// checkRepairs panics if an invariant of repairs is violated. At most one repair may be in progress. The number of
// started repairs must equal the number of finished repairs plus the number in progress. A machine may be out of use
// only because of an incident or a drain.
func (s *state) checkRepairs() {
	if len(s.Repairs) > 1 {
		panic(fmt.Sprintf("%d machines are under repair at once", len(s.Repairs)))
	}
	tries := len(s.Repairs)
	for _, r := range s.Records {
		tries += r.Tries
	}
	if tries != int(s.Repaired) {
		panic(fmt.Sprintf("%d repairs started, but %d are recorded", s.Repaired, tries))
	}
	for _, m := range s.Machines {
		if m.Out != "" && !s.needs(&m, m.Out) {
			panic(fmt.Sprintf("%s is out of use (%s) without an incident or a drain", m.ID, m.Out))
		}
	}
}
