package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// This file divides the reply to a pull into parts, and puts the parts in order again at the mirror.
//
// The origin sends one window of parts at once, and the mirror pulls again when it has applied them. Each part is a
// command of its own, so an interrupted reply resumes after the last applied part. Only the last part has metadata. It
// lists every shard that the reply has advanced, so it cannot make a mirror that missed a part seem complete.

// The limits of a window. Each sink and each keyspace with new data gets an equal share, and passes on what it does not
// use. A share ends with the part that reaches a limit.
const (
	windowParts = 64
	windowBytes = 2 << 20
)

// A reply is the reply to a pull.
type reply struct {
	earlier [][]Brought // the parts before the last
	last    []Brought
	more    bool // one part was not enough
	closed  bool // no further part may start

	tuning                 *Tuning
	partsLeft, bytesLeft   int // in the current share, after the last part
	roomRecords, roomBytes int // in the last part
}

// brought returns the reply to a pull, in at most the given number of parts.
func (m *machine) brought(p *Pull, parts int) reply {
	r := reply{tuning: m.tuning, partsLeft: 1}
	r.startPart()
	shares := 0
	for i := range p.Keyspaces {
		w := &p.Keyspaces[i]
		hasNames := m.sinks[w.Home].after(w.Names, 1) != nil
		shares += int(flag(hasNames) + flag(m.hasRecordsFor(w)))
		if served := m.serves(w.Home, w.Generation); served || hasNames {
			b := Brought{Home: w.Home, Generation: w.Generation, Served: served, Known: w.Known, After: w.Names}
			r.last = append(r.last, b)
		}
	}
	startShare := func() {
		r.partsLeft += (parts - 1) / shares
		r.bytesLeft = max(r.bytesLeft, 0) + windowBytes/shares
	}
	for i := range r.last { // names go first, because they rarely need their whole share
		if b := &r.last[i]; m.sinks[b.Home].after(b.After, 1) != nil {
			startShare()
			r.addNames(b, m.sinks[b.Home])
		}
	}
	for i := range r.last {
		b := &r.last[i]
		if !b.Served {
			continue
		}
		b.Known = m.index
		w := &p.Keyspaces[slices.IndexFunc(p.Keyspaces, func(w Wanted) bool { return w.Home == b.Home })]
		if m.hasRecordsFor(w) {
			startShare()
		}
		for _, s := range m.list {
			unchanged := s.Lines.len == 0 && s.touched <= w.Known && s.generation() < w.Generation // the common case
			if !unchanged && s.home == w.Home {
				r.addShard(b, s, w)
			}
		}
	}
	return r
}

// hasRecordsFor reports whether the group serves records that a mirror lacks.
func (m *machine) hasRecordsFor(w *Wanted) bool {
	return m.serves(w.Home, w.Generation) && slices.ContainsFunc(m.active, func(s *shard) bool {
		after, listed := w.end(s)
		return listed && s.retains(after+1)
	})
}

// end returns the end of a shard's mirror. A mirror that is not listed counts as complete.
func (w *Wanted) end(s *shard) (seq uint64, listed bool) {
	at, listed := slices.BinarySearchFunc(w.Shards, s.Shard, func(c Cursor, s Shard) int { return c.Shard.compare(s) })
	if !listed {
		return s.end(), false
	}
	return w.Shards[at].Seq, true
}

// news reports whether the reply has new data.
func (r *reply) news() bool {
	return slices.ContainsFunc(r.last, func(b Brought) bool { return len(b.Shards)+len(b.Names) > 0 })
}

// addShard adds a shard's update to b, unless the mirror is up to date. It does so even if no record fits, because the
// mirror would otherwise seem complete.
func (r *reply) addShard(b *Brought, s *shard, w *Wanted) {
	after, listed := w.end(s)
	// A mirror lists an empty shard only until it has sealed it. It can have missed the seal, if the shard started
	// there while a pull was in flight, and no record will bring that news along.
	unsealed := listed && s.Sealed && s.end() == 0 && s.generation() == w.Generation
	if !s.retains(after+1) && !unsealed && s.touched <= w.Known {
		return
	}
	b.Shards = append(b.Shards, Update{
		Shard: s.Shard, After: after, End: s.end(), Sealed: s.Sealed, Births: s.Births, First: s.First,
	})
	u := &b.Shards[len(b.Shards)-1]
	for _, c := range s.groups {
		u.Cursors = append(u.Cursors, *c)
	}
	for s.retains(after+1) && r.makeRoom() {
		u.Records = s.Lines.sends(s.index(after+1), r.roomRecords, r.roomBytes)
		r.use(len(u.Records), sizeOf(u.Records))
		after += uint64(len(u.Records))
		if after == s.end() && s.generation() < w.Generation {
			r.closed = true // these records start the shard's children, whose metadata a later part would mark as known
		}
	}
}

// addNames adds the names of a sink that the mirror lacks to b. Two names count as one record.
func (r *reply) addNames(b *Brought, s *sink) {
	for s.after(b.After+uint64(len(b.Names)), 1) != nil && r.makeRoom() {
		names := s.after(b.After, 2*r.roomRecords)
		for i := 0; i < len(names) && r.roomBytes > 0; i++ {
			b.Names = names[:i+1]
			r.use(i%2, len(names[i]))
		}
	}
}

func (r *reply) use(records, bytes int) {
	r.roomRecords -= records
	r.roomBytes -= bytes
	r.bytesLeft -= bytes
}

func (r *reply) startPart() {
	r.partsLeft--
	r.roomRecords, r.roomBytes = r.tuning.MirrorBatch, r.tuning.transferBytes
}

// makeRoom moves the records and names of a full last part to a part of their own. It returns false if the share is
// full too.
func (r *reply) makeRoom() bool {
	if min(r.roomRecords, r.roomBytes) > 0 {
		return true
	}
	r.more = true
	if r.closed || min(r.partsLeft, r.bytesLeft) <= 0 {
		return false
	}
	part := make([]Brought, len(r.last))
	for i := range r.last {
		part[i] = r.last[i].takeData()
	}
	r.earlier = append(r.earlier, part)
	r.startPart()
	return true
}

// takeData removes the records and names from b, and returns them without metadata.
func (b *Brought) takeData() Brought {
	data := Brought{Home: b.Home, Generation: b.Generation, After: b.After, Names: b.Names}
	b.After += uint64(len(b.Names))
	b.Names = nil
	for i := range b.Shards {
		if u := &b.Shards[i]; len(u.Records) > 0 {
			data.Shards = append(data.Shards, Update{Shard: u.Shard, After: u.After, Records: u.Records})
			u.After += uint64(len(u.Records))
			u.Records = nil
		}
	}
	return data
}

// sendReply sends the parts of a reply.
func (l *leader) sendReply(env nodes.Env, p *Pull, r reply) {
	part := Pulled{Group: p.By, From: l.Region, Asked: p.Asked, More: r.more}
	for _, data := range r.earlier {
		part.Entry = encode(&copied{From: l.Region, Keyspaces: data})
		env.Send(p.Node, part)
		part.Part++
	}
	part.Entry, part.Keyspaces = nil, r.last
	env.Send(p.Node, part)
}

// PackMessage lists the fields for package wire. As in the log, a record's Seq follows from its position.
func (r *Pulled) PackMessage(p *pack.Pack) {
	p.Text(&r.Group)
	p.Text(&r.From)
	p.Number(&r.Asked)
	pack.List(p, &r.Keyspaces, (*Brought).pack)
	pack.Int(p, &r.Part)
	p.Slice(&r.Entry)
	p.Flag(&r.More)
}

// An assembly is a mirror's state of the newest reply with several parts.
type assembly struct {
	asked uint64         // identifies the reply
	next  int            // the first part that has not been proposed
	early map[int]Pulled // the later parts that have arrived
	open  bool           // further parts are expected
}

// takePart proposes the parts of a reply in order. If a part is lost, the next pull fetches the rest again.
func (l *leader) takePart(env nodes.Env, p *pull, b Pulled) {
	a := &p.assembly
	if b.Asked < a.asked && a.asked <= clock(env) {
		return
	}
	if b.Asked != a.asked || a.early == nil {
		*a = assembly{asked: b.Asked, early: map[int]Pulled{}, open: true}
	}
	if b.Part < a.next {
		return
	}
	a.early[b.Part] = b
	p.asked, p.wait = "", inTicks(l.m.tuning.MirrorRetry)
	for part, arrived := a.early[a.next]; arrived; part, arrived = a.early[a.next] {
		delete(a.early, a.next)
		a.next++
		if part.Entry == nil {
			env.Reached("queue: a pull was answered in several parts")
			l.take(env, p, part)
			p.wait = 1
			return
		}
		l.offerCopy(env, p, decode(part.Entry).(*copied))
	}
	if len(a.early) > 0 {
		env.Reached("queue: a part of a pull was late or lost")
		p.wait = inTicks(mirrorSlack)
	}
}
