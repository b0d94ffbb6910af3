package maelstrom

import "math/rand/v2"

// A keyPool describes the keys, or logs, that a workload uses.
type keyPool struct {
	live int                           // keys in use at one time
	life int                           // writes to a key before a new key replaces it
	pick func(r *rand.Rand, n int) int // chooses one of n live keys
}

// skewed returns an index below n. Each index is twice as likely as the next one.
func skewed(r *rand.Rand, n int) int {
	i := 0
	for r.IntN(2) == 0 {
		i++
	}
	return i % n
}
