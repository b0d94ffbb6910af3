package settlement

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A layout holds the roles of the nodes and the home regions of the shards. The lab computes it independently, so that it does
// not inherit a bug in the nodes' layout.
type layout struct {
	ledger     []nodes.ID // the ledger nodes
	routers    []nodes.ID
	compliance []nodes.ID
	fx         nodes.ID
	regions    []string
	shards     []shard // by region
	clouds     map[nodes.ID]string
}

// A shard is one partition of the accounts. Its name is its region followed by a number.
type shard struct {
	name, region string
	voters       []nodes.ID // the first is its initial leader, which is in its region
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
		if i == 0 { // the first region has two shards, with different initial leaders
			l.shards = append(l.shards, shard{region + "2", region, slices.Concat(near[1:], near[:1], far)})
		}
	}
	return l
}

// shard returns the named shard, or nil.
func (l *layout) shard(name string) *shard {
	if i := slices.IndexFunc(l.shards, func(s shard) bool { return s.name == name }); i >= 0 {
		return &l.shards[i]
	}
	return nil
}

// of returns the shards of a region. The region's windows are settled in the first.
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

// spread returns the number of clouds that the nodes are in.
func (l *layout) spread(ids []nodes.ID) int {
	in := map[string]bool{}
	for _, id := range ids {
		in[l.clouds[id]] = true
	}
	return len(in)
}

// gateways returns the nodes that a client tries, in order. A client in a cloud uses that cloud's nodes, starting in its own
// region. Any other client uses its region's router, and then the ledger nodes.
func (l *layout) gateways(t nodes.Topology, c nodes.Member) (ids []nodes.ID) {
	near := func(of func(m nodes.Member) bool) {
		for _, id := range l.ledger {
			if m, _ := t.Member(id); of(m) && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	if inCloud(c.Zone) {
		near(func(m nodes.Member) bool { return m.Zone == c.Zone && m.Region == c.Region })
		near(func(m nodes.Member) bool { return m.Zone == c.Zone })
		return ids
	}
	for _, id := range l.routers {
		if m, _ := t.Member(id); m.Region == c.Region {
			ids = append(ids, id)
		}
	}
	near(func(m nodes.Member) bool { return m.Region == c.Region })
	near(func(nodes.Member) bool { return true })
	return ids
}
