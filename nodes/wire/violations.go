package wire

import (
	"bytes"
	"fmt"
	"strings"

	"faultlab/nodes"
)

// This file defines the valid output of an external node, and the wording of the verdict on invalid output.

// An Odd is a protocol violation in a program's output.
type Odd struct {
	What string // "wrote a line that is not a message"
	Want string // the expected output
}

func (o *Odd) Error() string { return o.What + "; expected " + o.Want }

// Breach returns the full failure message for the violation. Its argument is the offending line, as truncated by
// [Short].
func (o *Odd) Breach(short string) string {
	return fmt.Sprintf("broke the protocol: it %s; it wrote %q; expected: %s", o.What, short, o.Want)
}

// shortMax is the maximum number of bytes that a verdict quotes from a line.
const shortMax = 200

// Short returns a line, truncated for quoting in a verdict.
func Short(line []byte) string {
	line = bytes.TrimSpace(line)
	if len(line) > shortMax {
		return fmt.Sprintf("%s... (%d bytes)", line[:shortMax], len(line))
	}
	return string(line)
}

const wantLine = `one JSON object on each line of standard output, {"src":"n1","dest":"c1","body":{"type":"..."}}, ` +
	`and all other output on standard error`

// Hear parses the envelope of a line that a program wrote. It returns an Odd if the line is not a valid message.
func Hear(line []byte) (Envelope, *Odd) {
	e, err := ReadEnvelope(line)
	if err != nil || e.Body[0] != '{' || e.Dest == "" {
		return e, &Odd{"wrote a line that is not a message", wantLine}
	}
	return e, nil
}

// Said parses the message in the envelope. It returns an Odd if the body is invalid.
func (e Envelope) Said() (Message, *Odd) {
	m, err := e.Message()
	if err != nil {
		return m, &Odd{
			"wrote a message with an invalid body",
			`a body with a "type"; "msg_id" and "in_reply_to" must be integers if present`,
		}
	}
	return m, nil
}

// An Answer is a program's reply to a client.
type Answer struct {
	To     nodes.ID
	Number uint64 // of the request
	Err    error  // why the body is not a known reply
	Asked  string // the type of the request, if it is still pending
}

// Odd returns the protocol violation in a reply to a client, or nil if there is none. A late or repeated reply is valid.
// requests is the number of requests that the client has made, and known is false if it has made none. services names the
// services that the program could have addressed.
func (a Answer) Odd(requests uint64, known bool, services []string) *Odd {
	switch {
	case !known:
		also := ""
		if len(services) > 0 {
			also = " (" + strings.Join(services, ", ") + ")"
		}
		return &Odd{
			fmt.Sprintf("wrote to the unknown destination %q", a.To),
			"a node, a service" + also + " or a client that has sent a request",
		}
	case a.Number == 0:
		return &Odd{
			"sent a client a message that is not a reply",
			`an "in_reply_to" with the "msg_id" of one of the client's requests`,
		}
	case a.Number > requests:
		return &Odd{
			fmt.Sprintf("answered request %d of %s, which has sent only %d", a.Number, a.To, requests),
			`an "in_reply_to" that is the "msg_id" of the request`,
		}
	case a.Err != nil && a.Asked != "":
		return &Odd{
			fmt.Sprintf("sent an invalid reply (%v)", a.Err),
			fmt.Sprintf("a reply to %s of type %s_ok, or an error", a.Asked, a.Asked),
		}
	case a.Err != nil:
		return &Odd{fmt.Sprintf("sent an invalid reply (%v)", a.Err), "a reply that matches the request, or an error"}
	}
	return nil
}

// Reply returns the line for a reply to the request with the given number, which may be 0.
func Reply(from, to nodes.ID, number uint64, body []byte) ([]byte, error) {
	text := append(bytes.Clone(body[:len(body)-1]), fmt.Sprintf(`,"in_reply_to":%d}`, number)...)
	return Message{Src: from, Dest: to, Body: text}.Append(nil)
}
