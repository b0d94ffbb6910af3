package queue

import (
	"math/rand/v2"
	"strconv"
	"sync"

	q "faultlab/nodes/queue"
)

// Where shards end is tried by keys whose hashes are the first or the last of an eighth of their keyspace. Of keys that are drawn
// one in 4,096 would be.

const eighth = 1 << 16 / 8 // hashes

// edges has, by keyspace, a function that finds such keys: once, since it takes some milliseconds.
var edges sync.Map

// edgeKey draws a key at the edge of a range.
func edgeKey(home string, r *rand.Rand) string {
	find, known := edges.Load(home)
	if !known {
		find, _ = edges.LoadOrStore(home, sync.OnceValue(func() []string { return edgeKeys(home) }))
	}
	all := find.(func() []string)()
	return all[r.IntN(len(all))]
}

// edgeKeys tries 131,072 names, which has a key for most of the 16 edges. The busiest key stands in, should it find none.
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
