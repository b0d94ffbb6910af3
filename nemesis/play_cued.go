package nemesis

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/internal/sites"
	"faultlab/internal/spelling"
	"faultlab/nodes"
)

// This file plays a schedule with cues. It visits the times at which faults start or end, in order. It records the actual
// times and targets in each fault. That leaves the meaning of the schedule unchanged, so the record replays exactly.

// A moment is a time at which faults of a schedule start or end.
type moment struct {
	at           time.Duration // as planned
	ends, starts []int         // indexes in the schedule
	cues         []string      // if there are any, they replace the time since the previous moment
	played       []string      // the cues, with the sites that the sweep has selected
}

// record returns the cues of a fault of m as the run saves them.
func (m *moment) record(cues []string) []string {
	if len(m.cues) == 0 || len(cues) > 0 && slices.Equal(cues, m.cues) {
		return m.played
	}
	return cues
}

// moments returns the moments of s in order. A moment has the cues of the first fault that gives it any.
func (s Schedule) moments() []*moment {
	byTime := map[time.Duration]*moment{}
	at := func(t time.Duration, cues []string) *moment {
		m := cmp.Or(byTime[t], &moment{at: t})
		byTime[t] = m
		if len(m.cues) == 0 {
			m.cues, m.played = cues, slices.Clone(cues)
		}
		return m
	}
	for i, f := range s {
		start, end := at(f.At, f.When), at(f.At+f.For, f.Until)
		start.starts = append(start.starts, i)
		end.ends = append(end.ends, i)
	}
	return slices.SortedFunc(maps.Values(byTime), func(a, b *moment) int { return cmp.Compare(a.at, b.at) })
}

// recordOf returns the entry of m.played for the cue of a wait that leads to m.
func (m *moment) recordOf(w *wait) *string { return &m.played[len(m.played)-len(w.rest)-1] }

// A cuePlayer is the part of a [Player] that plays a schedule with cues.
type cuePlayer struct {
	*Player
	ctx      context.Context
	schedule Schedule
	ahead    []*moment
	started  []*activeFault // by index in the schedule
	reached  time.Duration  // when the previous moment happened
	due      time.Duration  // when the current wait ends at the latest; in the past if that is unknown

	rebuilding []nodes.ID // the nodes that cueRejoined waits for

	waiting *wait // nil unless a cue is awaited
	traffic traffic
	types   messageTypes
	counts  map[string]int     // of each event that was passed to count
	applied map[nodes.ID]int64 // the last position that each node reported
	actor   nodes.ID           // the node whose event last completed a cue
	swapped [2]nodes.ID        // the nodes that exchange their names under the current assumption
}

// A wait is a cue in progress.
type wait struct {
	cue
	text       string
	since      time.Duration
	position   int64 // the highest of all nodes at that time
	candidates []nodes.ID
	rest       []string // the cues that follow it
	cancel     func()   // ends the wait for a call site; may be nil
}

func (p *Player) playCued(ctx context.Context, s Schedule, start time.Duration) {
	c := &cuePlayer{Player: p, ctx: ctx, schedule: s, ahead: s.moments(), reached: start, counts: map[string]int{}}
	c.traffic = traffic{last: map[nodes.ID]sending{}, heard: map[nodes.ID]time.Duration{}}
	c.applied = map[nodes.ID]int64{}
	p.cued = c
	if p.t.Sweep == nil {
		p.t.Sweep = sites.NewSweep(0, nil, nil)
	}
	if p.t.Steps != nil {
		p.t.Steps(c.observe)
	}
	c.learnTypes()
	c.approach(0)
}

// approach waits for the next moment. The previous moment was planned for the given time.
func (c *cuePlayer) approach(previous time.Duration) {
	switch {
	case len(c.ahead) == 0:
	case len(c.ahead[0].cues) > 0:
		await := func() { c.awaitCues(c.ahead[0].cues) }
		if !c.afterStops(await) {
			await()
		}
	default:
		c.due = c.reached + c.ahead[0].at - previous
		c.t.After(max(0, c.due-c.t.Now()), c.arrive)
	}
}

// awaitCues waits for one cue after another, and then arrives at the next moment.
func (c *cuePlayer) awaitCues(cues []string) {
	if c.waiting != nil && c.waiting.cancel != nil {
		c.waiting.cancel()
	}
	if len(cues) == 0 {
		c.waiting = nil
		c.t.After(max(0, c.reached+time.Nanosecond-c.t.Now()), c.arrive) // recorded moments must stay distinct
		return
	}
	parsed, _ := parseCue(cues[0]) // see Schedule.Validate
	w := &wait{cue: parsed, text: cues[0], since: c.t.Now(), rest: cues[1:]}
	c.chooseType(w)
	c.waiting = w
	c.due = w.since + w.timeout
	c.awaitSite(w)
	if w.timeout > 0 {
		c.t.After(w.timeout, func() {
			if c.waiting == w {
				c.awaitCues(w.rest)
			}
		})
	}
	for _, position := range c.applied {
		w.position = max(w.position, position)
	}
	lacksPositions := len(c.applied) == 0 && w.left[cueCaughtUp] > 0
	if lacksPositions || len(c.rebuilding) == 0 && w.left[cueRejoined] > 0 {
		c.awaitCues(w.rest)
	}
}

// arrive heals and injects the faults of the next moment.
func (c *cuePlayer) arrive() {
	if c.afterStops(c.arrive) {
		return
	}
	c.reached = c.t.Now()
	at, phase := c.reached-c.start, c.phaseEnd()-c.start
	if c.closed || at >= phase {
		return
	}
	m, leader := c.ahead[0], c.leader()
	c.ahead = c.ahead[1:]
	for _, i := range m.ends {
		a := c.started[i]
		a.fault.For, a.fault.Until = at-a.fault.At, m.record(c.schedule[i].Until)
		if c.Active(i) {
			c.finish(c.ctx, a)
		}
	}
	if len(m.starts) > 0 && c.waitsForStop() { // they become a moment of their own
		c.ahead = slices.Insert(c.ahead, 0, &moment{at: m.at, starts: m.starts})
		m.starts = nil
	}
	for _, i := range m.starts {
		f := c.assumed(c.schedule[i], leader)
		f.At, f.For = at, phase-at // unless its end is reached
		f.When, f.Until, f.Wait = m.record(f.When), nil, 0
		a := c.add(i, f, c.start)
		c.started = append(c.started, a)
		if !c.inject(c.ctx, a) {
			c.finish(c.ctx, a)
		} else if f.takes() == Promises {
			members := slices.Concat(c.t.Ground.groups()...)
			isMember := func(id nodes.ID) bool { return slices.Contains(members, id) }
			c.rebuilding = append(c.rebuilding, only(a.window.Strike.Nodes, isMember)...)
		}
	}
	c.approach(m.at)
}

// leader returns the node that reports itself as the leader, unless it is cut off, and otherwise the inferred leader.
func (c *cuePlayer) leader() nodes.ID {
	if slices.Contains(c.t.Ground.Roles, Leader) && c.t.Resolve != nil {
		if ids := c.t.Resolve(Leader); len(ids) == 1 && !slices.Contains(c.cutOff(), ids[0]) {
			return ids[0]
		}
	}
	return c.traffic.leader
}

// assumed returns f with two nodes exchanged, so that its assumption holds. In a compose file, it exchanges only members
// of the same quorums, so that a plan for one quorum stays in that quorum. See also [Fault.Spare].
func (c *cuePlayer) assumed(f Fault, leader nodes.ID) Fault {
	g := c.t.Ground
	if role, name, binds := strings.Cut(f.Assume, "="); binds {
		written, actual := nodes.ID(name), c.actor
		if role == Leader {
			actual = leader
		}
		separates := func(group []nodes.ID) bool { return slices.Contains(group, written) != slices.Contains(group, actual) }
		_, member := g.Topology.Member(actual)
		keepsQuorum := g.policy().DeclaredQuorums && role != assumeSender
		if !member || keepsQuorum && slices.ContainsFunc(g.Groups, separates) {
			actual = written
		}
		c.swapped = [2]nodes.ID{written, actual}
		f.Assume = role + "=" + string(actual)
	}
	spared := func(id nodes.ID) bool { return f.Spare && g.exempts(f.Kind, id) && !slices.Contains(f.Nodes, id) }
	if f.Assume == "" || c.swapped[0] == c.swapped[1] || slices.ContainsFunc(c.swapped[:], spared) {
		return f
	}
	swap := func(id nodes.ID) nodes.ID {
		if i := slices.Index(c.swapped[:], id); i >= 0 {
			return c.swapped[1-i]
		}
		return id
	}
	moved := f
	moved.Nodes, moved.Links, moved.Aim = nil, nil, ""
	for _, id := range f.Nodes {
		if f.Kind == Custom && !slices.Contains(g.pickable(), swap(id)) {
			return f
		}
		moved.Nodes = append(moved.Nodes, swap(id))
	}
	for _, l := range f.Links {
		moved.Links = append(moved.Links, nodes.Link{From: swap(l.From), To: swap(l.To)})
	}
	if slices.Equal(f.Links, f.impliedLinks(g)) { // keep the order that Schedule.Unlinked recognizes
		moved.Links = moved.impliedLinks(g)
	}
	return moved
}

// cutOff returns the nodes that active faults have stopped, paused or disconnected.
func (c *cuePlayer) cutOff() (ids []nodes.ID) {
	for _, a := range c.active {
		if ids = append(ids, a.window.Strike.Down...); a.fault.cuts() {
			ids = append(ids, a.window.Strike.Nodes...)
		}
	}
	return ids
}

// latency returns the most that the active faults delay a message on a link. open is false if it cannot arrive now.
func (c *cuePlayer) latency(l nodes.Link) (delay time.Duration, open bool) {
	for _, a := range c.active {
		s, q := &a.window.Strike, a.fault.Quality
		hurt := q != nil && slices.Contains(s.Hurts, l)
		if hurt && q.Hold || slices.Contains(s.Cuts, l) || slices.Contains(s.Down, l.To) {
			return 0, false
		}
		if hurt {
			delay += q.Delay + q.Jitter
		}
	}
	return delay, true
}

// count counts an event at a node towards w, unless w is over.
func (c *cuePlayer) count(w *wait, event string, id nodes.ID) {
	c.counts[event]++
	if w == nil || w != c.waiting {
		return
	}
	if w.completes(event) || w.left[event+atTarget] > 0 && c.targets(id) && w.completes(event+atTarget) {
		c.actor = id
		c.awaitCues(w.rest)
	}
}

// completes counts an event, and reports whether it is the last that w needs.
func (w *wait) completes(event string) bool {
	if w.left[event] == 0 {
		return false
	}
	w.left[event]--
	return w.left[event] == 0
}

// targets reports whether a node may be a target of a fault of the next moment. Any node may be, if the fault makes a
// new assumption.
func (c *cuePlayer) targets(id nodes.ID) bool {
	ends := func(i int) bool { return slices.Contains(c.started[i].fault.Nodes, id) }
	starts := func(i int) bool {
		f := c.schedule[i]
		return f.Assume != "" && f.Assume != assumeSame || slices.Contains(c.assumed(f, "").Nodes, id)
	}
	return slices.ContainsFunc(c.ahead[0].ends, ends) || slices.ContainsFunc(c.ahead[0].starts, starts)
}

// observe derives the events of cues from a step of a node.
func (c *cuePlayer) observe(t Taken) (enough bool) {
	w, now := c.waiting, c.t.Now()
	switch {
	case t.From == nodes.Clients || t.To == nodes.Clients:
		return c.closed
	case t.Name == spelling.Rejoined:
		c.rebuilding = only(c.rebuilding, func(id nodes.ID) bool { return id != t.From })
		if len(c.rebuilding) == 0 {
			c.count(w, cueRejoined, t.From)
		}
		return c.closed
	case t.From != t.To:
		leader := c.traffic.leader
		broadcast := c.traffic.sent(t, now)
		if c.traffic.leader != leader && len(c.elections) == 0 { // see Player.Elected
			c.count(w, cueNewLeader, t.From)
		}
		if broadcast && t.From != leader && w != nil && !slices.Contains(w.candidates, t.From) {
			w.candidates = append(w.candidates, t.From)
			c.count(w, cueCandidate, t.From)
		}
		if delay, open := c.latency(nodes.Link{From: t.From, To: t.To}); open {
			c.traffic.heard[t.To] = now + delay
			c.count(w, cueMessage, t.From)
			c.count(w, cueAnyMessage, t.From)
		}
	case strings.HasPrefix(t.Name, "message="): // between the node and a helper
		c.count(w, cueAnyMessage, t.From)
	case t.Name == string(nodes.Syncing):
		c.count(w, cueFsync, t.From)
	case t.Rare && strings.HasPrefix(t.Name, "call="):
		c.count(w, RareFile, t.From)
	}
	if t.Rare && now >= c.start+learning {
		c.count(w, rareEvent, t.From)
	}
	return c.closed
}

// Reading reports to a schedule with cues that a client has sent a read to a node.
func (p *Player) Reading(id nodes.ID) {
	if c := p.cued; c != nil {
		if ids := c.cutOff(); len(ids) == 0 || slices.Contains(ids, id) {
			c.count(c.waiting, cueRead, id)
		}
	}
}

// Acknowledged reports to a schedule with cues that a node has acknowledged a write that was sent at the given time.
func (p *Player) Acknowledged(id nodes.ID, sent time.Duration) {
	if c := p.cued; c != nil && c.waiting != nil && sent >= c.waiting.since && !slices.Contains(c.cutOff(), id) {
		c.count(c.waiting, cueAck, id)
	}
}

// Applied reports to a schedule with cues that a node has reached a position, such as an index of its log.
func (p *Player) Applied(id nodes.ID, position int64) {
	c := p.cued
	if c == nil {
		return
	}
	c.applied[id] = position
	if w := c.waiting; w != nil && slices.Min(slices.Collect(maps.Values(c.applied))) >= w.position {
		c.count(w, cueCaughtUp, id)
	}
}

// PendingCue returns the cue that the schedule is waiting for, the start of the wait, and how often each event of cues has
// been counted so far. The cue is "" unless the schedule waits without a timeout.
func (p *Player) PendingCue() (cue string, since time.Duration, events map[string]int) {
	if c := p.cued; c != nil && c.waiting != nil && c.waiting.timeout == 0 {
		return c.waiting.text, c.waiting.since, maps.Clone(c.counts)
	}
	return "", 0, nil
}

// Played returns the faults of a schedule with cues that have started, with their actual times and targets. They are the
// first faults of the schedule; the others are never reported. Played returns nil for a schedule without cues.
func (p *Player) Played() Schedule {
	if p.cued == nil {
		return nil
	}
	s := Schedule{}
	for _, a := range p.cued.started {
		s = append(s, a.fault)
	}
	if len(s) > 0 && !s.Cued() { // the same player must replay it, or simultaneous events could change their order
		s[0].Assume = assumeSame
	}
	return s
}
