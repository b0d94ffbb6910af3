package controlplane

import (
	"slices"

	"faultlab/nodes"
)

// overAfter is the number of ticks after which a grant (a permission to stop a replica) has definitely expired, counted
// from when the controller first saw the grant in the log. That time must be longer than Grace.
const overAfter = 7

// An enactor is the part of a controller that sends plans to machines and permits them to stop replicas.
type enactor struct {
	confirmed map[where]uint64 // the newest plan generation that a machine has confirmed
	sent      map[where]sending
	have      map[where]uint64 // the newest epoch in which a machine has a full copy of a volume
	leaves    map[where]leaving
	grants    map[string]seen // the last grant of each service
}

// A where identifies a service or a volume on one machine.
type where struct {
	machine nodes.ID
	name    string
}

type sending struct {
	generation uint64
	at         int
}

// A leaving holds a machine's pending request to stop a replica. It also lists the other machines that have confirmed a
// ready replica of the same service.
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

// enact sends each service's newest plan to all machines of the region. It resends the plan to a machine every
// decideEach ticks until that machine confirms it.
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

// watch records when this controller first sees a new grant. A grant is a permission to stop a replica. The time is
// recorded in ticks, for the latest grant of each service.
func (c *controller) watch(s *state) {
	for i := range s.Services {
		x := &s.Services[i]
		if c.grants[x.Want.Service].number != x.Grant.Number {
			c.grants[x.Want.Service] = seen{x.Grant.Number, c.ticks}
		}
	}
}

// hold records that a machine has a full copy of a volume in an epoch.
func (c *controller) hold(from nodes.ID, b Have) {
	at := where{from, b.Volume}
	c.have[at] = max(c.have[at], b.Epoch)
}

// settle proposes to finish the move of each volume once both machines of the new pair have a full copy.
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

// clean proposes to delete old plans. A plan may be deleted once every machine has confirmed a later one.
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

// oldPlan is the age, in generations, beyond which the bug cleanerByAge deletes a plan.
const oldPlan = 10

// leave handles a machine's request to stop a replica, on the leader only. If the service has a minimum replica count,
// the leader sends AreYouReady to the service's other machines before it grants the request.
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
	if l.Number != b.Number || slices.Contains(l.ready, from) { // a reply to another request, or a duplicate
		return
	}
	l.ready = append(l.ready, from)
	c.leaves[where{b.For, b.Service}] = l
	if x := s.service(b.Service); len(l.ready) >= x.Want.Min {
		c.grant(env, x, b.For, l)
	}
}

// grant proposes a Grant, which permits a machine to stop its replica. It notifies the machine once the Grant is
// applied. It does nothing while the service's previous Grant may still be valid.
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
