package queue

// An atlas is a gateway's cache of the locations of a keyspace's shards. It starts with the initial layout, and learns from
// redirects. It may be stale, but every shard in it exists or will exist.
type atlas struct {
	numbers map[Shard]int
	newest  []entry // the shards that no single newer shard covers entirely
}

type entry struct {
	span
	Location
}

func newAtlas(home string) *atlas {
	a := &atlas{numbers: map[Shard]int{}}
	for i, s := range First(home) {
		a.learn(Location{s, i + 1})
	}
	return a
}

// learn records the location of a shard.
func (a *atlas) learn(l Location) {
	at, ok := spanOf(l.Shard.Range)
	if !ok || a.numbers[l.Shard] != 0 {
		return
	}
	a.numbers[l.Shard] = l.Number
	newest := make([]entry, 0, 32) // this capacity avoids a heap allocation
	for _, e := range a.newest {
		switch {
		case e.from <= at.from && at.to <= e.to && e.Shard.Epoch > l.Shard.Epoch:
			return // a newer shard covers it
		case at.from <= e.from && e.to <= at.to && e.Shard.Epoch < l.Shard.Epoch:
		default:
			newest = append(newest, e)
		}
	}
	a.newest = append(append(a.newest[:0], newest...), entry{at, l})
}

// declare replaces the atlas with the lineage that a promotion declared, because other shards may no longer be on the lineage.
func (a *atlas) declare(k *Keyspace) {
	if k.Generation == 0 {
		return
	}
	*a = atlas{numbers: map[Shard]int{}}
	continued := make(map[Shard]bool, len(k.Lineage))
	for i := range k.Lineage {
		for _, p := range k.Lineage[i].Parents {
			continued[p.Shard] = true
		}
	}
	for _, d := range k.Lineage {
		a.learn(d.At)
		if !continued[d.At.Shard] {
			a.learn(Location{successor(d.At.Shard, k.Generation), d.At.Number})
		}
	}
}

// find returns the number of the group that has the newest shard for a hash.
func (a *atlas) find(hash uint16) int {
	var best entry
	for _, e := range a.newest {
		if e.from <= hash && hash <= e.to && e.Shard.Epoch > best.Shard.Epoch {
			best = e
		}
	}
	best.checkHolds(hash)
	return best.Number
}
