package multimaster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	mm "faultlab/nodes/multimaster"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/wire"
)

// In calm the clients of one region are the operator. They ask for one order after another, whoever comes first, each until it
// is done: nothing stands in their way, so each has to be done soon. In between they do transactions on one key, and say one
// of them again after the range of the key was split and moved. At last one of them changes a bit in the memory of one
// replica, and goes on writing to what was changed and reading it.
const (
	operatorSession = "operator"
	restBefore      = 5 * time.Second // after the last heal, until the first order
)

type operator struct {
	client nodes.ID // who does what follows the orders; "" until there is one
	region string
	asking bool   // an order is under way
	key    string // what its transactions are on, "" before there is one
	orders []order
	turn   int    // how often the first of them was asked for
	number uint64 // of its last transaction on what it changed
	over   bool   // nodes that somebody else made do not take orders
}

// An order is a request of the operator.
type order struct {
	body any
	to   []nodes.ID
	once bool // it is asked for once, whatever comes of it: it cannot be done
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

// impossible says of an order, and of a transaction of the operator, that it can never be done.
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

// isStale says of a transaction of the operator that it comes under a number which its session has left behind.
func isStale(t mm.Txn) bool {
	return t.Session == operatorSession && len(t.Ops) > 0 && t.Ops[0].Value == staleValue
}

const (
	nowhere    = "Z9" // there is no such group
	staleValue = 99   // what a transaction with an older number than the session's last one would write
	kept       = 2    // what the key of the operator holds from its second transaction on
)

// orders are what the operator asks for, in a region.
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
	// Whoever leads is asked first, and then who is to.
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
	lead(there, 1) // who takes a range over is to be found first
	list = append(list,
		txn(1, mm.Op{F: mm.Write, Key: key, Value: 1}),
		second,
		order{body: mm.Split{At: here.Name + "/" + memoryKind}, to: routers},
		order{body: mm.MoveRange{Range: key, To: there.Name}, to: routers},
		second, // its reply went with the range
		order{body: mm.MoveRange{Range: key, To: here.Name}, to: routers},
		order{body: mm.Fence{Range: key}, to: routers},
		// What nobody has a key in, or asks for, is moved and stays away: only analytics replicas have to find it.
		order{body: mm.Split{At: there.Name + unused}, to: routers},
		order{body: mm.MoveRange{Range: there.Name + unused, To: here.Name}, to: routers},
	)
	// Each change of leaders meets some transactions on their way.
	for range handOvers {
		lead(here, 1)
		lead(here, 0)
	}
	// A member that has led its group, and is no member any more, may not answer from what it has left.
	read := mm.Op{F: mm.Read, Key: w.lists[there.Name].keys[0][0]}
	left := there.Voters[2:]
	for i := range uint64(exits) {
		w.value++
		lead(there, 2)
		list = append(list,
			by(left, 10+3*i, read),
			order{body: mm.Members{Group: there.Name, Out: left}, to: ask(there, 2)},
			by(there.Voters[:2], 11+3*i, mm.Op{F: mm.Append, Key: read.Key, Value: w.value}),
			by(left, 12+3*i, read),
			order{body: mm.Members{Group: there.Name, In: left}, to: there.Voters})
		leads[there] = 0
	}
	// Routers far away hear of another leader only from whoever led before.
	regions := w.topology.Regions()
	next := w.layout.Group(w.homes(regions[(slices.Index(regions, c.Region)+1)%len(regions)])[0])
	for _, g := range []*mm.Range{next, w.layout.Group(survivingGroup)} {
		for _, at := range []int{1, 0} {
			lead(g, at)
			list = append(list, order{body: mm.Fence{Range: w.livingIn(g) + "/" + memoryKind}, to: routers})
		}
	}
	// The range in all regions goes to a group whose leader is not the one that is asked first, and comes back.
	away := w.layout.Status[1]
	lead(away, 1)
	list = append(list,
		order{body: mm.MoveRange{Range: surviving, To: away.Name}, to: routers},
		order{body: mm.MoveRange{Range: surviving, To: survivingGroup}, to: routers})
	if !w.foreign { // a search is for one range, and this one goes on to the end of all keys, or into the next range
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
	unused    = "/z" // behind all keys of a range
	handOvers = 8
	exits     = 3
)

// livingIn is the range that begins in a group.
func (w *workload) livingIn(g *mm.Range) string {
	at := slices.IndexFunc(w.layout.Ranges, func(r *mm.Range) bool { return r.Group == g.Name })
	return w.layout.Ranges[at].Name
}

// operate draws the operator's next request; ok is false if c is not the operator, or has nothing to ask for now.
func (w *workload) operate(c *labs.Client) (r labs.Request, ok bool) {
	o := &w.operator
	if o.over || o.asking || w.healed == 0 || w.now < w.healed+restBefore || o.region != "" && o.region != c.Region {
		return r, false
	}
	if o.client == "" {
		if c.Rand.IntN(12) > 0 { // else it is mostly one who is near
			return r, false
		}
		o.client, o.region, o.key = c.ID, c.Region, key(w.homes(c.Region)[0], memoryKind, 1)
		o.orders = w.orders(c)
	}
	if len(o.orders) == 0 {
		switch {
		case c.ID != o.client || w.now < w.healed+restoreWithin: // a member may still be on its way back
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

// restore draws the operator's requests in the final phase: it puts back a member that it has taken out of a group.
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
				break // nobody was asked to take it out yet
			}
			next = order{body: mm.Members{Group: m.Group, In: m.Out}, to: w.layout.Group(m.Group).Voters}
		}
		o.orders = []order{next}
		return w.order(), true
	}
	return r, false
}

// order asks for the first of the operator's orders.
func (w *workload) order() labs.Request {
	o := &w.operator
	next := o.orders[0]
	at := o.turn % len(next.to)
	r := labs.Request{Body: next.body, To: slices.Concat(next.to[at:], next.to[:at]), Wait: 450 * time.Millisecond, Deadline: time.Second}
	if _, is := next.body.(mm.Txn); !is {
		r.Wait = 0 // one member says what it can do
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

// learn goes on to the next order once one is done, or cannot be. Nodes that do not know an order are asked for no other.
func (o *operator) learn(op *history.Op) {
	o.asking = false
	if len(o.orders) == 0 {
		return
	}
	if e, refused := op.Out.(wire.Error); refused && e.Code == wire.NotSupported {
		o.over = true
	}
	if op.Outcome == history.OK || o.orders[0].once || op.Outcome == history.Failed {
		o.orders, o.turn = o.orders[1:], 0
	}
}

const (
	orderWithin = 3 * time.Second        // an order that is asked for so long in calm is done
	movedWithin = 200 * time.Millisecond // nobody owns a range for longer when it moves in its region, which takes 2 ms
	movedFar    = 500 * time.Millisecond // and over all regions, which takes 100 ms
)

// ordered judges O17.
func (j *judge) ordered(h *history.History) history.Result {
	o := j.homes(h)
	wishes := map[string]*history.Op{} // the first request of what is not yet done
	calm := h.Healed + restoreWithin
	done := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if fence, is := op.In.(mm.Fence); is && op.Phase == history.Recovery && op.Call > calm && op.Outcome != history.OK && h.End > op.Return {
			return history.Refuted([]int{i}, "a fence of %s was asked for %.1f s after the last heal, and not granted", fence.Range, (op.Call - h.Healed).Seconds())
		}
		_, fence := op.In.(mm.Fence)
		if _, fenced := op.Out.(mm.Fenced); op.Outcome == history.OK && fence != fenced {
			return history.Refuted([]int{i}, "operation %d, %T, is answered with %T", i, op.In, op.Out)
		}
		if !byOperator(op) {
			continue
		}
		if impossible(op.In) {
			if op.Outcome == history.OK {
				return history.Refuted([]int{i}, "operation %d asks for what can never be done, and was told that it is: %+v", i, op.In)
			}
			continue
		}
		name := fmt.Sprintf("%T %+v", op.In, op.In)
		first := wishes[name]
		if first == nil {
			first = op
			wishes[name] = op
		}
		if op.Outcome != history.OK {
			if no, is := op.Out.(mm.NotYet); is && strings.HasPrefix(no.Why, raftlog.ErrorPrefix) {
				return history.Refuted([]int{i}, "operation %d was refused with an error, while nothing was wrong: %s", i, no.Why)
			}
			if op.Return-max(first.Call, calm) >= orderWithin {
				return history.Refuted([]int{first.Index, i}, "it was asked for again and again for %.1f s, while nothing was wrong, and not done: %+v",
					(op.Return - first.Call).Seconds(), op.In)
			}
			continue
		}
		delete(wishes, name)
		done++
		if why := o.belies(h, op); why != "" {
			return history.Refuted([]int{i}, "operation %d was told that it is done, and %s: %+v", i, why, op.In)
		}
	}
	for _, t := range o.list {
		within := movedWithin
		if j.layout.Find(t.rng).Region == "" {
			within = movedFar
		}
		busy := slices.ContainsFunc(h.Stalls, func(s history.Stall) bool { return s.Start < t.at+within && s.End > t.at })
		if t.group != "" || t.at < h.Healed+restBefore || t.at+within > h.End || busy {
			continue
		}
		if !slices.ContainsFunc(o.list, func(next tenure) bool {
			return next.group != "" && next.rng == t.rng && next.epoch >= t.epoch && next.at <= t.at+within
		}) {
			return history.Refuted(nil, "range %s was given up at %.3f s, while nothing was wrong, and %s later nobody owned it", t.rng, t.at.Seconds(), within)
		}
	}
	if done == 0 {
		return history.Scarce("no order of an operator was done in calm")
	}
	return history.Passed("all of %d orders were done that an operator asked for in calm", done)
}

// keptAfter is how many entries of its log a member keeps when it has cut it: 500, and what has come since.
const keptAfter = 600

// belies says how what nodes reported by then is not what an order asked for; "" if it is.
func (o *owners) belies(h *history.History, op *history.Op) string {
	switch in := op.In.(type) {
	case mm.MoveRange:
		if g := o.at(in.Range, op.Return); g == nil || g.Name != in.To {
			return "no node says that the range has moved there"
		}
	case mm.Split:
		if !slices.ContainsFunc(o.list, func(t tenure) bool { return t.from == in.At && t.at <= op.Return }) {
			return "no node says that a range begins there"
		}
	case mm.Members:
		voters := seated(until(h, op.Return), in.Group)
		if slices.ContainsFunc(in.In, func(id nodes.ID) bool { return !slices.Contains(voters, id) }) ||
			slices.ContainsFunc(in.Out, func(id nodes.ID) bool { return slices.Contains(voters, id) }) {
			return fmt.Sprintf("the voters are %v", voters)
		}
	case mm.Compact:
		for i := range h.Events {
			if d, is := h.Events[i].Event.(mm.Digest); is && h.Events[i].At > op.Return && h.Events[i].Node == op.Node && d.Group == in.Group {
				if d.Kept > keptAfter {
					return fmt.Sprintf("it keeps %d entries", d.Kept)
				}
				break
			}
		}
	case mm.Lead:
		if lead := labs.Leader(until(h, op.Return), labs.LeaderOf(in.Group)); !slices.Equal(lead, []nodes.ID{in.Node}) {
			return fmt.Sprintf("the last one who said that it leads is %v", lead)
		}
	}
	return ""
}

// until is a history with no more events than there were at a time.
func until(h *history.History, at time.Duration) *history.History {
	n, _ := slices.BinarySearchFunc(h.Events, at+1, func(e history.Event, at time.Duration) int { return int(e.At - at) })
	return &history.History{Events: h.Events[:n]}
}

// seated returns who has a vote in a group, by the last change of members that anybody reported.
func seated(h *history.History, group string) []nodes.ID {
	var last raftlog.Seats
	for i := range h.Events {
		if s, is := h.Events[i].Event.(raftlog.Seats); is && s.Group == group && s.Index >= last.Index {
			last = s
		}
	}
	return last.Voters
}

// ownerless names the ranges that were given up, long enough before the end, and that nobody has taken, or that the former
// owner still hands over.
func (j *judge) ownerless(h *history.History) (list []string) {
	o := j.homes(h)
	released := map[mm.Released]bool{}
	for i := range h.Events {
		if r, is := h.Events[i].Event.(mm.Released); is {
			released[r] = true
		}
	}
	for _, t := range o.list {
		if last := o.under(t.from, func(*tenure) bool { return true }); t.group == "" && last.group == "" && last.rng == t.rng && last.epoch == t.epoch && t.at < h.End-orderWithin {
			list = append(list, fmt.Sprintf("range %s, which has no owner", t.rng))
			continue
		}
		// If it was given up again, it may have come back before it was let go.
		again := slices.ContainsFunc(o.list, func(later tenure) bool { return later.group == "" && later.rng == t.rng && later.epoch > t.epoch })
		if t.group == "" && !again && t.at < h.End-orderWithin && !released[mm.Released{Range: t.rng, Epoch: t.epoch}] {
			list = append(list, fmt.Sprintf("range %s, which its former owner has not let go", t.rng))
		}
	}
	return list
}

// again judges what O7 says of retries after a range was split and moved, and of numbers that a session has left behind.
func (j *judge) again(h *history.History) history.Result {
	said := map[uint64]*history.Op{}
	twice := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		for k, seen := range results(op) {
			if s := steps(op)[k]; s.F == mm.Read && kindOf(s.Key) == memoryKind && seen.Int == staleValue {
				return history.Refuted([]int{i}, "operation %d reads what session %s asked for under a number that it had left behind", i, operatorSession)
			}
		}
		t, is := op.In.(mm.Txn)
		if !is || t.Session != operatorSession || len(t.Ops) != 1 || t.Ops[0].F != mm.CAS {
			continue
		}
		switch first := said[t.Number]; {
		case op.Outcome == history.Failed:
			why, _ := op.Out.(mm.TxnAborted)
			return history.Refuted([]int{i}, "%s/%d was done, and refused when it was submitted again (%s), as if it were new", t.Session, t.Number, why.Reason)
		case first == nil && op.Outcome == history.OK:
			said[t.Number] = op
		case op.Outcome == history.OK:
			twice++
		}
	}
	return history.Passed("%d transactions were answered alike after their range was split and moved", twice)
}

// A flipping is a replica whose memory was changed.
type flipping struct {
	node, group string
	key         string
	at          time.Duration // when it was asked for
	found       time.Duration // 0: never
	repaired    bool
}

// flippings are the changes of memory in a history.
func (j *judge) flippings(h *history.History) (list []flipping) { return flippings(h, j.layout.Find) }

func flippings(h *history.History, find func(string) *mm.Range) (list []flipping) {
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(mm.Flip); is && h.Ops[i].Node != "" {
			list = append(list, flipping{node: h.Ops[i].Node, group: find(in.Key).Group, key: in.Key, at: h.Ops[i].Call})
		}
	}
	if list == nil {
		return nil
	}
	for _, e := range h.Events {
		for i := range list {
			f := &list[i]
			if f.node != e.Node || e.At < f.at {
				continue
			}
			switch b := e.Event.(type) {
			case mm.Diverged:
				if b.Group == f.group && f.found == 0 {
					f.found = e.At
				}
			case mm.Digest:
				f.repaired = f.repaired || b.Group == f.group && f.found > 0
			}
		}
	}
	return list
}

// harmed says that a replica spoke of a state that the lab had changed, and that nobody had found yet.
func harmed(list []flipping, e *history.Event, group string) bool {
	return slices.ContainsFunc(list, func(f flipping) bool {
		return f.node == e.Node && f.group == group && f.at <= e.At && (f.found == 0 || e.At <= f.found)
	})
}

// Entries of a group's log, after what was changed is written again, within which that is found: a comparison every 64, and
// what is on its way.
const foundWithin = 128

// memory judges O18.
func (j *judge) memory(h *history.History) history.Result {
	list := j.flippings(h)
	if len(list) == 0 {
		return history.Skipped("the memory of no replica was changed")
	}
	for _, f := range list {
		written := time.Duration(0) // when what was changed was surely written again
		for i := range h.Ops {
			op := &h.Ops[i]
			if op.Call < f.at {
				continue
			}
			for k, seen := range results(op) {
				switch s := steps(op)[k]; {
				case s.Key != f.key:
				case s.F == mm.Append && written == 0:
					written = op.Return
				case s.F == mm.Read && f.found > 0 && op.Call > f.found && seen.Int != kept:
					return history.Refuted([]int{i}, "%s holds %d, and a client read %d, %.3f s after it was found that %s has another state than the others",
						f.key, kept, seen.Int, (op.Call - f.found).Seconds(), f.node)
				}
			}
		}
		if written == 0 {
			return history.Skipped("what was changed in the memory of %s was not written again", f.node)
		}
		from, to := uint64(0), uint64(0) // entries of the group since then
		for _, e := range h.Events {
			if d, is := e.Event.(mm.Digest); is && d.Group == f.group && e.At > max(written, f.found) && e.At < h.End-time.Second {
				if from == 0 {
					from = d.Index
				}
				to = max(to, d.Index)
			}
		}
		switch {
		case f.found == 0 && to-from >= foundWithin:
			return history.Refuted(nil, "the memory of %s was changed at %.1f s, and nobody has found that after %d entries of group %s", f.node, f.at.Seconds(), to-from, f.group)
		case f.found == 0:
			return history.Skipped("only %d entries of group %s followed the change in the memory of %s; %d are needed", to-from, f.group, f.node, foundWithin)
		case !f.repaired && to-from >= foundWithin:
			return history.Refuted(nil, "%s was found to have another state than the others of group %s, and has none %d entries later", f.node, f.group, to-from)
		}
	}
	return history.Passed("the change in the memory of %s was found after %.1f s", list[0].node, (list[0].found - list[0].at).Seconds())
}
