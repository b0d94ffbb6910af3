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
	p "faultlab/nodes/edge"
)

const (
	objectsOf = "t1"                    // the tenant that has them
	runaway   = "t4"                    // the tenant whose guests take all that they can get
	deadline  = 1200 * time.Millisecond // of most requests
	patience  = 3 * time.Second         // of those who wait longest

	restless               = "o4"     // the object that users have moved
	unread                 = "k0"     // a key that no client reads, so puts to it may go on while the other keys converge
	nowhere                = "D"      // a region that there is not
	spreads                = "spread" // the method by which an object calls another one, and writes to the store
	spreadTo               = "o5"     // under this key
	dives                  = "dive"   // and the one by which objects call each other for as long as they may
	divesTo                = 4        // how deep they come
	drainedFrom, drainedTo = 4, 11    // requests of one client in each region between which a PoP withdraws

	settledIn = 20              // requests of a client after the last heal, after which it writes only the key unread;
	settledBy = 5 * time.Second // and the time, if it has made fewer by then
)

var (
	tenants = []string{"t1", "t2", "t3", runaway}
	objects = []string{"o1", "o2", "o3", "o4", "o5"}
	keys    = []string{"k1", "k2", "k3", "k4", "k5"}
)

// A workload has users invoke guests, call objects, and read and write values; now and then one deploys.
type workload struct {
	t     nodes.Topology
	order map[nodes.ID][]nodes.ID // of PoPs, by how near they are to each client
	asked map[nodes.ID]any        // the last request of each client, if it has a name under which it is done once
	sure  map[nodes.ID]bool       // it was done
	drain map[nodes.ID]nodes.ID   // the PoP that a client has had withdraw
	hasty p.Rollback              // of a tenant whose deployment is under way, which has the same ID; the zero one if there is none
	calm  map[nodes.ID]int
	final map[nodes.ID]int

	healed, now time.Duration // when the first operation after the last heal returned, and the last one

	released  map[string]int // by tenant: how often it has deployed; one that did so once has nothing to go back to
	releasing string         // the tenant that deploys since the warm-up was too short for it
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{t: t, order: map[nodes.ID][]nodes.ID{}, asked: map[nodes.ID]any{}, sure: map[nodes.ID]bool{}, drain: map[nodes.ID]nodes.ID{}, calm: map[nodes.ID]int{}, final: map[nodes.ID]int{}, released: map[string]int{}}
}

// Roles returns the number of clients that fill all slots of the edge servers, and still send other requests.
func (w *workload) Roles() int { return 5 * len(w.t.Regions()) }

// Next has a client ask for what is due.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	id := fmt.Sprint(c.Identity, ":", c.Number)
	if pop := w.drain[c.ID]; pop != "" && c.Number >= drainedTo {
		return w.near(c, p.Drain{Pop: pop, Off: true}), true
	}
	switch phase {
	case history.Final:
		return w.last(c)
	case history.Recovery:
		w.calm[c.ID]++
	case history.WarmUp:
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
	writes := w.calm[c.ID] < settledIn && (w.healed == 0 || w.now < w.healed+settledBy)
	if back := w.hasty; back.Tenant != "" && writes {
		w.hasty = p.Rollback{}
		return w.near(c, back), true
	}
	tenant, object := tenants[c.Rand.IntN(3)], objects[c.Rand.IntN(len(objects))]
	invoke := func(tenant, body string) (labs.Request, bool) {
		if w.released[tenant] == 0 {
			return w.near(c, w.look(c)), true
		}
		return w.near(c, p.Invoke{Tenant: tenant, ID: id, Body: body}), true
	}
	switch n := c.Rand.IntN(200); {
	case n < 2 && writes:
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
			call.Method, call.Depth = spreads, 9 // which is for nodes to say
		case i == 5 && writes && c.Rand.IntN(3) == 0:
			call.Method, call.Arg = dives, 0
		}
		w.asked[c.ID] = call
		return w.near(c, call), true
	case n < 150 && writes:
		return w.near(c, p.KVPut{Tenant: tenant, Key: keys[c.Rand.IntN(len(keys))], Value: id}), true
	case 130 <= n && n < 150:
		return w.near(c, p.KVPut{Tenant: tenant, Key: unread, Value: id}), true
	}
	return w.near(c, w.look(c)), true
}

// release has a tenant deploy that came to nothing in the warm-up, where clients are few or slow.
func (w *workload) release(c *labs.Client, id string) (r labs.Request, ok bool) {
	i := slices.IndexFunc(tenants, func(t string) bool { return w.released[t] < 2 })
	if i < 0 || w.releasing != "" {
		return r, false
	}
	w.releasing = tenants[i]
	return w.near(c, p.Deploy{Tenant: w.releasing, ID: id, Wasm: module(fails), Test: "test"}), true
}

// again is the last request once more, as one asks who is not sure; or now and then another one under its name.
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

// odd is a request that cannot be meant.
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

// last has one PoP of each region asked for more than it has slots for, and then every key read at every PoP.
func (w *workload) last(c *labs.Client) (labs.Request, bool) {
	all, key := p.Pops(w.t), w.final[c.ID]-1
	if key < 0 {
		r := w.near(c, p.Invoke{Tenant: runaway, ID: fmt.Sprint(c.Identity, ":", c.Number), Body: string(runs)})
		if c.Place() >= 4*len(w.t.Regions()) { // the others hold all slots by then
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

// near is a request to the PoP that is nearest, and after silence to the next, as anycast has it.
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
	if _, deploys := body.(p.Deploy); deploys || call.Method == spreads || call.Method == dives { // which takes several trips round the world
		r.Wait, r.Deadline = time.Second, patience
	}
	return r
}

// Done notes what was read in the end, and what need not be asked for again.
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
