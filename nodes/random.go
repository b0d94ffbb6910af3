package nodes

import (
	"hash/fnv"
	"math/rand/v2"
)

// Generator returns the random generator for one part of a runtime, which concern names, such as "node a1". Each part
// has its own generator, so that using one more random number in one part does not affect the others.
func Generator(seed uint64, concern string) *rand.PCG {
	f := fnv.New64a()
	f.Write([]byte(concern))
	return rand.NewPCG(mix(seed), mix(seed^f.Sum64()))
}

// mix is the finalizer of SplitMix64 (Steele, Lea, Flood 2014). It maps similar seeds to unrelated values.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
