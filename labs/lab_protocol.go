package labs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"faultlab/labs/internal/protocol"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// An Endpoint declares one request type of a lab's client protocol. Further endpoints with the same request type add
// examples, replies and errors to the first one.
//
// The fields of a message come from its Go type. A field's doc tag describes the field, and its enum tag lists the allowed
// values of a string, separated by commas. A field is required unless its json tag has omitempty or omitzero. A required
// slice, map or pointer may be null, because Go encodes nil that way.
type Endpoint struct {
	About   string       // what the request does, in full sentences
	Request any          // an example
	Replies []any        // an example of each reply type other than error, the usual one first
	Errors  []ErrorReply // the error codes that have a meaning of their own for this request

	// Check, if not nil, validates a well-typed reply against further rules, such as "one result per step". It returns
	// the violated rule as an error, or nil.
	Check func(request, reply any) error

	// Planned, if not nil, has the type of Request. It supplies the fields that a plan's request in JSON omits.
	Planned any
}

// An ErrorReply says when a node replies with an error code.
type ErrorReply struct {
	Code wire.Code
	When string // one sentence
}

// ProtocolReference returns the reference of the lab's Protocol in Markdown. Its top headings have level 2. The reference
// includes the request init, which all labs share.
func (lab Lab) ProtocolReference() string {
	if lab.Help.ProtocolIntro == "" {
		return lab.protocol().Reference()
	}
	return strings.TrimSpace(lab.Help.ProtocolIntro) + "\n\n" + lab.protocol().Reference()
}

// ProtocolSchema returns the JSON Schema (draft 2020-12) of the message bodies in the lab's Protocol.
func (lab Lab) ProtocolSchema() []byte { return lab.protocol().Schema() }

func (lab Lab) protocol() *protocol.Protocol {
	p := protocol.New(lab.Name, lab.Replies.ZeroIsOptional)
	for _, e := range lab.Protocol {
		p.Add(e.About, e.Request, e.Replies)
		for _, reply := range e.Errors {
			p.AddError(e.Request, reply.Code, reply.When)
		}
	}
	return p
}

// replyCheck returns the nodes.System.CheckReply that enforces the lab's Protocol.
func (lab Lab) replyCheck() func(request, reply any, text []byte) error {
	p := lab.protocol()
	return func(request, reply any, text []byte) error {
		if lab.Replies.Judged && reply != nil {
			return nil
		}
		err := p.Check(request, text)
		i := slices.IndexFunc(lab.Protocol, func(e Endpoint) bool {
			return e.Check != nil && reflect.TypeOf(e.Request) == reflect.TypeOf(request)
		})
		if err == nil && reply != nil && i >= 0 {
			err = lab.Protocol[i].Check(request, reply)
		}
		if err == nil {
			return nil
		}
		return fmt.Errorf("broke the protocol: %w; the request was %s, and the reply was %s",
			err, wire.Short([]byte(protocol.Encode(request))), wire.Short(text))
	}
}

// notingViolations returns a copy of s in which a protocol violation ends the run, on every runtime. The offending node
// is stopped, so its data would seem lost if the run continued.
func (e *engine) notingViolations(s nodes.Spec) nodes.Spec {
	if check := s.System.CheckReply; check != nil {
		s.System.CheckReply = func(request, reply any, text []byte) error {
			if e.sentJSON && !e.lab.Replies.Judged {
				reply = nil // skips Endpoint.Check, because a reused request id gets the reply to another request
			}
			err := check(request, reply, text)
			e.violated = e.violated || err != nil
			return err
		}
	}
	return s
}

// An Exchange is an example of a client request and its reply. Both are message bodies, without msg_id and in_reply_to.
type Exchange struct {
	About  string // one sentence
	Ask    string // {"type":"read","key":1}
	Answer string // {"type":"read_ok","value":3}
}

// Exchanged returns the Exchange of a request and a reply. It panics if the system's codec cannot encode them.
func Exchanged(s nodes.System, about string, ask, answer any) Exchange {
	codec, err := historyCodec(s)
	if err != nil {
		panic(err)
	}
	text := func(body any) string {
		b, err := codec.Encode(body)
		if err != nil {
			panic(err)
		}
		return string(b)
	}
	return Exchange{about, text(ask), text(answer)}
}

// Exchanges derives Lab.Help.Messages from [Lab.Protocol]. Each exchange has the first paragraph of an endpoint's description,
// its request, and its usual reply.
func Exchanges(endpoints []Endpoint) []Exchange {
	var all []Exchange
	for _, e := range endpoints {
		about, _, _ := strings.Cut(e.About, "\n\n")
		about = strings.Join(strings.Fields(about), " ")
		all = append(all, Exchange{strings.TrimSuffix(about, "."), protocol.Encode(e.Request), protocol.Encode(e.Replies[0])})
	}
	return all
}

// Markdown returns the exchange formatted for a guide.
func (x Exchange) Markdown() string {
	return fmt.Sprintf("%s:\n\n    %s\n    %s\n", strings.ToUpper(x.About[:1])+x.About[1:], x.Ask, x.Answer)
}
