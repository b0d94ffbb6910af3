package nemesis

import (
	"math/rand/v2"

	"faultlab/nodes"
)

var corrupt = Kind{
	Name:  "corrupt",
	Code:  "N2",
	About: "bits flip in messages between nodes; the message framing detects this and drops those messages",
	Works: messages,
	Check: needQuality(`corrupts nothing: set "corrupt_per_mille"`,
		func(q nodes.Quality) bool { return q.CorruptPerMille != 0 }),
	Options: []Option{perMille("per-mille", func(q *nodes.Quality) *int { return &q.CorruptPerMille })},
	Links:   defaultLinks,
	Inject:  degrade,
}.with(
	form{"one", linkFault(one, around, garbled(50, 400))},
	form{"region", linkFault(region, around, garbled(50, 200))},
	form{"all", linkFault(allNodes, inside, garbled(10, 100))},
)

// garbled returns a generator of link qualities that corrupt lo to hi messages per thousand.
func garbled(lo, hi int) func(*rand.Rand) *nodes.Quality {
	return func(r *rand.Rand) *nodes.Quality { return &nodes.Quality{CorruptPerMille: within(r, lo, hi)} }
}
