package linear

import (
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
)

// The type recent computes dependencies for a model with Overwrites set. An operation r depends only on the writers of
// an effect that may have directly preceded r. If w ended before m started, m ended before r started, and m overwrites
// the state, then r cannot depend on w. If this leaves no writer of an effect, the last writer called before r is used,
// or else the first writer after r. That keeps the explanation true for a value that was written earlier or later.
type recent struct {
	ops      []Op
	needs    [][]int32
	known    []givers        // by effect: the givers that returned
	open     [][]int32       // by effect: the unknown givers, in call order
	replaced []time.Duration // by operation: the latest call among the overwrites that ended before it
	rests    [][]int32       // by operation: the cached result of on
	feeds    map[int][]int   // the inverse of rests, within the set that is being shrunk
	within   []int           // that set
}

// givers lists, in call order, the operations that produce an effect: see Model.Binds.
type givers struct {
	ops   []int32
	until []time.Duration // the latest end among ops up to this index
}

func newRecent(ops []Op, gives, by, needs [][]int32) *recent {
	r := &recent{ops: ops, needs: needs, known: make([]givers, len(by)), open: make([][]int32, len(by)), rests: make([][]int32, len(ops))}
	for t, all := range by {
		g, until := &r.known[t], always
		for _, x := range all {
			if ops[x].Outcome == history.Unknown {
				r.open[t] = append(r.open[t], x)
				continue
			}
			until = max(until, end(&ops[x]))
			g.ops, g.until = append(g.ops, x), append(g.until, until)
		}
	}

	var byEnd []int32
	for i := range ops {
		// A conditional operation without an output may have had no effect.
		if ops[i].Outcome != history.Unknown && len(gives[i]) > 0 && (ops[i].Out != nil || len(needs[i]) == 0) {
			byEnd = append(byEnd, int32(i))
		}
	}
	slices.SortFunc(byEnd, func(a, b int32) int {
		if d := end(&ops[a]) - end(&ops[b]); d != 0 {
			return sign(d)
		}
		return int(a - b)
	})
	r.replaced = make([]time.Duration, len(ops))
	latest, next := always, 0
	for i := range ops {
		for ; next < len(byEnd) && end(&ops[byEnd[next]]) < ops[i].Call; next++ {
			latest = max(latest, ops[byEnd[next]].Call)
		}
		r.replaced[i] = latest
	}
	return r
}

// on returns the operations that x may depend on.
func (r *recent) on(x int) []int32 {
	if r.rests[x] != nil || len(r.needs[x]) == 0 {
		return r.rests[x]
	}
	over := never
	if r.ops[x].Outcome != history.Unknown {
		over = end(&r.ops[x])
	}
	all := []int32{}
	for _, t := range r.needs[x] {
		before := len(all)
		for _, g := range r.open[t] {
			if r.ops[g].Call <= over && int(g) != x {
				all = append(all, g)
			}
		}
		known := r.known[t]
		n := sort.Search(len(known.ops), func(i int) bool { return r.ops[known.ops[i]].Call > over })
		for i := n - 1; i >= 0 && known.until[i] >= r.replaced[x]; i-- {
			if g := known.ops[i]; int(g) != x && end(&r.ops[g]) >= r.replaced[x] {
				all = append(all, g)
			}
		}
		if len(all) == before && len(known.ops) > 0 {
			if g := known.ops[max(n-1, 0)]; int(g) != x {
				all = append(all, g)
			}
		}
	}
	r.rests[x] = all
	return all
}

func (r *recent) closure(set []int) []bool {
	in := make([]bool, len(r.ops))
	for _, x := range set {
		in[x] = true
	}
	for queue := slices.Clone(set); len(queue) > 0; {
		x := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		for _, g := range r.on(x) {
			if !in[g] {
				in[g] = true
				queue = append(queue, int(g))
			}
		}
	}
	return in
}

// without returns the operations to remove: those in the second list, and those in the first list that depend on them.
func (r *recent) without(set, piece []int) map[int]bool {
	if !subset(set, r.within) {
		r.within, r.feeds = slices.Clone(set), map[int][]int{}
		for _, x := range set {
			for _, g := range r.on(x) {
				r.feeds[int(g)] = append(r.feeds[int(g)], x)
			}
		}
	}
	out := map[int]bool{}
	for _, x := range piece {
		out[x] = true
	}
	for queue := slices.Clone(piece); len(queue) > 0; {
		x := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		for _, d := range r.feeds[x] {
			if !out[d] {
				out[d] = true
				queue = append(queue, d)
			}
		}
	}
	return out
}

// subset reports whether a is a non-empty subset of b. b must be sorted.
func subset(a, b []int) bool {
	for _, x := range a {
		if _, ok := slices.BinarySearch(b, x); !ok {
			return false
		}
	}
	return len(a) > 0
}
