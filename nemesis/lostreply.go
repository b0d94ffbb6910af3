package nemesis

import (
	"errors"
	"math/rand/v2"

	"faultlab/nodes"
)

var lostReply = Kind{
	Name:  "lost-reply",
	Code:  "N3",
	About: "a request takes effect, but its reply is dropped",
	Works: has[Links],
	Check: func(f Fault) error {
		if f.Quality != nil && !f.Quality.Cut && f.Quality.LossPerMille == 0 {
			return errors.New(`the fault drops nothing: set "cut" or "loss_per_mille" in "quality"`)
		}
		return needLinks(f)
	},
	Options: []Option{{"per-mille", takesPerMille, func(f *Fault, text string) bool {
		n, ok := number(text, 1, 1000)
		*f.quality() = nodes.Quality{LossPerMille: n}
		return ok
	}}},
	Links: func(g Ground, f Fault) []nodes.Link {
		if f.Form == "link" {
			return nil // the nodes do not say which of the two sends the replies
		}
		return replies(g, f.Nodes)
	},
	Inject: degrade,
}.with(
	form{"one", linkFault(one, replies, severed)},
	form{"region", linkFault(region, replies, lossy(300, 900))},
	form{"all", linkFault(allNodes, replies, lossy(100, 500))},
	form{"link", func(r *rand.Rand, g Ground) Fault {
		a, b, ok := pair(r, g)
		if !ok {
			return Fault{}
		}
		return Fault{Nodes: []nodes.ID{a}, Links: []nodes.Link{{From: a, To: b}}, Quality: severed(r), Aim: "from " + string(a) + " to " + string(b)}
	}},
)

// replies returns the links from the given nodes to the clients.
func replies(_ Ground, some []nodes.ID) []nodes.Link { return between(some, []nodes.ID{nodes.Clients}) }

func severed(*rand.Rand) *nodes.Quality { return &nodes.Quality{Cut: true} }
