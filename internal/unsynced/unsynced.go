// Package unsynced lets a fault require that a power loss drops all unsynced data. The requirement travels in the context
// of nemesis.Power, so that it passes through the clusters that wrap a runtime.
package unsynced

import (
	"context"
	"math"
	"math/rand/v2"
)

// DropAllSeed is the seed of a power loss that drops all unsynced data.
const DropAllSeed uint64 = math.MaxUint64

type key struct{}

// WithDropAll returns the context of a power loss that drops all unsynced data.
func WithDropAll(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// DropsAll reports whether ctx comes from [WithDropAll].
func DropsAll(ctx context.Context) bool { return ctx.Value(key{}) != nil }

// Random returns the generator that selects the changes that survive a power loss. It is nil if no change survives, which
// is the case for [DropAllSeed] and for 50% of the other seeds.
func Random(seed uint64) *rand.Rand {
	random := rand.New(rand.NewPCG(seed, 1))
	if seed == DropAllSeed || random.IntN(2) == 0 {
		return nil
	}
	return random
}
