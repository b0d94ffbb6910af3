package workload

import (
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

const (
	longHoldOneIn    = 6 // of the grants in the fault phase
	lateReleaseOneIn = 4 // of the long holds
	renewals         = 3 // in a hold that outlasts the TTL
)

// A lockLoad lets each holder use the resource and release the lock. Most holders release it at once. Some keep it for
// half of the TTL, so that faults occur while it is held. A few keep it until another client has acquired it, like a
// holder that was paused. A client that is refused the lock sometimes uses its previous token.
//
// If the client defines extend, holders call it before their release. Some holders call it at intervals, and so keep
// the lock for longer than the TTL.
//
// An owner sends one release, to the node that granted the lock, and its client sends no acquire before that. A lock
// may therefore belong to a connection.
type lockLoad struct {
	settings settings
	clients  map[nodes.ID]*lockClient
	attempts int
	now      time.Duration // when the last operation ended
	sleeper  *lockClient   // a holder that waits until another client has released the lock, and not only acquired it
	skips    int           // the number of acquires to omit, so that a late extend finds the lock free
	refused  bool          // the system has refused an extend
	healed   bool          // an extend has succeeded in the recovery phase; further ones would only prolong that phase
}

type lockClient struct {
	pending  []lockStep // the requests to send before the next acquire
	previous *use       // with the last token that the client received
}

// A lockStep is a request with the earliest time for it.
type lockStep struct {
	body any
	at   time.Duration
}

func lockGenerator(s settings) generator {
	l := &lockLoad{settings: s, clients: map[nodes.ID]*lockClient{}}
	return generator{readShare: fixedShare(0), next: l.next, followUp: l.followUp, done: l.done}
}

func (l *lockLoad) client(c *labs.Client) *lockClient {
	if l.clients[c.ID] == nil {
		l.clients[c.ID] = &lockClient{}
	}
	return l.clients[c.ID]
}

func (l *lockLoad) next(c *labs.Client, _ class) any {
	if len(l.client(c).pending) > 0 {
		return nil
	}
	if l.skips > 0 {
		l.skips--
		return nil
	}
	l.attempts++
	return acquire{fmt.Sprint("o", l.attempts), l.settings.values["ttl"], !l.settings.hasTokens()}
}

func (l *lockLoad) followUp(c *labs.Client) any {
	client := l.client(c)
	if len(client.pending) == 0 || l.now < client.pending[0].at {
		return nil
	}
	body := client.pending[0].body
	client.pending = client.pending[1:]
	return body
}

func (l *lockLoad) done(c *labs.Client, op *history.Op) {
	l.now = op.Return
	if op.Phase == history.Recovery {
		l.sleeper = nil
		l.endHolds()
	}
	client := l.client(c)
	switch in := op.In.(type) {
	case acquire:
		if served(op) {
			l.planHold(c, op)
		} else if client.previous != nil && op.Outcome == history.OK && c.Rand.IntN(10) == 0 {
			client.pending = []lockStep{{body: *client.previous}}
		}
	case extend:
		l.refused = l.refused || op.Out == refused{}
		l.healed = l.healed || served(op) && op.Phase == history.Recovery
		if !served(op) {
			client.pending = []lockStep{{body: release{in.Owner}}}
		}
	case release:
		if l.sleeper != nil {
			l.sleeper, l.skips = nil, 2*len(l.clients)
			l.endHolds()
		}
	}
}

// planHold queues the requests of the owner whose acquire has succeeded.
func (l *lockLoad) planHold(c *labs.Client, op *history.Op) {
	client, in, ttl := l.client(c), op.In.(acquire), l.settings.seconds("ttl")
	overtook := l.endHolds()
	length := l.holdTime(c, op.Phase, overtook)
	add := func(body any, after time.Duration) {
		client.pending = append(client.pending, lockStep{body, op.Call + after})
	}
	if out, ok := op.Out.(granted); ok && l.settings.defines("use") {
		client.previous = &use{in.Owner, out.Token}
		add(*client.previous, 0)
	}
	if l.settings.defines("extend") && !l.healed {
		renewal := extend{in.Owner, in.TTLSeconds}
		varied := length > 0 && !overtook && c.Rand.IntN(2) == 0
		if varied && length > ttl {
			l.sleeper = client
		} else if varied {
			interval := ttl * 2 / 5 // each extend comes before the previous hold ends; see [settings.holds]
			for i := range time.Duration(renewals - 1) {
				add(renewal, (i+1)*interval)
			}
			length = renewals * interval
		}
		add(renewal, length)
	}
	add(release{in.Owner}, length)
}

// endHolds lets every client but the sleeper send its requests now. It reports whether such a client was waiting.
func (l *lockLoad) endHolds() (delayed bool) {
	for _, client := range l.clients {
		if client == l.sleeper {
			continue
		}
		for i, step := range client.pending {
			delayed = delayed || l.now < step.at
			client.pending[i].at = 0
		}
	}
	return delayed
}

// holdTime returns how long a new holder delays its release. overtook means that an earlier holder is about to send a
// late release, which must leave the new holder's lock intact.
func (l *lockLoad) holdTime(c *labs.Client, phase history.Phase, overtook bool) time.Duration {
	ttl := l.settings.seconds("ttl")
	switch {
	case phase != history.Safety:
		return 0
	case len(l.clients) < 2 || l.sleeper != nil: // only the operations of other clients advance l.now
		return 0
	case 2*ttl > l.settings.RecoverWithin: // waiting for the lock to expire would count as an outage
		return 0
	case overtook:
		return ttl / 2
	case l.settings.defines("extend") && !l.refused: // C4 needs a holder that extends the lock too late
	case c.Rand.IntN(longHoldOneIn) > 0:
		return 0
	case c.Rand.IntN(lateReleaseOneIn) > 0:
		return ttl / 2
	}
	return ttl * 3 / 2
}
