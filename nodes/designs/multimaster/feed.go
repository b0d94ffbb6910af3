package multimaster

import (
	"slices"
	"sort"
	"time"

	"faultlab/nodes"
)

// This file implements the change feed for analytics replicas, and the marks that define a consistent cut across all logs.
//
// A mark is a logical timestamp. Every version of a key has one. Each range has one too, which a log entry raises when a
// replica requests it. A single-range transaction gets the range's mark plus one. A prepared part votes with its range's mark,
// and the transaction gets the highest vote plus one. On commit, each participant raises its mark to at least that highest
// vote.
//
// So a transaction never has a lower mark than one that it depends on (Lamport, CACM 1978), and it has the same mark in all its
// ranges. The transactions up to any mark form a committed prefix, and all reads at that mark see the same data on any replica.
// Marks only order transactions: they use no clock, and no region waits for another.
//
// A range is closed at a mark once no future write in it can get that mark or a lower one.

// A Change is a version of a key.
type Change struct {
	Key  string  `json:"key"`
	Mark uint64  `json:"mark"`
	N    uint64  `json:"n"` // number of writes to the key, up to this version
	List []int64 `json:"list,omitempty"`
	Int  int64   `json:"int,omitempty"`
	Base int     `json:"base,omitempty"` // List omits this many values at its start, which the previous version has
}

// Pull asks a member of a range's group for the changes committed after the entry at index After in the log of Group. It also
// requests that the range raise its mark to Want.
type Pull struct {
	Range string `json:"range"`
	Group string `json:"group,omitempty"`
	After uint64 `json:"after,omitempty"`
	Want  uint64 `json:"want"`

	Parts int    `json:"parts,omitempty"` // the most replies
	Skip  int    `json:"skip,omitempty"`  // the replica has this many changes of the entry that follows After
	Key   string `json:"key,omitempty"`   // continue at this key with the copy that started at After
	Known uint64 `json:"known,omitempty"` // a copy may omit the keys that were last written at this mark or earlier
}

// Pulled is the reply to Pull. As of the entry at Index in the log of Group, the range covered the keys [From, To) and was
// closed at Closed. Changes holds all changes since After or, if Whole is set, the latest version of each key.
type Pulled struct {
	Range   string   `json:"range"`
	Epoch   uint64   `json:"epoch"`
	Group   string   `json:"group"`
	From    string   `json:"from"`
	To      string   `json:"to"`
	Index   uint64   `json:"index"`
	After   uint64   `json:"after"`
	Mark    uint64   `json:"mark"`
	Closed  uint64   `json:"closed"`
	Whole   bool     `json:"whole,omitempty"`
	Changes []Change `json:"changes,omitempty"`
	Places  []Place  `json:"places,omitempty"` // ranges that were split off it
	Leader  nodes.ID `json:"leader,omitempty"`

	// A reply may be one part of the changes or of the copy. Skip, Key and Known are then those of the Pull that would
	// start with this part. Index, NextSkip and NextKey are the start of the next part.
	Skip     int    `json:"skip,omitempty"`
	Key      string `json:"key,omitempty"`
	Known    uint64 `json:"known,omitempty"`
	NextSkip int    `json:"next_skip,omitempty"`
	NextKey  string `json:"next_key,omitempty"`
	More     bool   `json:"more,omitempty"`   // there is a next part
	Paused   bool   `json:"paused,omitempty"` // the next part needs another Pull
}

// A feed holds the latest changes of a range, as this member applied them. It is complete after the log index since.
type feed struct {
	since   uint64
	changes []written
	added   int // changes since the last trim
	readers []reader
}

// A written is a version of a key in a feed.
type written struct {
	key string
	*cell
	base int // the length of the previous version's list
}

func (w written) change() Change {
	return Change{w.key, w.mark, w.n, w.values()[w.base:], w.value, w.base}
}

// bytes returns the approximate size of the change.
func (w written) bytes() int { return cellBytes(w.key, w.list[w.base:]) }

// A reader is an analytics replica that has pulled recently. The feed keeps the changes that its readers lack, so that
// a replica can follow any rate of writes that it can apply, and can continue with the feed after a long copy.
type reader struct {
	id    nodes.ID
	after uint64
	seen  time.Time
}

const (
	readerTimeout = time.Second
	readerFactor  = 256 // times feed-retention: the most changes that are kept for readers
)

// keepFor records the position of a reader.
func (f *feed) keepFor(now reader) {
	f.readers = append(slices.DeleteFunc(f.readers, func(r reader) bool { return r.id == now.id }), now)
}

// expire forgets the readers that have stopped pulling.
func (f *feed) expire(env nodes.Env) {
	if len(f.readers) == 0 {
		return
	}
	now := env.Now()
	f.readers = slices.DeleteFunc(f.readers, func(r reader) bool { return now.Sub(r.seen).Abs() > readerTimeout })
}

// trim drops the oldest changes, so that keep of them remain, or more for readers.
func (f *feed) trim(keep int) {
	most := readerFactor * keep
	for _, r := range f.readers {
		if lacks := len(f.changes) - f.upTo(r.after); r.after >= f.since && lacks <= most {
			keep = max(keep, lacks)
		}
	}
	if drop := len(f.changes) - keep; drop > 0 {
		f.since = f.changes[drop-1].at
		clear(f.changes[:drop])
		f.changes = f.changes[drop:]
	}
	f.added = 0
}

// publish adds a change to the range's feed. The feed is trimmed in batches.
func (m *machine) publish(w written) {
	f, keep := &m.feed, m.n().keptChanges
	f.changes = append(f.changes, w)
	f.added++
	if f.added <= keep {
		return
	}
	since := f.since
	f.trim(keep)
	if m.bug == feedHidesTrim {
		f.since = since
	}
}

// upTo returns the number of changes in the feed up to a log index.
func (f *feed) upTo(index uint64) int {
	return sort.Search(len(f.changes), func(i int) bool { return f.changes[i].at > index })
}

// closed returns the highest mark that no future write can get.
func (m *machine) closed() uint64 {
	closed := m.mark
	if m.bug == closesOverPrepared {
		return closed
	}
	for _, p := range m.prepared {
		closed = min(closed, p.Mark)
	}
	return closed
}

// raise raises the mark of the range.
func (m *machine) raise(mark uint64) { m.mark = max(m.mark, mark) }

// onPull replies to an analytics replica with the changes committed here, even on a follower. A leader also proposes to raise
// the mark. The reply of a deposed leader or former owner is still correct, because it describes a prefix of a log.
func (n *node) onPull(env nodes.Env, from nodes.ID, p Pull) {
	m := n.machine(p.Range)
	if m == nil || m.stage == gone {
		env.Send(from, n.elsewhere(p.Range))
		return
	}
	if m.lead != nil && m.mark < p.Want && m.lead.raising < p.Want {
		m.lead.raising = p.Want
		m.propose(env, &command{Kind: raise, Mark: p.Want})
	}
	a := Pulled{
		Range: m.name, Group: m.group.Name, From: m.from, To: m.to, Index: m.group.index, Mark: m.mark, Closed: m.closed(),
		Epoch: m.epoch, Places: m.children, Leader: env.ID(),
	}
	if m.group.lead == nil {
		a.Leader = n.referral(env, a.Group)
	}
	if m.stage == sealed {
		a.Epoch-- // under the new epoch, the next owner has newer data
	}
	a.Whole = p.Group != a.Group || p.After < m.feed.since
	switch continues := p.Group == a.Group && p.Key != ""; {
	case continues && p.After <= a.Index:
		a.Whole, a.Key = true, p.Key
		a.Index, a.Closed = p.After, 0
	case !a.Whole:
		a.After, a.Skip = p.After, p.Skip
	default:
		p.After = a.Index
	}
	m.feed.expire(env)
	m.feed.keepFor(reader{from, p.After, env.Now()})
	m.sendParts(env, from, p, a)
}

// sendParts sends one window of replies to p. The first is start, with its changes added.
func (m *machine) sendParts(env nodes.Env, to nodes.ID, p Pull, start Pulled) {
	for sent := 1; ; sent++ {
		a, b := start, budget{limit: m.n().partBytes}
		if a.Whole {
			a.Known = p.Known
			m.store.fillCopy(&a, b)
		} else {
			m.feed.fillChanges(&a, b)
			start.After, start.Skip = a.Index, a.NextSkip
		}
		a.Paused = a.More && sent >= min(p.Parts, m.n().windowParts)
		env.Send(to, a)
		if !a.More || a.Paused {
			return
		}
		start.Key = a.NextKey
	}
}

// fillCopy adds the latest versions of the keys from a.Key on, while they fit.
func (s *store) fillCopy(a *Pulled, b budget) {
	unknown := func(mark uint64) bool { return mark > a.Known || a.Known == 0 }
	for key, c := range s.from(a.Key, func(b *block) bool { return unknown(b.mark) }) {
		w := written{key: key, cell: c}
		needed := unknown(c.mark) && c.n > 0 // earlier releases stored a cell for a key that was only read
		if !b.take(w.bytes(), needed) {
			a.More, a.NextKey = true, key
			return
		}
		if needed {
			a.Changes = append(a.Changes, w.change())
		}
	}
}

// fillChanges adds the changes that follow a.After and a.Skip, while they fit.
func (f *feed) fillChanges(a *Pulled, b budget) {
	first := f.upTo(a.After)
	first += min(max(a.Skip, 0), len(f.changes)-first)
	end := first
	for end < len(f.changes) && b.take(f.changes[end].bytes(), true) {
		end++
	}
	a.Changes = slices.Grow(a.Changes, end-first)
	for _, w := range f.changes[first:end] {
		a.Changes = append(a.Changes, w.change())
	}
	if end < len(f.changes) {
		a.Index = f.changes[end].at - 1
		a.NextSkip = end - f.upTo(a.Index)
		a.More, a.Closed = true, 0
	}
}
