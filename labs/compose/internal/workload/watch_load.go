package workload

import (
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

const (
	writesPerKey = 10               // a new key replaces the oldest one after this many writes
	meanFollow   = 30 * time.Second // the mean time for which a follower stays with its node
	recentDepth  = 50               // rewinds and compactions go back at most this many acknowledged changes
)

// feedLoad generates the requests of the "watch" workload, which has two kinds of clients. A "follower" only watches,
// always at the same node, so that it can keep a stream open through a fault. The other clients watch between their
// writes, and resume at the node that the router picks.
type feedLoad struct {
	settings
	numbers   map[nodes.ID]int      // the clients in the order of their first turns, from 1
	cursors   map[nodes.ID]int64    // by client, the revision after which it resumes
	followers map[nodes.ID]follower // by client

	written     int64
	recent      []int64 // the revisions of the latest acknowledged changes
	top         int64   // the highest acknowledged revision
	floor       int64   // the highest revision sent to compact
	now         time.Duration
	nextCompact time.Duration
}

type follower struct {
	node  string
	until time.Duration
}

func feedGenerator(s settings) generator {
	l := &feedLoad{settings: s, numbers: map[nodes.ID]int{}, cursors: map[nodes.ID]int64{}, followers: map[nodes.ID]follower{}}
	return generator{
		finalTime: s.convergeWithin(),
		readShare: s.profile.share(0.2), next: l.next, followUp: l.followUp, done: l.done}
}

func (l *feedLoad) resume(c *labs.Client) watch {
	return watch{After: l.cursors[c.ID], WaitMillis: max(l.Timeout.Milliseconds()/8, 1)}
}

func (l *feedLoad) followUp(c *labs.Client) any {
	if l.numbers[c.ID] == 0 {
		l.numbers[c.ID] = len(l.numbers) + 1
	}
	if _, follows := l.followers[c.ID]; !follows {
		return nil
	}
	w := l.resume(c)
	w.Follower = l.numbers[c.ID]
	return w
}

func (l *feedLoad) next(c *labs.Client, of class) any {
	if of == reads {
		if l.profile.boundary() {
			return l.boundaryWatch(c)
		}
		l.rewind(c)
		return l.resume(c)
	}
	if l.defines("compact") && l.now >= l.nextCompact && len(l.recent) >= minimumSamples {
		if request := l.compaction(c); request != nil {
			return request
		}
	}
	key := 1 + l.written/writesPerKey + c.Rand.Int64N(l.keys())
	if l.defines("delete") && c.Rand.IntN(3) == 0 && l.profile.optional() {
		return Delete{key}
	}
	l.written++
	return write{key, l.profile.value(l.written)}
}

// compaction returns the compaction that is due, or nil. Its boundary values are the newest revision and the revision
// of the last compaction.
func (l *feedLoad) compaction(c *labs.Client) any {
	revision := l.pickRecent(c.Rand)
	switch {
	case l.floor > 0 && l.profile.consentedBoundary():
		return compact{l.floor}
	case l.profile.boundary():
		revision = l.top
	}
	if revision <= l.floor {
		return nil
	}
	l.nextCompact = l.now + time.Duration(l.values["compact_every"])*time.Second
	if !l.profile.optional() {
		return nil
	}
	l.floor = revision
	return compact{revision}
}

// boundaryWatch returns a watch from the oldest, the newest or a future revision, or a watch that does not wait. A
// watch from the oldest revision may return the whole feed, so it becomes rarer as the feed grows.
func (l *feedLoad) boundaryWatch(c *labs.Client) watch {
	w, p := l.resume(c), l.profile
	switch kind := p.rand.IntN(4); {
	case kind == 0 && p.rand.Int64N(l.written+1) < 10*recentDepth:
		w.After = 0
	case kind == 1 && p.consent:
		w.After = l.top + 1 + p.rand.Int64N(recentDepth)
	case kind == 2 && p.consent:
		w.WaitMillis = 0
	default:
		w.After = l.top
	}
	return w
}

func (l *feedLoad) pickRecent(r *rand.Rand) int64 { return l.recent[r.IntN(len(l.recent))] }

// rewind sometimes moves a client to a recent revision, or to the edge of the last compaction.
func (l *feedLoad) rewind(c *labs.Client) {
	switch n := c.Rand.IntN(20); {
	case n == 0 && len(l.recent) > 0:
		l.cursors[c.ID] = l.pickRecent(c.Rand)
	case n <= 2 && len(l.recent) > 0 && l.floor >= l.recent[0]:
		l.cursors[c.ID] = l.floor - 1
	}
}

func (l *feedLoad) done(c *labs.Client, op *history.Op) {
	l.now = op.Return
	if revision := revisionOf(op); revision > 0 {
		l.top, l.recent = max(l.top, revision), append(l.recent[max(len(l.recent)+1-recentDepth, 0):], revision)
	}
	in, watches := op.In.(watch)
	if !watches {
		return
	}
	switch out := op.Out.(type) {
	case delivered:
		l.cursors[c.ID] = out.reached(in.After)
	case compacted:
		l.cursors[c.ID] = pastCompaction(in.After, l.floor, l.top)
	}
	if f, follows := l.followers[c.ID]; follows {
		if op.Outcome != history.OK || l.now >= f.until {
			delete(l.followers, c.ID)
		}
	} else if op.Outcome == history.OK && len(l.followers) < len(l.numbers)/3 && !l.followed(op.Node) {
		l.followers[c.ID] = follower{op.Node, l.now + time.Duration(c.Rand.Int64N(int64(2*meanFollow)))}
	}
}

func (l *feedLoad) followed(node string) bool {
	for _, f := range l.followers {
		if f.node == node {
			return true
		}
	}
	return false
}

// pastCompaction returns the revision after which a watcher resumes when its events were compacted. It first tries both
// sides of floor, the revision of the last compaction. A system that compacts on its own may be further ahead, so later
// attempts halve the distance to the revision top.
func pastCompaction(after, floor, top int64) int64 {
	switch {
	case after < floor:
		return max(after+1, floor-1)
	case after < top:
		return after + (top-after+1)/2
	}
	return after
}
