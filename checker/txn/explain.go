package txn

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
)

func (c *compiled) name(t int32) string { return "T" + strconv.Itoa(c.txns[t].Index) }

// say formats a value as it appeared in the history.
func (c *compiled) say(value int64) string {
	if c.word != nil {
		return c.word(value)
	}
	return strconv.FormatInt(value, 10)
}

// value formats the value of a write.
func (c *compiled) value(w int32) string { return c.say(c.vs.value[w]) }

func (c *compiled) keyOf(f int32) string { return c.keys.name[c.key[f]] }

// listAt formats the result of a read: x=[1 2].
func (c *compiled) listAt(t, f int32) string {
	return c.keyOf(f) + "=" + c.list(c.op(f, t).List)
}

// list formats a list, and omits the middle of a long one.
func (c *compiled) list(list []int64) string {
	var b strings.Builder
	b.WriteByte('[')
	for i, v := range list {
		if len(list) > 12 && i == 4 {
			b.WriteString(" …")
		}
		if len(list) > 12 && i >= 4 && i < len(list)-6 {
			continue
		}
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(c.say(v))
	}
	b.WriteByte(']')
	return b.String()
}

// anomaly makes an example from a sentence and the transactions that show it.
func (c *compiled) anomaly(reason string, txns ...int32) Anomaly {
	return Anomaly{Reason: reason, Ops: c.indices(txns)}
}

func (c *compiled) indices(txns []int32) []int {
	ops := make([]int, len(txns))
	for i, t := range txns {
		ops[i] = c.txns[t].Index
	}
	slices.SortFunc(ops, cmp.Compare[int])
	return slices.Compact(ops)
}

// A reason explains why one transaction follows another. It has the key, the text, and a third transaction that proves the
// dependency (-1 if none is needed).
type reason struct {
	key     string
	why     string
	witness int32
}

// maxEdgesSaid is the number of edges of a cycle that a reason spells out.
const maxEdgesSaid = 12

// sayCycle describes a cycle all the way around. In a long cycle it spells out the anti-dependencies and real-time edges
// first, because a stale read or a reordering shows there, and it summarizes each stretch of omitted edges.
func sayCycle(cycle []Step) string {
	said, left := make([]bool, len(cycle)), maxEdgesSaid
	for _, kind := range []string{edgeNames[rw], edgeNames[rt], edgeNames[ww], edgeNames[wr], edgeNames[so]} {
		for i, s := range cycle {
			if s.Edge == kind && left > 0 {
				said[i] = true
				left--
			}
		}
	}
	var clauses []string
	for i := 0; i < len(cycle); {
		end := i + 1
		for !said[i] && end < len(cycle) && !said[end] {
			end++
		}
		clause := cycle[i].Why
		if end-i > 1 {
			clause = fmt.Sprintf("T%d comes before T%d through %d more dependencies", cycle[i].From, cycle[end-1].To, end-i)
		}
		clauses, i = append(clauses, clause), end
	}
	return strings.Join(clauses, "; ")
}

// timeWhy explains the edges that do not depend on data.
func (c *compiled) timeWhy(u, v int32, e edge) reason {
	if e == so {
		return reason{why: fmt.Sprintf("client %s ran %s before %s", c.txns[v].Client, c.name(u), c.name(v)), witness: -1}
	}
	gap := c.txns[v].Call - c.txns[u].Return
	if gap > time.Microsecond {
		gap = gap.Truncate(time.Microsecond)
	}
	return reason{why: fmt.Sprintf("%s had returned %v before %s started", c.name(u), gap, c.name(v)), witness: -1}
}

// why explains an edge of a list-append history.
func (l *lists) why(u, v int32, e edge) reason {
	switch e {
	case ww:
		return l.whyWW(u, v)
	case wr:
		return l.whyWR(u, v)
	case rw:
		return l.whyRW(u, v)
	}
	return l.timeWhy(u, v, e)
}

func (l *lists) whyWW(u, v int32) reason {
	for f := l.start[v]; f < l.start[v+1]; f++ {
		w := l.write[f]
		if w < 0 || l.astray[w] {
			continue
		}
		k := l.key[f]
		vs := l.versions(k)
		at := int(l.place[w])
		unread := at < 0
		if unread {
			at = len(vs)
		}
		for at > 0 && l.writer[vs[at-1]] != u && l.txns[l.writer[vs[at-1]]].Outcome != history.OK { // see writeOrders
			at--
		}
		if at == 0 || l.writer[vs[at-1]] != u {
			continue
		}
		seen := fmt.Sprintf("%s read %s", l.name(l.owner[k]), l.listAt(l.owner[k], l.longest[k]))
		if unread {
			seen += fmt.Sprintf(", and no read holds %s", l.value(w))
		}
		return reason{l.keyOf(f), fmt.Sprintf("%s appended %s to %s after %s appended %s (%s)", l.name(v), l.value(w), l.keyOf(f), l.name(u), l.value(vs[at-1]), seen), l.owner[k]}
	}
	panic("txn: no reason for a ww edge")
}

func (l *lists) whyWR(u, v int32) reason {
	for f := l.start[v]; f < l.start[v+1]; f++ {
		op := l.op(f, v)
		if op.Kind != Read || !l.known(v, op) {
			continue
		}
		w := l.lastRead(v, f, op)
		if w < 0 || l.writer[w] != u {
			continue
		}
		doubt := ""
		if l.txns[u].Outcome == history.Unknown {
			doubt = " (the writer's outcome was unknown, but this read shows that it committed)"
		}
		return reason{l.keyOf(f), fmt.Sprintf("%s read %s, of which %s appended %s%s", l.name(v), l.listAt(v, f), l.name(u), l.value(w), doubt), -1}
	}
	panic("txn: no reason for a wr edge")
}

// lastRead returns the write that a read depends on, or -1 if there is none: see [lists.read] and [lists.stray].
func (l *lists) lastRead(t, f int32, op *Op) int32 {
	k := l.key[f]
	if l.longest[k] >= 0 && !isPrefix(op.List, l.op(l.longest[k], l.owner[k]).List) {
		return l.vs.find(k, op.List[len(op.List)-1])
	}
	n := l.others(t, k, l.places(k, len(op.List)))
	if l.follows(f) {
		n = l.before(t, f)
	}
	if n > 0 {
		return l.versions(k)[n-1]
	}
	return -1
}

func (l *lists) whyRW(u, v int32) reason {
	for f := l.start[u]; f < l.start[u+1]; f++ {
		op := l.op(f, u)
		if op.Kind != Read || !l.known(u, op) || l.follows(f) {
			continue
		}
		k := l.key[f]
		if l.longest[k] >= 0 && !isPrefix(op.List, l.op(l.longest[k], l.owner[k]).List) {
			continue
		}
		n := l.places(k, len(op.List))
		for g := l.start[v]; g < l.start[v+1]; g++ {
			w := l.write[g]
			if w < 0 || l.key[g] != k || l.astray[w] || l.place[w] >= 0 && l.place[w] != n || l.place[w] < 0 && int(n) != len(l.versions(k)) {
				continue
			}
			witness, doubt := int32(-1), ""
			if l.place[w] >= 0 && l.txns[v].Outcome == history.Unknown {
				witness = l.owner[k]
				doubt = fmt.Sprintf(" (the writer's outcome was unknown, but it committed: %s read %s)",
					l.name(l.owner[k]), l.listAt(l.owner[k], l.longest[k]))
			}
			return reason{l.keyOf(f), fmt.Sprintf("%s read %s without %s, which %s appended%s", l.name(u), l.listAt(u, f), l.value(w), l.name(v), doubt), witness}
		}
	}
	panic("txn: no reason for an rw edge")
}
