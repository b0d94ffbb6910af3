package workload

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
)

// A ledger knows the acknowledged writes of a run, and which of them a final read lacks.
type ledger struct {
	acknowledged int
	duplicated   int   // writes that a read showed more than once; 0 if the workload does not count them
	objects      int   // keys that have an acknowledged write; 1 if the workload has no keys
	requests     []any // reads that together return all objects
	// inspect returns one finding for each object that a successful final read returned.
	inspect func(read *history.Op) []finding
	// bound says why a count of lost writes is only a lower bound. It is "" if the count is exact.
	bound string
	// summed is set if the state does not identify its writes.
	summed *summed
}

// A finding compares one object in a read with the acknowledged writes.
type finding struct {
	key     int64
	lacks   int      // the number of writes that the read lacks
	missing []change // those writes, if they can be identified
	detail  string   // if they cannot, the evidence: "the final read returned 7"
	current bool     // the read shows a write that was sent after the last heal
	frozen  bool     // the read shows that the node applied no write since the last heal
	state   string   // the whole reply, if lacks may rise and fall while a replica catches up; otherwise ""
}

// A change is one value that an operation wrote.
type change struct {
	op    *history.Op
	value int64
	text  string // "add 17"
}

// An access is one read or write of a key, within an operation.
type access struct {
	key    int64
	write  string  // describes a write; "" for a read
	value  int64   // the value that was written
	result []int64 // the values that were read; at most one for a register
}

// A keyedState describes a workload whose state is a collection or a register for each key.
type keyedState struct {
	// accesses returns the writes of an operation that did not definitely fail, and the reads of one that succeeded.
	accesses func(op *history.Op) []access
	// requests returns reads of all the keys.
	requests func(keys []int64) []any
	// overwrites is true for registers, where a write replaces the value.
	overwrites bool
}

// A keyHistory has the writes to one key.
type keyHistory struct {
	acknowledged []change
	byValue      map[int64]*history.Op   // includes writes with an unknown outcome
	appliedBy    map[int64]time.Duration // by value, a time at which its write had definitely taken effect
}

func (k keyedState) ledger(_ settings, ops []history.Op) ledger {
	l := ledger{}
	keys := map[int64]*keyHistory{}
	k.each(ops, func(op *history.Op, a access) {
		if a.write == "" {
			return
		}
		if keys[a.key] == nil {
			keys[a.key] = &keyHistory{byValue: map[int64]*history.Op{}, appliedBy: map[int64]time.Duration{}}
		}
		key := keys[a.key]
		key.byValue[a.value] = op
		if op.Outcome == history.OK {
			key.acknowledged = append(key.acknowledged, change{op, a.value, a.write})
			key.appliedBy[a.value] = op.Return
			l.acknowledged++
		}
	})
	maps.DeleteFunc(keys, func(_ int64, key *keyHistory) bool { return len(key.acknowledged) == 0 })
	if k.overwrites {
		l.bound = "a lost write that was overwritten later cannot be detected"
		k.each(ops, func(op *history.Op, a access) {
			if key := keys[a.key]; key != nil && len(a.result) == 1 {
				if _, known := key.appliedBy[a.result[0]]; !known && op.Phase != history.Final {
					key.appliedBy[a.result[0]] = op.Return
				}
			}
		})
	}
	l.objects, l.requests = len(keys), k.requests(slices.Sorted(maps.Keys(keys)))
	l.inspect = func(read *history.Op) (all []finding) {
		for _, a := range k.accesses(read) {
			if key := keys[a.key]; key != nil && a.write == "" {
				all = append(all, key.inspect(read, a, k.overwrites))
			}
		}
		return all
	}
	return l
}

func (k keyedState) each(ops []history.Op, visit func(*history.Op, access)) {
	for i := range ops {
		if op := &ops[i]; op.Outcome != history.Failed {
			for _, a := range k.accesses(op) {
				visit(op, a)
			}
		}
	}
}

func (k *keyHistory) inspect(read *history.Op, a access, overwrites bool) finding {
	f := finding{key: a.key}
	present := make(map[int64]bool, len(a.result))
	for _, value := range a.result {
		present[value] = true
		if op := k.byValue[value]; op != nil && op.Phase == history.Recovery && op.Outcome == history.OK {
			f.current = true
		}
	}
	for _, c := range k.acknowledged {
		if present[c.value] || !c.op.Before(read) {
			continue
		}
		if overwrites && len(a.result) == 1 {
			// The write c counts as overwritten by the value that was read, unless that value was written before c
			// started.
			if at, known := k.appliedBy[a.result[0]]; !known || at >= c.op.Call {
				continue
			}
		}
		f.missing = append(f.missing, c)
	}
	f.lacks = len(f.missing)
	return f
}

// sinceHeal returns a function that sets finding.current and finding.frozen, for a state whose values do not identify
// their writes. It compares a read with the same node's first read after the last heal. It also sets finding.state.
func sinceHeal(ops []history.Op, of func(any) class) func(read *history.Op) finding {
	first := map[string]string{}
	for i := range ops {
		op := &ops[i]
		if op.Phase == history.Recovery && op.Outcome == history.OK && of(op.In) == reads && first[op.Node] == "" {
			first[op.Node] = encode(op.Out)
		}
	}
	return func(read *history.Op) finding {
		same := first[read.Node] == encode(read.Out)
		f := finding{current: first[read.Node] != "" && !same, frozen: same}
		if _, fluctuates := read.Out.(balances); fluctuates {
			f.state = encode(read.Out)
		}
		return f
	}
}
