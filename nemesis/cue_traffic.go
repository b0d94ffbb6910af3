package nemesis

import (
	"time"

	"faultlab/nodes"
)

const (
	broadcastWithin = 2 * time.Millisecond  // between the messages of one broadcast
	reactionWithin  = 50 * time.Millisecond // between a message and a broadcast that counts as a reaction to it
)

// A traffic infers the leader from who sends to whom. A node broadcasts if it sends one type of message to two peers at
// once. The leader is the last node that broadcast just after a message had reached it. That excludes followers, which
// only reply, and candidates and isolated leaders, which broadcast after a silence.
type traffic struct {
	leader nodes.ID
	last   map[nodes.ID]sending       // by sender
	heard  map[nodes.ID]time.Duration // by receiver, when its last message arrives
}

type sending struct {
	Taken
	at time.Duration
}

// sent records a message, and reports whether it is part of a broadcast.
func (t *traffic) sent(m Taken, now time.Duration) (broadcast bool) {
	last, known := t.last[m.From]
	t.last[m.From] = sending{m, now}
	broadcast = known && last.To != m.To && last.Name == m.Name && now-last.at < broadcastWithin
	if heard, ok := t.heard[m.From]; ok && broadcast && now-heard < reactionWithin {
		t.leader = m.From
	}
	return broadcast
}
