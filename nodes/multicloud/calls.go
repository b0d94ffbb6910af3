package multicloud

import (
	"slices"

	"faultlab/nodes"
)

// Ticks after which a call is made again, and after which a provider is taken to be silent about it.
const againTicks, silentTicks = 4, 8

// An adapter speaks to one provider in its own way. All that is peculiar to that one is in it, and nothing else is.
type adapter interface {
	// create makes an instance. Said again within 5 s it makes no second one.
	create(o order) ask
	remove(name string) ask
	list() ask
	// read says what a reply means; ok is false if it is no reply of this provider.
	read(reply any) (number uint64, s said, ok bool)
}

// An order is an instance that is to be made.
type order struct {
	tag   string
	token string // the same whenever it is ordered
	kind  string
	size  int
	again bool // it was ordered before
}

// An ask is a call, given its number.
type ask func(number uint64) any

// said is what a provider has said.
type said struct {
	name  string     // of what it has made
	items []Instance // that it lists
	next  ask        // it has more to say, if it is asked for it
	later bool       // in a while
	err   string     // "" if there is none
}

// What may go wrong with a call, for any provider.
const (
	errSilent  = "silent"
	errBusy    = "busy" // nothing was done: try again
	errFull    = "full" // there is no quota left
	errRefused = "refused"
	pollEvery  = 3 // ticks
)

// A call is on its way to a provider, or its answer comes in parts.
type call struct {
	cloud  string
	number uint64 // of what was last asked
	asked  ask    // the same; nil if it may not be asked again
	then   func(nodes.Env, said)
	ticks  int // since then
	items  []Instance
	next   ask // to be asked in a while
}

// Calls are all that this node has under way.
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

// call asks a provider for something, and calls then once, with the answer or with errSilent.
func (c *control) call(env nodes.Env, cloud string, a ask, then func(nodes.Env, said)) *call {
	x := &call{cloud: cloud, then: then}
	c.open = append(c.open, x)
	c.ask(env, x, a)
	return x
}

// ask goes on with a call. What it asks has a number of its own: so nothing matches that is said to what it asked before.
func (c *control) ask(env nodes.Env, x *call, a ask) {
	c.next++
	x.number, x.asked, x.next, x.ticks = c.next, a, nil, 0
	env.Send(nodes.ID(x.cloud), a(c.next))
}

// heard takes a provider's reply.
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
		return // it is asked again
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

// wait goes on with calls whose answer takes a while, and gives up those of which nothing is heard. Before that it asks again: else a
// list of three pages would have to begin anew whenever one of them is lost.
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
