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
)

// A lockLoad lets each holder use the resource and release the lock. Most holders release it at once. Some keep it for
// half of the TTL, so that faults occur while it is held. A few keep it until another client has acquired it, like a
// holder that was paused. A client that is refused the lock sometimes uses its previous token.
//
// An owner sends one release, to the node that granted the lock, and its client sends no acquire before that. A lock
// may therefore belong to a connection.
type lockLoad struct {
	settings settings
	clients  map[nodes.ID]*lockClient
	attempts int
	now      time.Duration // when the last operation ended
}

type lockClient struct {
	pending   []any         // the requests to send before the next acquire
	previous  *use          // with the last token that the client received
	releaseAt time.Duration // the earliest time for a pending release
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
	l.attempts++
	return acquire{fmt.Sprint("o", l.attempts), l.settings.values["ttl"]}
}

func (l *lockLoad) followUp(c *labs.Client) any {
	client := l.client(c)
	if len(client.pending) == 0 {
		return nil
	}
	body := client.pending[0]
	if _, releases := body.(release); releases && l.now < client.releaseAt {
		return nil
	}
	client.pending = client.pending[1:]
	return body
}

func (l *lockLoad) done(c *labs.Client, op *history.Op) {
	l.now = op.Return
	if op.Phase == history.Recovery {
		l.endHolds()
	}
	client := l.client(c)
	in, acquires := op.In.(acquire)
	if out, ok := op.Out.(granted); ok {
		if l.settings.defines("use") {
			client.previous = &use{in.Owner, out.Token}
			client.pending = []any{*client.previous}
		}
		client.pending = append(client.pending, release{in.Owner})
		overtook := l.endHolds()
		client.releaseAt = op.Call + l.holdTime(c, op.Phase, overtook)
	} else if client.previous != nil && acquires && op.Outcome == history.OK && c.Rand.IntN(10) == 0 {
		client.pending = []any{*client.previous}
	}
}

// endHolds lets every client send its release now. It reports whether a client was delaying its release.
func (l *lockLoad) endHolds() (delayed bool) {
	for _, client := range l.clients {
		delayed = delayed || l.now < client.releaseAt
		client.releaseAt = 0
	}
	return delayed
}

// holdTime returns how long a new holder delays its release. overtook means that an earlier holder is about to send a
// late release, which must leave the new holder's lock intact.
func (l *lockLoad) holdTime(c *labs.Client, phase history.Phase, overtook bool) time.Duration {
	ttl := time.Duration(l.settings.values["ttl"]) * time.Second
	switch {
	case phase != history.Safety:
		return 0
	case len(l.clients) < 2: // only the operations of other clients advance l.now
		return 0
	case 2*ttl > l.settings.RecoverWithin: // waiting for the lock to expire would count as an outage
		return 0
	case overtook:
		return ttl / 2
	case c.Rand.IntN(longHoldOneIn) > 0:
		return 0
	case c.Rand.IntN(lateReleaseOneIn) > 0:
		return ttl / 2
	}
	return ttl * 3 / 2
}
