package txn

import (
	"cmp"
	"fmt"
	"slices"
)

// onlyLongFork reports whether long forks are all that was requested.
func (o Options) onlyLongFork() bool {
	return len(o.Models) == 0 && slices.Equal(o.Anomalies, []string{longFork})
}

// mayFork reports whether a long fork was requested and is neither found nor ruled out by snapshot isolation.
func (f *findings) mayFork() bool {
	return f.sought(longFork) && (f.breaks("snapshot-isolation") || slices.Contains(f.open, "snapshot-isolation"))
}

// A view records how recent the states of two keys were when one transaction read them.
type view struct {
	keys     [2]int32
	progress [2]int
}

// A viewer records the first transaction that observed a given [view], and the two reads that observed it.
type viewer struct {
	view
	txn   int32
	reads [2]int32
}

// forkedReads looks for a long fork among the read-only transactions: T1 saw a later state of one key than T2 did, but
// an earlier state of a second key. Unlike a search for cycles, it does not need the writers, which may be missing from
// the history or recorded as failed. The function progress ranks the state that a read saw, and returns a negative
// number if the read gives no information.
func (f *findings) forkedReads(c *compiled, progress func(t, op int32) int, say func(t, op int32) string) {
	if !f.mayFork() {
		return
	}
	viewers, complete := c.viewers(progress, f.opts.Steps)
	slices.SortFunc(viewers, func(a, b viewer) int {
		return cmp.Or(slices.Compare(a.keys[:], b.keys[:]), slices.Compare(a.progress[:], b.progress[:]))
	})
	for i := 1; i < len(viewers); i++ {
		a, b := viewers[i-1], viewers[i]
		if a.keys != b.keys || a.progress[1] <= b.progress[1] {
			continue
		}
		f.add(longFork, func() Anomaly {
			saw := func(v viewer) string {
				return fmt.Sprintf("%s read %s and %s", c.name(v.txn), say(v.txn, v.reads[0]), say(v.txn, v.reads[1]))
			}
			return c.anomaly(saw(a)+", but "+saw(b)+": each saw a write that the other missed", a.txn, b.txn)
		})
	}
	if !complete && f.sought(longFork) {
		f.giveUp("", longFork, "for reads that disagree")
	}
}

// viewers returns one [viewer] for each distinct [view] of the read-only transactions. The second result is false if
// the step budget ran out.
func (c *compiled) viewers(progress func(t, op int32) int, steps int) (all []viewer, complete bool) {
	const storeCost = 8 // steps per distinct view, which bounds the memory
	known := map[view]bool{}
	type read struct {
		op       int32
		progress int
	}
	var reads []read
	for t := range int32(len(c.txns)) {
		if !c.in[t] || c.changes(t) {
			continue
		}
		reads = reads[:0]
		for op := c.start[t]; op < c.start[t+1]; op++ {
			if n := progress(t, op); n >= 0 && c.prev[op] < 0 {
				reads = append(reads, read{op, n})
			}
		}
		slices.SortFunc(reads, func(a, b read) int { return cmp.Compare(c.key[a.op], c.key[b.op]) })
		for i, b := range reads {
			for _, a := range reads[:i] {
				v := view{[2]int32{c.key[a.op], c.key[b.op]}, [2]int{a.progress, b.progress}}
				if steps--; steps < 0 {
					return all, false
				}
				if !known[v] {
					known[v], all = true, append(all, viewer{v, t, [2]int32{a.op, b.op}})
					steps -= storeCost
				}
			}
		}
	}
	return all, true
}

// forks looks for long forks between reads that found a register empty and reads that found a value.
func (r *registers) forks() {
	f := r.found
	f.forkedReads(r.compiled, func(t, o int32) int {
		switch op := r.op(o, t); {
		case !r.knownValue(t, op):
			return -1
		case op.Nil:
			return 0
		default:
			if first, known := r.initials[r.key[o]]; known && first == op.Value {
				return 0
			}
			return 1
		}
	}, r.valueAt)
	if slices.Contains(f.opts.Anomalies, longFork) && f.mayFork() && r.rivals() {
		f.hiddenForks = true
	}
}

// forks looks for long forks between reads of lists of different lengths.
func (l *lists) forks() {
	l.found.forkedReads(l.compiled, func(t, o int32) int {
		if op := l.op(o, t); l.known(t, op) && !l.isStray(o, op) {
			return len(op.List)
		}
		return -1
	}, l.listAt)
}
