package polygraph

import (
	"cmp"
	"math"
	"slices"
)

// An arc is one end of an edge, with the literal that added the edge.
type arc struct {
	event int32
	why   literal // fixed for an edge of the problem
}

// The directions of a search, which index order.arcs.
const (
	forward = iota
	backward
)

// An order is a topological order of a graph that gains and loses edges. It is a linked list with increasing labels,
// so that an event moves in constant amortized time.
type order struct {
	arcs       [2][][]arc // by direction and event
	due        []int64    // by event: the earliest Due of the event and its successors
	label      []int64
	next, prev []int32 // circular; the last element is the head, whose label is 0
	added      []Edge  // the edges of literals, oldest first
	steps      *int

	// Scratch space of searches.
	stamp    int32
	seen     []int32 // by event: stamp plus the direction of the search that reached it
	via      []arc
	frontier [2]heap
	scanned  [2][]int32
	moved    []int32
}

// spacing is the initial distance between labels.
const spacing = 1 << 24

// newOrder sorts events by due time, as far as the edges allow. If the edges have a cycle, it returns only the cycle.
func newOrder(due []int64, edges []Edge, steps *int) (*order, []int32) {
	n := len(due)
	o := &order{due: slices.Clone(due), label: make([]int64, n+1), next: make([]int32, n+1), prev: make([]int32, n+1),
		seen: make([]int32, n+1), via: make([]arc, n), steps: steps}
	o.arcs = [2][][]arc{make([][]arc, n), make([][]arc, n)}
	for _, e := range edges {
		o.link(e, fixed)
	}
	waiting := make([]int, n) // by event: its successors that are not sorted yet
	sorted := make([]int32, 0, n)
	for e := int32(n) - 1; e >= 0; e-- {
		if waiting[e] = len(o.arcs[forward][e]); waiting[e] == 0 {
			sorted = append(sorted, e)
		}
	}
	for i := 0; i < len(sorted); i++ {
		for _, a := range o.arcs[backward][sorted[i]] {
			o.due[a.event] = min(o.due[a.event], o.due[sorted[i]])
			if waiting[a.event]--; waiting[a.event] == 0 {
				sorted = append(sorted, a.event)
			}
		}
	}
	if len(sorted) < n {
		return nil, o.cycleAmong(waiting)
	}
	slices.Reverse(sorted)
	slices.SortStableFunc(sorted, func(a, b int32) int { return cmp.Compare(o.due[a], o.due[b]) })
	last := o.head()
	for _, e := range sorted {
		o.next[last], o.prev[e], o.label[e] = e, last, o.label[last]+spacing
		last = e
	}
	o.next[last], o.prev[o.head()] = o.head(), last
	return o, nil
}

// cycleAmong returns a cycle of the events that still wait for a successor.
func (o *order) cycleAmong(waiting []int) []int32 {
	var path []int32
	at := map[int32]int{}
	for e := int32(slices.IndexFunc(waiting, func(n int) bool { return n > 0 })); ; {
		if i, again := at[e]; again {
			return path[i:]
		}
		at[e], path = len(path), append(path, e)
		out := o.arcs[forward][e]
		e = out[slices.IndexFunc(out, func(a arc) bool { return waiting[a.event] > 0 })].event
	}
}

func (o *order) head() int32 { return int32(len(o.due)) }

func (o *order) before(a, b int32) bool { return o.label[a] < o.label[b] }

// events returns all events in order.
func (o *order) events() []int32 {
	all := make([]int32, 0, len(o.due))
	for e := o.next[o.head()]; e != o.head(); e = o.next[e] {
		all = append(all, e)
	}
	return all
}

func (o *order) link(e Edge, why literal) {
	o.arcs[forward][e.From] = append(o.arcs[forward][e.From], arc{e.To, why})
	o.arcs[backward][e.To] = append(o.arcs[backward][e.To], arc{e.From, why})
}

// truncate removes all but the first n added edges. The order stays as it is.
func (o *order) truncate(n int) {
	for _, e := range o.added[n:] {
		out, in := &o.arcs[forward][e.From], &o.arcs[backward][e.To]
		*out, *in = (*out)[:len(*out)-1], (*in)[:len(*in)-1]
	}
	o.added = o.added[:n]
}

// add adds an edge and returns the events that had to move. If the edge would close a cycle, add changes nothing and
// returns the path from e.To to e.From.
func (o *order) add(e Edge, why literal) (moved []int32, cycle []arc) {
	*o.steps--
	if o.before(e.To, e.From) {
		if !o.separate(e) {
			return nil, o.path(e)
		}
		moved = o.reorder(e)
	}
	o.link(e, why)
	o.added = append(o.added, e)
	return moved, nil
}

// separate scans forward from e.To and backward from e.From, nearest events first, until the two frontiers have
// passed each other (Haeupler et al., "Incremental Cycle Detection, Topological Ordering, and Strong Component
// Maintenance", 2012). It returns false if the scans meet, which means that e closes a cycle.
func (o *order) separate(e Edge) bool {
	o.stamp += 2
	sign := [2]int64{forward: 1, backward: -1}
	origin := [2]int32{forward: e.To, backward: e.From}
	for d, event := range origin {
		o.frontier[d], o.scanned[d] = o.frontier[d][:0], o.scanned[d][:0]
		o.frontier[d].push(sign[d]*o.label[event], event)
		o.seen[event] = o.stamp + int32(d)
	}
	ahead, behind := &o.frontier[forward], &o.frontier[backward]
	for len(*ahead) > 0 && len(*behind) > 0 && o.before(ahead.top(), behind.top()) {
		d := backward
		if len(o.scanned[forward]) < len(o.scanned[backward]) {
			d = forward
		}
		event := o.frontier[d].pop()
		o.scanned[d] = append(o.scanned[d], event)
		*o.steps -= 1 + len(o.arcs[d][event])
		for _, a := range o.arcs[d][event] {
			switch key := sign[d] * o.label[a.event]; {
			case o.seen[a.event] == o.stamp+int32(1-d):
				return false
			case o.seen[a.event] < o.stamp && key < sign[d]*o.label[origin[1-d]]:
				o.seen[a.event] = o.stamp + int32(d)
				o.frontier[d].push(key, a.event)
			}
		}
	}
	return true
}

// reorder moves the events scanned by [order.separate] to a point between the frontiers of the two scans, and returns
// those events.
func (o *order) reorder(e Edge) []int32 {
	o.moved = append(o.moved[:0], o.scanned[backward]...)
	slices.Reverse(o.moved)
	o.moved = append(o.moved, o.scanned[forward]...)
	after := o.prev[e.To]
	if late := o.scanned[forward]; len(late) > 0 {
		after = late[len(late)-1]
	}
	if behind := o.frontier[backward]; len(behind) > 0 && o.before(after, behind.top()) {
		after = behind.top()
	}
	for _, event := range o.moved {
		if event == after {
			after = o.prev[event]
		}
		o.next[o.prev[event]], o.prev[o.next[event]] = o.next[event], o.prev[event]
	}
	end := o.next[after]
	last := after
	for _, event := range o.moved {
		o.next[last], o.prev[event] = event, last
		last = event
	}
	o.next[last], o.prev[end] = end, last
	o.relabel(after, end, int64(len(o.moved)))
	return o.moved
}

// relabel evenly spreads the labels of the n events between the events "after" and "end". It extends the range as long
// as the labels would be too close together.
func (o *order) relabel(after, end int32, n int64) {
	for end != o.head() && o.label[end]-o.label[after] <= (n+1)*min(n+1, spacing/2) {
		end, n = o.next[end], n+1
	}
	gap := int64(spacing)
	if end != o.head() {
		gap = (o.label[end] - o.label[after]) / (n + 1)
	}
	*o.steps -= int(n)
	for e := o.next[after]; e != end; e = o.next[e] {
		o.label[e] = o.label[o.prev[e]] + gap
	}
}

// path returns a path from e.To to e.From among the events reached by [order.separate]. It prefers fixed edges, because
// a path with fewer literals gives a stronger clause. Each arc holds an event and the literal of the edge into that
// event.
func (o *order) path(e Edge) []arc {
	reached := o.stamp
	o.stamp += 2
	queue := &o.frontier[forward]
	*queue = (*queue)[:0]
	cost := map[int32]int64{e.To: 0}
	for queue.push(0, e.To); queue.top() != e.From; {
		event := queue.pop()
		if o.seen[event] == o.stamp {
			continue
		}
		o.seen[event] = o.stamp
		*o.steps -= 1 + len(o.arcs[forward][event])
		for _, a := range o.arcs[forward][event] {
			if o.seen[a.event] < reached || o.seen[a.event] == o.stamp {
				continue
			}
			c := cost[event] + 1
			if a.why != fixed {
				c += math.MaxInt16
			}
			if old, known := cost[a.event]; !known || c < old {
				cost[a.event], o.via[a.event] = c, arc{event, a.why}
				queue.push(c, a.event)
			}
		}
	}
	path := []arc{{e.To, fixed}}
	for event := e.From; event != e.To; event = o.via[event].event {
		path = append(path, arc{event, o.via[event].why})
	}
	return path
}

// A heap is a priority queue with the smallest key on top. It avoids the allocations of container/heap.
type heap []entry

type entry struct {
	key   int64
	value int32
}

func (h heap) top() int32 { return h[0].value }

func (h *heap) push(key int64, value int32) {
	*h = append(*h, entry{key, value})
	q := *h
	for i := len(q) - 1; i > 0 && q[i].key < q[(i-1)/2].key; i = (i - 1) / 2 {
		q[i], q[(i-1)/2] = q[(i-1)/2], q[i]
	}
}

func (h *heap) pop() int32 {
	q, top := *h, h.top()
	q[0] = q[len(q)-1]
	q = q[:len(q)-1]
	for i := 0; 2*i+1 < len(q); {
		child := 2*i + 1
		if child+1 < len(q) && q[child+1].key < q[child].key {
			child++
		}
		if q[i].key <= q[child].key {
			break
		}
		q[i], q[child], i = q[child], q[i], child
	}
	*h = q
	return top
}
