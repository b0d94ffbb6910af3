package client

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"
)

const (
	defaultHelloWithin = 30 * time.Second
	lateWait           = 5 * time.Second // for the reply of a process that enforces timeouts itself
)

// A caller holds the state that [Pool] and [SimulatedPool] both need: the handshake request, and the results of past
// calls.
type caller struct {
	hello       Hello
	helloWithin time.Duration
	log         *log
	health      *health
}

func newCaller(hello Hello, helloWithin time.Duration, resolves bool) caller {
	hello.Resolves = resolves
	hello.Nodes = append([]string{}, hello.Nodes...)
	hello.Set, hello.Addresses, hello.Ports = orEmpty(hello.Set), orEmpty(hello.Addresses), orEmpty(hello.Ports)
	return caller{hello: hello, helloWithin: cmp.Or(helloWithin, defaultHelloWithin), log: &log{}, health: newHealth()}
}

func orEmpty[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return m
}

// greeting returns the first request to each process.
func (c *caller) greeting() (Request, error) {
	args, err := json.Marshal(c.hello)
	return Request{Function: "hello", Args: args, Timeout: c.helloWithin}, err
}

// noHello returns the error of a process that did not answer the greeting.
func (c *caller) noHello(stderr string) error {
	return &Error{
		Problem: fmt.Sprintf("the client did not answer hello within %s", c.helloWithin), Detail: stderr,
		Advice: "A client must not wait for the services when it starts, and must flush each reply.",
	}
}

// note records the result of a call. It returns an error if the client function has failed for so long that the run
// should end.
func (c *caller) note(now time.Time, session string, r Request, reply Reply) error {
	if r.Trial {
		return nil
	}
	isNew, err := c.health.record(now, r, reply)
	if isNew {
		c.log.add(session, r.String()+": "+reply.Detail())
	}
	return err
}

// Review returns an *Error if a function keeps failing, and the faults do not explain that.
func (c *caller) Review() error { return c.health.review() }
