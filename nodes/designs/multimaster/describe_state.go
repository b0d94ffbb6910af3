package multimaster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/plural"
	"faultlab/nodes/internal/describe"
)

// A topic holds the parts of the state that some requests, replies and names refer to.
type topic struct {
	names   []string // of keys and ranges
	ids     []ID     // the latest comes first; a retried transaction occurs again
	finds   bool     // a transaction uses the index
	queries bool     // an analytics replica is involved
	marks   []uint64 // the watermarks that queries required or got, sorted
}

// topicOf returns the topic of some requests, replies and names. If the names include a key of a transaction, the
// transaction's other keys are left out.
func topicOf(about []any) (t topic) {
	for _, v := range about {
		if name, is := v.(string); is {
			t.names = append(t.names, name)
		}
	}
	named := t.names
	query := func(mark uint64) {
		t.queries = true
		if mark > 0 {
			t.marks = append(t.marks, mark)
		}
	}
	for _, v := range about {
		switch v := v.(type) {
		case Txn:
			t.ids = append(t.ids, v.id())
			t.finds = t.finds || slices.ContainsFunc(v.Ops, func(op Op) bool { return op.F == Find })
			keys := programKeys(v.Ops)
			if !slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(named, key) }) {
				t.names = describe.AddKeys(t.names, keys...)
			}
		case MoveRange:
			t.names = append(t.names, v.Range)
		case Fence:
			t.names = append(t.names, v.Range)
		case Split:
			t.names = append(t.names, v.At)
		case Flip:
			t.names = append(t.names, v.Key)
		case Scan:
			query(v.After)
		case Aggregate:
			query(v.After)
		case Scanned:
			query(v.Watermark)
		case Aggregated:
			query(v.Watermark)
		}
	}
	slices.SortStableFunc(t.ids, func(a, b ID) int { return cmp.Compare(b.Number, a.Number) })
	slices.Sort(t.marks)
	return t
}

// reached compares a mark with those of the queries, of which there must be one. The mark itself changes too often.
func (t topic) reached(mark uint64) string {
	for _, wanted := range slices.Backward(t.marks) {
		if mark >= wanted {
			return fmt.Sprintf("%d or higher", wanted)
		}
	}
	return fmt.Sprint("below ", t.marks[0])
}

// concerns reports whether the topic names a range, or one of its keys.
func (t topic) concerns(m *machine) bool {
	return slices.ContainsFunc(t.names, func(name string) bool { return name == m.name || isKey(name) && m.holds(name) })
}

// DescribeState words the keys, ranges and transactions that about refers to; see [replicated.State].
func (g *group) DescribeState(about []any, say func(subject, value string)) {
	t := topicOf(about)
	for _, name := range g.order {
		g.ranges[name].describe(t, say)
	}
	for _, a := range g.arrivals {
		if t.concerns(a.data) {
			say("incoming copy of range "+a.data.name+" in group "+g.Name, plural.Count(a.stored.Parts, "part"))
		}
	}
}

func (m *machine) describe(t topic, say func(subject, value string)) {
	for _, key := range t.names {
		if isKey(key) && m.holds(key) {
			m.describeKey(key, t, say)
		}
	}
	for i, id := range t.ids { // the latest comes first, and gives its session's value
		if r := m.records[id]; r != nil {
			state := [...]string{pending: "undecided", committed: "committed", aborted: "aborted"}[r.State]
			say(id.text()+" at its coordinator "+m.name, state+describe.If(r.Attempt > 1, fmt.Sprint(", attempt ", r.Attempt))+
				", participants "+strings.Join(r.Parts, " and "))
		}
		locksNamedKey := func(key string) bool { return slices.Contains(t.names, key) && m.locks[key] != nil }
		if p := m.prepared[id]; p != nil && !slices.ContainsFunc(p.keys, locksNamedKey) { // else the lock shows it
			say(id.attempt(p.Attempt)+" in range "+m.name, "prepared")
		}
		if s := m.sessions.find(id.Session); s != nil && s.Number >= id.Number {
			value := fmt.Sprintf("has seen #%d or later", id.Number)
			if retried := slices.Contains(t.ids[i+1:], id); retried {
				value += ", " + describe.If(!s.hasReply(id.Number), "no ") + fmt.Sprintf("stored reply to #%d", id.Number)
			}
			say("session "+id.Session+" in "+m.name, value)
		}
	}
	if !t.concerns(m) {
		return
	}
	place := [...]string{owned: "owned", sealed: "sealed for group " + m.target, gone: "moved to group " + m.target}
	bound := cmp.Or(describe.If(m.to != "", "ends before "+m.to), "no upper bound")
	say("range "+m.name+" in group "+m.group.Name, fmt.Sprintf("%s, epoch %d, %s", place[m.stage], m.epoch, bound))
	if t.marks != nil {
		say("mark of range "+m.name+" in group "+m.group.Name, t.reached(m.mark))
	}
}

func (m *machine) describeKey(key string, t topic, say func(subject, value string)) {
	if c := m.store.get(key).value; c != nil {
		say(key, wholeValueText(c.list, c.value))
		if t.queries {
			say("last write of "+key, fmt.Sprint("at mark ", c.mark))
		}
	}
	if p := m.locks[key]; p != nil {
		say("lock on "+key, p.ID.attempt(p.Attempt))
	}
	var waiting, entries []string
	for _, w := range m.queue {
		if slices.Contains(w.keys, key) {
			waiting = append(waiting, w.command.ID.text())
		}
	}
	if waiting != nil {
		say("queue for the lock on "+key, strings.Join(waiting, " then "))
	}
	if t.finds {
		m.store.blocks[m.store.locate(key)].index.Ascend(func(r indexed) bool {
			if r.key == key {
				entries = append(entries, fmt.Sprint(r.value))
			}
			return true
		})
	}
	if entries != nil {
		say("index entry of "+key, strings.Join(entries, " and "))
	}
}

// hasReply reports whether the session has stored the reply to the transaction with that number.
func (s *session) hasReply(number uint64) bool {
	if s.Number == number {
		return s.Answer.reply != nil
	}
	return slices.ContainsFunc(s.Answer.Earlier, func(a admitted) bool { return a.Number == number && a.Reply != nil })
}

// DescribeState words an analytics replica's copy of the keys that about refers to, if about has a query.
func (n *node) DescribeState(about []any, say func(subject, value string)) {
	r := n.replica
	if r == nil {
		return
	}
	t := topicOf(about)
	if !t.queries {
		return
	}
	keys := slices.DeleteFunc(t.names, func(name string) bool { return !isKey(name) })
	for _, key := range keys {
		if at := r.has.get(key).value; at != nil {
			say("analytics copy of "+key, wholeValueText(at.latest.list, at.latest.value))
			say("last copied write of "+key, fmt.Sprint("at mark ", at.latest.mark))
		}
	}
	if t.marks != nil {
		say("watermark", t.reached(r.mark))
	}
	for _, name := range r.order {
		c := r.copies[name]
		holds := func(key string) bool { return c.group != "" && c.from <= key && (c.to == "" || key < c.to) }
		if !slices.ContainsFunc(keys, holds) {
			continue
		}
		say("transfer of range "+name,
			fmt.Sprintf("from group %s, at entry %d", c.group, c.index)+describe.If(c.key != "", ", at key "+c.key))
		if t.marks != nil {
			say("closed mark of range "+name, t.reached(c.closed))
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
