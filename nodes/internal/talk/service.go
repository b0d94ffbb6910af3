package talk

import (
	"errors"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/host"
	"faultlab/nodes/wire"
)

// A service answers programs in their own words.
type service struct {
	w    *world
	node nodes.Node
	asks map[nodes.ID]uint64 // which life of the program asked
}

func (s *service) Start(env nodes.Env)             { s.node.Start(answering{env, s}) }
func (s *service) Wake(env nodes.Env, name string) { s.node.Wake(answering{env, s}, name) }

// Receive gives the service what a program asks. It refuses requests that it does not know with an error of the protocol.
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

// answering is a service's Env, which puts its replies into lines.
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
