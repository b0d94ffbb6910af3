package maelstrom

import (
	"math/rand/v2"

	"faultlab/labs"
)

// GCounter returns the workload g-counter: an eventually consistent, grow-only counter.
func GCounter() labs.Lab {
	return counter("g-counter", "an eventually consistent, grow-only counter (Maelstrom's g-counter)", "C",
		"Adds an integer of at least 0 to the counter.", 5, func(r *rand.Rand) int64 { return r.Int64N(10) })
}
