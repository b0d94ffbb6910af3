package nemesis

import (
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

var reorder = Kind{
	Name:  "reorder",
	Code:  "N1",
	About: "messages between nodes arrive out of order, and some arrive twice",
	Works: messages,
	Check: needQuality(`reorders nothing: set "reorder_per_mille" or "duplicate_per_mille"`,
		func(q nodes.Quality) bool { return q.ReorderPerMille+q.DuplicatePerMille != 0 }),
	Options: []Option{perMille("per-mille", func(q *nodes.Quality) *int { return &q.ReorderPerMille }), {"duplicate", "a number of messages per thousand, 0 to 1000", func(f *Fault, text string) bool {
		n, ok := number(text, 0, 1000)
		f.quality().DuplicatePerMille = n
		return ok
	}}, optionJitter},
	Links:  defaultLinks,
	Inject: degrade,
}.with(
	form{"one", linkFault(one, around, shuffled)},
	form{"region", linkFault(region, around, shuffled)},
	form{"all", linkFault(allNodes, inside, shuffled)},
)

func shuffled(r *rand.Rand) *nodes.Quality {
	return &nodes.Quality{
		ReorderPerMille:   within(r, 50, 500),
		DuplicatePerMille: within(r, 20, 300),
		Jitter:            uniform(r, time.Millisecond, 30*time.Millisecond),
	}
}
