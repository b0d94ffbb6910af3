package settlement

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
)

// A Layout holds the roles of the nodes and the home regions of the shards. It is a function of the topology.
type Layout struct {
	Ledger     []nodes.ID // the ledger nodes; by default, each has every shard
	Routers    []nodes.ID
	FX         nodes.ID            // "" if there is none
	Compliance map[string]nodes.ID // by region
	Regions    []string            // the regions that have ledger nodes, in the order of the topology
	Shards     []*Shard            // by region, then number
	cloud      map[nodes.ID]string
	shards     map[string]*Shard
	tuning     Tuning
}

// A Shard is one partition of the accounts.
type Shard struct {
	Name   string // "EU1"
	Region string
	Voters []nodes.ID // the nodes in its region come first
	layout *Layout

	replicas []nodes.ID // the voters in the order of the topology
}

// NewLayout assigns roles by name. "fx" is the FX engine. "router..." and "compliance..." are the routers and the compliance
// service of their region. All other nodes are ledger nodes. The first region has two shards, and each other region has one.
//
// Ledger nodes named "shard-eu2-..." store only the shard EU2. A shard without such nodes is on all undedicated ledger nodes.
func NewLayout(t nodes.Topology) *Layout {
	l := &Layout{Compliance: map[string]nodes.ID{}, cloud: map[nodes.ID]string{}, shards: map[string]*Shard{}}
	l.tuning = TuningOf(t)
	for _, m := range t.Members {
		switch name := string(m.ID); {
		case name == "fx":
			l.FX = m.ID
		case strings.HasPrefix(name, "router"):
			l.Routers = append(l.Routers, m.ID)
		case strings.HasPrefix(name, "compliance"):
			l.Compliance[m.Region] = m.ID
		default:
			l.Ledger = append(l.Ledger, m.ID)
			l.cloud[m.ID] = m.Zone
			if !slices.Contains(l.Regions, m.Region) {
				l.Regions = append(l.Regions, m.Region)
			}
		}
	}
	for i, region := range l.Regions {
		count := 1
		if i == 0 {
			count = 2
		}
		for k := range count {
			s := &Shard{Name: fmt.Sprint(region, k+1), Region: region, layout: l}
			s.replicas = l.replicasOf(s.Name)
			var away []nodes.ID
			for _, id := range s.replicas {
				if m, _ := t.Member(id); m.Region == region {
					s.Voters = append(s.Voters, id)
				} else {
					away = append(away, id)
				}
			}
			if n := len(s.Voters); n > 1 { // the shards of a region start with different leaders
				s.Voters = append(s.Voters[k%n:], s.Voters[:k%n]...)
			}
			s.Voters = append(s.Voters, away...)
			l.Shards = append(l.Shards, s)
			l.shards[s.Name] = s
		}
	}
	return l
}

// replicasOf returns the ledger nodes that store a shard. If no node is left for it, all of them do.
func (l *Layout) replicasOf(shard string) []nodes.ID {
	const dedicated = "shard-"
	var own, shared []nodes.ID
	for _, id := range l.Ledger {
		switch rest, ok := strings.CutPrefix(string(id), dedicated); {
		case !ok:
			shared = append(shared, id)
		case strings.HasPrefix(rest, strings.ToLower(shard)+"-"):
			own = append(own, id)
		}
	}
	switch {
	case own != nil:
		return own
	case shared != nil:
		return shared
	}
	return l.Ledger
}

// Shard returns the shard of that name, or nil.
func (l *Layout) Shard(name string) *Shard { return l.shards[name] }

// Of returns the shards of a region. The leader of the first is the scheduler of the region's windows.
func (l *Layout) Of(region string) []*Shard {
	var all []*Shard
	for _, s := range l.Shards {
		if s.Region == region {
			all = append(all, s)
		}
	}
	return all
}

// Clouds returns the sorted, distinct clouds of the given ledger nodes.
func (l *Layout) Clouds(ids []nodes.ID) []string {
	var clouds []string
	for _, id := range ids {
		clouds = append(clouds, l.cloud[id])
	}
	slices.Sort(clouds)
	return slices.Compact(clouds)
}

// ShardOf returns the first part of an account or a client: the shard that it is in.
func ShardOf(name string) string {
	shard, _, _ := strings.Cut(name, "/")
	return shard
}

// HomeOf returns the home shard of a payment.
func HomeOf(payment string) string {
	return payment[:max(0, strings.LastIndexByte(payment, '-'))]
}

// indexOf returns the index of the entry that accepted a payment, which is the last part of its id.
func indexOf(payment string) uint64 {
	index, _ := strconv.ParseUint(payment[strings.LastIndexByte(payment, '-')+1:], 10, 64)
	return index
}

// isPaymentID reports whether a shard may give a payment this id.
func (l *Layout) isPaymentID(name string) bool {
	home := HomeOf(name)
	return l.Shard(home) != nil && name[len(home)+1:] == strconv.FormatUint(indexOf(name), 10)
}

// CurrencyOf returns the last part of an account.
func CurrencyOf(account string) string { return account[strings.LastIndexByte(account, '/')+1:] }

// HolderOf returns the middle part of an account.
func HolderOf(account string) string {
	_, rest, _ := strings.Cut(account, "/")
	return rest[:max(0, strings.LastIndexByte(rest, '/'))]
}
