package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

// serviceLatency is the one-way latency to a service.
const serviceLatency = 500 * time.Microsecond

// A service is a helper node that is not part of the topology. Other nodes address it by name, and faults hit only
// its messages. The type also implements [nodes.Env] for the helper node.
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

// serviceDelay reports a message to or from a service to the watcher, and returns how long the message takes.
func (c *Cluster) serviceDelay(l nodes.Link, body any, sent nodes.ActionID) (delay time.Duration, arrives bool) {
	if c.watch != nil {
		c.watch(l.From, l.To, body)
	}
	n := &c.network
	delay = serviceLatency + c.latency()
	harms := selecting(n.and(nil, l), l, body)
	if len(harms) > 0 && sent != 0 {
		c.traceDue(sent, way{least: int64(delay)})
	}
	for _, h := range harms {
		if n.chance(h.LossPerMille) {
			c.traceDrop(sent, "packet loss")
			return 0, false
		}
		delay += h.Late(n.draw)
	}
	return delay, true
}

// Send sends a message to a member.
func (s *service) Send(to nodes.ID, body any) {
	if i, ok := s.c.index[to]; ok {
		e := event{kind: messageEvent, node: i, from: s.id, body: body}
		if s.c.tracer != nil {
			e.sent = s.c.traceSend(s.id, to, body)
		}
		if delay, arrives := s.c.serviceDelay(nodes.Link{From: s.id, To: to}, body, e.sent); arrives {
			s.c.push(s.c.now+int64(delay), e)
		}
	}
}

// After sets a timer of the service.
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

// Disk panics. A service never crashes, so it has no disk.
func (s *service) Disk() nodes.Disk { panic(fmt.Sprintf("sim: service %s has no disk", s.id)) }

// Emit passes an event to the observer.
func (s *service) Emit(event any) {
	if s.c.spec.Observer != nil {
		s.c.spec.Observer.Event(s.c.Now(), s.id, event)
	}
}

// Reached passes a probe to the observer.
func (s *service) Reached(probe string) {
	if s.c.spec.Observer != nil {
		s.c.spec.Observer.Reached(s.id, probe)
	}
}

// Logf passes a log line to the observer.
func (s *service) Logf(format string, args ...any) {
	if s.c.spec.Observer != nil {
		s.c.spec.Observer.Log(s.c.Now(), s.id, fmt.Sprintf(format, args...))
	}
}
