package sim

import (
	"math/rand/v2"

	"faultlab/nodes"
)

// Reseed reseeds the random generators of the network, the nodes, the disks and the services. Pending messages and
// timers keep their times. The generators are updated in place, because a node may hold a pointer to its generator.
func (c *Cluster) Reseed(seed uint64) {
	*c.network.draw = *nodes.Generator(seed, "network")
	*c.hints.random = *nodes.Generator(seed, "hints")
	for _, m := range c.members {
		*m.rand = *rand.New(nodes.Generator(seed, "node "+string(m.id)))
		*m.disk.tear = *nodes.Generator(seed, "disk "+string(m.id))
	}
	for id, s := range c.served {
		*s.rand = *rand.New(nodes.Generator(seed, "service "+string(id)))
	}
}
