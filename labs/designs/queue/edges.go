package queue

import (
	"math/rand/v2"
	"strconv"
	"sync"

	q "faultlab/nodes/designs/queue"
)

// The workload tests shard boundaries with keys whose hash is the first or last of an eighth of the keyspace. Only one in 4,096
// random keys has such a hash.

const eighth = 1 << 16 / 8 // hashes

// edges maps each keyspace to a function that returns such keys. The search takes some milliseconds, so it runs only once.
var edges sync.Map

// edgeKey picks a random key at the edge of a range.
func edgeKey(home string, r *rand.Rand) string {
	find, known := edges.Load(home)
	if !known {
		find, _ = edges.LoadOrStore(home, sync.OnceValue(func() []string { return edgeKeys(home) }))
	}
	all := find.(func() []string)()
	return all[r.IntN(len(all))]
}

// edgeKeys tries 131,072 names, which yields a key for most of the 16 edges. It also returns the busiest key, so that the
// result is never empty.
func edgeKeys(home string) []string {
	all, found := []string{key(home, 0)}, map[uint16]bool{}
	name := append(make([]byte, 0, 32), home+"/edge "...)
	for n := int64(0); n < 1<<17; n++ {
		k := strconv.AppendInt(name, n, 10)
		if hash := q.HashOf(string(k)); (hash+1)%eighth <= 1 && !found[hash] {
			all, found[hash] = append(all, string(k)), true
		}
	}
	return all
}
