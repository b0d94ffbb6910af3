package queue

import (
	"time"

	"faultlab/nodes"
)

// This file decides whether the serving region of a promotion is unreachable. Requests to its groups cannot show that,
// because they also fail while a group elects a leader or commits slowly. The node that runs the promotion therefore
// pings all nodes, and each of them answers without its groups. The region is reachable while one of its nodes answers a
// ping or a pull.
//
// The time in which the node cannot reach a majority of the directory does not count. Its own region may be the
// one that is cut off, and its Takeover would cut the log as soon as the partition heals.

const (
	pongTicks   = 10               // for which an answer to a ping shows that a node is reachable; less than any takeover-timeout
	slowestLink = 15 * time.Second // a longer round trip is more likely a jump of the clock
)

// A candidacy names the promotion of a region that ends a generation of a keyspace.
type candidacy struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Region     string `json:"region"`
}

// A promotionPing asks a node to answer with promotionPong. It also carries the promotion's progress, which any gateway reports.
type promotionPing struct {
	For    candidacy `json:"for"`
	Behind uint64    `json:"behind,omitempty"` // see move.behind
	Known  bool      `json:"known,omitempty"`  // the sender has measured Behind

	Refusal string `json:"refusal,omitempty"` // see move.refusal
	Lag     lag    `json:"lag,omitempty"`     // see move.lag
}

// promotionPong is the reply to promotionPing.
type promotionPong struct {
	Home string `json:"home"`
	Lag  lag    `json:"lag,omitempty"` // of the sender's own disk
}

// A pong is a node's last answer to a ping.
type pong struct {
	at  int // the move's tick
	lag lag
}

// ping sends a ping if one is due, and stops the serving region's silence from counting if this node is isolated.
func (n *node) ping(env nodes.Env, m *move) {
	if !n.reachesDirectory(m) {
		m.heard = m.ticks
	}
	if m.ticks%roundTicks != 1 {
		return
	}
	for _, id := range env.Topology().IDs() {
		env.Send(id, promotionPing{candidacy{m.home, m.generation, n.region}, m.behind, m.compared, m.refusal, m.lag})
	}
}

// answerPing answers a ping, and notes its progress.
func (n *node) answerPing(env nodes.Env, from nodes.ID, c promotionPing) {
	if k := n.known.keyspace(c.For.Home); k != nil && k.Generation == c.For.Generation {
		if c.Known {
			n.behind[c.For] = c.Behind
		}
		if c.Refusal != "" {
			n.refusals[c.For] = refusal{c.Refusal, env.Now()}
		}
	}
	if c.Lag >= n.pinged.current(env.Now()) {
		n.pinged = lagReport{c.Lag, env.Now()}
	}
	env.Send(from, promotionPong{c.For.Home, ownLag(env)})
}

// notePong records a node's answer to a ping.
func (n *node) notePong(from nodes.Member, p promotionPong) {
	for _, m := range n.moves {
		if m.home != p.Home {
			continue
		}
		m.answered[from.ID] = pong{m.ticks, p.Lag}
		if from.Region == n.serving(m.home) {
			m.heard = m.ticks
		}
	}
}

// slowest returns the highest lag of this node and of the nodes that have just answered a ping.
func (m *move) slowest(env nodes.Env) lag {
	own := ownLag(env)
	highest := own
	for _, p := range m.answered {
		if m.ticks-p.at <= pongTicks+max(own, p.lag).roundTrip() {
			highest = max(highest, p.lag)
		}
	}
	return highest
}

// noteReply records that a mirror's origin has answered the pull of the time asked. A reply that took longer than the retry
// shows a slow link, on which the next reply is not overdue for two more round trips.
func (l *leader) noteReply(env nodes.Env, p *pull, asked uint64) {
	p.answered = l.ticks
	if took := time.Duration(clock(env) - asked); p.replied <= asked && asked < p.sent && took > l.m.tuning.MirrorRetry {
		p.answered += 2 * inTicks(min(took, slowestLink))
	}
	p.replied = max(p.replied, asked)
}

// unreachable reports whether the serving region has been silent for the takeover-timeout.
func (n *node) unreachable(m *move) bool {
	return m.ticks-m.heard > inTicks(n.layout.tuning.TakeoverTimeout)+m.lag.roundTrip()
}

// reachesDirectory reports whether a majority of the directory's voters has just answered a ping.
func (n *node) reachesDirectory(m *move) bool {
	voters, reached := n.layout.Group(Directory).Voters, 0
	for _, id := range voters {
		if p, answered := m.answered[id]; answered && m.ticks-p.at <= pongTicks+m.lag.roundTrip() {
			reached++
		}
	}
	return reached > len(voters)/2
}
