package multimaster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes/internal/describe"
)

// topicOf returns the keys, names and transactions that some requests and names refer to. If the names include a key of
// a transaction, the transaction's other keys are left out.
func topicOf(about []any) (names []string, ids []ID) {
	for _, v := range about {
		if name, is := v.(string); is {
			names = append(names, name)
		}
	}
	named := names
	for _, v := range about {
		switch v := v.(type) {
		case Txn:
			ids = append(ids, v.id())
			keys := programKeys(v.Ops)
			if !slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(named, key) }) {
				names = describe.AddKeys(names, keys...)
			}
		case MoveRange:
			names = append(names, v.Range)
		case Fence:
			names = append(names, v.Range)
		case Split:
			names = append(names, v.At)
		}
	}
	slices.SortStableFunc(ids, func(a, b ID) int { return cmp.Compare(b.Number, a.Number) })
	return names, ids
}

// DescribeState words the keys, ranges and transactions that about refers to; see [replicated.State].
func (g *group) DescribeState(about []any, say func(subject, value string)) {
	names, ids := topicOf(about)
	for _, name := range g.order {
		g.ranges[name].describe(names, ids, say)
	}
}

func (m *machine) describe(names []string, ids []ID, say func(subject, value string)) {
	concerned := slices.Contains(names, m.name)
	for _, key := range names {
		if !isKey(key) || !m.holds(key) {
			continue
		}
		concerned = true
		if c := m.store.get(key).value; c != nil {
			say(key, wholeValueText(c.list, c.value))
		}
		if p := m.locks[key]; p != nil {
			say("lock on "+key, p.ID.attempt(p.Attempt))
		}
	}
	for _, id := range ids { // the latest comes first, and gives its session's value
		if r := m.records[id]; r != nil {
			state := [...]string{pending: "undecided", committed: "committed", aborted: "aborted"}[r.State]
			say(id.text()+" at its coordinator "+m.name, state+describe.If(r.Attempt > 1, fmt.Sprint(", attempt ", r.Attempt)))
		}
		if s := m.sessions.find(id.Session); s != nil && s.Number >= id.Number {
			say("session "+id.Session+" in "+m.name, fmt.Sprintf("has seen #%d or later", id.Number))
		}
	}
	if concerned {
		place := [...]string{owned: "owned", sealed: "sealed for group " + m.target, gone: "moved to group " + m.target}
		bound := cmp.Or(describe.If(m.to != "", "ends before "+m.to), "no upper bound")
		say("range "+m.name+" in group "+m.group.Name, fmt.Sprintf("%s, epoch %d, %s", place[m.stage], m.epoch, bound))
	}
}

// DescribeState words an analytics replica's copy of the keys that about refers to, if about has a query.
func (n *node) DescribeState(about []any, say func(subject, value string)) {
	isQuery := func(v any) bool {
		_, scans := v.(Scan)
		_, aggregates := v.(Aggregate)
		return scans || aggregates
	}
	r := n.replica
	if r == nil || !slices.ContainsFunc(about, isQuery) {
		return
	}
	names, _ := topicOf(about)
	names = slices.DeleteFunc(names, func(name string) bool { return !isKey(name) })
	for _, key := range names {
		if at := r.has.get(key).value; at != nil {
			say("analytics copy of "+key, wholeValueText(at.latest.list, at.latest.value))
		}
	}
	for _, name := range r.order {
		c := r.copies[name]
		holds := func(key string) bool { return c.group != "" && c.from <= key && (c.to == "" || key < c.to) }
		if slices.ContainsFunc(names, holds) {
			say("transfer of range "+name, fmt.Sprint("at entry ", c.index)+describe.If(c.key != "", ", at key "+c.key))
		}
	}
}

// isKey reports whether a name has the form of the workload's keys. Any other name would lie in some range too.
func isKey(name string) bool { return strings.Contains(name, "/") }

// wholeValueText is like valueText, but does not abridge the list.
func wholeValueText(list []int64, n int64) string {
	if len(list) == 0 {
		return fmt.Sprint(n)
	}
	return fmt.Sprint(list) + describe.If(n != 0, fmt.Sprint(", ", n))
}
