package nemesis

import (
	"math/rand/v2"

	"faultlab/nodes"
)

var loss = Kind{
	Name:    "loss",
	Code:    "N2",
	About:   "messages between nodes and requests from clients are dropped at random",
	Works:   has[Links],
	Check:   needQuality(`drops nothing: set "loss_per_mille"`, func(q nodes.Quality) bool { return q.LossPerMille != 0 }),
	Options: []Option{perMille("per-mille", func(q *nodes.Quality) *int { return &q.LossPerMille }), optionTypes},
	implies: allIfTypes,
	Links: func(g Ground, f Fault) []nodes.Link {
		switch f.Form {
		case "requests":
			return requestLinks(g, f.Nodes)
		case "all":
			return requestAndPeerLinks(g, f.Nodes)
		}
		return defaultLinks(g, f)
	},
	Inject: degrade,
}.with(
	form{"one", linkFault(one, around, lossy(50, 500))},
	form{"region", linkFault(region, around, lossy(50, 300))},
	form{"requests", linkFault(allNodes, requestLinks, lossy(50, 300))},
	form{"all", linkFault(allNodes, requestAndPeerLinks, lossy(10, 100))},
)

// lossy returns a generator of link qualities that drop lo to hi messages per thousand.
func lossy(lo, hi int) func(*rand.Rand) *nodes.Quality {
	return func(r *rand.Rand) *nodes.Quality { return &nodes.Quality{LossPerMille: within(r, lo, hi)} }
}

// requestLinks returns the links from the clients to the given nodes.
func requestLinks(_ Ground, some []nodes.ID) []nodes.Link {
	return between([]nodes.ID{nodes.Clients}, some)
}

func requestAndPeerLinks(g Ground, some []nodes.ID) []nodes.Link {
	return append(inside(g, some), requestLinks(g, some)...)
}
