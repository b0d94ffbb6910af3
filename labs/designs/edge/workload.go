package edge

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

const (
	objectsOf = "t1"                    // the tenant that owns the objects
	runaway   = "t4"                    // the tenant whose guests exceed their step or memory limit
	deadline  = 1200 * time.Millisecond // the deadline of most requests
	patience  = 3 * time.Second         // the deadline of deployments and of calls with nested calls

	restless               = "o4"     // the object that clients move
	unread                 = "k0"     // a key that no client reads, so puts to it may continue while others converge
	nowhere                = "D"      // a region that does not exist
	spreads                = "spread" // the method that calls another object and writes to the key-value store
	spreadTo               = "o5"     // the key that spread and dive write
	dives                  = "dive"   // the method that nests calls until the limit is reached
	divesTo                = 4        // the depth that those calls reach
	drainedFrom, drainedTo = 4, 11    // one client per region drains a PoP between these two of its requests

	// To let the other keys converge, a client writes only the key unread once it has sent settledIn requests after the
	// last heal, or once settledBy has passed, whichever comes first.
	settledIn = 20
	settledBy = 5 * time.Second
)

var (
	tenants = []string{"t1", "t2", "t3", runaway}
	objects = []string{"o1", "o2", "o3", "o4", "o5"}
	keys    = []string{"k1", "k2", "k3", "k4", "k5"}
)

// A workload makes clients invoke guests, call objects, and read and write values. Occasionally a client deploys a
// release.
type workload struct {
	t     nodes.Topology
	order map[nodes.ID][]nodes.ID // by client: the PoPs, nearest first
	asked map[nodes.ID]any        // by client: its last call or deployment, which it may resend
	sure  map[nodes.ID]bool       // by client: whether its last operation succeeded
	drain map[nodes.ID]nodes.ID   // by client: the PoP that it has drained
	hasty p.Rollback              // a rollback to send next, with the ID of a deployment that has just started; zero if none
	calm  map[nodes.ID]int
	final map[nodes.ID]int

	healed, now time.Duration // when the first operation after the last heal returned, and when the latest one did

	released  map[string]int // by tenant: the number of successful deployments; a rollback needs two
	releasing string         // the tenant for which release has a deployment in progress
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{t: t, order: map[nodes.ID][]nodes.ID{}, asked: map[nodes.ID]any{}, sure: map[nodes.ID]bool{}, drain: map[nodes.ID]nodes.ID{}, calm: map[nodes.ID]int{}, final: map[nodes.ID]int{}, released: map[string]int{}}
}

// Roles returns the number of clients that the final phase needs: five per region. Four clients fill the execution
// slots of one PoP, and the fifth sends that PoP another request.
func (w *workload) Roles() int { return 5 * len(w.t.Regions()) }

// Next returns a client's next request.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	id := fmt.Sprint(c.Identity, ":", c.Number)
	// Ending a drain comes first in every phase, and is repeated until it succeeds.
	if pop := w.drain[c.ID]; pop != "" && c.Number >= drainedTo {
		return w.near(c, p.Drain{Pop: pop, Off: true}), true
	}
	switch phase {
	case history.Final:
		return w.last(c)
	case history.Recovery:
		w.calm[c.ID]++
	case history.WarmUp:
		// The warm-up deploys each tenant's module twice, so that a rollback is possible. It also drains one PoP per
		// region, so that E11 is exercised without faults.
		if i := c.Place(); c.Number <= 2 && i < len(tenants) {
			return w.near(c, p.Deploy{Tenant: tenants[i], ID: id, Wasm: module(fails), Test: "test"}), true
		}
		if c.Number == drainedFrom && c.Place() < len(w.t.Regions()) {
			w.drain[c.ID] = w.t.In(c.Region)[2]
			return w.near(c, p.Drain{Pop: w.drain[c.ID]}), true
		}
		return w.near(c, w.look(c)), true
	}
	if first, ok := w.release(c, id); ok {
		return first, true
	}
	if again, ok := w.again(c); ok {
		return again, true
	}
	// Soon after the last heal, clients stop changing the releases, the objects' locations and the keys that are read,
	// so that all PoPs can converge before the final reads.
	writes := w.calm[c.ID] < settledIn && (w.healed == 0 || w.now < w.healed+settledBy)
	// This rollback races with a deployment that has the same ID. The two must not be mistaken for retries of each
	// other.
	if back := w.hasty; back.Tenant != "" && writes {
		w.hasty = p.Rollback{}
		return w.near(c, back), true
	}
	tenant, object := tenants[c.Rand.IntN(3)], objects[c.Rand.IntN(len(objects))]
	invoke := func(tenant, body string) (labs.Request, bool) {
		// A tenant without a release cannot be invoked, so the client reads a key instead.
		if w.released[tenant] == 0 {
			return w.near(c, w.look(c)), true
		}
		return w.near(c, p.Invoke{Tenant: tenant, ID: id, Body: body}), true
	}
	switch n := c.Rand.IntN(200); {
	case n < 2 && writes:
		// A third of these releases fail their test request, and must never be served (E7).
		d := p.Deploy{Tenant: tenant, ID: id, Wasm: module(fails), Test: "test"}
		if c.Rand.IntN(3) == 0 {
			d.Wasm = module(tested)
		} else if c.Rand.IntN(2) == 0 {
			w.hasty = p.Rollback{ID: id, Tenant: tenant}
		}
		w.asked[c.ID] = d
		return w.near(c, d), true
	case n < 3:
		return w.near(c, odd(c, id)), true
	case n < 4 && writes:
		if c.Rand.IntN(2) == 0 {
			return w.near(c, p.Rollback{ID: id, Tenant: tenant}), true
		}
		regions := w.t.Regions()
		return w.near(c, p.Move{Tenant: objectsOf, Object: restless, To: regions[c.Rand.IntN(len(regions))]}), true
	case n < 7:
		return invoke(runaway, string("sirisism"[c.Rand.IntN(8)]))
	case n < 13 && writes:
		return invoke(tenant, fmt.Sprintf("%c %s by %s", keeps, keys[c.Rand.IntN(len(keys))], id))
	case n < 21:
		return invoke(objectsOf, fmt.Sprintf("%c %s add 12", calls, object))
	case n < 25:
		return invoke(runaway, string("sirm"[n-21]))
	case n < 80:
		return invoke(tenant, fmt.Sprint("answer ", id))
	case n < 130 && w.released[objectsOf] > 0:
		call := p.Call{Tenant: objectsOf, Object: object, ID: id, Method: "add", Arg: 1 + c.Rand.Int64N(9)}
		switch i := c.Rand.IntN(12); {
		case i < 4:
			call.Method, call.Arg = "read", 0
		case i < 5 && writes:
			call.Method, call.Depth = spreads, 9 // the PoP must ignore a depth that a client sets
		case i == 5 && writes && c.Rand.IntN(3) == 0:
			call.Method, call.Arg = dives, 0
		}
		w.asked[c.ID] = call
		return w.near(c, call), true
	case n < 150 && writes:
		return w.near(c, p.KVPut{Tenant: tenant, Key: keys[c.Rand.IntN(len(keys))], Value: id}), true
	case 130 <= n && n < 150:
		// Puts continue to the end of the run, because R1 and E9 need writes after recovery.
		return w.near(c, p.KVPut{Tenant: tenant, Key: unread, Value: id}), true
	}
	return w.near(c, w.look(c)), true
}

// release returns a Deploy request for a tenant that has fewer than two releases. A tenant can lack releases if the
// warm-up phase had too few clients or slow clients. ok is false if every tenant has two releases, or if an earlier
// request from this function is still in progress.
func (w *workload) release(c *labs.Client, id string) (r labs.Request, ok bool) {
	i := slices.IndexFunc(tenants, func(t string) bool { return w.released[t] < 2 })
	if i < 0 || w.releasing != "" {
		return r, false
	}
	w.releasing = tenants[i]
	return w.near(c, p.Deploy{Tenant: w.releasing, ID: id, Wasm: module(fails), Test: "test"}), true
}

// again returns a retry of the client's last request. It retries a call with probability 0.25, and a deployment with
// probability 0.5. If the call had succeeded, 20% of the retries keep the ID but change the argument. ok is false if
// there is no retry.
func (w *workload) again(c *labs.Client) (r labs.Request, ok bool) {
	before, sure := w.asked[c.ID], w.sure[c.ID]
	delete(w.asked, c.ID)
	call, calls := before.(p.Call)
	switch n := c.Rand.IntN(20); {
	case before == nil || calls && n >= 5 || n >= 10:
		return r, false
	case calls && sure && n == 0:
		call.Arg++
		return w.near(c, call), true
	}
	return w.near(c, before), true
}

// odd returns a random invalid request.
func odd(c *labs.Client, id string) any {
	unnamed := strings.ReplaceAll(id, ":", "-")
	return []any{
		p.Invoke{Tenant: objectsOf, ID: id + "/1", Body: "answer"},
		p.Invoke{Tenant: objectsOf, ID: unnamed, Body: "answer"},
		p.Invoke{Tenant: objectsOf, ID: id + "a", Body: "answer"},
		p.Invoke{Tenant: objectsOf, ID: id, Body: string(calls) + " o3 add"},
		p.Invoke{Tenant: objectsOf, ID: id, Body: string(calls) + " o3 add one"},
		p.Call{Tenant: objectsOf, Object: objects[0], ID: id},
		p.Call{Tenant: objectsOf, Object: objects[0], ID: ":" + strconv.FormatUint(c.Number, 10), Method: "add", Arg: 1},
		p.Deploy{Tenant: objectsOf, ID: id, Wasm: []byte("#!/bin/sh"), Test: "test"},
		p.Move{Tenant: objectsOf, Object: restless, To: nowhere},
	}[c.Rand.IntN(9)]
}

func (w *workload) look(c *labs.Client) p.KVGet {
	if c.Rand.IntN(15) == 0 {
		return p.KVGet{Tenant: objectsOf, Key: spreadTo}
	}
	return p.KVGet{Tenant: tenants[c.Rand.IntN(3)], Key: keys[c.Rand.IntN(len(keys))]}
}

// last returns a client's next request in the final phase. The clients first overload one PoP in each region. Each
// client then reads every key from its assigned PoP.
func (w *workload) last(c *labs.Client) (labs.Request, bool) {
	all, key := p.Pops(w.t), w.final[c.ID]-1
	if key < 0 {
		r := w.near(c, p.Invoke{Tenant: runaway, ID: fmt.Sprint(c.Identity, ":", c.Number), Body: string(runs)})
		if c.Place() >= 4*len(w.t.Regions()) { // the first four clients of each region fill all slots
			r = w.near(c, p.Invoke{Tenant: objectsOf, ID: fmt.Sprint(c.Identity, ":", c.Number), Body: "a rush"})
		}
		r.To = w.t.In(c.Region)[:1]
		return r, true
	}
	if key >= 3*len(keys) {
		return labs.Request{}, false
	}
	r := w.near(c, p.KVGet{Tenant: tenants[key%3], Key: keys[key/3]})
	i := c.Place() % len(all)
	r.To = all[i : i+1]
	return r, true
}

// near returns a request that goes to the nearest PoP, and to the next nearest after each timeout. This models anycast
// routing.
func (w *workload) near(c *labs.Client, body any) labs.Request {
	to := w.order[c.ID]
	if to == nil {
		to = p.Pops(w.t)
		far := func(id nodes.ID) time.Duration {
			m, _ := w.t.Member(id)
			return w.t.RoundTrip(c.Member, m)
		}
		slices.SortStableFunc(to, func(a, b nodes.ID) int { return cmp.Compare(far(a), far(b)) })
		w.order[c.ID] = to
	}
	r := labs.Request{Body: body, To: to, Wait: 300 * time.Millisecond, Deadline: deadline}
	call, _ := body.(p.Call)
	// These requests need several round trips between regions, so they get longer timeouts.
	if _, deploys := body.(p.Deploy); deploys || call.Method == spreads || call.Method == dives {
		r.Wait, r.Deadline = time.Second, patience
	}
	return r
}

// Done records the result of an operation. It tracks the drains, the deployments, and each client's progress in the
// final phase.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.sure[c.ID] = op.Outcome == history.OK
	if w.now = op.Return; w.healed == 0 && op.Phase == history.Recovery {
		w.healed = op.Return
	}
	switch in := op.In.(type) {
	case p.Drain:
		if in.Off && op.Outcome == history.OK {
			delete(w.drain, c.ID)
		}
	case p.Deploy:
		if op.Outcome == history.OK {
			w.released[in.Tenant]++
		}
		if in.Tenant == w.releasing {
			w.releasing = ""
		}
	}
	if op.Phase == history.Final && op.Outcome != history.Unknown {
		w.final[c.ID]++
	}
}
