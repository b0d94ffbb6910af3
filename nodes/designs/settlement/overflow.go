package settlement

import (
	"fmt"
	"math"
	"slices"

	"faultlab/nodes"
)

// This file keeps every sum of amounts within an int64. A shard checks a payment before it posts or prepares it. The
// check leaves room for all prepared payments and for the corrections of all open breaks, which must not fail later.

// A total identifies a sum that a shard keeps.
type total struct {
	kind totalKind
	name string // an account for balanceTotal, and otherwise a currency
}

type totalKind string

const (
	balanceTotal  totalKind = "the balance of"
	outTotal      totalKind = "the window's outgoing total in"
	inTotal       totalKind = "the window's incoming total in"
	positionTotal totalKind = "the net total of all windows in" // this shard's part of the region's account @net
)

// A change adds an amount to a total. The amount is at most MaxAmount in magnitude.
type change struct {
	total
	amount int64
}

// legChanges returns the changes that legs make.
func legChanges(legs []Leg) []change {
	all := make([]change, 0, len(legs)+3) // with room for the totals of one currency
	for _, leg := range legs {
		all = append(all, change{total{balanceTotal, leg.Account}, leg.Amount})
	}
	return all
}

// changes returns the changes that posting an order with its legs makes in this shard, at most one for each total.
func (m *machine) changes(o *Order, legs []Leg) []change {
	all := legChanges(legs)
	if len(m.places(o)) == 0 {
		return all
	}
	for _, n := range m.count(nil, o) {
		all = append(all,
			change{total{outTotal, n.Currency}, n.Out},
			change{total{inTotal, n.Currency}, n.In},
			change{total{positionTotal, n.Currency}, n.In - n.Out})
	}
	return all
}

// promised returns the changes that this shard can no longer refuse.
func (m *machine) promised() (all []change) {
	for _, p := range m.sortedParts() {
		all = append(all, m.changes(&p.Order, legsOf(&p.Order, m.Name))...)
	}
	for _, name := range sortedKeys(m.planted) {
		if b, open := m.item(name); open {
			all = append(all, legChanges(m.against(b.Account, -b.Amount))...)
		}
	}
	return all
}

// value returns the current value of a total, and the limit of its magnitude.
func (m *machine) value(t total) (value, limit int64) {
	if t.kind == balanceTotal {
		return m.balance(t.name).Posted, math.MaxInt64
	}
	var open Net
	if i, found := findNet(m.nets, t.name); found {
		open = m.nets[i]
	}
	switch t.kind {
	case outTotal:
		return open.Out, m.netLimit
	case inTotal:
		return open.In, m.netLimit
	}
	return m.closedNet[t.name] + (open.In - open.Out), m.netLimit
}

// overflow returns the reason why the changes may take a total beyond its limit, or "".
func (m *machine) overflow(changes []change) string {
	promises := int64(len(m.parts) + min(len(m.planted), m.items.Len())) // an upper bound for each total
	for _, c := range changes {
		value, limit := m.value(c.total)
		sign, room := int64(1), limit-max(value, 0)
		if c.amount < 0 {
			sign, room = -1, limit+min(value, 0)
		}
		if c.amount == 0 || room/MaxAmount > promises {
			continue
		}
		for _, other := range append(m.promised(), c) {
			if other.total == c.total && room >= 0 {
				room -= max(sign*other.amount, 0)
			}
		}
		if room < 0 {
			return fmt.Sprintf("%s %s would overflow the limit %d", c.kind, c.name, sign*limit)
		}
	}
	return ""
}

// wraps reports whether a leg would take its account's balance beyond an int64.
func (m *machine) wraps(leg Leg) bool {
	posted := m.balance(leg.Account).Posted
	return (posted+leg.Amount < posted) != (leg.Amount < 0)
}

// closeFullWindow asks the region's scheduler to close the open window once a total has reached half of its limit.
func (l *leader) closeFullWindow(env nodes.Env) {
	if l == nil || l.closingFull {
		return
	}
	if slices.ContainsFunc(l.nets, func(n Net) bool { return max(n.In, n.Out) > l.netLimit/2 }) {
		l.closingFull = true
		scheduler := l.layout.Of(l.Region)[0].Name
		l.group.Node.Ask(env, scheduler, CloseWindow{l.Region, l.window}, func(nodes.Env, any) { l.closingFull = false })
	}
}
