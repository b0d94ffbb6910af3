package multimaster

import (
	"slices"
	"sort"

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
}

// Pull asks a member of a range's group for the changes committed after the entry at index After in the log of Group. It also
// requests that the range raise its mark to Want.
type Pull struct {
	Range string `json:"range"`
	Group string `json:"group,omitempty"`
	After uint64 `json:"after,omitempty"`
	Want  uint64 `json:"want"`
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
}

// A feed holds the latest changes of a range, as this member applied them. It is complete after the log index since.
type feed struct {
	since   uint64
	changes []Change
	at      []uint64 // the log index of each change
}

// add appends the change that the entry at index made.
func (f *feed) add(index uint64, c Change) {
	f.changes, f.at = append(f.changes, c), append(f.at, index)
}

// trim drops the oldest changes, so that keep of them remain.
func (f *feed) trim(keep int) {
	drop := len(f.changes) - keep
	f.since = f.at[drop-1]
	f.changes, f.at = slices.Clone(f.changes[drop:]), slices.Clone(f.at[drop:])
}

// publish adds a change to the range's feed. The feed is trimmed in batches, when it holds twice what it must retain.
func (m *machine) publish(c Change) {
	f, keep := &m.feed, m.n().keptChanges
	if f.add(m.group.index, c); len(f.changes) <= 2*keep {
		return
	}
	since := f.since
	if f.trim(keep); m.bug == feedHidesTrim {
		f.since = since
	}
}

// after returns the changes after a log index. ok is false if some of them have been trimmed.
func (f *feed) after(index uint64) (list []Change, ok bool) {
	if index < f.since {
		return nil, false
	}
	return f.changes[sort.Search(len(f.at), func(i int) bool { return f.at[i] > index }):], true
}

// withoutSuperseded returns a copy of changes with only the last version of a long list at each mark. A version holds
// the whole list, and no query reads the other versions.
func withoutSuperseded(changes []Change) []Change {
	const long = 256 // values
	type version struct {
		key  string
		mark uint64
	}
	last := map[version]uint64{}
	for _, c := range changes {
		if len(c.List) > long {
			last[version{c.Key, c.Mark}] = c.N
		}
	}
	return slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return c.N < last[version{c.Key, c.Mark}] })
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
	changes, ok := m.feed.after(p.After)
	if p.Group == a.Group && ok {
		a.After, a.Changes = p.After, withoutSuperseded(changes)
	} else {
		a.Whole = true
		for _, c := range m.save().Cells {
			if c.N > 0 { // a key that was only read has a cell too
				a.Changes = append(a.Changes, Change{c.Key, c.Mark, c.N, c.List, c.Value})
			}
		}
	}
	env.Send(from, a)
}
