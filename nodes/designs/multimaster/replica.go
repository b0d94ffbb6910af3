package multimaster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// A replica is an analytics replica. It holds a copy of all ranges and pulls their changes periodically, so no transaction
// waits for it. Its watermark is the highest mark at which all ranges are closed and all their versions have arrived. Each
// query is answered as of one watermark across all ranges. Each region has one analytics replica.
type replica struct {
	mark    uint64 // the watermark; 0 until all ranges have been copied
	has     table[row]
	copies  map[string]*held
	order   []string // names of the ranges in copies, sorted
	waiting []query  // queries that need a higher watermark
	running []cursor // queries that need further turns, oldest first

	pages map[string][]Row `inspect:"-"` // by first key: recent pages, which later replies share if they are equal
	rows  []Row            `inspect:"-"` // scratch
}

// A row holds the versions of a key, starting with the latest one at or before the watermark.
type row struct {
	earlier []version
	latest  version
}

type version struct {
	mark, n uint64
	list    []int64
	value   int64
}

// at returns the version as of a mark, or nil if the key did not exist.
func (r *row) at(mark uint64) (v *version) {
	if r.latest.mark <= mark {
		return &r.latest
	}
	for i := 0; i < len(r.earlier) && r.earlier[i].mark <= mark; i++ {
		v = &r.earlier[i]
	}
	return v
}

// A held records how far a range has been copied.
type held struct {
	epoch    uint64
	group    string
	from, to string
	index    uint64
	mark     uint64
	closed   uint64
	whole    uint64 // versions below this mark are missing, because the range was copied in full
	quiet    int    // intervals in a row without an answer from the owning group

	// A copy reads each key at index or later, and the feed then continues from index. The range stays closed at its old
	// mark until the copy is complete, so no query sees a part of it.
	key     string   // the next key of a copy in progress
	closing uint64   // the value of closed after that copy
	skip    int      // changes of the entry after index that have arrived
	more    bool     // further parts are expected
	early   []Pulled `inspect:"-"` // parts that overtook their predecessors
	stalled int      // intervals since the last part

	asked nodes.ID // the node that got the last pull
	sent  int      // pulls in this interval
}

const (
	pulling    = "pull"                 // the timer
	pullSilent = 500 * time.Millisecond // a replica pulls from another member after this time without an answer
	partSilent = 250 * time.Millisecond // and repeats a pull after this time without the next part
	pullsMost  = 3                      // per range and interval, so that redirects cannot loop
)

// analyticsNode returns the analytics replica of this node's region, which is the region's last node.
func analyticsNode(env nodes.Env) nodes.ID {
	me, _ := env.Topology().Member(env.ID())
	members := env.Topology().In(me.Region)
	return members[len(members)-1]
}

// startReplica starts an analytics replica if this node is one.
func (n *node) startReplica(env nodes.Env) {
	if analyticsNode(env) != env.ID() {
		return
	}
	n.replica = &replica{has: newTable[row](), copies: map[string]*held{}}
	env.After(n.pullEvery, pulling)
}

// pull sends a Pull for every known range, and refuses expired queries.
func (n *node) pull(env nodes.Env) {
	r := n.replica
	env.After(n.pullEvery, pulling)
	for _, name := range r.order {
		c := r.copies[name]
		c.quiet++
		c.stalled++
		if c.more && c.stalled <= periods(partSilent, n.pullEvery) {
			continue // a window is in flight
		}
		if c.more {
			env.Reached("multi-master: an interrupted pull was resumed")
			if n.bug == resumesPastGap && len(c.early) > 0 {
				r.apply(env, c, &c.early[len(c.early)-1])
				c.early = nil
			}
		}
		c.asked, c.sent = "", 0
	}
	n.sendPulls(env)
	for i := range r.waiting {
		q := &r.waiting[i]
		q.left--
		if q.left < 0 {
			env.Send(q.from, q.expired(r.mark))
		}
	}
	r.waiting = slices.DeleteFunc(r.waiting, func(q query) bool { return q.left < 0 })
}

// sendPulls sends a Pull for each range whose presumed leader did not get the last one of this interval. The watermark needs
// all ranges, so a series of splits, moves and elections would stop it if each redirect had to wait for the next interval.
func (n *node) sendPulls(env nodes.Env) {
	r := n.replica
	if r == nil {
		return
	}
	want := r.mark + 1
	for _, name := range r.order {
		want = max(want, r.copies[name].mark, r.copies[name].whole)
	}
	for _, rng := range n.layout.Ranges {
		c := r.copies[rng.Name]
		if c == nil {
			c = &held{}
			r.copies[rng.Name] = c
			i, _ := slices.BinarySearch(r.order, rng.Name)
			r.order = slices.Insert(r.order, i, rng.Name)
		}
		if c.sent == 0 && c.quiet > periods(pullSilent, n.pullEvery) {
			n.doubt(rng.Name)
		}
		if to := n.groups.Leader(rng.Group); to != c.asked && c.sent < pullsMost {
			c.asked = to
			c.sent++
			p := Pull{
				Range: rng.Name, Group: c.group, After: c.index, Want: want,
				Parts: n.windowParts, Skip: c.skip, Key: c.key, Known: r.known(c),
			}
			if c.quiet > periods(partSilent, n.pullEvery) { // pulls may be piling up at a slow node
				p.Parts = 1
			}
			env.Send(to, p)
		}
	}
}

// onPulled applies the reply to a Pull.
func (n *node) onPulled(env nodes.Env, p Pulled) {
	r := n.replica
	if r == nil {
		return
	}
	c := r.copies[p.Range]
	if c == nil {
		return
	}
	n.learn(p.Places...)
	if p.Group != n.seat(p.Range).Group { // a member of both the old and the new owner sends no redirect
		n.learn(Place{p.Range, p.Epoch, p.Group})
	}
	if p.Group == n.seat(p.Range).Group { // a removed member may answer from a former owner's copy for ever
		c.quiet = 0
	}
	if p.Leader != "" {
		n.groups.Heard(p.Group, p.Leader)
	}
	if !r.follows(c, &p) {
		if len(p.Changes) > 0 || p.Whole {
			c.early = append(c.early[max(0, len(c.early)-n.windowParts+1):], p)
		}
		return
	}
	r.apply(env, c, &p)
	for {
		i := slices.IndexFunc(c.early, func(p Pulled) bool { return r.follows(c, &p) })
		if i < 0 {
			break
		}
		r.apply(env, c, &c.early[i])
		c.early = slices.Delete(c.early, i, i+1)
	}
	if !c.more {
		c.early = nil
	}
	n.advance(env)
}

// known returns a mark such that the replica has the latest version of each key of a range that has no later write.
func (r *replica) known(c *held) uint64 { return max(r.mark, c.closed) }

// follows reports whether a part adds to the replica's copy of a range, and leaves no gap.
func (r *replica) follows(c *held, p *Pulled) bool {
	same, copying := p.Group == c.group, c.key != ""
	compare := func(index uint64, skip int) int {
		return cmp.Or(cmp.Compare(index, c.index), cmp.Compare(skip, c.skip))
	}
	switch {
	case p.Epoch < c.epoch, p.Known > r.known(c): // the latter answers a pull from before a restart
		return false
	case !p.Whole:
		return same && !copying && compare(p.After, p.Skip) <= 0 && compare(p.Index, p.NextSkip) > 0
	case same && copying:
		return p.Index >= c.index && p.Key <= c.key && (!p.More || p.NextKey > c.key)
	}
	return p.Key == "" && (!same || p.Index > c.index)
}

// apply adds a part for which follows holds.
func (r *replica) apply(env nodes.Env, c *held, p *Pulled) {
	if p.Key == "" {
		c.index, c.skip, c.closing = p.Index, p.NextSkip, p.Closed
	}
	c.epoch, c.group, c.from, c.to, c.mark = p.Epoch, p.Group, p.From, p.To, p.Mark
	c.key, c.more, c.stalled = p.NextKey, p.More, 0
	for _, v := range p.Changes {
		r.put(v)
		if p.Whole {
			c.whole = max(c.whole, v.Mark)
		}
	}
	switch {
	case !p.More:
		c.closed = max(c.closed, c.closing)
	case p.Whole:
		env.Reached("multi-master: an analytics copy came in parts")
	default:
		env.Reached("multi-master: a change feed came in parts")
	}
	if p.Paused {
		c.asked, c.sent = "", 0 // so that sendPulls requests the next window
	}
}

// put adds a version of a key unless it is already known. Of several versions with the same mark, it keeps the last.
func (r *replica) put(c Change) {
	at := r.has.get(c.Key).value
	if at == nil && c.Base == 0 {
		at = &row{}
		r.has.set(c.Key, at)
	}
	// The previous version is missing if the key was split off during a copy. The new range's copy then has the key.
	if at == nil || c.N <= at.latest.n || c.Base > 0 && c.Base != len(at.latest.list) {
		return
	}
	last, v := at.latest, version{c.Mark, c.N, slices.Clip(c.List), c.Int}
	if c.Base > 0 {
		v.list = append(last.list, c.List...)
	}
	at.latest = v
	if last.n == 0 || last.mark == v.mark {
		return
	}
	oldest := r.mark // that a query may read at
	if len(r.running) > 0 {
		oldest = r.running[0].mark
	}
	at.earlier = append(at.earlier, last)
	drop := 0
	for drop+1 < len(at.earlier) && at.earlier[drop+1].mark <= oldest {
		drop++
	}
	at.earlier = slices.Delete(at.earlier, 0, drop)
}

// advance raises the watermark as far as all ranges allow, provided that they cover all keys, and then retries waiting queries.
func (n *node) advance(env nodes.Env) {
	r := n.replica
	var spans []*held
	for _, name := range r.order {
		if c := r.copies[name]; c.group != "" {
			spans = append(spans, c)
		}
	}
	slices.SortFunc(spans, func(a, b *held) int { return strings.Compare(a.from, b.from) })
	end, closed, whole, all := "", ^uint64(0), uint64(0), false
	for _, c := range spans {
		if all || c.from != end {
			return // a range that was split off has not been copied yet
		}
		end, closed, whole = c.to, min(closed, c.closed), max(whole, c.whole)
		all = c.to == ""
	}
	if !all || closed <= r.mark || closed < whole {
		return
	}
	r.mark = closed
	waiting := r.waiting
	r.waiting = nil
	for _, q := range waiting {
		q.rises++
		n.ask(env, q)
	}
}
