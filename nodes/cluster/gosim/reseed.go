package gosim

import (
	"math/rand/v2"

	"faultlab/nodes"
)

// generator returns the random generator for one part of the machine, which concern names; see [nodes.Generator].
func (m *machine) generator(concern string) *rand.Rand {
	c, name := m.cluster, concern+" "+string(m.member.ID)
	r := rand.New(nodes.Generator(c.spec.Seed, name))
	c.generators = append(c.generators, generator{name, r})
	return r
}

type generator struct {
	name string
	rand *rand.Rand
}

// Reseed resets the random generators of the kernels, the disks and the network from another seed. The Go runtime of a
// running program keeps the state of its own generators; programs that start later use the new seed.
func (c *Cluster) Reseed(seed uint64) {
	c.Cluster.Reseed(seed)
	c.spec.Seed = seed // for machines that are added later
	for _, g := range c.generators {
		*g.rand = *rand.New(nodes.Generator(seed, g.name))
	}
}
