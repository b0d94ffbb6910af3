package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

// serviceLatency is the way to a service, one way.
const serviceLatency = 500 * time.Microsecond

// A service is a node of the system's that is no member: others ask it by name, and no fault hits it. It is also that
// node's Env.
type service struct {
	c    *Cluster
	id   nodes.ID
	node nodes.Node
	rand *rand.Rand
	set  map[string]uint64 // timers, by name: the latest setting
	n    uint64
}

// serve starts a service, before any member boots.
func (c *Cluster) serve(id nodes.ID, node nodes.Node) {
	s := &service{c: c, id: id, node: node, rand: rand.New(nodes.Generator(c.spec.Seed, "service "+string(id))), set: map[string]uint64{}}
	if c.served == nil {
		c.served = map[nodes.ID]*service{}
	}
	c.served[id] = s
	node.Start(s)
}

// Send answers a member.
func (s *service) Send(to nodes.ID, body any) {
	if i, ok := s.c.index[to]; ok {
		e := event{kind: messageEvent, node: i, from: s.id, body: body}
		if s.c.tracer != nil {
			e.sent = s.c.traceSend(s.id, to, body)
		}
		s.c.push(s.c.now+int64(serviceLatency+s.c.latency()), e)
	}
}

// After wakes the service.
func (s *service) After(d time.Duration, name string) {
	s.n++
	n := s.n
	s.set[name] = n
	if d >= 0 {
		s.c.After(d, func() {
			if s.set[name] == n {
				delete(s.set, name)
				s.c.trace(nodes.Action{Kind: nodes.ActionTimer, Node: s.id, Name: name})
				s.node.Wake(s, name)
			}
		})
	}
}

func (s *service) ID() nodes.ID             { return s.id }
func (s *service) Topology() nodes.Topology { return s.c.spec.Topology }
func (s *service) Now() time.Time           { return time.Unix(Epoch, s.c.now).UTC() }
func (s *service) Rand() *rand.Rand         { return s.rand }
func (s *service) Boot() nodes.Boot         { return nodes.New }

// Disk panics: a service is never down.
func (s *service) Disk() nodes.Disk { panic(fmt.Sprintf("sim: service %s has no disk", s.id)) }

// Emit tells the observer.
func (s *service) Emit(event any) {
	if s.c.spec.Observer != nil {
		s.c.spec.Observer.Event(s.c.Now(), s.id, event)
	}
}

// Reached tells the observer.
func (s *service) Reached(probe string) {
	if s.c.spec.Observer != nil {
		s.c.spec.Observer.Reached(s.id, probe)
	}
}

// Logf tells the observer.
func (s *service) Logf(format string, args ...any) {
	if s.c.spec.Observer != nil {
		s.c.spec.Observer.Log(s.c.Now(), s.id, fmt.Sprintf(format, args...))
	}
}
