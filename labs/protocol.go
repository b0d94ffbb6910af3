package labs

import "faultlab/nodes/wire"

// An Endpoint declares one request type of a lab's client protocol.
//
// The fields of a message come from its Go type. A field's doc tag describes the field, and its enum tag lists the allowed
// values of a string, separated by commas. A field is required unless its json tag has omitempty or omitzero.
type Endpoint struct {
	About   string       // what the request does, in full sentences
	Request any          // an example
	Replies []any        // an example of each reply type other than error, the usual one first
	Errors  []ErrorReply // the error codes that have a meaning of their own for this request
}

// An ErrorReply says when a node replies with an error code.
type ErrorReply struct {
	Code wire.Code
	When string // one sentence
}

// ProtocolReference returns the reference of the lab's Protocol in Markdown. Its top headings have level 2.
func (lab Lab) ProtocolReference() string { return "" }

// ProtocolSchema returns the JSON Schema of the message bodies in the lab's Protocol.
func (lab Lab) ProtocolSchema() []byte { return nil }
