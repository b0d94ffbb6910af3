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
// A workload has no clock, so the router measures time in turns. A turn is one chance of a client to send a request.
type router struct {
	targets []*target
	// readsConsume is true if a read with an unknown outcome may remove a value. Only writes then probe a failing node.
	readsConsume bool

	turn       int
	lastServed [others]int // by class, the turn in which a node last served a request
}

// A target is a node that receives requests.
type target struct {
	id       nodes.ID
	inFlight int
	health   [others]health // by class
	wrote    bool           // it acknowledged a write since it was last down
	answered bool           // it answered at some time
	back     bool           // it answered in the recovery phase
}

type health struct {
	failures int // consecutive
	failedAt int // the turn of the last failure
	probing  bool
}

const (
	downAfter = 3 // consecutive failures; fewer may be transaction conflicts

	// The turns between two probes of a node. The interval grows only while other nodes serve requests.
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
	for _, t := range r.targets {
		switch h := t.health[of]; {
		case t.inFlight >= limit:
		case r.readsConsume && of == reads && t.health[writes].failures > 0:
		case !h.down():
			up = append(up, t)
		case !h.probing && r.turn >= h.failedAt+r.probeInterval(of, h):
			due = append(due, t)
		}
	}
	home := r.targets[client%len(r.targets)]
	switch {
	case len(due) > 0 && (len(up) == 0 || random.IntN(2) == 0):
		return due[random.IntN(len(due))]
	case len(up) == 0:
		return nil
	case clients >= len(r.targets) && slices.Contains(up, home):
		return home
	}
	return up[random.IntN(len(up))]
}

func (r *router) probeInterval(of class, h health) int {
	if r.turn-r.lastServed[of] > stalledTurns {
		return minProbeTurns
	}
	return min(minProbeTurns*(h.failures-downAfter+1), maxProbeTurns)
}

// begin records that a request was sent, and reports whether the request is a probe.
func (r *router) begin(t *target, of class) (probe bool) {
	t.inFlight++
	if of == others || !t.health[of].down() {
		return false
	}
	t.health[of].probing = true
	return true
}

// end records the outcome of a request. It reports whether the node has just stopped acknowledging writes.
func (r *router) end(t *target, of class, probe bool, op *history.Op) (interrupted bool) {
	t.inFlight--
	if of == others {
		return false
	}
	h := &t.health[of]
	h.probing = h.probing && !probe
	if _, no := op.Out.(refused); no || op.Outcome == history.OK {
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
