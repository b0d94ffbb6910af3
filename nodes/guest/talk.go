package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/host"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/wire"
)

// greeter is the name under which the lab itself talks to a program.
const greeter nodes.ID = "c0"

// A world is what the nodes of one cluster have in common.
type world struct {
	system  nodes.System
	codec   *wire.Codec
	program *program
	args    []string
	seed    uint64
	mode    crashfs.Mode
	lives   uint64
	memory  memory
	asked   map[nodes.ID]uint64 // by client: the number of its last request that came to a node

	allowance Allowance
	spent     uint64 // steps of it
	said      int    // bytes of its replies

	within context.Context // nil: nobody interrupts them
	ended  time.Time       // when that was seen to have ended
}

// lastReplies is how long programs go on when their run is interrupted, so that clients hear what is nearly done.
const lastReplies = 300 * time.Millisecond

// still says that the programs stand still.
func (w *world) still() bool {
	if w.within == nil || w.within.Err() == nil {
		return false
	}
	if w.ended.IsZero() {
		w.ended = time.Now()
	}
	return time.Since(w.ended) > lastReplies
}

// system returns a system with the program as its node: the path of a WebAssembly file, and its arguments.
func system(s nodes.System, command []string, a Allowance) (nodes.System, *world, error) {
	p, err := load(command[0])
	if err != nil {
		return s, nil, err
	}
	codec, err := wire.New(s.Bodies...)
	if err != nil {
		return s, nil, fmt.Errorf("guest: system %s: %w", s.Name, err)
	}
	w := &world{system: s, codec: codec, program: p, args: command, asked: map[nodes.ID]uint64{}, allowance: a}
	s.New = func(string) nodes.Node {
		w.lives++
		return &node{w: w, life: w.lives}
	}
	s.Bodies = append(s.Bodies[:len(s.Bodies):len(s.Bodies)], ProgramLine{})
	services := map[string]func() nodes.Node{}
	for name, made := range s.Services {
		services[name] = func() nodes.Node { return &service{w: w, node: made(), asks: map[nodes.ID]uint64{}} }
	}
	s.Services = services
	return s, w, nil
}

// A ProgramLine is what a program says to another, or to a service, or is answered by one.
type ProgramLine struct {
	Text []byte `json:"text"`
	Life uint64 `json:"life,omitempty"` // of the program that asked a service; 0: any program of that name may read it
}

type line = []byte

// introduce says init.
func (n *node) introduce() {
	text, err := host.Protocol().Encode(host.Init{NodeID: n.env.ID(), NodeIDs: n.env.Topology().IDs()})
	if err != nil {
		panic(err)
	}
	n.in = n.ask(1, text)
}

// ask is a line from the lab itself.
func (n *node) ask(number uint64, body []byte) line {
	text, err := wire.Message{Src: greeter, Dest: n.env.ID(), ID: number, Body: body}.Append(nil)
	if err != nil {
		panic(err)
	}
	return text
}

func (n *node) wantInit() string {
	return fmt.Sprintf(`{"src":"%s","dest":"%s","body":{"type":"init_ok","in_reply_to":1}}`, n.env.ID(), greeter)
}

// Receive gives the program a line.
func (n *node) Receive(env nodes.Env, m nodes.Message) {
	if n.env = env; n.w.still() {
		return
	}
	text, given := m.Body.(ProgramLine)
	if given && text.Life != 0 {
		if text.Life == n.life {
			n.give(text.Text) // also to one that has not answered init yet: it may need this for it
		}
		return
	}
	if !given {
		client, number, _ := m.From.Request()
		n.w.asked[client] = max(n.w.asked[client], number)
		body, err := n.w.codec.Encode(m.Body)
		if err != nil {
			panic(err) // the lab asks for what its system does not know
		}
		if text.Text, err = (wire.Message{Src: client, Dest: m.To, ID: number, Body: body}).Append(nil); err != nil {
			panic(err)
		}
	}
	switch {
	case n.ready:
		n.give(text.Text)
	case len(n.early) < earlyMost:
		n.early = append(n.early, text.Text)
	}
}

// hear acts on a line that the program wrote, and says what is wrong with it.
func (n *node) hear(text []byte) error {
	text = bytes.TrimSpace(text)
	if len(text) == 0 {
		return nil
	}
	e, odd := wire.Hear(text)
	if odd != nil {
		return breach(odd, text)
	}
	if _, member := n.env.Topology().Member(e.Dest); member {
		if e.Src == "" {
			whole, err := wire.Message{Src: n.env.ID(), Dest: e.Dest, Body: e.Body}.Append(nil)
			if err != nil {
				return breach(&wire.Odd{What: "wrote a message that is none", Want: err.Error()}, text)
			}
			n.env.Send(e.Dest, ProgramLine{Text: whole})
			return nil
		}
		n.env.Send(e.Dest, ProgramLine{Text: append(bytes.Clone(text), '\n')})
		return nil
	}
	if n.w.system.Services[string(e.Dest)] != nil {
		n.env.Send(e.Dest, ProgramLine{Text: bytes.Clone(text), Life: n.life})
		return nil
	}
	m, odd := e.Said()
	if odd != nil {
		return breach(odd, text)
	}
	if m.Dest == greeter {
		return n.greeted(m, text)
	}
	reply, err := n.w.codec.Decode(m.Body)
	if m.Type == "error" && errors.Is(err, wire.ErrUnknown) {
		reply, err = host.Protocol().Decode(m.Body)
	}
	a := wire.Answer{To: m.Dest, Number: m.InReplyTo, Err: err}
	asked, known := n.w.asked[m.Dest]
	if odd := a.Odd(asked, known, slices.Sorted(maps.Keys(n.w.system.Services))); odd != nil {
		return breach(odd, text)
	}
	if err := n.w.say(text); err != nil {
		return err
	}
	n.env.Send(nodes.Request(m.Dest, m.InReplyTo), reply)
	return nil
}

func breach(odd *wire.Odd, text []byte) error { return errors.New(odd.Breach(wire.Short(text))) }

// greeted reads what the program answers to init and to a greeting.
func (n *node) greeted(m wire.Message, text []byte) error {
	switch {
	case n.ready:
		return nil
	case m.InReplyTo == 1 && m.Type == "init_ok":
		if greet := n.w.system.Greet; greet != nil {
			if body := greet(n.env.Topology(), n.env.ID()); body != nil {
				said, err := n.w.codec.Encode(body)
				if err != nil {
					panic(err)
				}
				n.in = append(n.in, n.ask(2, said)...)
				return nil
			}
		}
	case m.InReplyTo != 2:
		return breach(&wire.Odd{What: "did not answer init as it should", Want: n.wantInit()}, text)
	}
	n.ready = true
	n.env.After(-1, bootTimer)
	for _, early := range n.early {
		n.in = append(n.in, early...)
	}
	n.early = nil
	return nil
}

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
