package nemesis

import (
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

var slow = Kind{
	Name:    "slow",
	Code:    "N1",
	About:   "links get tens to hundreds of milliseconds of extra latency",
	Works:   has[Links],
	Check:   needQuality(`slows nothing: set "delay"`, func(q nodes.Quality) bool { return q.Delay > 0 || q.Jitter > 0 }),
	Options: []Option{optionDelay, optionJitter, optionSpread, optionTypes},
	implies: allIfTypes,
	Links:   defaultLinks,
	Inject:  degrade,
}.with(
	form{"one", linkFault(one, around, delayed)},
	form{"region", linkFault(region, around, delayed)},
	form{"link", func(r *rand.Rand, g Ground) Fault {
		f := oneLink(r, g)
		f.Quality = delayed(r)
		return f
	}},
	form{"all", linkFault(allNodes, inside, delayed)},
)

func delayed(r *rand.Rand) *nodes.Quality {
	d := uniform(r, 20*time.Millisecond, 400*time.Millisecond)
	return &nodes.Quality{Delay: d, Jitter: d / 2}
}

// linkFault returns a generator of link faults, built from generators of the nodes, their links and the link quality.
func linkFault(choose func(*rand.Rand, Ground) Fault, links func(Ground, []nodes.ID) []nodes.Link, quality func(*rand.Rand) *nodes.Quality) func(*rand.Rand, Ground) Fault {
	return func(r *rand.Rand, g Ground) Fault {
		f := choose(r, g)
		f.Links = links(g, f.Nodes)
		if len(f.Links) == 0 {
			return Fault{}
		}
		f.Quality = quality(r)
		return f
	}
}

// inside returns all links among the given nodes.
func inside(_ Ground, some []nodes.ID) []nodes.Link { return between(some, some) }
