package controlplane

import (
	"slices"

	"faultlab/nodes"
)

// overAfter is how many ticks after a grant was first seen in the log nobody can use it any more: longer than Grace.
const overAfter = 7

// An enactor brings plans to machines, and lets these stop replicas.
type enactor struct {
	confirmed map[where]uint64 // generations
	sent      map[where]sending
	have      map[where]uint64 // the newest epoch as of which a machine has all of a volume
	leaves    map[where]leaving
	grants    map[string]seen // the last grant of each service
}

// A where is a service or a volume on a machine.
type where struct {
	machine nodes.ID
	name    string
}

type sending struct {
	generation uint64
	at         int
}

// A leaving is a machine that asks whether it may stop a replica, and the others that are ready.
type leaving struct {
	Leave
	ready []nodes.ID
}

type seen struct {
	number uint64
	at     int
}

func newEnactor() enactor {
	return enactor{map[where]uint64{}, map[where]sending{}, map[where]uint64{}, map[where]leaving{}, map[string]seen{}}
}

// enact sends each plan to all machines that have not confirmed it.
func (c *controller) enact(env nodes.Env) {
	s := c.state()
	if s == nil {
		return
	}
	for i := range s.Services {
		p := s.Services[i].plan()
		for _, id := range c.machines {
			to := where{id, p.Service}
			if last := c.sent[to]; p.Generation > last.generation || p.Generation > c.confirmed[to] && c.ticks-last.at >= decideEach {
				c.sent[to] = sending{p.Generation, c.ticks}
				env.Send(id, Enact{p})
			}
		}
	}
}

func (c *controller) confirm(from nodes.ID, b Confirm) {
	at := where{from, b.Service}
	c.confirmed[at] = max(c.confirmed[at], b.Generation)
}

// watch notes when grants were first seen.
func (c *controller) watch(s *state) {
	for i := range s.Services {
		x := &s.Services[i]
		if c.grants[x.Want.Service].number != x.Grant.Number {
			c.grants[x.Want.Service] = seen{x.Grant.Number, c.ticks}
		}
	}
}

// hold notes who has all of a volume.
func (c *controller) hold(from nodes.ID, b Have) {
	at := where{from, b.Volume}
	c.have[at] = max(c.have[at], b.Epoch)
}

// settle enters that both machines of a pair have all of a volume.
func (c *controller) settle(env nodes.Env, s *state) {
	for i := range s.Services {
		for _, v := range s.Services[i].plan().Volumes {
			if v.From == "" {
				continue
			}
			service := s.Services[i].Want.Service
			lacks := slices.ContainsFunc(v.Pair, func(id nodes.ID) bool { return c.have[where{id, v.Name}] != v.Epoch })
			if c.bug == halfDoneForgotten {
				lacks = slices.ContainsFunc(v.Pair, func(id nodes.ID) bool { return c.confirmed[where{id, service}] < s.Services[i].plan().Generation })
			}
			if !lacks {
				c.enter(env, "settle "+v.Name, Settle{service, v.Name, v.Epoch})
			}
		}
	}
}

// clean enters which plans may be deleted: those for which every machine has confirmed a later one.
func (c *controller) clean(env nodes.Env, s *state) {
	for i := range s.Services {
		x := &s.Services[i]
		if c.bug == cleanerByAge && len(x.Plans) == 0 {
			continue
		}
		before := x.plan().Generation
		for _, id := range c.machines {
			before = min(before, c.confirmed[where{id, x.Want.Service}])
		}
		if c.bug == cleanerByAge {
			before = max(before, s.Generation-min(s.Generation, oldPlan))
		}
		if x.Plans[0].Generation < before {
			c.enter(env, "delete "+x.Want.Service, Delete{x.Want.Service, before})
		}
	}
}

// oldPlan is how many generations old a plan is that is deleted for its age, by mistake.
const oldPlan = 10

// leave asks the other machines of a service whether they are ready, so that one may go.
func (c *controller) leave(env nodes.Env, s *state, from nodes.ID, b Leave) {
	x := s.service(b.Service)
	if !c.n.Leads(c.region) || x == nil {
		return
	}
	l := leaving{Leave: b}
	if c.bug == plannedIsReady {
		l.ready = slices.DeleteFunc(slices.Clone(x.plan().Replicas), func(id nodes.ID) bool { return id == from })
	}
	c.leaves[where{from, b.Service}] = l
	if len(l.ready) >= x.Want.Min {
		c.grant(env, x, from, l)
		return
	}
	for _, id := range slices.Concat(x.plan().Replicas, x.Staying) {
		if id != from {
			env.Send(id, AreYouReady{b.Service, from, b.Number})
		}
	}
}

func (c *controller) ready(env nodes.Env, s *state, from nodes.ID, b Ready) {
	l := c.leaves[where{b.For, b.Service}]
	if l.Number != b.Number || slices.Contains(l.ready, from) { // it was asked for something else, or in a former life
		return
	}
	l.ready = append(l.ready, from)
	c.leaves[where{b.For, b.Service}] = l
	if x := s.service(b.Service); len(l.ready) >= x.Want.Min {
		c.grant(env, x, b.For, l)
	}
}

// grant lets a machine go, once the last one that was let can use that no more.
func (c *controller) grant(env nodes.Env, x *Service, to nodes.ID, l leaving) {
	last := c.grants[l.Service]
	if last.number != x.Grant.Number || last.number != 0 && c.ticks-last.at < overAfter {
		return
	}
	g := Grant{Service: l.Service, Machine: to, Number: l.Number, Others: len(l.ready), After: last.number, Drill: l.Drill}
	c.enterIn(env, "grant "+l.Service, c.region, g, func(env nodes.Env, answer any) {
		if _, ok := answer.(Entered); ok {
			env.Send(to, Left{l.Service, l.Number})
		}
	})
}
