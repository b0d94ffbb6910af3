package multimaster

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// places holds the initial ranges and groups that DESIGN.md specifies for a topology. The lab computes them itself and does
// not ask the system, so a system with a wrong layout is judged by the consequences.
type places struct {
	Ranges []*mm.Range // in the order of their keys
	Status []*mm.Range // status groups

	groups []*mm.Range // all of them: first those of the regions
}

func newPlaces(t nodes.Topology) *places {
	p := &places{}
	replicas := 3
	for _, region := range t.Regions() {
		members := t.In(region)
		replicas = min(replicas, len(members))
		n := max(2, len(members)/3)
		for i := range n {
			name := fmt.Sprint(region, i+1)
			r := &mm.Range{Name: name, From: name, Region: region, Group: name}
			for k := range min(3, len(members)) {
				r.Voters = append(r.Voters, members[(i*len(members)/n+k)%len(members)])
			}
			p.Ranges = append(p.Ranges, r)
		}
	}
	p.groups = slices.Clone(p.Ranges)
	for i := range replicas {
		name := fmt.Sprint("S", i+1)
		s := &mm.Range{Name: name, Group: name}
		for _, region := range t.Regions() {
			s.Voters = append(s.Voters, t.In(region)[i])
		}
		p.Status = append(p.Status, s)
	}
	p.groups = append(p.groups, p.Status...)
	p.Ranges = append(p.Ranges, &mm.Range{Name: surviving, From: surviving, Group: survivingGroup, Voters: p.Status[0].Voters})
	slices.SortFunc(p.Ranges, func(a, b *mm.Range) int { return strings.Compare(a.From, b.From) })
	p.Ranges[0].From = ""
	return p
}

// Groups returns the consensus groups: first those of the regions, then the status groups.
func (p *places) Groups() []*mm.Range { return p.groups }

// Group returns the consensus group of that name, nil if there is none.
func (p *places) Group(name string) *mm.Range { return named(p.groups, name) }

// Range returns the range, or the status group, of that name, nil if there was none at first.
func (p *places) Range(name string) *mm.Range {
	if r := named(p.Ranges, name); r != nil {
		return r
	}
	return named(p.Status, name)
}

func named(list []*mm.Range, name string) *mm.Range {
	for _, r := range list {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// Find returns the range that holds a key.
func (p *places) Find(key string) *mm.Range {
	last := p.Ranges[0]
	for _, r := range p.Ranges {
		if r.From <= key {
			last = r
		}
	}
	return last
}

// Participants returns the ranges that a program touches, in the order of their keys.
func (p *places) Participants(ops []mm.Op) (all []*mm.Range) {
	add := func(key string) {
		if r := p.Find(key); !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	for i := range ops {
		add(ops[i].Key)
		if ops[i].F == mm.Transfer {
			add(ops[i].To)
		}
	}
	slices.SortFunc(all, func(a, b *mm.Range) int { return strings.Compare(a.From, b.From) })
	return all
}
