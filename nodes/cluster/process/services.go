package process

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/wire"
)

// serviceLatency is the one-way latency to a service.
const serviceLatency = 500 * time.Microsecond

// A service is a helper node that runs inside the lab's event loop, for the other nodes to call. Faults hit only its
// messages. The type also implements [nodes.Env] for the helper node.
type service struct {
	c    *Cluster
	id   nodes.ID
	node nodes.Node
	rand *rand.Rand
	asks map[nodes.ID]uint64 // by request: the boot of the node that sent it
	set  map[string]uint64   // timers, by name: the latest setting
	n    uint64
}

func (c *Cluster) serve(id nodes.ID, node nodes.Node) {
	c.services[id] = &service{
		c: c, id: id, node: node, rand: rand.New(nodes.Generator(c.spec.Seed, "service "+string(id))), asks: map[nodes.ID]uint64{}, set: map[string]uint64{},
	}
}

// serviceNames returns the sorted names of the services.
func (c *Cluster) serviceNames() (names []string) {
	for _, id := range slices.Sorted(maps.Keys(c.services)) {
		names = append(names, string(id))
	}
	return names
}

// carry is like [network.carry] for a message to or from the service.
func (s *service) carry(l nodes.Link, body wire.RawBody, traced *tracedMessage, arrive func(delay string)) {
	n, delay := &s.c.network, ""
	late := serviceLatency + n.latency()
	for _, h := range n.faults(body, l) {
		if n.chance(h.LossPerMille) {
			traced.drop("packet loss")
			return
		}
		if extra := h.Late(n.draw); extra > 0 {
			late += extra
			delay = "delayed"
		}
	}
	s.c.Post(s.c.Now()+late, func() { arrive(delay) })
}

// parseLine parses a line from a node to the service. An unknown request is rejected with the protocol's error.
// As in the simulator, the sender is the node that wrote the line, even if src names another node.
func (s *service) parseLine(k *child, e wire.Envelope) (func(), error) {
	msg, err := e.Message()
	if err != nil {
		return nil, odd(fmt.Sprintf("sent an invalid request to %s", s.id), `a body with a "type" and an integer "msg_id"`)
	}
	body, err := s.c.codec.Decode(e.Body)
	return func() {
		id, life := nodes.Request(k.m.id, msg.ID), k.m.life
		traced := k.traceSend(s.id, wire.RawBody(e.Body))
		s.carry(nodes.Link{From: k.m.id, To: s.id}, wire.RawBody(e.Body), traced, func(delay string) {
			traced.receive(delay)
			s.asks[id] = life
			switch {
			case errors.Is(err, wire.ErrUnknown):
				s.Send(id, wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("%s knows no request of type %q", s.id, msg.Type)})
			case err != nil:
				s.Send(id, wire.Error{Code: wire.Malformed, Text: err.Error()})
			default:
				s.node.Receive(s, nodes.Message{From: id, To: s.id, Body: body})
			}
		})
	}, nil
}

// Send replies to a node, unless the process that sent the request is gone.
func (s *service) Send(to nodes.ID, body any) {
	client, n, ok := to.Request()
	m := s.c.index[client]
	life, asked := s.asks[to]
	if !ok || m == nil || !asked {
		return
	}
	delete(s.asks, to)
	text, err := s.c.codec.Encode(body)
	if e, refused := body.(wire.Error); refused && err != nil {
		text, err = host.Protocol().Encode(e)
	}
	if err != nil {
		panic(err) // the reply's type is not one of the system's bodies
	}
	line, err := wire.Reply(s.id, client, n, text)
	if err != nil {
		panic(err)
	}
	traced := s.c.traceSend(s.id, client, wire.RawBody(text), "")
	s.carry(nodes.Link{From: s.id, To: client}, text, traced, func(delay string) {
		if m.life != life || m.child == nil {
			traced.drop("the process that asked had crashed")
			return
		}
		m.give(line, traced, delay) // even before the node has replied to init, which may need this reply
	})
}

// ID returns the service's name.
func (s *service) ID() nodes.ID { return s.id }

// Topology returns the cluster's topology, which does not include the service.
func (s *service) Topology() nodes.Topology { return s.c.spec.Topology }

// Now returns the real time, without clock skew.
func (s *service) Now() time.Time { return time.Now() }

// Rand returns the service's own random number generator.
func (s *service) Rand() *rand.Rand { return s.rand }

// After sets a timer of the service.
func (s *service) After(d time.Duration, name string) {
	s.n++
	n := s.n
	s.set[name] = n
	if d >= 0 {
		s.c.Post(s.c.Now()+d, func() {
			if s.set[name] == n {
				delete(s.set, name)
				s.node.Wake(s, name)
			}
		})
	}
}

// Disk panics. A service never crashes, so it has no disk.
func (s *service) Disk() nodes.Disk { panic(fmt.Sprintf("process: service %s has no disk", s.id)) }

// Boot returns nodes.New.
func (s *service) Boot() nodes.Boot { return nodes.New }

// Emit passes an event to the observer. The event has the time of the loop, as operations do, so that checkers can compare
// the two. An event during the start of the cluster has the time 0.
func (s *service) Emit(event any) {
	var at time.Duration
	if s.c.begun {
		at = s.c.Now()
	}
	s.c.spec.Observer.Event(at, s.id, event)
}

// Reached passes a probe to the observer.
func (s *service) Reached(probe string) { s.c.spec.Observer.Reached(s.id, probe) }

// Logf passes a log line to the observer.
func (s *service) Logf(format string, args ...any) {
	s.c.spec.Observer.Log(s.c.Now(), s.id, fmt.Sprintf(format, args...))
}
