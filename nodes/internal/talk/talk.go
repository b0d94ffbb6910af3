// Package talk connects a program that reads and writes lines of JSON to the simulator's message network. The
// runtimes of WebAssembly nodes and of Go nodes share it. It does not know how a program runs.
package talk

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/internal/excerpt"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/internal/envelope"
	"faultlab/nodes/internal/postmortem"
	"faultlab/nodes/wire"
)

// Limits that the runtime enforces.
const (
	InitTimeout = 10 * time.Second // for a program to answer init
	ReadTimeout = 5 * time.Second  // for it to read its input
	MaxUnread   = 8 << 20          // bytes of input; further messages are lost
	MaxLogLine  = 2 << 10          // bytes of a line of standard error that a verdict shows
)

// InitTimer is the name of a timer that is stopped when the program is ready.
const InitTimer = "boot"

const (
	earlyMax   = 1024     // lines kept for a program that boots
	lineMax    = 16 << 20 // bytes of one line that it writes
	lastMax    = 8        // lines of standard error that a verdict shows
	floodLines = 50_000   // per second of its time, as in package process
	floodBytes = 48 << 20

	greeter nodes.ID = "c0" // the name under which lab itself talks to a program
)

// A ProgramLine is a message from a program to another program or to a service, or the reply of a service.
type ProgramLine struct {
	Text []byte `json:"text"`
	Life uint64 `json:"life,omitempty"` // of the program that asked a service; 0: any program of that name may read it
}

// Describe presents the body of the line in a trace.
func (l ProgramLine) Describe() nodes.Description {
	e, _ := wire.ReadEnvelope(l.Text) // the line was read once before it was sent
	return wire.RawBody(e.Body).Describe()
}

// Type returns the type of the line's body, or "" if it has none.
func (l ProgramLine) Type() string {
	m, _ := wire.ReadMessage(l.Text) // programs may send each other any body
	return m.Type
}

// A world is the state that the nodes of one cluster share.
type world struct {
	system nodes.System
	codec  *wire.Codec
	lives  uint64
	asked  map[nodes.ID]client // by the client's name in envelopes

	unanswered map[nodes.ID]any // the bodies of requests, for System.CheckReply

	envelopes envelope.Counter
	tap       nodes.Tap // may be nil
}

// A client is a client of which a request has come to a node.
type client struct {
	id   nodes.ID // in the simulator
	last uint64   // the highest number of those requests
}

// System returns s with programs as its nodes. newNode is called for each process. tap may be nil.
func System(s nodes.System, tap nodes.Tap, newNode func(*Talker) nodes.Node) (nodes.System, error) {
	codec, err := wire.New(s.Bodies...)
	if err != nil {
		return s, fmt.Errorf("system %s: %w", s.Name, err)
	}
	w := &world{system: s, codec: codec, tap: tap, asked: map[nodes.ID]client{}, unanswered: map[nodes.ID]any{}}
	s.New = func(string) nodes.Node {
		w.lives++
		return newNode(&Talker{w: w, life: w.lives})
	}
	s.Bodies = append(slices.Clip(s.Bodies), ProgramLine{})
	s.Services = map[string]func() nodes.Node{}
	for name, made := range w.system.Services {
		s.Services[name] = func() nodes.Node { return &service{w: w, node: made(), asks: map[nodes.ID]uint64{}} }
	}
	return s, nil
}

// A Talker speaks the message protocol with one process. Start and Write must be called from a handler of the node that
// runs the process.
type Talker struct {
	Input   []byte                  // for standard input; the runtime takes it from here
	Ready   bool                    // the program has answered init and the greeting
	OnReply func(text []byte) error // may refuse a reply to a client; may be nil

	w     *world
	life  uint64 // the number of the process in the run
	env   nodes.Env
	early [][]byte

	out          []byte // an incomplete line of standard output
	lines, bytes int    // that the program has written since second
	second       time.Duration
	last         []string // of standard error
	stderr       []string // more lines than last, with their indentation
}

// Start queues the "init" message in t.Input.
func (t *Talker) Start(env nodes.Env) {
	t.env = env
	text, err := host.Protocol().Encode(host.Init{NodeID: env.ID(), NodeIDs: env.Topology().IDs()})
	if err != nil {
		panic(err)
	}
	t.Input = t.ask(1, text)
}

// ask returns the encoded line for a request that the lab itself sends.
func (t *Talker) ask(number uint64, body []byte) []byte {
	text, err := wire.Message{Src: greeter, Dest: t.env.ID(), ID: number, Body: body}.Append(nil)
	if err != nil {
		panic(err)
	}
	return t.deliver(text)
}

// deliver returns a line in the form in which the program will read it, and also passes it to the [nodes.Tap].
func (t *Talker) deliver(text []byte) []byte {
	line := t.w.envelopes.Number(text)
	if t.w.tap != nil {
		t.w.tap(t.env.ID(), false, line)
	}
	return line
}

func (t *Talker) wantInit() string {
	return fmt.Sprintf(`{"src":"%s","dest":"%s","body":{"type":"init_ok","in_reply_to":1}}`, t.env.ID(), greeter)
}

// Receive returns the line for a message, or nil if the program does not get the message now.
func (t *Talker) Receive(m nodes.Message) []byte {
	text, given := m.Body.(ProgramLine)
	if given && text.Life != 0 {
		if text.Life == t.life {
			return t.deliver(text.Text) // also before the program is ready: it may need a service to answer init
		}
		return nil
	}
	if !given {
		id, number, _ := m.From.Request()
		name := id
		if _, member := t.env.Topology().Member(id); member {
			name = envelope.ClientPrefix + id
		}
		t.w.asked[name] = client{id, max(t.w.asked[name].last, number)}
		if t.w.system.CheckReply != nil {
			t.w.unanswered[m.From] = m.Body
		}
		body, err := t.w.codec.Encode(m.Body)
		if err != nil {
			panic(err) // the workload sent a request that its system does not declare
		}
		if text.Text, err = (wire.Message{Src: name, Dest: m.To, ID: number, Body: body}).Append(nil); err != nil {
			panic(err)
		}
	}
	if t.Ready {
		return t.deliver(text.Text)
	}
	if len(t.early) < earlyMax {
		t.early = append(t.early, text.Text)
	}
	return nil
}

// Write receives the program's standard output, and sends each complete line as a message. now is the program's
// monotonic time. Write returns an error if the output violates the protocol.
func (t *Talker) Write(text []byte, now time.Duration) error {
	t.out = append(t.out, text...)
	for {
		line, rest, whole := bytes.Cut(t.out, []byte{'\n'})
		if !whole {
			break
		}
		if err := t.floods(line, now); err != nil {
			return err
		}
		if err := t.handleLine(line); err != nil {
			return err
		}
		t.out = rest
	}
	if len(t.out) > lineMax {
		return fmt.Errorf("flooded: it wrote a line of more than %d MiB", lineMax>>20)
	}
	t.out = append([]byte(nil), t.out...)
	return nil
}

// floods counts a line, and returns an error if the program has written too much within a second.
func (t *Talker) floods(line []byte, now time.Duration) error {
	if now-t.second > time.Second {
		t.lines, t.bytes, t.second = 0, 0, now
	}
	if t.lines, t.bytes = t.lines+1, t.bytes+len(line); t.lines <= floodLines && t.bytes <= floodBytes {
		return nil
	}
	return breach(&wire.Odd{
		What: fmt.Sprintf("flooded: it wrote %d lines, %d KiB, within a second", t.lines, t.bytes>>10),
		Want: fmt.Sprintf("at most %d lines and %d MiB", floodLines, floodBytes>>20),
	}, line)
}

// handleLine handles a line that the program wrote. It returns an error if the line is invalid.
func (t *Talker) handleLine(text []byte) error {
	text = bytes.TrimSpace(text)
	if len(text) == 0 {
		return nil
	}
	e, odd := wire.Hear(text)
	if odd != nil {
		return breach(odd, text)
	}
	if t.w.tap != nil {
		t.w.tap(t.env.ID(), true, text)
	}
	if _, member := t.env.Topology().Member(e.Dest); member {
		if e.Src == "" {
			whole, err := wire.Message{Src: t.env.ID(), Dest: e.Dest, Body: e.Body}.Append(nil)
			if err != nil {
				return breach(&wire.Odd{What: "wrote an invalid message", Want: err.Error()}, text)
			}
			t.env.Send(e.Dest, ProgramLine{Text: whole})
			return nil
		}
		t.env.Send(e.Dest, ProgramLine{Text: append(bytes.Clone(text), '\n')})
		return nil
	}
	if t.w.system.Services[string(e.Dest)] != nil {
		t.env.Send(e.Dest, ProgramLine{Text: bytes.Clone(text), Life: t.life})
		return nil
	}
	m, odd := e.Said()
	if odd != nil {
		return breach(odd, text)
	}
	if m.Dest == greeter {
		return t.greeted(m, text)
	}
	reply, err := t.w.codec.Decode(m.Body)
	if m.Type == "error" && errors.Is(err, wire.ErrUnknown) {
		reply, err = host.Protocol().Decode(m.Body)
	}
	asker, known := t.w.asked[m.Dest]
	id := nodes.Request(asker.id, m.InReplyTo)
	if request, first := t.w.unanswered[id]; first {
		delete(t.w.unanswered, id)
		if err := t.w.system.CheckReply(request, reply, m.Body); err != nil {
			return err
		}
	}
	a := wire.Answer{To: m.Dest, Number: m.InReplyTo, Err: err}
	if odd := a.Odd(asker.last, known, slices.Sorted(maps.Keys(t.w.system.Services))); odd != nil {
		return breach(odd, text)
	}
	if t.OnReply != nil {
		if err := t.OnReply(text); err != nil {
			return err
		}
	}
	t.env.Send(id, reply)
	return nil
}

func breach(odd *wire.Odd, text []byte) error { return errors.New(odd.Breach(wire.Short(text))) }

// greeted handles the program's reply to "init" or to the request from nodes.System.Greet.
func (t *Talker) greeted(m wire.Message, text []byte) error {
	switch {
	case t.Ready:
		return nil
	case m.InReplyTo == 1 && m.Type == "init_ok":
		if greet := t.w.system.Greet; greet != nil {
			if body := greet(t.env.Topology(), t.env.ID()); body != nil {
				said, err := t.w.codec.Encode(body)
				if err != nil {
					panic(err)
				}
				t.Input = append(t.Input, t.ask(2, said)...)
				return nil
			}
		}
	case m.InReplyTo != 2:
		return breach(&wire.Odd{What: "sent an invalid reply to init", Want: t.wantInit()}, text)
	}
	t.Ready = true
	t.env.After(-1, InitTimer)
	for _, early := range t.early {
		t.Input = append(t.Input, t.deliver(early)...)
	}
	t.early = nil
	return nil
}

// Remember saves a line of standard error, to be quoted in failure messages. It returns the saved part, which may be
// empty.
func (t *Talker) Remember(line []byte) []byte {
	line = line[:min(len(line), MaxLogLine)]
	t.stderr = append(t.stderr[max(0, len(t.stderr)-postmortem.Lines):], string(bytes.TrimRight(line, "\r\n")))
	if line = bytes.TrimSpace(line); len(line) > 0 {
		if t.last = append(t.last, string(line)); len(t.last) > lastMax {
			t.last = t.last[1:]
		}
	}
	return line
}

// Cause returns nodes.Broken.Cause for a process that has ended.
func (t *Talker) Cause() string { return postmortem.Cause(strings.Join(t.stderr, "\n")) }

// LastWords returns the last lines of standard error, as a clause to append to a failure message.
func (t *Talker) LastWords() string {
	if len(t.last) == 0 {
		return "; it wrote nothing to standard error"
	}
	return "; " + excerpt.Stderr(t.last)
}

// Ended returns the failure message for a process that has ended. The parameter how describes the exit, and detail may
// continue that sentence.
func (t *Talker) Ended(how, detail string) string {
	if !t.Ready {
		how += " before it answered init"
	}
	return how + detail + "; a node is expected to run until it is killed" + t.LastWords()
}

// NoInit returns the failure message for a program that did not reply to "init" within InitTimeout.
func (t *Talker) NoInit() string {
	return fmt.Sprintf("did not answer init within %s; expected %s%s", InitTimeout, t.wantInit(), t.LastWords())
}

// NotReading returns the failure message for a program that did not read its input within ReadTimeout.
func (t *Talker) NotReading() string {
	return fmt.Sprintf("stopped reading: for %s it has left lines unread on standard input; "+
		"a node must read its input promptly%s", ReadTimeout, t.LastWords())
}
