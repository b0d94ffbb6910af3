// Package nodestest runs plain-text scripts against the nodes of a system and prints what they do. Nothing happens
// automatically: messages stay pending until the script delivers them, and time advances only when the script says so. A script
// therefore shows one specific order of events. Unlike package sim, it adds no latency or randomness. It checks no guarantees:
// a person reviews each change of the output.
//
// A script is a file of commands, each with its output below four dashes (github.com/cockroachdb/datadriven). The flag -rewrite
// regenerates the output. Every file has its own cluster, and starts with the command cluster.
//
//	cluster [seed=N] [bug=NAME]       one line per region below: its name, then its nodes, each in a zone of its own
//	boot [ID...]                      the nodes named, or all that are down; "replaced" among them gives new disks
//	request ID [from=c1] [n=N]        the body as JSON below; it reaches the node at once (n sends an old request again)
//	pending                           the pending messages, by number
//	deliver [N...] [from=ID] [to=ID]  those numbers in that order, or all on that link, or all; not the messages they cause
//	drop, duplicate                   select as deliver does, but discard the messages, or queue them again
//	settle [trace]                    deliver messages, and those they cause, until only held ones are pending
//	cut FROM TO, hold FROM TO         from now on messages on that link are lost, or skipped by settle and deliver; an
//	                                  end may be * (any node), and for cut "clients"
//	heal                              end all cuts and holds
//	timers [ID]                       the pending timers, by node, and when they are due
//	advance D                         advance time, firing due timers in order; deliver nothing
//	run D [trace]                     the same, with a settle before and after each timer
//	wake ID NAME                      wake the node as by a timer; a pending timer of that name is removed
//	kill ID..., power-loss ID...      power-loss also loses all unsynced writes
//	disk ID                           its logs, with a bar where the durable part ends
//	slow ID, fsync ID, fast ID        a slow disk completes a Sync at the command fsync; later messages wait
//	clock ID D                        the node's clock is ahead by D
//	member ID OF alive|suspect|gone   notify a node that is a Watcher
//
// A body that is a fmt.Stringer is shown as its name and its String, anything else in wire format.
package nodestest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// settleMax is the maximum number of messages that the "settle" command delivers. If the system is still not idle, the
// test fails.
const settleMax = 100_000

// Run runs every script in dir as a subtest.
func Run(t *testing.T, system nodes.System, dir string) {
	codec, err := wire.New(append([]any{wire.Error{}}, system.Bodies...)...)
	if err != nil {
		t.Fatal(err)
	}
	datadriven.Walk(t, dir, func(t *testing.T, path string) {
		s := &stage{system: system, codec: codec}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.out.Reset()
			if err := s.play(command{d}); err != nil {
				d.Fatalf(t, "%v", err)
			}
			if s.out.Len() == 0 {
				return "ok\n"
			}
			return s.out.String()
		})
	})
}

// A stage holds the nodes and the network of one script.
type stage struct {
	system   nodes.System
	codec    *wire.Codec
	topology nodes.Topology
	seed     uint64
	bug      string
	actors   []*actor
	now      time.Duration
	sets     int                 // timers set so far
	letters  []letter            // pending, in the order in which they were sent
	sent     int                 // letters so far
	requests map[nodes.ID]uint64 // by client
	cuts     []nodes.Link
	holds    []nodes.Link
	trace    bool // show every delivery
	out      strings.Builder
}

// A letter is a pending message.
type letter struct {
	number   int
	from, to nodes.ID
	body     any
}

func (s *stage) say(format string, args ...any) {
	fmt.Fprintf(&s.out, format, args...)
	s.out.WriteByte('\n')
}

// show returns a body as a script prints it.
func (s *stage) show(body any) string {
	name, ok := s.codec.Name(body)
	if text, is := body.(fmt.Stringer); ok && is {
		return name + " " + text.String()
	}
	text, err := s.codec.Encode(body)
	if err != nil {
		panic(err) // a body that is not among the system's
	}
	return string(text)
}

func (s *stage) actor(id nodes.ID) (*actor, error) {
	for _, a := range s.actors {
		if a.id == id {
			return a, nil
		}
	}
	return nil, fmt.Errorf("no node %q", id)
}

// send queues a message for a node, or prints a reply to a client.
func (s *stage) send(from, to nodes.ID, body any) {
	text := s.show(body)
	if _, _, reply := to.Request(); reply {
		if on(s.cuts, from, nodes.Clients) {
			text = "nothing, for the reply is lost: " + text
		}
		s.say("%s hears from %s %s", to, from, text)
		return
	}
	if !on(s.cuts, from, to) {
		s.sent++
		s.letters = append(s.letters, letter{s.sent, from, to, body})
	}
}

// on reports whether one of the links matches the direction from one node to another. A node's link to itself never matches.
func on(links []nodes.Link, from, to nodes.ID) bool {
	return from != to && slices.ContainsFunc(links, func(l nodes.Link) bool {
		return (l.From == from || l.From == "*") && (l.To == to || l.To == "*" && to != nodes.Clients)
	})
}

// deliver gives a message to its node, which may be down.
func (s *stage) deliver(l letter) {
	if s.trace {
		s.say("%d %s > %s %s", l.number, l.from, l.to, s.show(l.body))
	}
	if a, err := s.actor(l.to); err == nil && a.node != nil {
		a.node.Receive(a, nodes.Message{From: l.from, To: l.to, Body: l.body})
	}
}

// settle delivers messages until the only pending ones are on links blocked by the "hold" command. It returns the
// number delivered.
func (s *stage) settle() (int, error) {
	for n := 0; ; n++ {
		i := slices.IndexFunc(s.letters, func(l letter) bool { return !on(s.holds, l.from, l.to) })
		if i < 0 {
			return n, nil
		}
		if n == settleMax {
			return n, fmt.Errorf("the nodes are still sending after %d messages", n)
		}
		l := s.letters[i]
		s.letters = slices.Delete(s.letters, i, i+1)
		s.deliver(l)
	}
}

// advance advances time by d and fires the timers that become due. It calls the given function before the first timer
// and after each timer.
func (s *stage) advance(d time.Duration, between func() error) error {
	for until := s.now + d; ; {
		if err := between(); err != nil {
			return err
		}
		var next *actor
		at := alarm{due: until + 1}
		for _, a := range s.actors {
			if x, ok := a.next(); ok && x.before(at) {
				next, at = a, x
			}
		}
		if next == nil {
			s.now = until
			return nil
		}
		s.now = max(s.now, at.due)
		next.wake(at.name)
	}
}

// A command is one command of a script.
type command struct{ *datadriven.TestData }

// words returns the arguments that are plain words, as opposed to key=value pairs.
func (c command) words() (words []string) {
	for _, arg := range c.CmdArgs {
		if len(arg.Vals) == 0 {
			words = append(words, arg.Key)
		}
	}
	return words
}

// value returns the value of the argument named key. If that argument is missing, it returns its second parameter as
// the default.
func (c command) value(key, without string) string {
	if arg, ok := c.Arg(key); ok && len(arg.Vals) == 1 {
		return arg.Vals[0]
	}
	return without
}

func (c command) number(key string) (uint64, error) {
	return strconv.ParseUint(c.value(key, "0"), 10, 64)
}
