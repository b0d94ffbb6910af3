package client

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"faultlab/internal/text"
)

const maxLine = 64 << 20 // bytes of one reply

// A dialog is the state of the protocol with one process, real or simulated. It has at most one unanswered request.
type dialog struct {
	stderr      *stream
	banner      bool   // see Runner
	interpreter string // see Runner
	moved       bool   // see Runner
	alone       bool   // the services do not exist yet
	timeouts    bool   // see Reply.timeouts

	mu      sync.Mutex
	sent    uint64   // the number of requests so far; hello has the id 0
	pending *Request // nil if the last request has been answered
}

// request returns the line that sends the next request.
func (d *dialog) request(r Request) ([]byte, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	line, err := r.encode(d.sent)
	d.sent++
	d.pending = &r
	if err != nil {
		return nil, fmt.Errorf("encode the arguments of %s: %w", r.Function, err)
	}
	return line, nil
}

// receive parses a line of standard output. The reply is nil if the line is blank or a banner.
func (d *dialog) receive(line []byte) (*Reply, error) {
	if line = bytes.TrimSpace(text.Decode(line)); len(line) == 0 {
		return nil, nil
	}
	reply, err := decode(line)
	d.mu.Lock()
	request, id := d.pending, d.sent-1
	switch {
	case err != nil:
	case request == nil:
		err = errors.New("no request is waiting for a reply")
	case reply.id != id:
		err = fmt.Errorf("the id of the request is %d", id)
	case reply.Outcome != bug:
		d.pending = nil
	case request.Trial:
		d.pending, reply.Outcome = nil, Unknown
	}
	d.mu.Unlock()
	switch {
	case err != nil && id == 0 && request != nil && d.banner && line[0] != '{':
		_, _ = d.stderr.Write(append(bytes.Clone(line), '\n'))
		return nil, nil
	case err != nil:
		return nil, &Error{
			Problem: fmt.Sprintf("the client printed an invalid reply %s: %v", d.when(), err),
			Detail:  Shorten(strings.ToValidUTF8(string(line), "\ufffd"), maxText) + "\n" + d.stderr.tail(),
			Advice:  "Standard output is for replies. Print everything else to standard error.",
		}
	case reply.Outcome == bug:
		advice := d.advice(reply, id == 0)
		return nil, &Error{Problem: "the client failed " + d.when(), Detail: reply.Detail(), Advice: advice}
	}
	return &reply, nil
}

// outcome returns the reply to a call. It converts the reply to a timeout if the client process reports that it aborted
// the call itself.
func (d *dialog) outcome(r Request, reply Reply) Reply {
	if d.timeouts && reply.Outcome == Unknown && reply.Text == string(TimedOut) {
		reply.Outcome, reply.Text = TimedOut, timedOut(r).Text
	}
	return reply
}

// mayExit reports whether the process is in a call with Request.MayExit.
func (d *dialog) mayExit() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.pending != nil && d.pending.MayExit
}

func timedOut(r Request) Reply {
	return Reply{Outcome: TimedOut, Text: fmt.Sprintf("no reply within %s", r.Timeout)}
}

var connectionError = regexp.MustCompile(`(?i)connect|resolve|name or service|name resolution|timeout`)

// advice returns a hint for a programming error in a Python client.
func (d *dialog) advice(r Reply, atStart bool) string {
	switch {
	case d.moved && strings.Contains(r.Text, "No module named"):
		return "The client runs in a container, which has none of this machine's packages.\n" +
			"List them in requirements.txt, or set LAB_CONTAINER_IMAGE to an image that has them."
	case d.interpreter != "" && strings.Contains(r.Text, "No module named"):
		return "The interpreter was " + d.interpreter + ".\n" +
			"Install the module for it, activate a virtualenv, or add a #! line to the client."
	case atStart && r.Traceback != "" && d.alone && connectionError.MatchString(r.Text):
		return "lab loads the client before it starts the services, and again after a timeout.\n" +
			"Connect inside a function; @lab.per_node caches the connection."
	}
	return ""
}

// when returns a phrase for error messages that describes the current state of the client process.
func (d *dialog) when() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.pending == nil:
		return "between two requests"
	case d.sent == 1:
		return "at start"
	}
	return "in " + d.pending.String()
}

func (d *dialog) tooLong() error {
	return &Error{Problem: fmt.Sprintf("the client printed a line of more than %d MiB %s", maxLine>>20, d.when())}
}

func (d *dialog) exitError(status string) *Error {
	return &Error{Problem: fmt.Sprintf("the client exited %s (%s)", d.when(), status), Detail: d.stderr.tail()}
}
