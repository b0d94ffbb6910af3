package wire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"faultlab/nodes"
)

// This file is the envelope of the message protocol: one JSON object on a line of its own, compatible with Maelstrom's.
//
//	{"src":"c1","dest":"n1","body":{"type":"read","key":"x","msg_id":1}}
//	{"src":"n1","dest":"c1","body":{"type":"read_ok","value":3,"in_reply_to":1}}

// A Message is one line of the protocol. Its body stays encoded, because the set of body types depends on the sender, which a
// reader must learn first.
type Message struct {
	Src, Dest nodes.ID
	ID        uint64 // msg_id; 0 if it has none
	InReplyTo uint64 // the msg_id of the request; 0 if none
	Type      string // of the body
	Body      []byte // the whole body, as Encode writes it and Decode reads it
}

// ReadMessage parses a line, with or without its line break. The result shares no memory with the line.
func ReadMessage(line []byte) (Message, error) {
	e, err := ReadEnvelope(line)
	if err != nil {
		return Message{}, err
	}
	return e.Message()
}

// Message parses the message in an envelope that [ReadEnvelope] has returned.
func (e Envelope) Message() (Message, error) {
	m, typed := Message{Src: e.Src, Dest: e.Dest, Body: e.Body}, false
	for name, value := range RawBody(e.Body).fields() {
		var err error
		switch {
		case isNamed(name, `"type"`):
			typed = bytes.HasPrefix(value, []byte(`"`))
			err = readString(value, &m.Type)
		case isNamed(name, `"msg_id"`):
			err = readNumber(value, &m.ID)
		case isNamed(name, `"in_reply_to"`):
			err = readNumber(value, &m.InReplyTo)
		}
		if err != nil {
			return Message{}, fmt.Errorf("wire: message: body: %s: %w", name, err)
		}
	}
	if !typed {
		return Message{}, fmt.Errorf("wire: message: body: %w", ErrNotObject)
	}
	return m, nil
}

// An Envelope is the part of a line that is needed to route it. The body can be anything that two programs agree on.
type Envelope struct {
	Src  nodes.ID        `json:"src"`
	Dest nodes.ID        `json:"dest"`
	Body json.RawMessage `json:"body"`
}

// ReadEnvelope parses the envelope of a line. The result shares no memory with the line.
func ReadEnvelope(line []byte) (e Envelope, err error) {
	if !json.Valid(line) {
		return Envelope{}, fmt.Errorf("wire: message: %w", json.Unmarshal(line, &e))
	}
	for name, value := range RawBody(line).fields() {
		switch {
		case isNamed(name, `"src"`):
			err = readString(value, &e.Src)
		case isNamed(name, `"dest"`):
			err = readString(value, &e.Dest)
		case isNamed(name, `"body"`):
			e.Body = bytes.Clone(value)
		}
		if err != nil {
			return Envelope{}, fmt.Errorf("wire: message: %s: %w", name, err)
		}
	}
	if len(e.Body) == 0 {
		return Envelope{}, fmt.Errorf("wire: message: body: %w", ErrNotObject)
	}
	return e, nil
}

// isNamed compares the quoted name of a field as package json does, which ignores case and escapes.
func isNamed(name []byte, want string) bool {
	if bytes.IndexByte(name, '\\') >= 0 {
		return strings.EqualFold(`"`+plain(name)+`"`, want)
	}
	return bytes.EqualFold(name, []byte(want))
}

// readString is json.Unmarshal for a valid value. Most strings need no unescaping.
func readString[S ~string](value []byte, s *S) error {
	if len(value) > 1 && value[0] == '"' && bytes.IndexByte(value, '\\') < 0 && utf8.Valid(value) {
		*s = S(value[1 : len(value)-1])
		return nil
	}
	text := *s
	err := json.Unmarshal(value, &text)
	*s = text
	return err
}

// readNumber is json.Unmarshal for a valid value.
func readNumber(value []byte, n *uint64) (err error) {
	if string(value) != "null" {
		*n, err = strconv.ParseUint(string(value), 10, 64)
	}
	if err != nil {
		return fmt.Errorf("%s is not an integer from 0 to 2^64-1", Short(value))
	}
	return nil
}

// Append appends the message to dst as one line. ID and InReplyTo become fields of the body. The body must be an object with
// a type, as Encode writes it, and must not have those fields yet. m.Type is ignored.
func (m Message) Append(dst []byte) ([]byte, error) {
	body := bytes.TrimRight(m.Body, " \t\r\n")
	if len(body) < len(`{"type":""}`) || body[0] != '{' || body[len(body)-1] != '}' {
		return dst, fmt.Errorf("wire: message: body: %w", ErrNotObject)
	}
	if bytes.IndexByte(body, '\n') >= 0 {
		return dst, fmt.Errorf("wire: message: the body spans more than one line")
	}
	dst = append(dst, `{"src":`...)
	dst = appendName(dst, m.Src)
	dst = append(dst, `,"dest":`...)
	dst = appendName(dst, m.Dest)
	dst = append(dst, `,"body":`...)
	dst = append(dst, body[:len(body)-1]...)
	if m.ID != 0 {
		dst = append(dst, `,"msg_id":`...)
		dst = strconv.AppendUint(dst, m.ID, 10)
	}
	if m.InReplyTo != 0 {
		dst = append(dst, `,"in_reply_to":`...)
		dst = strconv.AppendUint(dst, m.InReplyTo, 10)
	}
	return append(dst, "}}\n"...), nil
}

// appendName appends a name as a JSON string. Most names need no escaping.
func appendName(dst []byte, id nodes.ID) []byte {
	for _, b := range []byte(id) {
		if b < ' ' || b >= 0x7f || b == '"' || b == '\\' {
			quoted, _ := json.Marshal(string(id))
			return append(dst, quoted...)
		}
	}
	dst = append(dst, '"')
	dst = append(dst, id...)
	return append(dst, '"')
}

// From returns the sender as a node sees it. If the message has an ID, that is the ID of the client's request.
func (m Message) From() nodes.ID {
	if m.ID == 0 {
		return m.Src
	}
	return nodes.Request(m.Src, m.ID)
}

// To returns the message for a node's call Send(to, body). The message is a reply if the destination is the id of a
// client's request.
func To(src, to nodes.ID, body []byte) Message {
	if client, n, ok := to.Request(); ok {
		return Message{Src: src, Dest: client, InReplyTo: n, Body: body}
	}
	return Message{Src: src, Dest: to, Body: body}
}

// An Error is the body of a reply to a request that did not succeed.
type Error struct {
	Code Code   `json:"code"`
	Text string `json:"text,omitempty"`
}

// ErrorText returns the text of the error, or its code if it has no text.
func (e Error) ErrorText() string {
	if strings.TrimSpace(e.Text) == "" {
		return fmt.Sprintf("error code %d", e.Code)
	}
	return e.Text
}

// A Code is the kind of an Error. The numbers are Maelstrom's.
type Code int

const (
	Timeout      Code = 0
	NodeNotFound Code = 1
	NotSupported Code = 10
	Unavailable  Code = 11 // temporarily
	Malformed    Code = 12
	Crash        Code = 13
	Abort        Code = 14
	KeyNotFound  Code = 20
	KeyExists    Code = 21
	Precondition Code = 22
	Conflict     Code = 30
)

// Definite reports whether a request that got this code definitely did not take effect and never will. It returns false for
// unknown codes.
func (c Code) Definite() bool {
	switch c {
	case NodeNotFound, NotSupported, Unavailable, Malformed, Abort, KeyNotFound, KeyExists, Precondition, Conflict:
		return true
	}
	return false
}
