package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// Retention waits for every region, because any region may be promoted. A lost region would therefore stop the others at
// their quota. The directory logs an operator's removal of a region, and then refuses each Takeover of that region. A
// removal is permanent, so a node may act on its own copy of the directory: its leaders stop waiting for the region, and
// ignore its pulls. A removed region that returns still learns of promotions, so it can report and resend its tails.

// RemoveRegion requests that the other regions permanently stop keeping records for a region. It is refused while the region
// serves a keyspace.
type RemoveRegion struct {
	Region string `json:"region" doc:"The region that is lost."`
}

// A removal is a RemoveRegion in the log of D.
type removal struct{ RemoveRegion }

func (*removal) kind() kind { return removalKind }

func (c *removal) pack(p *pack.Pack) { p.Text(&c.Region) }

func (c *removal) apply(env nodes.Env, m *machine) any {
	for _, k := range m.directory.Keyspaces {
		if k.Region == c.Region {
			return Refused{Why: fmt.Sprintf("region %s serves keyspace %s; promote another region first", k.Region, k.Home)}
		}
	}
	if !m.hasRemoved(c.Region) {
		m.revoked[removalOf(c.Region)] = 1
		m.directory = &Regimes{Version: m.directory.Version + 1, Keyspaces: m.directory.Keyspaces} // the old value is shared
		m.lead.publish(env)
	}
	return Done{}
}

// removalOf returns the key in machine.revoked for the removal of a region.
func removalOf(region string) string { return region + "/removed" }

// hasRemoved reports whether the group D has logged the removal of a region.
func (m *machine) hasRemoved(region string) bool { return m.revoked[removalOf(region)] > 0 }

// isRemoved reports whether this node knows that a region was removed.
func (n *node) isRemoved(region string) bool { return slices.Contains(n.known.Removed, region) }

// removedRefusal returns the reply to a request that needs the mirrors of a removed region.
func removedRefusal(region string) Refused {
	return Refused{Why: fmt.Sprintf("region %s was removed, so its mirrors are incomplete", region)}
}

// readsMirrors reports whether a client's request is answered from the shards of the gateway's region.
func readsMirrors(request any) bool {
	switch request.(type) {
	case Read, Describe, Reconcile, Flip:
		return true
	}
	return false
}

// awaited yields the state of mirroring for each other region that has not been removed.
func (l *leader) awaited(yield func(*pull) bool) {
	for _, p := range l.pulls {
		if !l.n.isRemoved(p.region) && !yield(p) {
			return
		}
	}
}
