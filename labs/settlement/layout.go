package settlement

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A layout is who is what, and where shards are at home. The lab works it out for itself: what nodes get wrong of it would
// be wrong here too, if they were asked.
type layout struct {
	ledger     []nodes.ID // the nodes that keep it
	routers    []nodes.ID
	compliance []nodes.ID
	fx         nodes.ID
	regions    []string
	shards     []shard // by region
	clouds     map[nodes.ID]string
}

// A shard is a part of the accounts. Its name is that of its region and a number.
type shard struct {
	name, region string
	voters       []nodes.ID // first the one that leads it at first, which is at home there
}

func newLayout(t nodes.Topology) *layout {
	l := &layout{regions: t.Regions(), clouds: map[nodes.ID]string{}}
	for _, m := range t.Members {
		switch {
		case inCloud(m.Zone):
			l.ledger = append(l.ledger, m.ID)
			l.clouds[m.ID] = m.Zone
		case m.ID == "fx":
			l.fx = m.ID
		case strings.HasPrefix(string(m.ID), "router"):
			l.routers = append(l.routers, m.ID)
		default:
			l.compliance = append(l.compliance, m.ID)
		}
	}
	for i, region := range l.regions {
		home := t.In(region)
		at := func(id nodes.ID) bool { return slices.Contains(home, id) }
		near, far := slices.DeleteFunc(slices.Clone(l.ledger), func(id nodes.ID) bool { return !at(id) }), slices.DeleteFunc(slices.Clone(l.ledger), at)
		l.shards = append(l.shards, shard{region + "1", region, slices.Concat(near, far)})
		if i == 0 { // the first region has two, which begin with different leaders
			l.shards = append(l.shards, shard{region + "2", region, slices.Concat(near[1:], near[:1], far)})
		}
	}
	return l
}

// shard returns the one of that name, nil if there is none.
func (l *layout) shard(name string) *shard {
	if i := slices.IndexFunc(l.shards, func(s shard) bool { return s.name == name }); i >= 0 {
		return &l.shards[i]
	}
	return nil
}

// of returns the shards of a region. The first one is that in which its windows are settled.
func (l *layout) of(region string) []shard {
	return slices.DeleteFunc(slices.Clone(l.shards), func(s shard) bool { return s.region != region })
}

// groups returns the consensus groups, one for each shard.
func (l *layout) groups() (all []replicated.Group) {
	for _, shard := range l.shards {
		all = append(all, replicated.Group{Name: shard.name, Voters: shard.voters})
	}
	return all
}

// spread is in how many clouds some nodes stand.
func (l *layout) spread(ids []nodes.ID) int {
	in := map[string]bool{}
	for _, id := range ids {
		in[l.clouds[id]] = true
	}
	return len(in)
}
