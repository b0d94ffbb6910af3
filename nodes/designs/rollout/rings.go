package rollout

import (
	"fmt"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A hash of the user's number selects the user's version and variant, so servers keep no per-user state. The two hashes
// have different salts, so that membership in a canary is independent of the variant.

// The steps of a rollout. A version first gets shadow traffic, then two growing shares of the first region's users,
// then that whole region, and then each further region.
const (
	shadow = iota
	few
	some
	whole // the whole first region; step whole+i adds region i
)

// shares has the share of the first region's users that each step before whole includes, in units of 1/10,000.
var shares = [...]uint64{shadow: 0, few: 500, some: 2500}

// StepName returns the name of a step. For the regions A, B and C, the names are "shadow", "A 5 %", "A 25 %", "A", "B"
// and "C".
func StepName(step int, regions []string) string {
	switch {
	case step == shadow:
		return "shadow"
	case step < whole:
		return fmt.Sprintf("%s %d %%", regions[0], shares[step]/100)
	}
	return regions[step-whole]
}

// bucket hashes a user to a number from 0 to 9,999. purpose and version are the salt.
func bucket(purpose string, version int, user uint64) uint64 {
	text := make([]byte, 0, 48)
	text = append(append(text, purpose...), '/')
	text = append(strconv.AppendInt(text, int64(version), 10), '/')
	text = strconv.AppendUint(text, user, 10)
	return pack.Hash(string(text)) % 10_000
}

// home returns the index of a user's region.
func home(user uint64, regions int) int { return int(user % uint64(regions)) }

// reached reports whether a step of a version's rollout includes a user.
func reached(version, step int, user uint64, regions int) bool {
	region := home(user, regions)
	if step >= whole {
		return region <= step-whole
	}
	return region == 0 && bucket("ring", version, user) < shares[step]
}

// variant returns a user's A/B variant for this version: "b" for Config.B percent of the users, and "a" for the others.
func (v *Version) variant(user uint64, bug string) string {
	purpose := "variant"
	if bug == oneHash {
		purpose = "ring"
	}
	if bucket(purpose, v.Number, user) < uint64(v.Config.B)*100 {
		return "b"
	}
	return "a"
}

// A Layout assigns roles to the nodes. A node whose name starts with k is a controller, and each region has one. The
// other nodes of a region are servers, split evenly between two pools.
type Layout struct {
	Regions     []string // in the order in which a rollout reaches them
	Controllers []nodes.ID
	Pools       map[string][2][]nodes.ID // by region, the blue pool and the green pool
}

// NewLayout returns the layout of a topology.
func NewLayout(t nodes.Topology) *Layout {
	l := &Layout{Regions: t.Regions(), Pools: map[string][2][]nodes.ID{}}
	for _, region := range l.Regions {
		var servers []nodes.ID
		for _, id := range t.In(region) {
			if strings.HasPrefix(string(id), "k") {
				l.Controllers = append(l.Controllers, id)
			} else {
				servers = append(servers, id)
			}
		}
		half := len(servers) / 2
		l.Pools[region] = [2][]nodes.ID{servers[:half], servers[half:]}
	}
	return l
}

// Servers returns all servers of a region.
func (l *Layout) Servers(region string) []nodes.ID {
	pools := l.Pools[region]
	return append(pools[0][:len(pools[0]):len(pools[0])], pools[1]...)
}
