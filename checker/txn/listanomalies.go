package txn

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
)

// middleRead explains an intermediate read: the writer of the read's last element appended to the key again in the same
// transaction.
func (l *lists) middleRead(t, f, w int32) Anomaly {
	return l.anomaly(fmt.Sprintf("%s read %s, an intermediate state of %s, which appended to %s again after %s",
		l.name(t), l.listAt(t, f), l.name(l.writer[w]), l.keyOf(f), l.value(w)), t, l.writer[w])
}

// lookBack checks that a read is consistent with its transaction's earlier reads and appends. If it is not, lookBack reports
// the anomaly and returns false.
func (l *lists) lookBack(t, f int32) bool {
	var own []int64
	var base *Op
	for p := l.prev[f]; p >= 0 && base == nil; p = l.prev[p] {
		switch op := l.op(p, t); {
		case op.Kind == Append:
			own = append(own, op.Value)
		case l.known(t, op):
			base = op
		}
	}
	slices.Reverse(own)
	list := l.op(f, t).List
	head := len(list) - len(own)
	switch {
	case head >= 0 && slices.Equal(list[head:], own) && (base == nil || slices.Equal(list[:head], base.List)):
		return true
	case base == nil:
		l.found.add("internal", func() Anomaly {
			return l.anomaly(fmt.Sprintf("%s read %s after its own append of %s, which must be at the end", l.name(t), l.listAt(t, f), l.list(own)), t)
		})
	default:
		l.found.add("internal", func() Anomaly {
			return l.anomaly(fmt.Sprintf("%s read %s, but its own earlier reads and appends require %s=%s",
				l.name(t), l.listAt(t, f), l.keyOf(f),
				l.list(append(slices.Clone(base.List), own...))), t)
		})
	}
	return false
}

// lookAhead checks that none of a transaction's earlier reads of a key contains the value that it appends later.
func (l *lists) lookAhead(t, f int32) {
	v := l.op(f, t).Value
	for p := l.prev[f]; p >= 0; p = l.prev[p] {
		op := l.op(p, t)
		if op.Kind != Read || !l.known(t, op) {
			continue
		}
		if at := l.place[l.write[f]]; at < 0 && !l.astray[l.write[f]] || !slices.Contains(op.List, v) {
			continue
		}
		l.found.add("future-read", func() Anomaly {
			return l.anomaly(fmt.Sprintf("%s read %s before it appended %s itself", l.name(t), l.listAt(t, p), l.say(v)), t)
		})
		return
	}
}

// stray reports a read that is not a prefix of the key's longest read. Only its last element creates a dependency. stray
// returns false if the read proves that an unknown transaction committed.
func (l *lists) stray(t, f int32) bool {
	k, settled := l.key[f], true
	list := l.op(f, t).List
	for i, v := range list {
		w := l.vs.find(k, v)
		switch {
		case slices.Contains(list[:i], v):
			l.duplicate(t, f, v)
		case w < 0:
			l.garbage(t, f, v)
		case l.txns[l.writer[w]].Outcome == history.Failed:
			l.aborted(t, f, w)
		case !l.in[l.writer[w]]:
			l.in[l.writer[w]], l.astray[w], settled = true, true, false
		case l.place[w] < 0 && !l.astray[w]:
			l.astray[w], settled = true, false
		}
		if i == len(list)-1 && w >= 0 && l.in[l.writer[w]] && l.writer[w] != t {
			l.edges.add(l.writer[w], t, wr)
		}
	}
	l.found.add("incompatible-order", func() Anomaly {
		return l.anomaly(fmt.Sprintf("%s read %s and %s read %s: neither list is a prefix of the other", l.name(t), l.listAt(t, f),
			l.name(l.owner[k]), l.listAt(l.owner[k], l.longest[k])), t, l.owner[k])
	})
	return settled
}

func (l *lists) duplicate(t, f int32, v int64) {
	l.found.add("duplicate-elements", func() Anomaly {
		txns := []int32{t}
		if w := l.vs.find(l.key[f], v); w >= 0 && l.writer[w] != t {
			txns = append(txns, l.writer[w])
		}
		return l.anomaly(fmt.Sprintf("%s read %s, which holds %s more than once; it was appended once", l.name(t), l.listAt(t, f), l.say(v)), txns...)
	})
}

func (l *lists) garbage(t, f int32, v int64) {
	l.found.add("garbage-read", func() Anomaly {
		return l.anomaly(fmt.Sprintf("%s read %s, which holds %s; no transaction appended that value to %s", l.name(t), l.listAt(t, f), l.say(v), l.keyOf(f)), t)
	})
}

func (l *lists) aborted(t, f, w int32) {
	l.found.add("G1a", func() Anomaly {
		return l.anomaly(fmt.Sprintf("%s read %s, which holds %s; %s, which appended it, had failed", l.name(t), l.listAt(t, f), l.value(w), l.name(l.writer[w])), t, l.writer[w])
	})
}

// oddElements reports the elements of a key's longest read that are excluded from the key's version order. It also
// reports failed appends that committed appends were built on.
func (l *lists) oddElements(k int32) {
	t, f := l.owner[k], l.longest[k]
	seen := map[int64]bool{}
	dirty := int32(-1) // the last failed append that no definitely committed append has followed yet
	for _, v := range l.op(f, t).List {
		w := l.vs.find(k, v)
		switch {
		case seen[v]:
			l.duplicate(t, f, v)
		case w < 0:
			l.garbage(t, f, v)
		case l.txns[l.writer[w]].Outcome == history.Failed:
			l.aborted(t, f, w)
			dirty = w
		case dirty >= 0 && l.txns[l.writer[w]].Outcome == history.OK:
			d := dirty
			l.found.add("dirty-update", func() Anomaly {
				return l.anomaly(fmt.Sprintf(
					"%s appended %s to %s on top of %s, which the failed transaction %s appended (%s read %s)",
					l.name(l.writer[w]), l.say(v),
					l.keyOf(f), l.value(d), l.name(l.writer[d]), l.name(t), l.listAt(t, f)), l.writer[d], l.writer[w], t)
			})
			dirty = -1
		}
		seen[v] = true
	}
}

// ownOrders checks the version order against program order. If an append was observed, all earlier appends of its transaction
// to that key must precede it.
func (l *lists) ownOrders() {
	for w := range int32(len(l.writer)) {
		f, t := l.wop[w], l.writer[w]
		if l.prev[f] < 0 || l.place[w] < 0 {
			continue
		}
		p := l.prev[f]
		for p >= 0 && l.write[p] < 0 {
			p = l.prev[p]
		}
		if p < 0 || l.astray[l.write[p]] || l.place[l.write[p]] >= 0 && l.place[l.write[p]] < l.place[w] {
			continue
		}
		k := l.key[f]
		l.found.add("atomicity", func() Anomaly {
			return l.anomaly(fmt.Sprintf("%s appended %s and then %s to %s, but %s read %s, without %s before %s", l.name(t), l.say(l.op(p, t).Value), l.value(w),
				l.keyOf(f), l.name(l.owner[k]), l.listAt(l.owner[k], l.longest[k]), l.say(l.op(p, t).Value), l.value(w)), t, l.owner[k])
		})
	}
}

// lostUpdates reports transactions that read the same version of a key and each appended to it. It also reports transactions
// that missed a version between the one that they read and the one that they created.
func (l *lists) lostUpdates() {
	claimed := make([]int32, len(l.order)+len(l.keys.name)) // by key and version: the first such transaction + 1
	for w, t := range l.writer {
		f := l.wop[w]
		if !l.in[t] || l.prev[f] < 0 || l.middle[w] || l.astray[w] {
			continue
		}
		k := l.key[f]
		vs := l.versions(k)
		for p := l.prev[f]; p >= 0; p = l.prev[p] {
			op := l.op(p, t)
			if op.Kind != Read || !l.known(t, op) || l.isStray(p, op) || l.follows(p) {
				continue
			}
			n := l.places(k, len(op.List))
			if int(n) < len(vs) && l.writer[vs[n]] != t && (l.place[w] < 0 || l.place[w] > n) {
				l.found.add("G-cursor", func() Anomaly {
					return l.anomaly(fmt.Sprintf(
						"%s read %s and then appended %s to %s, but missed %s, which %s appended in between",
						l.name(t), l.listAt(t, p), l.value(int32(w)), l.keyOf(f), l.value(vs[n]), l.name(l.writer[vs[n]])),
						t, l.writer[vs[n]])
				})
			}
			if int(n) == len(vs) {
				for _, v := range l.unreads[l.unread[k]:l.unread[k+1]] {
					l.found.cursors = l.found.cursors || l.writer[v] != t
				}
			}
			slot := &claimed[l.first[k]+k+n]
			if *slot == 0 {
				*slot = t + 1
			}
			if u := *slot - 1; u != t {
				l.found.add("lost-update", func() Anomaly {
					return l.anomaly(fmt.Sprintf("%s and %s both read %s and then both appended to %s: one of them missed the other", l.name(u), l.name(t), l.listAt(t, p), l.keyOf(f)), u, t)
				})
			}
		}
	}
}
