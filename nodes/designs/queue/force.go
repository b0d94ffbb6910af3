package queue

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
)

// An unreachable region may have acknowledged records that no mirror has, so only a forced promotion takes its keyspace.
// Any other promotion stops, and its pings carry a refusal to all gateways. The refusal names the regions that have
// mirrored more, because a promotion does not copy from a mirror.

// A refusal is the reason why a promotion needs force, and the time at which a ping last brought that reason.
type refusal struct {
	why string
	at  time.Time
}

// current reports whether the promotion is still sending its refusal.
func (r refusal) current(now time.Time, l lag) bool {
	return r.why != "" && now.Sub(r.at).Abs() <= time.Duration(pongTicks+l.message())*tick
}

// measureOthers measures the mirrors of the other regions, while the serving region is silent.
func (n *node) measureOthers(env nodes.Env, m *move, serving string) {
	if !m.comparing.due(m.ticks) || m.ticks-m.heard <= pongTicks {
		return
	}
	var groups []string
	for _, region := range n.layout.Regions {
		if region != serving && region != n.region && !n.isRemoved(region) {
			groups = append(groups, n.layout.groupsOf(region)...)
		}
	}
	m.comparing.asking = true
	n.askEach(env, groups, gauge{m.home}, func(_ nodes.Env, answers []any) {
		m.comparing = step{next: m.ticks + pongTicks}
		m.others = map[string][]Cursor{}
		for i, answer := range answers {
			if a, ok := answer.(gauged); ok && a.Generation == m.generation {
				region := n.layout.Group(groups[i]).Region
				m.others[region] = append(m.others[region], a.Ends...)
			}
		}
	})
}

// whyRefused returns the reason for which a promotion needs force. mirrored holds the ends of this region's mirrors.
func (n *node) whyRefused(m *move, serving string, mirrored []Cursor) string {
	why := fmt.Sprintf("region %s does not answer, and may have acknowledged records that region %s lacks", serving, n.region)
	for _, region := range slices.Sorted(maps.Keys(m.others)) {
		if more := lacking(mirrored, m.others[region]); more > 0 {
			why += fmt.Sprintf("; records that region %s has and region %s lacks: %d", region, n.region, more)
		}
	}
	return why + "; set force to leave such records out"
}
