package queue

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file implements splits and merges.
//
// A shard ends with a seal, a log entry that names its children. A child in the same group starts in that entry. For a child in
// another group, the leader sends an adopt command with the child's parents, their deduplication state and their consumer
// groups. It repeats this until that group has logged it. In between, no shard accepts the child's keys. The parent can no
// longer change, so it does not matter which leader hands it over, how often, or how late.
//
// A split seals one shard with two children. The left child stays, and the right one goes to the group with the fewest live
// shards.
//
// A merge has two parents and one child, which the left parent's group will hold. First the left parent is marked as merging.
// It cannot split then, unless the other group reports that the right parent was sealed for a different child, which cancels
// the merge. Next the right parent is sealed. Its handover seals the left parent and starts the child in one entry. So the left
// parent's keys are always available, and the right parent's are unavailable for one handover.

// A birth is a child, with all its parents.
type birth struct {
	Child   Location
	Parents []Location
}

func (b *birth) pack(p *pack.Pack) {
	b.Child.pack(p)
	pack.List(p, &b.Parents, (*Location).pack)
}

// A handover is a birth that another group has not confirmed yet.
type handover struct {
	birth
	From Shard // the parent, sealed here
}

func (h *handover) pack(p *pack.Pack) {
	h.birth.pack(p)
	h.From.pack(p)
}

// A merging is the state of a shard that waits for its right neighbour to be sealed.
type merging struct {
	Right Location
	Child Shard
}

func (e *merging) pack(p *pack.Pack) {
	e.Right.pack(p)
	e.Child.pack(p)
}

// A seal ends a shard.
type seal struct {
	Shard  Shard
	Births []birth
}

func (*seal) kind() kind { return sealKind }

func (c *seal) pack(p *pack.Pack) {
	packMark(p)
	c.Shard.pack(p)
	pack.List(p, &c.Births, (*birth).pack)
}

func (c *seal) apply(env nodes.Env, m *machine) any {
	s := m.shards[c.Shard]
	if s == nil || s.Sealed || s.Merging != nil || m.regime(s.home).Region != m.Region {
		return NotYet{Why: "the shard is sealed, or to be merged"}
	}
	m.end(env, s, c.Births)
	for _, b := range s.Births {
		if b.Child.Number == m.Number {
			m.adopt(env, m.adoption(b, s))
			continue
		}
		m.handovers = append(m.handovers, &handover{birth: b, From: s.Shard})
	}
	m.lead.handOver(env)
	return NotYet{Why: "it was sealed, and its children begin"}
}

// end seals a shard.
func (m *machine) end(env nodes.Env, s *shard, births []birth) {
	m.checkEnds(s)
	m.checkBirths(s, births)
	births = detached(births, func(all *[]birth, p *pack.Pack) { pack.List(p, all, (*birth).pack) })
	s.Sealed, s.Merging, s.Births, s.Children, s.touched = true, nil, births, nil, m.index
	var children []Shard
	for _, b := range births {
		s.Children = append(s.Children, b.Child)
		children = append(children, b.Child.Shard)
	}
	m.sort()
	if s.Own || m.regime(s.home).Region == m.Region {
		env.Emit(Sealed{m.Name, s.Shard, s.end(), children})
	}
	m.prefix(env, s, s.end())
	m.lead.stir(s.Shard)
}

// An adopt starts a shard with the state that one of its parents hands over.
type adopt struct {
	birth
	Generation uint64 // of the keyspace
	From       Shard
	Producers  []*producer
	Cursors    []*cursor // only their groups and generations are used
	Archive    archive

	former kind // 0, or its kind if it has the encoding of an earlier release
}

func (c *adopt) kind() kind { return cmp.Or(c.former, adoptKind) }

func (c *adopt) pack(p *pack.Pack) {
	packMark(p)
	c.birth.pack(p)
	p.Number(&c.Generation)
	c.From.pack(p)
	pack.List(p, &c.Producers, pack.New((*producer).pack))
	pack.List(p, &c.Cursors, pack.New((*cursor).pack))
	var codec archiveCodec
	if c.kind() != firstAdoptKind {
		codec.pack(&c.Archive, p)
	}
	if c.kind() == adoptKind {
		packFingerprints(p, c.Producers...)
		codec.packFingerprints(p)
	}
}

// adoption returns the state that a sealed shard hands over to a child. The result shares memory with the shard.
func (m *machine) adoption(b birth, from *shard) *adopt {
	producers := from.producers.clone()
	return &adopt{
		birth: b, Generation: m.regime(from.home).Generation, From: from.Shard,
		Producers: producers.list(), Cursors: from.groups, Archive: from.archive,
	}
}

func (c *adopt) apply(env nodes.Env, m *machine) any {
	if m.adopt(env, c) {
		return Done{}
	}
	return NotYet{Why: "the left shard is not to be merged"}
}

// adopt starts a shard unless it already exists. It reports whether the group now holds the shard.
func (m *machine) adopt(env nodes.Env, c *adopt) bool {
	if old := m.shards[c.Child.Shard]; old != nil {
		env.Reached("queue: a shard was handed over again")
		if m.bug != adoptAgain {
			return true
		}
		m.remove(old)
	}
	s := m.newShard(c.Child.Shard)
	r := m.regime(s.home)
	if r.Generation != c.Generation {
		return false // the command predates a promotion, or follows one that this group has not applied
	}
	s.Own = r.Region == m.Region && s.generation() == r.Generation
	if m.bug != childBeforeParentEnd {
		s.Parents = c.Parents
	}
	m.inherit(s, c)
	for _, p := range c.Parents { // in a merge, find the left parent
		if p.Shard != c.From {
			left := m.shards[p.Shard]
			if !left.mergesInto(c.Child) {
				return false
			}
			if !left.Sealed { // a mirror has been sealed by its origin
				m.end(env, left, []birth{c.birth})
				env.Reached("queue: two shards were merged")
			}
			m.inherit(s, m.adoption(c.birth, left))
		}
	}
	m.inheritGroups(s, c)
	s.base = s.producers.clone()
	m.arriving = slices.DeleteFunc(m.arriving, func(part *adoptPart) bool { return part.Birth.Child == c.Child })
	s.touched = m.index
	r.known = 0 // the new shard's metadata has not been pulled yet
	m.lead.begin(env, s.home)
	m.add(s)
	if s.Own {
		m.lead.serves(env, s)
	}
	m.close(env, s)
	m.lead.stir(s.Shard)
	return true
}

// mergesInto reports whether s, which may be nil, has ended with a child or waits to do so.
func (s *shard) mergesInto(child Location) bool {
	return s != nil && (slices.Contains(s.Children, child) || s.Merging != nil && s.Merging.Child == child.Shard)
}

// inherit copies a parent's deduplication state and consumer generations into a shard.
func (m *machine) inherit(s *shard, c *adopt) {
	if m.bug != dedupResetOnEpochBump {
		s.inheritProducers(c.Producers, c.Archive, m.clock)
	}
	for _, from := range c.Cursors {
		if from.Reserved {
			continue // see inheritGroups
		}
		m.regime(s.home).raise(s.cursor(from.Group), from.Generation)
	}
}

// A handed records that a child is in another group's log.
type handed struct {
	Child, From Shard
}

func (*handed) kind() kind { return handedKind }

func (c *handed) pack(p *pack.Pack) {
	c.Child.pack(p)
	c.From.pack(p)
}

func (c *handed) apply(_ nodes.Env, m *machine) any {
	m.handovers = slices.DeleteFunc(m.handovers, func(h *handover) bool {
		return h.Child.Shard == c.Child && h.From == c.From
	})
	return nil
}

// A startMerge marks a shard as merging with its right neighbour, unless it is sealed or already merging.
type startMerge struct {
	Shard Shard
	merging
}

func (*startMerge) kind() kind { return startMergeKind }

func (c *startMerge) pack(p *pack.Pack) {
	c.Shard.pack(p)
	c.merging.pack(p)
}

func (c *startMerge) apply(env nodes.Env, m *machine) any {
	if s := m.shards[c.Shard]; s != nil && !s.Sealed && s.Merging == nil && m.regime(s.home).Region == m.Region {
		e := c.merging
		s.Merging = &e
		m.lead.askRight(env, s)
	}
	return nil
}

// A cancelMerge undoes a startMerge, because the right shard was sealed for another child.
type cancelMerge struct {
	Shard, Child Shard
}

func (*cancelMerge) kind() kind { return cancelMergeKind }

func (c *cancelMerge) pack(p *pack.Pack) {
	c.Shard.pack(p)
	c.Child.pack(p)
}

func (c *cancelMerge) apply(_ nodes.Env, m *machine) any {
	if s := m.shards[c.Shard]; s != nil && s.Merging != nil && s.Merging.Child == c.Child {
		s.Merging = nil
	}
	return nil
}

// The rest of this file runs on the leader.

const (
	maxOpenShards = 256 // of a keyspace, at which requested splits are refused

	noEpochLeft = "these keys have had 998 splits and merges, the limit until the next promotion"
)

// split takes the next step towards a shard boundary at the middle of a range.
func (l *leader) split(env nodes.Env, a replicated.Asker, b Split) {
	at, _ := spanOf(b.Range)
	switch s := l.m.live(at.home, at.middle()); {
	case s == nil:
		l.group.Answer(env, a, l.m.elsewhere(at.home, at.middle()))
	case s.to > at.middle() && s.exhausted():
		l.settle(env, a, s, noEpochLeft)
	case s.to > at.middle() && s.Merging != nil:
		l.group.Answer(env, a, NotYet{Why: "the shard is to be merged"})
	case s.to > at.middle():
		l.group.Keep(a)
		l.takeCensus(env, s.home, func(env nodes.Env, c census) {
			if c.total() >= maxOpenShards {
				l.refuseSplit(env, a, s)
				return
			}
			l.group.Propose(env, a, l.halves(s, at.middle(), c))
			env.Reached("queue: a shard was split by an administrator")
		})
	case slices.ContainsFunc(s.Parents, func(p Location) bool { return l.m.handing(p.Shard) }):
		l.group.Answer(env, a, NotYet{Why: "the right half is being handed over"})
	default:
		l.settle(env, a, s, "")
	}
}

// refuseSplit refuses a split if the groups' leaders confirm the limit on open shards. A census may count stale replicas.
func (l *leader) refuseSplit(env nodes.Env, a replicated.Asker, s *shard) {
	l.n.askAll(env, l.Region, Describe{Home: s.home}, func(env nodes.Env, answers []any) {
		open := 0
		for _, answer := range answers {
			d, _ := answer.(Described)
			open += countIf(d.Shards, func(s State) bool { return !s.Sealed })
		}
		if open < maxOpenShards {
			l.group.Answer(env, a, NotYet{Why: "the number of open shards is not confirmed"})
			return
		}
		l.settle(env, a, s, fmt.Sprintf("a keyspace has at most %d open shards", maxOpenShards))
	})
}

// settle sends the final reply to a Split or Merge, once a quorum has confirmed that the shard that decided it is still live.
func (l *leader) settle(env nodes.Env, a replicated.Asker, s *shard, refusal string) {
	decided, home, hash := s.Shard, s.home, s.from
	l.group.Confirm(env, a, func(nodes.Env) any {
		if live := l.m.live(home, hash); live == nil || live.Shard != decided {
			return NotYet{Why: "the shard was sealed meanwhile"}
		}
		return settled{home, l.m.regime(home).Generation, refusal}
	})
}

func (m *machine) handing(from Shard) bool {
	return slices.ContainsFunc(m.handovers, func(h *handover) bool { return h.From == from })
}

// halves returns the seal that splits a shard after the hash middle.
func (l *leader) halves(s *shard, middle uint16, c census) *seal {
	idlest := c.idlest(l.Number, l.m.layout.perRegion)
	parents := []Location{{s.Shard, l.Number}}
	part := func(from, to uint16, number int) birth {
		return birth{Location{Shard{span{s.home, from, to}.String(), s.Epoch + 1}, number}, parents}
	}
	return &seal{Shard: s.Shard, Births: []birth{part(s.from, middle, l.Number), part(middle+1, s.to, idlest)}}
}

// errand sends a request to the leader of another group in this region. Each subject has at most one request in flight,
// followed by a pause. It calls then if there is an answer and this member still leads.
func (l *leader) errand(env nodes.Env, about string, number int, body any, then func(env nodes.Env, l *leader, answer any)) {
	if !l.due(about) {
		return
	}
	l.errands[about] = math.MaxInt
	l.n.ask(env, name(l.Region, number), body, func(env nodes.Env, answer any) {
		l.errands[about] = l.ticks + inTicks(l.m.tuning.ShardRetry)
		if answer != nil && l.m.lead == l {
			then(env, l, answer)
		}
	})
}

// due reports whether a request on a subject may be sent to another group now.
func (l *leader) due(about string) bool { return l.ticks >= l.errands[about] }

// merge takes the next step towards one shard that spans the boundary between two ranges.
func (l *leader) merge(env nodes.Env, a replicated.Asker, b Merge) {
	left, _ := spanOf(b.Left)
	switch s := l.m.live(left.home, left.to); {
	case s == nil:
		l.group.Answer(env, a, l.m.elsewhere(left.home, left.to))
	case s.to > left.to:
		l.settle(env, a, s, "")
	case s.Merging != nil:
		l.group.Answer(env, a, NotYet{Why: "the left shard is to be merged"})
	case l.unmergeable[s.Shard]:
		l.settle(env, a, s, noEpochLeft)
	default:
		l.findRight(env, s, false)
		l.group.Answer(env, a, NotYet{Why: "the right shard is looked for"})
	}
}

// findRight finds a shard's right neighbour and starts to merge the two. If cold is set, it does so only if the neighbour is
// cold and both are parts of the same initial shard.
func (l *leader) findRight(env nodes.Env, s *shard, cold bool) {
	left := s.Shard
	l.n.locate(env, span{s.home, s.to + 1, s.to + 1}, func(env nodes.Env, b Located) {
		s := l.m.shards[left]
		at, _ := spanOf(b.At.Shard.Range)
		switch {
		case l.m.lead != l || s == nil || s.Sealed || s.Merging != nil || at.from != s.to+1:
		case s.exhausted() || b.At.Shard.exhausted():
			l.unmergeable[left] = true
		case cold && (!b.Cold || int(s.from)/firstSize != int(at.to)/firstSize):
		default:
			child := Shard{span{s.home, s.from, at.to}.String(), max(s.Epoch, b.At.Shard.Epoch) + 1}
			l.offer(env, &startMerge{left, merging{b.At, child}})
		}
	})
}

// locate returns the live shard that covers the first hash of a range, or Elsewhere.
func (l *leader) locate(b Locate) any {
	at, _ := spanOf(b.Range)
	s := l.m.live(at.home, at.from)
	if s == nil {
		return l.m.elsewhere(at.home, at.from)
	}
	return Located{Location{s.Shard, l.Number}, l.load.of(s.Shard).isCold(l.m.tuning)}
}

// askRight asks the group of the right shard to seal it.
func (l *leader) askRight(env nodes.Env, s *shard) {
	if l == nil {
		return
	}
	e := *s.Merging
	left := Location{s.Shard, l.Number}
	l.errand(env, "merge "+e.Child.String(), e.Right.Number, SealRight{left, e.Right.Shard, Location{e.Child, l.Number}}, func(env nodes.Env, l *leader, answer any) {
		if _, never := answer.(Refused); never {
			l.offer(env, &cancelMerge{left.Shard, e.Child})
		}
	})
}

// sealRight seals the right parent of a merge.
func (l *leader) sealRight(env nodes.Env, a replicated.Asker, b SealRight) {
	s := l.m.shards[b.Right]
	switch {
	case s == nil:
		l.group.Answer(env, a, NotYet{Why: "there is no such shard here"})
	case s.Sealed && slices.Contains(s.Children, b.Child):
		l.group.Answer(env, a, Done{})
	case s.Sealed:
		l.group.Answer(env, a, Refused{Why: "the shard has been sealed for another child"})
	case s.Merging != nil:
		l.group.Answer(env, a, NotYet{Why: "the shard is to be merged with another"})
	default:
		l.group.Propose(env, a, &seal{Shard: b.Right, Births: []birth{{b.Child, []Location{b.Left, {b.Right, l.Number}}}}})
	}
}
