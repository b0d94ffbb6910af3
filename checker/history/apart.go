package history

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"
)

// Endless is the return time that tells Apart that an operation never returned.
const Endless = time.Duration(math.MaxInt64)

// A Span is the time of an operation, from its call to its return.
type Span struct {
	Call, Return time.Duration

	// Tied means that the client's previous operation returned at the instant of Call. That operation comes first, although
	// the times do not show it.
	Tied bool
}

// Apart shifts calls and returns by the fewest nanoseconds needed for the times alone to order each client's operations. An
// operation that is called at the instant when its predecessor returned then comes after it. Other relations do not change:
// operations of different clients that meet at an instant still overlap, and an operation that preceded another still does.
//
// at(i) returns the client, the call time, and the return time (or Endless) of each of the n operations, which are in call
// order. Each operation with an empty client name has a client of its own. spans is nil if no client has operations that
// meet.
//
// Times cannot express the order if two or more clients return and call again at the same instant. Each client's first
// operation would have to overlap the other's second, which no four intervals can do. If whole is set, such clients take
// turns, which is one of the possible orders. Otherwise their operations keep their times and are marked Tied. tangled
// reports whether there were such instants.
func Apart(n int, at func(i int) (client string, call, end time.Duration), whole bool) (spans []Span, tangled bool) {
	if !meet(n, at) {
		return nil, false
	}
	spans = make([]Span, n)
	clients := make([]int, n)
	numbers := map[string]int{}
	events := make([]moment, 0, 2*n)
	for i := range n {
		client, call, end := at(i)
		number, known := numbers[client]
		switch {
		case client == "":
			number = -1 - i // a client of its own
		case !known:
			number = len(numbers)
			numbers[client] = number
		}
		clients[i], spans[i] = number, Span{Call: call, Return: end}
		events = append(events, moment{at: call, op: i})
		if end != Endless {
			events = append(events, moment{at: end, op: i, over: true})
		}
	}
	slices.SortStableFunc(events, func(a, b moment) int { return cmp.Or(cmp.Compare(a.at, b.at), a.op-b.op) })

	now := time.Duration(math.MinInt64)
	for len(events) > 0 {
		k := 1 // the number of events at this instant
		for k < len(events) && events[k].at == events[0].at {
			k++
		}
		if now < events[0].at {
			now = events[0].at
		} else {
			now++
		}
		var more bool
		now, more = instant(events[:k], clients, spans, now, whole)
		tangled = tangled || more
		events = events[k:]
	}
	return spans, tangled
}

// meet reports whether some operation is called at the instant when its client's previous operation returned.
func meet(n int, at func(i int) (client string, call, end time.Duration)) bool {
	returned := map[string]time.Duration{}
	for i := range n {
		client, call, end := at(i)
		if last, known := returned[client]; known && last == call && client != "" {
			return true
		}
		returned[client] = end
	}
	return false
}

// A moment is one end of an operation: its call or its return.
type moment struct {
	at   time.Duration
	op   int
	over bool
	turn int // how often its client has already returned and called again at this instant
}

// A turns value describes the calls and returns of one client that share a timestamp.
type turns struct {
	n    int // how often it returns and calls again
	over bool
	from time.Duration // when it does so for the first time
}

// instant assigns new times to events that share a timestamp, starting at the parameter now, and returns the last time
// assigned. Calls of clients that have not returned at this instant come first. Returns of clients that do not call
// again come last.
func instant(events []moment, clients []int, spans []Span, now time.Duration, whole bool) (last time.Duration, tangled bool) {
	if len(events) == 1 {
		if e := events[0]; e.over {
			spans[e.op].Return = now
		} else {
			spans[e.op].Call = now
		}
		return now, false
	}
	by := map[int]*turns{}
	last = now
	again := 0
	for i := range events { // in the order of the calls of their operations
		e := &events[i]
		t := by[clients[e.op]]
		if t == nil {
			t = &turns{from: Endless}
			by[clients[e.op]] = t
		}
		if t.over && !e.over {
			if t.n == 0 {
				again++
			}
			t.n++
		}
		e.turn, t.over = t.n, e.over
	}
	tangled = again > 1
	tie := tangled && !whole
	for _, e := range events {
		if t := by[clients[e.op]]; t.from == Endless {
			t.from = last
			if !tie {
				last += time.Duration(t.n)
			}
		}
	}
	for _, e := range events {
		s, t := &spans[e.op], by[clients[e.op]]
		switch {
		case tie && e.over:
			s.Return = now
		case tie:
			s.Call, s.Tied = now, e.turn > 0
		case !e.over && e.turn == 0:
			s.Call = now
		case !e.over:
			s.Call = t.from + time.Duration(e.turn)
		case e.turn == t.n:
			s.Return = last
		default:
			s.Return = t.from + time.Duration(e.turn)
		}
	}
	return last, tangled
}

// Apart returns the history for checkers that compare times. first has its times shifted as by the function [Apart], and
// keeps every operation at its position.
//
// more is empty unless some operations of one client still meet in first. Each history in more then orders the operations of
// some of those clients. Its operations are sorted by Call, so their positions may differ. A violation that depends on the
// operations before or during one operation appears in at least one of these histories. A correct history is correct in all
// of them.
func (h *History) Apart() (first *History, more iter.Seq[*History]) {
	first = h.apart(nil)
	return first, func(yield func(*History) bool) {
		for _, some := range first.meeting(h) {
			one := h.apart(some)
			slices.SortStableFunc(one.Ops, func(a, b Op) int { return cmp.Compare(a.Call, b.Call) })
			if !yield(one) {
				return
			}
		}
	}
}

// meeting returns the clients whose consecutive operations still share a timestamp or overlap. It groups the clients so
// that no two in a group return and call again at the same instant. The argument is the history before its times were
// shifted.
func (h *History) meeting(was *History) (groups []map[string]bool) {
	returned, before := map[string]time.Duration{}, map[string]time.Duration{}
	meet := map[string][]time.Duration{} // when each client returned and called again
	left := map[string]bool{}
	var order []string
	for i := range h.Ops {
		now, then := &h.Ops[i], &was.Ops[i]
		if last, known := before[then.Client]; known && last == then.Call && then.Client != "" {
			meet[then.Client] = append(meet[then.Client], last)
			if returned[now.Client] >= now.Call && !left[now.Client] {
				left[now.Client] = true
				order = append(order, now.Client)
			}
		}
		returned[now.Client], before[then.Client] = now.Return, then.Return
	}
	var taken []map[time.Duration]bool // by group
	for _, client := range order {
		g := slices.IndexFunc(taken, func(at map[time.Duration]bool) bool {
			return !slices.ContainsFunc(meet[client], func(t time.Duration) bool { return at[t] })
		})
		if g < 0 {
			g = len(groups)
			groups, taken = append(groups, map[string]bool{}), append(taken, map[time.Duration]bool{})
		}
		groups[g][client] = true
		for _, t := range meet[client] {
			taken[g][t] = true
		}
	}
	return groups
}

// apart shifts the times of the given clients' operations. If the map is nil, it shifts the operations of all clients,
// as far as times can express their order.
func (h *History) apart(some map[string]bool) *History {
	spans, _ := Apart(len(h.Ops), func(i int) (string, time.Duration, time.Duration) {
		op := &h.Ops[i]
		if some != nil && !some[op.Client] {
			return "", op.Call, op.Return
		}
		return op.Client, op.Call, op.Return
	}, some != nil)
	if spans == nil {
		return h
	}
	moved := *h
	moved.Ops = slices.Clone(h.Ops)
	next := Endless // the next operation's call; if positions are kept, no call may be later than that
	for i := len(spans) - 1; i >= 0; i-- {
		op := &moved.Ops[i]
		op.Call, op.Return = spans[i].Call, spans[i].Return
		if some == nil {
			op.Call = min(op.Call, next)
			next = op.Call
		}
		moved.End = max(moved.End, op.Return)
	}
	return &moved
}
