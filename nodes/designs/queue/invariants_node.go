package queue

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// Invariants of a gateway.

// checkWritten panics if data, the directory as a node writes it to disk, does not decode to r.
func (r *Regimes) checkWritten(data []byte) {
	var again Regimes
	if pack.Read(data, again.packStored); !pack.Same(*r, again) {
		panic(fmt.Sprintf("version %d of the directory changes when it is encoded and decoded", r.Version))
	}
}

// checkHolds panics if a gateway knows no shard for a key.
func (e *entry) checkHolds(hash uint16) {
	if e.Number == 0 || hash < e.from || hash > e.to {
		panic(fmt.Sprintf("the gateway has no valid shard for hash %04x; its lookup returned %v", hash, e.Shard))
	}
}

// checkLearnt panics if a node acts on a promotion that it would forget in a power loss.
func checkLearnt(env nodes.Env) {
	if nodes.Unsynced(env.Disk(), regimesLog) {
		panic("a node acts on a promotion that it has not synced to its disk")
	}
}
