// Package protocol derives a client protocol from the Go types of its messages. One description yields the reference in
// Markdown, the JSON Schema, and the check of replies, so the three cannot disagree.
package protocol

import (
	"reflect"
	"slices"

	"faultlab/nodes/wire"
)

// A Protocol is the set of requests that a node must serve.
type Protocol struct {
	name     string
	requests []*request
	byType   map[string]*request // by the name of the Go type
	failure  *message            // the reply "error"
	shapes   shapes
}

// A request is one request type with everything that may answer it.
type request struct {
	*message
	examples []example
	replies  []*message
	errors   []errorUse
}

// A message is the type of a body.
type message struct {
	name   string // the value of its "type" field
	fields []field
	text   string // the example from which the type was derived
}

// An example is a request, as JSON, and some replies.
type example struct {
	about   string
	request string
	replies []*message
}

// An errorUse says when a request gets an error code.
type errorUse struct {
	code wire.Code
	when string
}

// New returns a protocol that has only the request init. With zeroIsOptional, a sender may omit any field that has its
// zero value, unless the field has the tag required:"true".
func New(name string, zeroIsOptional bool) *Protocol {
	type Init struct {
		NodeID  string   `json:"node_id" required:"true" doc:"The name of this node."`
		NodeIDs []string `json:"node_ids" required:"true" doc:"The names of all nodes, including this one."`
	}
	type InitOK struct{}
	type Error struct {
		Code wire.Code `json:"code,omitempty" doc:"One of the error codes. An absent code means 0."`
		Text string    `json:"text,omitempty" doc:"An explanation for people."`
	}
	p := &Protocol{name: name, byType: map[string]*request{}}
	p.shapes = shapes{zeroIsOptional: zeroIsOptional, objects: map[reflect.Type]*shape{}}
	p.failure = p.message(Error{})
	p.Add("Tells a node its name. This is the first message at every start of a node.",
		Init{NodeID: "n1", NodeIDs: []string{"n1", "n2", "n3"}}, []any{InitOK{}})
	return p
}

// Add declares a request by an example of it and of its replies. A further call with the same request type adds an
// example. Add panics if a value cannot be a message body.
func (p *Protocol) Add(about string, body any, replies []any) {
	r := p.byType[reflect.TypeOf(body).Name()]
	if r == nil {
		r = &request{message: p.message(body)}
		p.requests, p.byType[reflect.TypeOf(body).Name()] = append(p.requests, r), r
	}
	x := example{about: about, request: Encode(body)}
	for _, reply := range replies {
		m := p.message(reply)
		x.replies = append(x.replies, m)
		if r.reply(m.name) == nil && m.name != p.failure.name {
			r.replies = append(r.replies, m)
		}
	}
	r.examples = append(r.examples, x)
}

// AddError says when a request that was added before gets an error code.
func (p *Protocol) AddError(body any, code wire.Code, when string) {
	r := p.byType[reflect.TypeOf(body).Name()]
	r.errors = append(r.errors, errorUse{code, when})
}

// reply returns the reply with this type name, or nil.
func (r *request) reply(name string) *message {
	if i := slices.IndexFunc(r.replies, func(m *message) bool { return m.name == name }); i >= 0 {
		return r.replies[i]
	}
	return nil
}

func (p *Protocol) message(body any) *message {
	return &message{name: nameOf(body), fields: p.shapes.fields(reflect.TypeOf(body)), text: Encode(body)}
}

func nameOf(body any) string {
	name, _ := wire.Must(body).Name(body)
	return name
}

// Encode returns a body as JSON. It panics if the value cannot be a message body.
func Encode(body any) string {
	text, err := wire.Must(body).Encode(body)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// An errorCode documents one code of the reply "error". The names are Maelstrom's.
type errorCode struct {
	code          wire.Code
	name, meaning string
}

var errorCodes = []errorCode{
	{wire.Timeout, "timeout", "The node stopped waiting for the result."},
	{wire.NodeNotFound, "node-not-found", "The destination does not exist."},
	{wire.NotSupported, "not-supported", "The node does not implement this request."},
	{wire.Unavailable, "temporarily-unavailable", "The node cannot serve the request now."},
	{wire.Malformed, "malformed-request", "The request is invalid."},
	{wire.Crash, "crash", "The node failed while it served the request."},
	{wire.Abort, "abort", "The node abandoned the request."},
	{wire.KeyNotFound, "key-does-not-exist", "The request names something that does not exist."},
	{wire.KeyExists, "key-already-exists", "The request creates something that already exists."},
	{wire.Precondition, "precondition-failed", "A condition of the request does not hold."},
	{wire.Conflict, "txn-conflict", "The request conflicts with another one."},
}
