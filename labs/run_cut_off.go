package labs

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file sends a read of each type to a node that was just cut off from the majority of its group, as soon as that
// majority has acknowledged a write. A deposed leader may last for only a fraction of a second after that write. The
// ordinary load seldom has a rare type of read in so short a time, and the node's own clients are waiting for timeouts.
//
// Extra clients send these requests. They use no randomness, and their operations are no cues. A paused node finds the
// reads in its input when it resumes, and its replies are judged as late replies.

const (
	cutOffTick = 100 * time.Millisecond // between two looks at the faults, and between the first attempts to write
	// Attempts to write become rarer: the gap is this fraction of the time since the cut, until failoverWait is over.
	writeBackoff = 8
	failoverWait = 5 * time.Second
	// rereadAfter is when the reads are repeated, for a node that serves its own copy once it knows that it is cut off.
	rereadAfter      = 1500 * time.Millisecond
	followAgainAfter = 250 * time.Millisecond
)

// A cutOffReader is a Workload that knows which reads expose a stale node. Done is not called for these reads.
type cutOffReader interface {
	// ReadsAfter returns one read of each type whose reply must reflect a successful operation, for another node of the
	// same group. The operation is a write or a follow-up of a [cutOffWriter], and for other workloads any write.
	ReadsAfter(op *history.Op) []any
}

// A cutOffWriter is a [cutOffReader] that does not wait for an ordinary write. Done is not called for its requests.
type cutOffWriter interface {
	// NewWrite returns a write that changes the state of the group of the client's node, and needs no other group.
	NewWrite(c *Client) any
	// FollowUps returns the requests that some types of read need after a successful write. They go to the write's node.
	FollowUps(write *history.Op) []any
}

// A cutOffNode is a running or paused node that cannot exchange messages with a majority of its group.
type cutOffNode struct {
	id       nodes.ID
	majority []nodes.ID // the members of its group that can, and that clients reach
	since    time.Duration
	writeDue time.Duration
	covered  bool // its reads have been scheduled
}

// A cutOffLoad sends the requests of the extra clients.
type cutOffLoad struct {
	e      *engine
	reader cutOffReader
	writer cutOffWriter // may be nil
	nodes  []*cutOffNode
	writes int // attempts so far
}

// startCutOffLoad starts to watch for cut-off nodes, if the workload has reads for them.
func (e *engine) startCutOffLoad() {
	reader, ok := e.work.(cutOffReader)
	if !ok || !slices.ContainsFunc(e.ground.Groups, func(group []nodes.ID) bool { return len(group) > 1 }) {
		return
	}
	e.cutOffLoad = &cutOffLoad{e: e, reader: reader}
	e.cutOffLoad.writer, _ = e.work.(cutOffWriter)
	e.sendAfter(cutOffTick, e.cutOffLoad.tick)
}

func (l *cutOffLoad) over() bool { return l.e.healing || !l.e.loading }

// tick attempts a write for each cut-off node that still awaits one. Attempts overlap, because a write that was
// forwarded to the old leader gets no reply.
func (l *cutOffLoad) tick() {
	if l.over() {
		return
	}
	l.e.sendAfter(cutOffTick, l.tick)
	l.update()
	now := l.e.cluster.Now()
	var written []nodes.ID
	for _, n := range l.nodes {
		due := !n.covered && n.writeDue <= now && now < n.since+failoverWait
		if l.writer == nil || !due || len(n.majority) == 0 {
			continue
		}
		n.writeDue = now + (now-n.since)/writeBackoff
		if !slices.Contains(written, n.majority[0]) {
			written = append(written, n.majority...)
			l.writes++
			l.send(n.majority[l.writes%len(n.majority)], l.writer.NewWrite, l.wrote)
		}
	}
}

// update finds the nodes that the active faults cut off.
func (l *cutOffLoad) update() {
	down, paused, blocked := map[nodes.ID]bool{}, map[nodes.ID]bool{}, map[nodes.Link]bool{}
	for _, w := range l.e.injector.player.Injected() {
		for _, id := range w.Strike.Down {
			down[id] = true
			paused[id] = paused[id] || w.Fault.Kind == "pause"
		}
		links := w.Strike.Cuts
		if q := w.Fault.Quality; q != nil && q.Hold {
			links = w.Strike.Hurts
		}
		for _, link := range links {
			blocked[link], blocked[nodes.Link{From: link.To, To: link.From}] = true, true
		}
	}
	before := l.nodes
	l.nodes = nil
	for _, group := range l.e.ground.Groups {
		connected := func(id nodes.ID) bool {
			peers := 0
			for _, peer := range group {
				if !down[peer] && !blocked[nodes.Link{From: id, To: peer}] {
					peers++
				}
			}
			return !down[id] && 2*peers > len(group)
		}
		majority := slices.DeleteFunc(slices.Clone(group), func(id nodes.ID) bool {
			return !connected(id) || blocked[nodes.Link{From: nodes.Clients, To: id}]
		})
		for _, id := range group {
			if connected(id) || down[id] && !paused[id] {
				continue
			}
			n := &cutOffNode{id: id, since: l.e.cluster.Now()}
			if i := slices.IndexFunc(before, func(old *cutOffNode) bool { return old.id == id }); i >= 0 {
				n = before[i]
			}
			n.majority = majority
			l.nodes = append(l.nodes, n)
		}
	}
}

// replied is called when an operation of any client has ended. l may be nil.
func (l *cutOffLoad) replied(c *client, op *history.Op) {
	switch {
	case l == nil || op.Outcome != history.OK:
	case c.succeeded != nil:
		c.succeeded(*op)
	case l.writer == nil && !c.manual && l.e.lab.Writes(op):
		l.cover(*op)
	}
}

// wrote handles a successful write of an extra client. The follow-ups are repeated, because they may reveal state that a
// new leader changes only a little later.
func (l *cutOffLoad) wrote(write history.Op) {
	followUps, stale := l.writer.FollowUps(&write), l.cover(write)
	if len(followUps) == 0 {
		return
	}
	for _, delay := range []time.Duration{0, followAgainAfter, rereadAfter} {
		l.e.sendAfter(delay+time.Nanosecond, func() {
			if slices.ContainsFunc(stale, l.isCutOff) {
				l.sendAll(nodes.ID(write.Node), followUps, func(op history.Op) { l.readAfter(op, 0, stale) })
			}
		})
	}
}

// cover schedules the reads at the nodes that have missed a write and have had no reads yet. It returns these nodes.
func (l *cutOffLoad) cover(write history.Op) (stale []*cutOffNode) {
	for _, n := range l.nodes {
		if !n.covered && n.since <= write.Call && slices.Contains(n.majority, nodes.ID(write.Node)) {
			n.covered = true
			stale = append(stale, n)
		}
	}
	l.readAfter(write, 0, stale)
	l.readAfter(write, rereadAfter, stale)
	return stale
}

// readAfter sends the reads for an operation after a delay, to the nodes that are still cut off then.
func (l *cutOffLoad) readAfter(op history.Op, delay time.Duration, stale []*cutOffNode) {
	for _, n := range stale {
		l.e.sendAfter(delay+time.Nanosecond, func() { // a read must start after the operation has ended
			if l.isCutOff(n) {
				l.sendAll(n.id, l.reader.ReadsAfter(&op), nil)
			}
		})
	}
}

func (l *cutOffLoad) isCutOff(n *cutOffNode) bool { return slices.Contains(l.nodes, n) }

func (l *cutOffLoad) sendAll(to nodes.ID, bodies []any, succeeded func(history.Op)) {
	for _, body := range bodies {
		l.send(to, func(*Client) any { return body }, succeeded)
	}
}

// send makes an idle extra client of a node send one request to that node. succeeded may be nil.
func (l *cutOffLoad) send(to nodes.ID, body func(*Client) any, succeeded func(history.Op)) {
	e := l.e
	if l.over() || e.idle > 0 {
		return
	}
	node, _ := e.run.Topology.Member(to)
	i := slices.IndexFunc(e.clients, func(c *client) bool {
		return c.extra && c.lastNode == to && !c.busy && c.returned < e.cluster.Now()
	})
	if i < 0 {
		i = len(e.clients)
		c := &client{e: e, manual: true, extra: true}
		c.Identity = fmt.Sprintf("c%d", i+1)
		c.Member = nodes.Member{ID: nodes.ID(c.Identity), Region: node.Region, Zone: node.Zone}
		e.clients = append(e.clients, c)
	}
	c := e.clients[i]
	c.Number++
	c.succeeded = succeeded
	c.send(Request{Body: body(&c.Client), To: []nodes.ID{to}}, nil)
	e.h.Ops[c.index].ClientFault = nemesis.CutOff
}
