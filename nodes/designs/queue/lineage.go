package queue

import "slices"

// A Held is a group's state of a shard, as reported to the survey of a region before a promotion.
type Held struct {
	At      Location   `json:"at"`
	Parents []Location `json:"parents,omitempty"`
	End     uint64     `json:"end"`
	Sealed  bool       `json:"sealed,omitempty"` // End is its last offset, and Births are its children
	Births  []birth    `json:"births,omitempty"`
}

// lineage returns the canonical lineage that a region can declare from the shards that its groups hold. It contains every shard
// whose parents the region has in full, up to the region's last offset. The child of a complete shard is included even if it
// has not started. Groups are surveyed at different moments, so one may report a child whose parent another reported as
// incomplete. ok is then false, and another survey usually finds the parent complete.
func lineage(held []Held) (all []Stretch, ok bool) {
	sealed := map[Shard]bool{}
	named := map[Shard]bool{}
	for _, h := range held {
		all = append(all, Stretch{h.At, h.Parents, h.End})
		sealed[h.At.Shard] = h.Sealed
		named[h.At.Shard] = true
	}
	ok = true
	for _, h := range held {
		for _, b := range h.Births {
			if !named[b.Child.Shard] {
				named[b.Child.Shard] = true
				all = append(all, Stretch{b.Child, b.Parents, 0})
			}
		}
		ok = ok && !slices.ContainsFunc(h.Parents, func(p Location) bool { return !sealed[p.Shard] })
	}
	slices.SortFunc(all, func(a, b Stretch) int { return a.At.Shard.compare(b.At.Shard) })
	on := map[Shard]bool{}
	return slices.DeleteFunc(all, func(s Stretch) bool {
		on[s.At.Shard] = !slices.ContainsFunc(s.Parents, func(p Location) bool { return !on[p.Shard] || !sealed[p.Shard] })
		return !on[s.At.Shard]
	}), ok
}
