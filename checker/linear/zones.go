package linear

import (
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
)

// A zone is a write and the reads of its value.
type zone struct {
	write        int32         // -1 for the initial value, or a value that no client wrote
	first, last  int32         // the operation that ended first, and the one called last
	ended, begun time.Duration // the end of first, and the call of last
}

const (
	always = time.Duration(math.MinInt64)
	never  = time.Duration(math.MaxInt64)
)

// zones returns a check for a register with unique written values, which takes O(n log n) (Gibbons and Korach, "Testing
// Shared Memories", SIAM Journal on Computing 1997, section 4).
//
// In any valid order, the operations of a zone are contiguous, with the write first. Zone a must precede zone b if an
// operation of a ended before one of b started, that is, if a.ended < b.begun. A valid order exists if no read ended before
// its write started, and no two zones must each precede the other. Longer cycles then cannot exist either: in a cycle, the
// zone that ended first must precede every zone that has a predecessor. Two zones must each precede the other if both are
// forward (ended < begun) and they overlap, or if one is forward and encloses the other.
//
// The initial value counts as written before all operations. An unknown write has no end if its value was read. Otherwise it
// is dropped, because any order is as valid without it. The check declines operations other than reads and writes, and values
// that are written twice.
func zones(initial string) func([]Op, Budget) (Finding, bool) {
	return func(ops []Op, _ Budget) (Finding, bool) { return checkZones(initial, ops) }
}

func checkZones(initial string, ops []Op) (Finding, bool) {
	writes := 0
	for i := range ops {
		switch ops[i].In.(type) {
		case Write:
			writes++
		case Read:
		default:
			return Finding{}, false
		}
	}
	number := newNames(writes + 1)
	all := make([]zone, 1, writes+1)
	number.put(initial)
	all[0] = zone{write: -1, first: -1, last: -1, ended: always, begun: always}
	for i := range ops {
		if in, ok := ops[i].In.(Write); ok {
			if _, fresh := number.put(in.Value); !fresh {
				return Finding{}, false
			}
			z := zone{write: int32(i), first: -1, last: int32(i), ended: never, begun: ops[i].Call}
			if ops[i].Outcome != history.Unknown {
				z.first, z.ended = int32(i), end(&ops[i])
			}
			all = append(all, z)
		}
	}
	for i := range ops {
		if _, ok := ops[i].In.(Read); !ok || ops[i].Outcome == history.Unknown {
			continue
		}
		v, ok := ops[i].Out.(string)
		if !ok {
			continue
		}
		n, ok := number.get(v)
		if !ok {
			return bad([]int{i}, "%s (%s) cannot happen: no client wrote %s", saySimple(ops[i].In, v), who(&ops[i]), v), true
		}
		z := &all[n]
		ended := end(&ops[i])
		if n > 0 && ended < ops[z.write].Call {
			return bad([]int{i, int(z.write)}, "%s (%s) cannot happen: %s was not written before %s, by %s",
				saySimple(ops[i].In, v), who(&ops[i]), v, clock(ops[z.write].called()), client(&ops[z.write])), true
		}
		if ended < z.ended {
			z.first, z.ended = int32(i), ended
		}
		if ops[i].Call > z.begun {
			z.last, z.begun = int32(i), ops[i].Call
		}
	}

	// Sort the forward zones, those with z.ended < z.begun, by z.ended. They must not overlap.
	forward := make([]*zone, 0, len(all))
	for n := range all {
		if z := &all[n]; z.ended < z.begun {
			forward = append(forward, z)
		}
	}
	slices.SortFunc(forward, func(a, b *zone) int {
		switch {
		case a.ended < b.ended:
			return -1
		case a.ended > b.ended:
			return 1
		}
		return int(a.write - b.write)
	})
	for i := 1; i < len(forward); i++ {
		if a, b := forward[i-1], forward[i]; b.ended < a.begun {
			return zoneCycle(initial, ops, a, b), true
		}
	}
	for n := range all {
		z := &all[n]
		if z.ended < z.begun {
			continue
		}
		// Only one forward zone f can enclose z: the last with f.ended before z.begun.
		at, _ := slices.BinarySearchFunc(forward, z.begun, func(f *zone, t time.Duration) int {
			if f.ended < t {
				return -1
			}
			return 1
		})
		if at > 0 && z.ended < forward[at-1].begun {
			return zoneCycle(initial, ops, forward[at-1], z), true
		}
	}
	return Finding{Verdict: history.Pass}, true
}

// zoneCycle returns the failure for two zones that must each precede the other.
func zoneCycle(initial string, ops []Op, a, b *zone) Finding {
	if stale(ops, b, a) {
		a, b = b, a
	}
	var at []int
	for _, x := range []int32{a.write, a.first, a.last, b.write, b.first, b.last} {
		if x >= 0 && !slices.Contains(at, int(x)) {
			at = append(at, int(x))
		}
	}
	value := func(z *zone) string {
		if z.write < 0 {
			return initial
		}
		return ops[z.write].In.(Write).Value
	}
	va, vb := value(a), value(b)
	if stale(ops, a, b) {
		r, f := &ops[a.last], &ops[b.first]
		how := "write returned"
		if b.first != b.write {
			how = "read of it returned"
		}
		after := "and no client wrote " + va + " after it"
		if a.write < 0 {
			after = "and " + va + " was never written back"
		}
		return bad(at, "%s (%s) cannot happen: %s was %s from %s, when %s's %s, %s",
			saySimple(r.In, va), who(r), registerName(r.In.(Read).Key), vb, clock(f.over()), client(f), how, after)
	}
	say := func(x int32) string { return saySimple(ops[x].In, ops[x].Out) + " (" + who(&ops[x]) + ")" }
	return bad(at, "the writes of %s and %s have no valid order: "+
		"%s completed before %s started, and %s completed before %s started",
		va, vb, say(a.first), say(b.last), say(b.first), say(a.last))
}

// stale reports whether the value of a was read after the value of b had replaced it.
func stale(ops []Op, a, b *zone) bool {
	if b.write < 0 || a.last < 0 || a.last == a.write {
		return false
	}
	return a.write < 0 || (ops[a.write].Outcome != history.Unknown && end(&ops[a.write]) < ops[b.write].Call)
}
