package talk

import (
	"errors"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/wire"
)

// A service wraps a helper node (see nodes.System.Services), so that external programs can call it with lines of JSON.
type service struct {
	w    *world
	node nodes.Node
	asks map[nodes.ID]uint64 // which life of the program asked
}

func (s *service) Start(env nodes.Env)             { s.node.Start(answering{env, s}) }
func (s *service) Wake(env nodes.Env, name string) { s.node.Wake(answering{env, s}, name) }

// Receive passes a program's request to the service. An unknown request gets an error reply, as the protocol defines
// it.
func (s *service) Receive(env nodes.Env, m nodes.Message) {
	text := m.Body.(ProgramLine)
	to := answering{env, s}
	e, _ := wire.ReadEnvelope(text.Text)
	msg, err := e.Message()
	id := nodes.Request(m.From, msg.ID)
	s.asks[id] = text.Life
	if err != nil {
		to.Send(id, wire.Error{Code: wire.Malformed, Text: err.Error()})
		return
	}
	switch body, err := s.w.codec.Decode(e.Body); {
	case errors.Is(err, wire.ErrUnknown):
		to.Send(id, wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("%s knows no request of type %q", env.ID(), msg.Type)})
	case err != nil:
		to.Send(id, wire.Error{Code: wire.Malformed, Text: err.Error()})
	default:
		s.node.Receive(to, nodes.Message{From: id, To: m.To, Body: body})
	}
}

// answering is the Env of a service. It encodes the service's replies as lines of JSON.
type answering struct {
	nodes.Env
	s *service
}

func (a answering) Send(to nodes.ID, body any) {
	client, number, ok := to.Request()
	life, asked := a.s.asks[to]
	if !ok || !asked {
		return
	}
	delete(a.s.asks, to)
	text, err := a.s.w.codec.Encode(body)
	if refusal, refused := body.(wire.Error); refused && err != nil {
		text, err = host.Protocol().Encode(refusal)
	}
	if err != nil {
		panic(err) // the service says what its system does not know
	}
	whole, err := wire.Reply(a.ID(), client, number, text)
	if err != nil {
		panic(err)
	}
	a.Env.Send(client, ProgramLine{Text: whole, Life: life})
}
