package workload

import (
	"math/rand/v2"

	"faultlab/checker/history"
)

// A keyspace has the keys that are in use. A retired key is never written again, so its history stays short, and a
// lost write stays visible until the final reads.
type keyspace struct {
	live []*liveKey
	used func() int64 // how many of the first keys in live receive requests now
	last int64        // the highest key so far
}

type liveKey struct {
	id     int64
	writes int
	open   int   // writes that are in flight or have an unknown outcome
	value  int64 // the last value that a client saw or wrote; 0: none
}

// scratchKey is a key that no keyspace reaches. It fits in 32 bits. It is not 0, which MySQL turns into the next key.
const scratchKey = 1_000_000_000

// maxOpenWrites limits the writes per key that are in flight or have an unknown outcome. Each such write can double the
// work of the linearizability search.
const maxOpenWrites = 8

func newKeyspace(s settings) *keyspace {
	k := &keyspace{live: make([]*liveKey, max(s.values["keys"], s.Knobs[keysKnob])), used: s.keys}
	k.retireAll()
	return k
}

func (k *keyspace) retire(i int) {
	k.last++
	k.live[i] = &liveKey{id: k.last}
}

// retireAll replaces every key that has been written.
func (k *keyspace) retireAll() {
	for i, key := range k.live {
		if key == nil || key.writes > 0 {
			k.retire(i)
		}
	}
}

// forRead returns a key in use or, less often, one that was recently retired.
func (k *keyspace) forRead(r *rand.Rand) int64 {
	if r.IntN(5) == 0 {
		return k.last - r.Int64N(min(k.last, 3*k.used()))
	}
	return k.live[r.IntN(int(k.used()))].id
}

// forWrite returns a key for one write. It retires the key after maxWrites writes.
func (k *keyspace) forWrite(r *rand.Rand, maxWrites int) *liveKey {
	i := r.IntN(int(k.used()))
	key := k.live[i]
	key.writes++
	key.open++
	if key.writes >= maxWrites || key.open >= maxOpenWrites {
		k.retire(i)
	}
	return key
}

// find returns the key with that id, or nil if it is retired.
func (k *keyspace) find(id int64) *liveKey {
	for _, key := range k.live {
		if key.id == id {
			return key
		}
	}
	return nil
}

// written records the outcome of a write.
func (k *keyspace) written(id int64, op *history.Op) {
	if key := k.find(id); key != nil && op.Outcome != history.Unknown {
		key.open--
	}
}
