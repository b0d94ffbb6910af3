package nemesis

import (
	"time"

	"faultlab/nodes"
)

// This file interrupts single requests of a user's system for longer than its timeouts and leases. The other nodes keep
// working, and the interrupted request continues afterwards.

const (
	shortestLease = 100 * time.Millisecond
	longestLease  = 2 * time.Minute
	// longestHold is below the 150 s after which the TCP keepalive of a Go server closes a silent connection.
	longestHold = 140 * time.Second

	heldRequests = 24              // in a run that may be lengthened; its budget of work may end it earlier
	worthIdling  = 2 * time.Second // a shorter outage keeps its load
)

func (a *adversary) followsTraffic() bool { return a.g.FollowsTraffic }

// lateRequests returns a series of such interruptions.
func (a *adversary) lateRequests() Schedule {
	a.wait(upTo(8, cueAck, time.Second)) // the types of message become known
	for n := 0; a.canLast() && n < heldRequests || !a.canLast() && a.now < a.over; n++ {
		a.cast()
		if f := a.interruptRequest(); f.Kind != "" {
			a.outlastTimeouts(f)
		}
		a.recover(8)
		a.wait(upTo(4, cueAck, time.Second)) // the clients see what the late request has done
	}
	if a.canLast() {
		return a.s
	}
	return a.truncated()
}

// interruptRequest waits until a node is about to send a message, and returns a fault that delays the message. The fault
// holds only that message, or stops or isolates its sender. The result's Kind is "" if the specs allow no such fault.
func (a *adversary) interruptRequest() Fault {
	a.wait(upTo(1, cueType, 3*time.Second))
	a.assume(assumeSender)
	sender, rest := a.group[:1], others(a.g, a.group[:1])
	kind := a.kind(clog.Name, clog.Name, clog.Name, clog.Name, clog.Name, pause.Name, pause.Name, pause.Name,
		partition.Name, partition.Name, a.kind(crashes...))
	f := a.on(kind, sender...)
	switch {
	case kind == clog.Name && a.g.policy().Servers && (len(rest) == 0 || a.chance(15)):
		a.assumes = "" // the user's client may take the steps of a request itself
		f.Form, f.Nodes, f.Links = formMessage, nil, between([]nodes.ID{nodes.Clients}, a.g.Topology.IDs())
	case kind == clog.Name && len(rest) > 0 && a.chance(85):
		f.Form, f.Links = formMessage, between(sender, rest)
	case kind == partition.Name && len(rest) > 1 && a.chance(65): // it loses a session or a quorum, but not all peers
		f.Form, f.Nodes, f.Links = "link", nil, both(sender, sample(a.r, rest, within(a.r, 1, len(rest)-1)))
	}
	return f
}

// outlastTimeouts starts f, and waits until timeouts have expired and the other nodes have moved on. A lease may be a
// number in another server, which lab cannot see, so the lengths cover all scales. In a run that may be lengthened, the
// clients are idle for most of the outage. It then costs little, and the data that the late request changes is still in use.
func (a *adversary) outlastTimeouts(f Fault) {
	length := a.magnitude(2*shortestLease, min(a.over/2, longestHold))
	if a.canLast() {
		length = a.duration(2*shortestLease, longestHold)
		if a.chance(50) { // one such outage crosses all timeouts
			length = uniform(a.r, longestLease+5*time.Second, longestHold).Truncate(time.Millisecond)
		}
		length = min(length, a.g.Scale.Outage)
	}
	f.Thin = a.canLast()
	if a.start(f) < 0 {
		return
	}
	if f.Thin && length > worthIdling {
		a.wait(upTo(a.count(16), cueAck, 500*time.Millisecond))
		a.assumes = ""
		a.stopAfter(a.start(Fault{Kind: Manual, Form: "idle", Thin: true}), length)
	} else {
		a.sleep(length)
	}
	if f.Form != formMessage && a.chance(50) { // clients seldom try a node that has rejected them, such as a new leader
		a.sleep(1200 * time.Millisecond)
	}
	a.wait(upTo(2+a.count(16), cueAck, 2*time.Second))
}
