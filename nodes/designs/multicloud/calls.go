package multicloud

import (
	"slices"

	"faultlab/nodes"
)

// A request to a provider that gets no reply is resent after againTicks, unless it creates an instance. The call fails
// with errSilent after silentTicks.
const againTicks, silentTicks = 4, 8

// An adapter builds the requests for one provider's API, and interprets its replies. All of the control plane's code for
// that API is in the adapter.
type adapter interface {
	// create returns the request that creates an instance. Repeating it within 5 s creates no second instance.
	create(o order) ask
	remove(name string) ask
	list() ask
	// read returns the call number and the content of a reply. ok is false if the reply is not of this provider's API.
	read(reply any) (number uint64, s said, ok bool)
}

// An order describes an instance to create.
type order struct {
	tag   string
	token string // the idempotency token, the same in each retry
	kind  string
	size  int
	again bool // this is a retry
}

// An ask builds a request to a provider, given the call number.
type ask func(number uint64) any

// said is a provider's reply, in a form that is the same for all providers.
type said struct {
	name  string     // the name of the created instance
	items []Instance // the instances in a listing
	next  ask        // the request for the next page or poll, or nil if the call is complete
	later bool       // wait for pollEvery before sending next
	err   string     // one of the errors below, or ""
}

// The errors of a call, which are the same for all providers.
const (
	errSilent  = "silent"
	errBusy    = "busy" // the call was throttled, and may be retried
	errFull    = "full" // the quota is full
	errRefused = "refused"
	pollEvery  = 3 // ticks between polls of an asynchronous operation
)

// A call is an exchange with a provider that is in progress. It may take several requests, for pages or polls.
type call struct {
	cloud  string
	number uint64 // the number of the last request
	asked  ask    // builds the last request; nil if that request must not be resent
	then   func(nodes.Env, said)
	ticks  int // ticks since the last request was first sent, or since next was set
	items  []Instance
	next   ask // the poll to send after pollEvery, or nil
}

// calls holds the provider calls that this node has in progress.
type calls struct {
	next uint64
	open []*call
}

func (c *control) adapter(cloud string) adapter {
	switch cloud {
	case "aws":
		return aws{c.bug}
	case "azure":
		return azure{}
	}
	return gcp{c.bug}
}

// call sends a request to a provider. The callback runs exactly once. It receives the complete reply, or errSilent
// after a timeout.
func (c *control) call(env nodes.Env, cloud string, a ask, then func(nodes.Env, said)) *call {
	x := &call{cloud: cloud, then: then}
	c.open = append(c.open, x)
	c.ask(env, x, a)
	return x
}

// ask sends the next request of a call. Each request has a new number, so replies to earlier requests are ignored.
func (c *control) ask(env nodes.Env, x *call, a ask) {
	c.next++
	x.number, x.asked, x.next, x.ticks = c.next, a, nil, 0
	env.Send(nodes.ID(x.cloud), a(c.next))
}

// heard handles a provider's reply. It ends the call, requests the next page, or schedules a poll. It ignores a
// throttling error if the request will still be resent.
func (c *control) heard(env nodes.Env, from nodes.ID, reply any) {
	if !IsCloud(from) {
		return
	}
	number, s, ok := c.adapter(string(from)).read(reply)
	i := slices.IndexFunc(c.open, func(x *call) bool { return x.number == number })
	if !ok || i < 0 {
		return
	}
	x := c.open[i]
	if s.err == errBusy && x.asked != nil && x.ticks < againTicks {
		return // wait will resend the request
	}
	x.items = append(x.items, s.items...)
	switch {
	case s.next == nil:
		s.items = x.items
		c.end(env, x, s)
	case s.later:
		x.next, x.ticks = s.next, 0
	default:
		c.ask(env, x, s.next)
	}
}

func (c *control) end(env nodes.Env, x *call, s said) {
	c.open = slices.DeleteFunc(c.open, func(y *call) bool { return y == x })
	x.then(env, s)
}

// wait advances the timers of all pending provider calls by one tick. It sends the polls that are due, and fails the
// calls that have timed out. It resends an unanswered request once before the timeout, so that one lost page does not
// restart a whole listing. It never resends a request to create an instance.
func (c *control) wait(env nodes.Env) {
	for _, x := range slices.Clone(c.open) {
		switch x.ticks++; {
		case x.next != nil && x.ticks >= pollEvery:
			c.ask(env, x, x.next)
		case x.ticks == againTicks && x.asked != nil:
			env.Send(nodes.ID(x.cloud), x.asked(x.number))
		case x.ticks >= silentTicks:
			c.end(env, x, said{err: errSilent})
		}
	}
}
