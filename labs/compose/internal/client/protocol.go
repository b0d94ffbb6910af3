// Package client runs the user's client program: a process that reads requests from standard input and writes replies
// to standard output, as JSON lines. docs/reference/clients.md specifies the protocol. The package knows nothing of containers or
// of the meaning of operations.
package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// The optional functions that any client may define.
const (
	Setup  = "setup"
	Leader = "leader"
)

// A Hello has the arguments of the first request to each process.
type Hello struct {
	Functions map[string][]string          `json:"functions"` // that lab may call, with their parameters after the node
	Nodes     []string                     `json:"nodes"`
	Set       map[string]string            `json:"set"`
	Addresses map[string]string            `json:"addresses"` // by service name, host name and alias
	Ports     map[string]map[string]string `json:"ports"`     // by service and container port, "127.0.0.1:PORT"
	Resolves  bool                         `json:"resolves"`  // the names in Addresses resolve
	Timeout   float64                      `json:"timeout"`   // of an operation, in seconds
}

// A Consent lists the requests that a client accepts beyond the contract of its workload.
type Consent struct {
	ValueBytes int  `json:"value_bytes,omitempty"` // the length up to which a value may be padded with leading zeros
	Boundaries bool `json:"boundaries,omitempty"`
}

// maxValueBytes is low enough for a reply to hold all padded values of a collection.
const maxValueBytes = 1 << 20

// A Request is one call of a function.
type Request struct {
	Function string
	Node     string
	Args     json.RawMessage // an object; nil: no arguments
	Timeout  time.Duration

	// Administrative marks the call of a user-defined fault or of a check. Faults may make every such call fail.
	Administrative bool
	// MayExit marks a call that may use up the memory or the CPU time of its process. Its outcome is then Exited.
	MayExit bool
	// Trial marks a call with wrong arguments. A programming error in it is only an exception.
	Trial bool
}

// String returns the request as a call, such as read("n1", key=3).
func (r Request) String() string {
	args := []string{fmt.Sprintf("%q", r.Node)}
	fields := json.NewDecoder(bytes.NewReader(r.Args))
	for _, err := fields.Token(); err == nil && fields.More(); {
		var value json.RawMessage
		name, _ := fields.Token()
		if err = fields.Decode(&value); err == nil {
			args = append(args, fmt.Sprintf("%s=%s", name, Shorten(string(value), 80)))
		}
	}
	return r.Function + "(" + strings.Join(args, ", ") + ")"
}

func (r Request) encode(id uint64) ([]byte, error) {
	if r.Args == nil {
		r.Args = json.RawMessage("{}")
	}
	line, err := json.Marshal(struct {
		ID      uint64          `json:"id"`
		F       string          `json:"f"`
		Node    string          `json:"node"`
		Args    json.RawMessage `json:"args"`
		Timeout float64         `json:"timeout"`
	}{id, r.Function, r.Node, r.Args, r.Timeout.Seconds()})
	return append(line, '\n'), err
}

// An Outcome says how a call ended. Except for TimedOut and Exited, it is the name of a field of the reply.
type Outcome string

// The outcomes of a call.
const (
	OK       Outcome = "ok"
	Failed   Outcome = "fail"    // the operation definitely had no effect
	Unknown  Outcome = "unknown" // the function raised an exception
	TimedOut Outcome = "timeout"
	Exited   Outcome = "exited" // see Request.MayExit
	bug      Outcome = "bug"    // a programming error, which the pool turns into an *Error
)

// A Reply is the result of a call.
type Reply struct {
	Outcome   Outcome
	Value     json.RawMessage // if the outcome is OK
	Text      string          // otherwise the reason, on one line
	Traceback string

	// Unencodable describes a returned value that JSON cannot express. Value is then null.
	Unencodable string
	// Void is true if the function cannot return a value. Value is then null.
	Void bool
	// Violated has the details of an assertion that was false in the function. The outcome is then OK.
	Violated string
	// Cites has the ids of the operations that a false check names as its evidence. It is JSON of any type, or nil.
	Cites json.RawMessage

	id       uint64
	suspect  bool // the exception is probably a programming error
	timeouts bool // in the reply to hello: the process ends a call that passes its timeout, and stays usable

	consent  Consent       // in the reply to hello
	declared []Declaration // in the reply to hello, sorted by name
}

const maxText = 300 // bytes of an exception's text that are kept in a history

// decode parses one line of a client's standard output.
func decode(line []byte) (Reply, error) {
	var r Reply
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(line, &fields); err != nil || fields == nil {
		return r, errors.New("it is not a JSON object")
	}
	if id := fields["id"]; json.Unmarshal(id, &r.id) != nil || string(id) == "null" {
		return r, errors.New(`it lacks the request's "id"`)
	}
	for _, outcome := range []Outcome{OK, Failed, Unknown, bug} {
		value, present := fields[string(outcome)]
		switch {
		case !present:
		case r.Outcome != "":
			return r, fmt.Errorf("it has both %q and %q", r.Outcome, outcome)
		case outcome == OK:
			r.Outcome, r.Value = OK, value
		case json.Unmarshal(value, &r.Text) != nil || string(value) == "null":
			return r, fmt.Errorf("%q must be a string", outcome)
		default:
			r.Outcome = outcome
		}
	}
	if r.Outcome == "" {
		return r, errors.New(`it has none of the fields "ok", "fail", "unknown" and "bug" (use "ok":null for no value)`)
	}
	if r.Outcome != bug {
		r.Text = Shorten(strings.Join(strings.Fields(r.Text), " "), maxText)
	}
	var refusedAttempt int // the number of the attempt whose connection was refused, from 1
	optional := map[string]any{
		"traceback": &r.Traceback, "unencodable": &r.Unencodable, "void": &r.Void, "violated": &r.Violated, "declared": &r.declared,
		"suspect": &r.suspect, "timeouts": &r.timeouts, "refused_attempt": &refusedAttempt, "consent": &r.consent,
	}
	for name, to := range optional {
		if value, present := fields[name]; present && json.Unmarshal(value, to) != nil {
			return r, fmt.Errorf("%q has the wrong type", name)
		}
	}
	r.Cites = fields["cites"]
	if string(fields["violated"]) == `""` && string(r.Value) == "false" {
		r.Violated = "no details"
	}
	slices.SortFunc(r.declared, func(a, b Declaration) int { return strings.Compare(a.Name, b.Name) })
	if r.Outcome == Unknown && refusedAttempt == 1 {
		r.Outcome = Failed
	}
	return r, nil
}

// defined returns the functions of h.Functions that the client lists in its handshake reply r, sorted.
func (h Hello) defined(r Reply) ([]string, error) {
	var names []string
	if r.Outcome != OK || json.Unmarshal(r.Value, &names) != nil {
		return nil, &Error{
			Problem: `the client must answer hello with the names of its functions, as in {"id":0,"ok":["read","write"]}`,
			Detail:  r.Detail() + Shorten(string(r.Value), maxText),
		}
	}
	if n := r.consent.ValueBytes; n < 0 || n > maxValueBytes {
		return nil, &Error{
			Problem: fmt.Sprintf("the client's consent has value_bytes %d, but it must be from 0 to %d",
				n, maxValueBytes),
		}
	}
	wanted := slices.Sorted(maps.Keys(h.Functions))
	return slices.DeleteFunc(wanted, func(name string) bool { return !slices.Contains(names, name) }), h.checkDeclared(r.declared)
}

// Detail returns the traceback and the text of a reply, without repeating the text.
func (r Reply) Detail() string {
	traceback := strings.TrimRight(r.Traceback, "\r\n")
	_, message, _ := strings.Cut(strings.TrimSuffix(r.Text, "..."), ": ")
	switch {
	case traceback == "":
		return r.Text
	case message != "" && strings.Contains(strings.Join(strings.Fields(traceback), " "), message):
		return traceback
	}
	return r.Text + "\n" + traceback
}

// Shorten cuts a text after n bytes, at the start of a character.
func Shorten(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n] + "..."
}

// An Error is a problem of the client program. It says nothing about the system under test.
type Error struct {
	Problem string // one sentence
	Detail  string // a traceback, or the end of the client's standard error
	Advice  string
}

func (e *Error) Error() string {
	text := e.Problem
	if detail := strings.TrimSpace(e.Detail); detail != "" {
		detail = strings.ReplaceAll(strings.Trim(e.Detail, "\r\n"), "\r\n", "\n")
		text += "\n    " + strings.ReplaceAll(detail, "\n", "\n    ")
	}
	if e.Advice != "" {
		text += "\n" + e.Advice
	}
	return text
}
