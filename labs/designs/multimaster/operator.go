package multimaster

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// In the recovery phase, the clients of one region act as the operator. Whichever is free sends the next admin request, and
// each request is repeated until it completes. No fault is active, so each must complete soon. In between, they run
// transactions on one key, and retry one of them after the key's range was split and moved. Finally, one client flips a bit in
// the memory of one replica, and keeps writing and reading the affected key.
const (
	operatorSession = "operator"
	restBefore      = 5 * time.Second // after the last heal, until the first order
)

type operator struct {
	client nodes.ID // the client that flips the bit after the orders; "" until chosen
	region string
	asking bool   // an order is in flight
	key    string // the key of its transactions; "" until chosen
	orders []order
	turn   int    // attempts at the first order so far
	number uint64 // the number of its last transaction after the bit flip
	over   bool   // a third-party node does not support admin requests
}

// An order is a request of the operator.
type order struct {
	body  any
	to    []nodes.ID
	once  bool   // send it only once, whatever the outcome
	raced string // a list that other clients use while the order is in flight; see stale.go
}

func byOperator(op *history.Op) bool {
	switch in := op.In.(type) {
	case mm.Lead, mm.Members, mm.MoveRange, mm.Split, mm.Compact, mm.Flip:
		return true
	case mm.Fence:
		return strings.Contains(in.Range, "/"+memoryKind)
	case mm.Txn:
		return strings.HasPrefix(in.Session, operatorSession)
	}
	return false
}

// impossible reports whether a request of the operator is invalid and can never succeed.
func impossible(in any) bool {
	switch b := in.(type) {
	case mm.Lead:
		return b.Group == nowhere
	case mm.Compact:
		return b.Group == nowhere
	case mm.Members:
		return b.Group == nowhere
	case mm.MoveRange:
		return b.To == nowhere
	case mm.Txn:
		return len(b.Ops) > 0 && (b.Ops[0].F == mm.Transfer || b.Ops[0].F == mm.Find) || isStale(b)
	}
	return false
}

// isStale reports whether t has a session number that an earlier transaction with other steps has used.
func isStale(t mm.Txn) bool {
	return t.Session == operatorSession && len(t.Ops) > 0 && t.Ops[0].Value == staleValue || isReuse(t)
}

const (
	nowhere    = "Z9" // there is no such group
	staleValue = 99   // the value that the transaction with an outdated number would write
	kept       = 2    // the value of the operator's key after its second transaction
)

// orders returns the operator's requests for the region of c.
func (w *workload) orders(c *labs.Client) (list []order) {
	home := w.homes(c.Region)
	here, there := w.layout.Group(home[0]), w.layout.Group(home[1])
	key := w.operator.key
	routers := w.topology.In(c.Region)
	by := func(to []nodes.ID, number uint64, ops ...mm.Op) order {
		return order{body: mm.Txn{Session: operatorSession, Number: number, Ops: ops}, to: to}
	}
	txn := func(number uint64, ops ...mm.Op) order { return by(routers, number, ops...) }
	never := func(body any, to []nodes.ID) order { return order{body: body, to: to, once: true} }
	second := txn(2, mm.Op{F: mm.CAS, Key: key, Old: 1, Value: kept})
	stale := txn(1, mm.Op{F: mm.Write, Key: key, Value: staleValue})
	stale.once = true
	// A request goes to the current leader first, and then to the intended one.
	leads := map[*mm.Range]int{}
	ask := func(g *mm.Range, first ...int) (to []nodes.ID) {
		for _, i := range append(first, 0, 1, 2) {
			if id := g.Voters[i]; !slices.Contains(to, id) {
				to = append(to, id)
			}
		}
		return to
	}
	lead := func(g *mm.Range, at int) {
		list = append(list, order{body: mm.Lead{Group: g.Name, Node: g.Voters[at]}, to: ask(g, leads[g], at)})
		leads[g] = at
	}
	if !w.foreign {
		list = w.staleOrders(c)
	}
	lead(there, 1) // so that the leader that adopts the range must be found first
	list = append(list,
		txn(1, mm.Op{F: mm.Write, Key: key, Value: 1}),
		second,
		order{body: mm.Split{At: here.Name + "/" + memoryKind}, to: routers},
		order{body: mm.MoveRange{Range: key, To: there.Name}, to: routers},
	)
	list = append(list, w.readAtOldOwner(c, here.Name)...)
	if w.reuses { // the fingerprint of the second transaction moved with the range
		list = append(list, never(txn(2, mm.Op{F: mm.Write, Key: key, Value: staleValue}).body, routers))
	}
	list = append(list,
		second, // a retry: the stored reply moved with the range
		order{body: mm.MoveRange{Range: key, To: here.Name}, to: routers},
		order{body: mm.Fence{Range: key}, to: routers},
	)
	// An empty, unused range is moved and not moved back. Only the analytics replicas have to find it.
	if split := (mm.Split{At: there.Name + unused}); !c.Omits(split) {
		list = append(list,
			order{body: split, to: routers},
			order{body: mm.MoveRange{Range: split.At, To: here.Name}, to: routers})
	}
	// Each change of leader hits some transactions in flight.
	for range handOvers {
		lead(here, 1)
		lead(here, 0)
	}
	// A former leader that was removed from its group must not answer from its stale state.
	read := mm.Op{F: mm.Read, Key: w.lists[there.Name].keys[0][0]}
	left := there.Voters[2:]
	for i := range uint64(exits) {
		w.value++
		write := by(there.Voters[:2], 11+3*i, mm.Op{F: mm.Append, Key: read.Key, Value: w.value})
		write.once = true // the checkers would take a repetition for a second append of the value
		lead(there, 2)
		list = append(list,
			by(left, 10+3*i, read),
			order{body: mm.Members{Group: there.Name, Out: left}, to: ask(there, 2)},
			write,
			by(left, 12+3*i, read),
			order{body: mm.Members{Group: there.Name, In: left}, to: there.Voters})
		leads[there] = 0
	}
	// Remote routers learn of a new leader only from the previous one.
	regions := w.topology.Regions()
	next := w.layout.Group(w.homes(regions[(slices.Index(regions, c.Region)+1)%len(regions)])[0])
	for _, g := range []*mm.Range{next, w.layout.Group(survivingGroup)} {
		for _, at := range []int{1, 0} {
			lead(g, at)
			list = append(list, order{body: mm.Fence{Range: w.livingIn(g) + "/" + memoryKind}, to: routers})
		}
	}
	// The survive-region range moves to a group whose leader is not the node that routers try first, and then moves back.
	away := w.layout.Status[1]
	lead(away, 1)
	list = append(list,
		order{body: mm.MoveRange{Range: surviving, To: away.Name}, to: routers},
		order{body: mm.MoveRange{Range: surviving, To: survivingGroup}, to: routers})
	if !w.foreign { // a search must stay in one range; this one has no upper bound, or extends into the next range
		list = append(list, never(mm.Txn{Session: operatorSession + " searching", Number: 1, Ops: []mm.Op{{F: mm.Find, Key: key, To: []string{"", there.Name + "/a"}[c.Rand.IntN(2)], High: kept}}}, routers))
	}
	return append(list,
		order{body: mm.Compact{Group: here.Name}, to: here.Voters[:1]},
		never(mm.Lead{Group: nowhere, Node: here.Voters[0]}, routers),
		never(mm.Compact{Group: nowhere}, routers),
		never(mm.Members{Group: nowhere, Out: routers[:1]}, routers),
		never(mm.MoveRange{Range: key, To: nowhere}, routers),
		never(mm.Txn{Session: operatorSession, Number: 3, Ops: []mm.Op{{F: mm.Transfer, Key: key, To: key + "0", Value: -1}}}, routers),
		txn(4),
		stale,
	)
}

const (
	unused    = "/z" // sorts after all used keys of a range
	handOvers = 8
	exits     = 3
)

// livingIn returns the name of the range that a group owns initially.
func (w *workload) livingIn(g *mm.Range) string {
	at := slices.IndexFunc(w.layout.Ranges, func(r *mm.Range) bool { return r.Group == g.Name })
	return w.layout.Ranges[at].Name
}

// operate generates the operator's next request. ok is false if c is not an operator, or has no request to send now.
func (w *workload) operate(c *labs.Client) (r labs.Request, ok bool) {
	o := &w.operator
	if o.over || o.asking || w.healed == 0 || w.now < w.healed+restBefore || o.region != "" && o.region != c.Region {
		return r, false
	}
	if o.client == "" {
		if c.Rand.IntN(12) > 0 { // otherwise the operator would mostly be a nearby client
			return r, false
		}
		o.client, o.region, o.key = c.ID, c.Region, key(w.homes(c.Region)[0], memoryKind, 1)
		o.orders = slices.DeleteFunc(w.orders(c), func(next order) bool { return c.Omits(next.body) })
	}
	if len(o.orders) == 0 {
		switch {
		case c.ID != o.client || w.now < w.healed+judging.Recovery: // a member may still be rejoining
			return r, false
		case c.Omits(mm.Flip{}):
			return r, false
		case o.number == 0:
			group := w.layout.Group(w.homes(c.Region)[0])
			at := c.Rand.IntN(len(group.Voters))
			o.number = 5
			flip := mm.Flip{Key: o.key}
			if c.Rand.IntN(2) == 0 {
				flip.Session = operatorSession
			}
			o.orders = []order{{body: flip, to: group.Voters[at : at+1]}}
		default:
			op := mm.Op{F: mm.Read, Key: o.key}
			if o.number++; o.number%2 == 0 {
				op = mm.Op{F: mm.Append, Key: o.key, Value: int64(o.number)}
			}
			o.orders = []order{{body: mm.Txn{Session: operatorSession, Number: o.number, Ops: []mm.Op{op}}, to: w.topology.In(c.Region), once: true}}
		}
	}
	return w.order(), true
}

// restore generates the operator's requests in the final phase. It adds back a member that the operator removed from a group.
func (w *workload) restore() (r labs.Request, ok bool) {
	o := &w.operator
	if o.over || o.asking {
		return r, false
	}
	for i, next := range o.orders {
		m, is := next.body.(mm.Members)
		if !is || m.Group == nowhere {
			continue
		}
		if len(m.Out) > 0 {
			if i > 0 || o.turn == 0 {
				break // its removal has not been requested yet
			}
			next = order{body: mm.Members{Group: m.Group, In: m.Out}, to: w.layout.Group(m.Group).Voters}
		}
		o.orders = []order{next}
		return w.order(), true
	}
	return r, false
}

// order returns the request for the operator's first pending order.
func (w *workload) order() labs.Request {
	o := &w.operator
	next := o.orders[0]
	at := o.turn % len(next.to)
	r := labs.Request{Body: next.body, To: slices.Concat(next.to[at:], next.to[:at]), Wait: 450 * time.Millisecond, Deadline: time.Second}
	if _, is := next.body.(mm.Txn); !is {
		r.Wait = 0 // send an admin request to one member only
	}
	if t, is := next.body.(mm.Txn); is {
		for i := range t.Ops {
			w.busy[t.Ops[i].Key]++
		}
	}
	o.turn++
	o.asking = true
	return r
}

// learn advances to the next order once the current one has completed or cannot complete. If a node does not support an order,
// the operator stops.
func (o *operator) learn(op *history.Op) {
	o.asking = false
	if len(o.orders) == 0 {
		return
	}
	if e, refused := op.Out.(wire.Error); refused && e.Code == wire.NotSupported {
		o.over = true
	}
	_, refused := op.Out.(replicated.Refused) // a valid order is repeated, so that O17 reports a lasting refusal
	if op.Outcome == history.OK || o.orders[0].once || op.Outcome == history.Failed && !refused {
		o.orders, o.turn = o.orders[1:], 0
	}
}
