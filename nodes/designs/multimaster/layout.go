package multimaster

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A Range describes the keys from From up to the next range's From, and their location. The type also describes a consensus
// group, which starts out with the range, or the transaction records, of the same name.
type Range struct {
	Name   string // "A1"
	From   string // equal to Name, except "" for the first range
	Region string // its home region; "" if it has replicas in all regions
	Epoch  uint64 // rises when it is moved, split or fenced
	Group  string // the consensus group that owns it in this epoch
	Voters []nodes.ID
}

// A Layout is one node's or client's view of where ranges and status groups are. Ranges is sorted by From.
type Layout struct {
	Ranges []*Range
	Status []*Range // these hold no keys, only the records of cross-region transactions
	ranges map[string]*Range
	groups map[string]*Range
	first  []*Range // the initial ranges
}

// NewLayout returns the initial layout for a topology. Each region is home to two ranges, or to one per three nodes if that is
// more. Each range is replicated on three nodes and holds the keys from its own name on ("A1/..."). There are as many status
// groups as the smallest region has nodes, up to three, and each has one voter per region. The first status group owns W1, a
// range that survives the loss of a region.
func NewLayout(t nodes.Topology) *Layout {
	l := &Layout{ranges: map[string]*Range{}, groups: map[string]*Range{}}
	regions := t.Regions()
	statuses := 3
	for _, region := range regions {
		members := t.In(region)
		statuses = min(statuses, len(members))
		ranges := max(2, len(members)/3)
		for i := range ranges {
			name := fmt.Sprint(region, i+1)
			r := &Range{Name: name, From: name, Region: region, Group: name}
			for k := range min(3, len(members)) {
				r.Voters = append(r.Voters, members[(i*len(members)/ranges+k)%len(members)])
			}
			l.Ranges = append(l.Ranges, r)
			l.groups[name] = r
		}
	}
	for i := range statuses {
		name := fmt.Sprint("S", i+1)
		s := &Range{Name: name, Group: name}
		for _, region := range regions {
			s.Voters = append(s.Voters, t.In(region)[i])
		}
		l.Status = append(l.Status, s)
		l.groups[name], l.ranges[name] = s, s
	}
	l.Ranges = append(l.Ranges, &Range{Name: "W1", From: "W1", Group: "S1", Voters: l.groups["S1"].Voters})
	slices.SortFunc(l.Ranges, func(a, b *Range) int { return strings.Compare(a.From, b.From) })
	l.Ranges[0].From = ""
	for _, r := range l.Ranges {
		l.ranges[r.Name] = r
	}
	l.first = slices.Clone(l.Ranges)
	return l
}

// Groups returns the consensus groups: first those of the regions, then the status groups.
func (l *Layout) Groups() []*Range {
	var all []*Range
	for _, name := range slices.Sorted(maps.Keys(l.groups)) {
		if !l.isStatus(name) {
			all = append(all, l.groups[name])
		}
	}
	return append(all, l.Status...)
}

// Group returns the consensus group of that name.
func (l *Layout) Group(name string) *Range { return l.groups[name] }

// Range returns the range or status group with the given name, or nil if it is unknown.
func (l *Layout) Range(name string) *Range { return l.ranges[name] }

// isStatus reports whether a status group has this name. Such a name cannot also be that of a range.
func (l *Layout) isStatus(name string) bool { return slices.Contains(l.Status, l.groups[name]) }

// Find returns the range that holds a key.
func (l *Layout) Find(key string) *Range {
	i := sort.Search(len(l.Ranges), func(i int) bool { return l.Ranges[i].From > key })
	return l.Ranges[max(i-1, 0)]
}

// Learn records that a range has a new epoch and owner, or that a new range exists, and reports whether that was news. It does
// not modify Range values that were returned earlier.
func (l *Layout) Learn(name string, epoch uint64, group string) (news bool) {
	old := l.ranges[name]
	in := l.groups[group]
	if in == nil || old != nil && old.Epoch >= epoch {
		return false
	}
	like := old
	if like == nil {
		like = l.Find(name) // it was split off this one
	}
	r := &Range{Name: name, From: name, Region: like.Region, Epoch: epoch, Group: group, Voters: in.Voters}
	l.ranges[name] = r
	i, found := slices.BinarySearchFunc(l.Ranges, name, func(r *Range, name string) int { return strings.Compare(r.Name, name) })
	if found {
		r.From = l.Ranges[i].From
		l.Ranges[i] = r
	} else {
		l.Ranges = slices.Insert(l.Ranges, i, r)
	}
	return true
}

// Participants returns the ranges that a program touches, in the order of their keys.
func (l *Layout) Participants(ops []Op) []*Range {
	var all []*Range
	add := func(r *Range) {
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	for i := range ops {
		add(l.Find(ops[i].Key))
		if ops[i].F == Transfer {
			add(l.Find(ops[i].To))
		}
	}
	slices.SortFunc(all, func(a, b *Range) int { return strings.Compare(a.From, b.From) })
	return all
}

// Home returns the range that a transaction is submitted to, or the status group that coordinates it. That is the range of its
// lowest key or, if its ranges have different home regions, a status group chosen by a hash of its id. The choice does not
// depend on which groups own the ranges or where they were split, so a retry through another router finds the first attempt's
// state.
func (l *Layout) Home(t *Txn) *Range {
	var first *Range
	several := false
	add := func(key string) {
		r := l.Find(key)
		several = several || first != nil && r.Region != first.Region
		if first == nil || r.From < first.From {
			first = r
		}
	}
	for i := range t.Ops {
		add(t.Ops[i].Key)
		if t.Ops[i].F == Transfer {
			add(t.Ops[i].To)
		}
	}
	if several {
		h := pack.Mix(pack.Hash(t.Session) ^ t.Number)
		return l.Status[h%uint64(len(l.Status))]
	}
	return first
}

// partOf returns the index in names of the range that holds key. names must be sorted, and one of the ranges must hold key.
func partOf(names []string, key string) int {
	i, found := slices.BinarySearch(names, key)
	if !found {
		i = max(i-1, 0)
	}
	return i
}
