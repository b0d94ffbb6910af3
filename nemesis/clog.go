package nemesis

import (
	"math/rand/v2"

	"faultlab/nodes"
)

var clog = Kind{
	Name:   "clog",
	Code:   "N1",
	About:  "links between nodes hold all messages, and deliver them in one burst when the fault ends",
	Works:  has[Links],
	Check:  needQuality(`holds no messages: set "hold"`, func(q nodes.Quality) bool { return q.Hold }),
	Links:  defaultLinks,
	Inject: degrade,
}.with(
	form{"one", linkFault(one, around, stalled)},
	form{"region", linkFault(region, around, stalled)},
	form{"link", linkFault(oneLink, inside, stalled)},
	form{"one-way", func(r *rand.Rand, g Ground) Fault {
		f := one(r, g)
		f.Links = between(f.Nodes, others(g, f.Nodes))
		if len(f.Links) == 0 {
			return Fault{}
		}
		f.Quality, f.Aim = stalled(r), "from "+join(f.Nodes)
		return f
	}},
)

func stalled(*rand.Rand) *nodes.Quality { return &nodes.Quality{Hold: true} }
