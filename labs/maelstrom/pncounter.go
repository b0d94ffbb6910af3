package maelstrom

import (
	"math/rand/v2"

	"faultlab/labs"
)

// PNCounter returns the workload pn-counter: an eventually consistent counter with increments and decrements.
func PNCounter() labs.Lab {
	return counter("pn-counter", "an eventually consistent counter that goes up and down (Maelstrom's pn-counter)", "P",
		"Adds an integer, which may be negative, to the counter.", -2, func(r *rand.Rand) int64 { return r.Int64N(10) - 5 })
}
