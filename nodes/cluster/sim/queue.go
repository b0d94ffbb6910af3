package sim

import (
	"time"

	"faultlab/nodes"
)

type kind uint8

const (
	messageEvent kind = iota // a message reaches node
	timerEvent               // timer index of node is due
	replyEvent               // a reply reaches call index
	timeoutEvent             // call index times out
	callEvent                // body is a func() from the cluster's driver
	fsyncEvent               // the fsync of node completes
	bootEvent
	resumeEvent
	interceptedEvent // remains of a message that Cluster.Intercept has taken
	hintEvent        // a membership hint reaches node
)

// An event is something that happens at a scheduled time. gen shows whether its subject still exists.
type event struct {
	kind  kind
	node  int32
	index int32
	gen   uint32
	sent  nodes.ActionID // of a message in a trace
	from  nodes.ID
	body  any
}

// An entry is a queue item that gives the time of one event. It has no pointers, so that moving it costs the garbage
// collector nothing.
type entry struct {
	at   int64
	seq  uint64
	slot int32
}

func (a entry) before(b entry) bool { return a.at < b.at || a.at == b.at && a.seq < b.seq }

// A queue orders events by time and then by sequence number, and stores them in a slab. Most events are messages and fsyncs
// that are due within a millisecond, and few of them are pending at a time. Most pending events are timers. Events that are
// due soon therefore go into a short separate list, and bypass the heap.
type queue struct {
	soon   []entry // in order, the next one last
	heap   []entry // all others; a parent has four children
	now    int64   // when the last entry was due
	events []event
	spare  []int32 // free slots in events
}

const (
	soonWithin = int64(2 * time.Millisecond)
	soonMax    = 32
)

func (q *queue) len() int { return len(q.soon) + len(q.heap) }

// next removes and returns the first entry if it is due by the given time. The entry's event stays in the slab until
// [queue.release] is called.
func (q *queue) next(until int64) (x entry, due bool) {
	switch last := len(q.soon) - 1; {
	case last >= 0 && q.soon[last].at <= until && (len(q.heap) == 0 || q.soon[last].before(q.heap[0])):
		x, q.soon = q.soon[last], q.soon[:last]
	case len(q.heap) > 0 && q.heap[0].at <= until:
		x = q.heap[0]
		q.pop()
	default:
		return x, false
	}
	q.now = x.at
	return x, true
}

func (q *queue) push(at int64, seq uint64, e event) {
	var slot int32
	if n := len(q.spare); n > 0 {
		slot = q.spare[n-1]
		q.spare = q.spare[:n-1]
		q.events[slot] = e
	} else {
		slot = int32(len(q.events))
		q.events = append(q.events, e)
	}
	q.repush(entry{at, seq, slot})
}

// repush queues an entry whose event is already in the slab.
func (q *queue) repush(x entry) {
	if i := len(q.soon); i < soonMax && x.at-q.now < soonWithin {
		q.soon = append(q.soon, x)
		for ; i > 0 && q.soon[i-1].before(x); i-- {
			q.soon[i] = q.soon[i-1]
		}
		q.soon[i] = x
		return
	}
	q.heap = append(q.heap, x)
	h, i := q.heap, len(q.heap)-1
	for i > 0 {
		parent := (i - 1) / 4
		if !x.before(h[parent]) {
			break
		}
		h[i] = h[parent]
		i = parent
	}
	h[i] = x
}

// pop removes the minimum from the heap.
func (q *queue) pop() {
	n := len(q.heap) - 1
	x := q.heap[n]
	q.heap = q.heap[:n]
	if n == 0 {
		return
	}
	h, i := q.heap, 0
	for {
		first := 4*i + 1
		if first >= n {
			break
		}
		least := first
		for child := first + 1; child < min(first+4, n); child++ {
			if h[child].before(h[least]) {
				least = child
			}
		}
		if !h[least].before(x) {
			break
		}
		h[i] = h[least]
		i = least
	}
	h[i] = x
}

// release frees the slot of an event that was popped.
func (q *queue) release(slot int32) {
	q.events[slot] = event{}
	q.spare = append(q.spare, slot)
}
