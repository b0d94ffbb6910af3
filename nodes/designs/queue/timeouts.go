package queue

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/synctime"
)

// This file extends timeouts while disks are slow. A node's messages wait for up to two fsyncs: the running one and the
// next. The pings of a promotion tell all nodes how slow the slowest disk is.

// A lag is the duration of an fsync, in whole ticks. It is 0 for a fast disk, which therefore extends no timeout.
type lag int

// maxLag is the slowest fsync under which a Raft group keeps its leader.
const maxLag = lag(2 * time.Second / tick)

// message returns the ticks by which one message may be late.
func (l lag) message() int { return 2 * int(l) }

// roundTrip returns the ticks by which a ping and its answer may be late.
func (l lag) roundTrip() int { return 2 * l.message() }

// logged returns the ticks by which the reply to a logged request may be late. The request may be redirected once, and the
// leader needs a round trip to its followers.
func (l lag) logged() int { return 3 * l.roundTrip() }

// lease returns the ticks by which a freeze or a pin must last longer: from its own reply to the Takeover that relies on it.
func (l lag) lease() int { return 2 * l.logged() }

// ownLag returns the lag of this node's disk.
func ownLag(env nodes.Env) lag { return min(lag(synctime.Of(env.Disk())/tick), maxLag) }

// A lagReport is the lag in a ping, and the time at which that ping arrived.
type lagReport struct {
	lag lag
	at  time.Time
}

// current returns the reported lag, or 0 if the pings have stopped.
func (r lagReport) current(now time.Time) lag {
	if now.Sub(r.at).Abs() > time.Duration(pongTicks+r.lag.roundTrip())*tick {
		return 0
	}
	return r.lag
}

// slowest returns the highest lag that this node knows of.
func (n *node) slowest(env nodes.Env) lag { return max(ownLag(env), n.pinged.current(env.Now())) }

// ask sends a request of this node to a group. It allows for slow disks, as if the request were logged.
func (n *node) ask(env nodes.Env, group string, body any, then func(env nodes.Env, answer any)) {
	n.groups.AskLonger(env, group, body, time.Duration(n.slowest(env).logged())*tick, then)
}

// askDirectory sends a client's request to the directory. While the directory's leader is broadcasting, a late reply is
// likely, so it also allows for slow links, and for a disk with the given lag that no ping has reported.
func (n *node) askDirectory(env nodes.Env, body any, unreported lag, then func(env nodes.Env, answer any)) {
	extra := n.slowest(env).logged()
	if env.Now().Sub(n.told) < 2*tellTicks*tick {
		extra = max(extra, unreported.logged()) + slowTicks - giveUpTicks
	}
	n.groups.AskLonger(env, Directory, body, time.Duration(extra)*tick, then)
}
