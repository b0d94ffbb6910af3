package checker

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/plural"
)

// Atomic checks that either all appends of a transaction are visible or none is. A reader that sees one of the appends must
// see the others in every other key that it reads; anything less is a fractured read. Once one append has been read, the last
// read of every other key must contain the transaction's append to that key.
//
// A pass needs at least AtLeast cases in which one reader saw two appends of the same transaction.
type Atomic struct {
	Of      *Transactions
	AtLeast int // 0: 10
}

// Check judges all of h.
func (c Atomic) Check(h *history.History) history.Result {
	l := c.Of.index(h)
	parts := l.parts()
	shared := make([][]sharing, len(l.keys)) // by key: the sharings of its longest read
	saw := make([]read, len(l.keys))         // by key: the last read of the key by the transaction in the field by
	for n, k := range l.keys {
		shared[n] = k.shared(k.longest, parts, nil)
		saw[n].by = -1
	}
	told := 0
	var mine []*list // the keys that one transaction read
	var broken []sharing
	for i := range l.txns {
		t := &l.txns[i]
		if t.Outcome != history.OK {
			continue
		}
		mine = mine[:0]
		for _, op := range t.Ops {
			if op.Kind != txn.Read || op.Unread {
				continue
			}
			k := l.byName[op.Key]
			if saw[k.number].by != i {
				mine = append(mine, k)
			}
			saw[k.number] = read{by: i, list: op.List, prefix: slices.Equal(op.List, k.longest[:len(op.List)])}
		}
		for _, k := range mine {
			r, values := saw[k.number], shared[k.number]
			if !r.prefix {
				broken = k.shared(r.list, parts, broken[:0])
				values = broken
			}
			for _, s := range values {
				if s.place >= len(r.list) {
					break
				}
				if s.by == i {
					continue
				}
				v := r.list[s.place]
				for _, p := range parts[s.by] {
					other := saw[p.key.number]
					if other.by != i || p.key == k && p.value == v {
						continue
					}
					told++
					if !p.key.has(other, p.value) {
						return history.Refuted(l.ops(s.by, i), "%s appended %d to %s and %d to %s, but %s read the first value without the second (%s=%s)",
							l.name(s.by), v, k.name, p.value, p.key.name, l.name(i), p.key.name, show(other.list)).As("fractured-read")
					}
				}
			}
		}
	}
	for by := range parts {
		seen := l.seen[by]
		if len(parts[by]) < 2 || seen.by < 0 || l.txns[by].Outcome == history.Failed {
			continue
		}
		for _, p := range parts[by] {
			if r, ok := p.key.last(); ok && l.txns[r.by].Call > seen.at && !p.key.has(r, p.value) {
				return history.Refuted(l.ops(by, seen.by, r.by), "%s appended to %s, and %s read one of those values, but the last read of %s, %s, lacks %d",
					l.name(by), plural.Count(len(parts[by]), "key"), l.name(seen.by), p.key.name, l.name(r.by), p.value).As("partial-write")
			}
		}
	}
	r := history.Passed("no read saw a partly applied transaction (%s compared)", plural.Count(told, "write pair")).
		Summarized("%s, none seen in part", plural.Count(told, "write pair"))
	r.Evidence = map[string]any{"read_together": told}
	return sampled(r, told, or(c.AtLeast, 10), "write pairs of one transaction were compared")
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return plural.Count(n, "time")
}

// A part is one append of a transaction.
type part struct {
	key   *list
	value int64
}

// A sharing locates a value that a read returned and whose writer also appended other values. The field place is the
// value's index in the read, and the field by is the writer's index in lists.txns.
type sharing struct{ place, by int }

// shared appends to dst a [sharing] for each value in a read of k whose writer also appended other values.
func (k *list) shared(values []int64, parts [][]part, dst []sharing) []sharing {
	for place, v := range values {
		if w, known := k.byValue[v]; known && len(parts[k.writes[w].by]) >= 2 {
			dst = append(dst, sharing{place, k.writes[w].by})
		}
	}
	return dst
}

// parts returns the appends of each transaction, except for values that were appended more than once.
func (l *lists) parts() [][]part {
	parts := make([][]part, len(l.txns))
	for _, k := range l.keys {
		for _, w := range k.writes {
			if !w.twice {
				parts[w.by] = append(parts[w.by], part{k, w.value})
			}
		}
	}
	return parts
}
