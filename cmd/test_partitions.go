package cmd

import (
	"math/rand/v2"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// partitionFault is the only fault that maelstrom test has.
const partitionFault = "partition"

// partitions returns a schedule like that of Jepsen's partition nemesis. The first partition starts at once. Partitions and
// healthy periods then alternate, and each lasts between 0 and twice the interval. The ground must have at least two nodes.
func partitions(g nemesis.Ground, seed uint64, interval, limit time.Duration) (s nemesis.Schedule) {
	r := rand.New(nodes.Generator(seed, "nemesis"))
	period := func() time.Duration {
		return max(time.Millisecond, time.Duration(r.Int64N(2*int64(interval))).Round(time.Millisecond))
	}
	kind, _ := nemesis.Find(partitionFault)
	forms := []string{"one-node", "minority", "halves", "majorities-ring"}
	for at := time.Duration(0); at < limit; {
		f := kind.Draw(r, g, forms[r.IntN(len(forms))])
		if f.Kind == "" { // too few nodes for this form
			continue
		}
		f.At, f.For = at, min(period(), limit-at)
		s = append(s, f)
		at += f.For + period()
	}
	return s
}
