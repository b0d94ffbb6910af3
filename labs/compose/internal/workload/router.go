package workload

import (
	"math/rand/v2"
	"slices"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// A router chooses the node for each request. It sends the load to nodes that serve it, and only probes the others.
// That limits the number of writes with an unknown outcome. It also limits the clients that wait for one node, so that
// a node that hangs does not make the whole system look unavailable.
//
// The router reserves one client for the reads of each node and one for its writes. Requests that hang therefore cannot
// keep reads from an isolated leader, or writes from the majority.
//
// A workload has no clock, so the router measures time in turns. A turn is one chance of a client to send a request.
type router struct {
	targets []*target
	// readsConsume is true if a read with an unknown outcome may remove a value. Only writes then probe a failing node.
	readsConsume bool

	reading    bool // a read was sent; some workloads have none
	turn       int
	lastServed [others]int // by class, the turn in which a node last served a request
}

// A target is a node that receives requests.
type target struct {
	id       nodes.ID
	inFlight [others + 1]int // by class
	health   [others]health  // by class
	wrote    bool            // it acknowledged a write since it was last down
	answered bool            // it answered at some time
	back     bool            // it answered in the recovery phase
}

type health struct {
	failures int // consecutive
	failedAt int // the turn of the last failure
	sentAt   int // the turn of the last request
	probing  bool
}

const (
	downAfter = 3 // consecutive failures; fewer may be transaction conflicts

	// The interval between two probes of a failing node, in turns (opportunities for a client to send a request). The
	// interval grows only while other nodes serve requests.
	minProbeTurns = 5
	maxProbeTurns = 50
	stalledTurns  = 20 // turns without a success, after which no node counts as serving
)

func (h health) down() bool { return h.failures >= downAfter }

func newRouter(ids []nodes.ID, readsConsume bool) *router {
	r := &router{readsConsume: readsConsume}
	for _, id := range ids {
		r.targets = append(r.targets, &target{id: id})
	}
	return r
}

// choose returns the node for a request of one of several clients, or nil if no node should receive it now.
func (r *router) choose(random *rand.Rand, of class, client, clients int) *target {
	var up, due []*target
	limit := (clients + len(r.targets) - 1) / len(r.targets)
	spare, writing := r.usage(clients)
	if of == writes && r.reserves(reads) && writing >= clients-clients/3 {
		return nil // with too few clients for all reservations, a third remains for reads
	}
	for _, t := range r.targets {
		switch h := t.health[of]; {
		case t.busy() >= limit && (t.inFlight[of] > 0 || !r.reserves(reads)):
		case t.inFlight[of] > 0 && spare <= 0:
		case r.readsConsume && of == reads && t.health[writes].failures > 0:
		case !h.down():
			up = append(up, t)
		case !h.probing && r.turn >= h.failedAt+r.probeInterval(of, h):
			due = append(due, t)
		}
	}
	home := r.targets[client%len(r.targets)]
	// All clients that prefer a node may be blocked on requests to it. Other clients must then send the reads or writes
	// for which that node has a reservation.
	neglected := slices.DeleteFunc(slices.Clone(up), func(t *target) bool {
		return !r.reserves(of) || t.busy() == 0 || t.inFlight[of] > 0 || r.turn-t.health[of].sentAt <= len(r.targets)
	})
	switch {
	case len(due) > 0 && (len(up) == 0 || random.IntN(2) == 0):
		return due[random.IntN(len(due))]
	case len(up) == 0:
		return nil
	case len(neglected) > 0:
		return neglected[random.IntN(len(neglected))]
	case clients >= len(r.targets) && slices.Contains(up, home):
		return home
	}
	return up[random.IntN(len(up))]
}

// busy returns the number of clients that wait for the node.
func (t *target) busy() int { return t.inFlight[reads] + t.inFlight[writes] + t.inFlight[others] }

// reserves reports whether each node has a client reserved for that class.
func (r *router) reserves(of class) bool { return of == writes || r.reading && !r.readsConsume }

// usage returns the number of clients that are neither busy nor reserved, and the number that are waiting for a write.
// No client is reserved for a class of request that a node currently does not serve.
func (r *router) usage(clients int) (spare, writing int) {
	spare = clients
	for _, t := range r.targets {
		spare -= t.busy()
		writing += t.inFlight[writes]
		for of, h := range t.health {
			if r.reserves(class(of)) && t.inFlight[of] == 0 && !h.down() {
				spare--
			}
		}
	}
	return spare, writing
}

func (r *router) probeInterval(of class, h health) int {
	if r.turn-r.lastServed[of] > stalledTurns {
		return minProbeTurns
	}
	return min(minProbeTurns*(h.failures-downAfter+1), maxProbeTurns)
}

// begin records that a request was sent, and reports whether the request is a probe.
func (r *router) begin(t *target, of class) (probe bool) {
	t.inFlight[of]++
	r.reading = r.reading || of == reads
	if of == others {
		return false
	}
	h := &t.health[of]
	h.sentAt, h.probing = r.turn, h.probing || h.down()
	return h.down()
}

// end records the outcome of a request. It reports whether the node has just stopped acknowledging writes.
func (r *router) end(t *target, of class, probe bool, op *history.Op) (interrupted bool) {
	t.inFlight[of]--
	if of == others {
		return false
	}
	h := &t.health[of]
	h.probing = h.probing && !probe
	if answered(op) {
		h.failures, r.lastServed[of] = 0, r.turn
		t.answered, t.back = true, op.Phase == history.Recovery
		t.wrote = t.wrote || of == writes && served(op)
		return false
	}
	h.failures++
	h.failedAt = r.turn
	if r.readsConsume && of == reads {
		t.health[writes].failures = max(t.health[writes].failures, 1)
	}
	if of == writes && h.down() && t.wrote {
		t.wrote = false
		return true
	}
	return false
}

// allBack reports whether every node that ever answered has answered in the recovery phase.
func (r *router) allBack() bool {
	return !slices.ContainsFunc(r.targets, func(t *target) bool { return t.answered && !t.back })
}

// accepting returns the nodes that accept writes.
func (r *router) accepting() (ids []nodes.ID) {
	for _, t := range r.targets {
		if t.wrote {
			ids = append(ids, t.id)
		}
	}
	return ids
}
