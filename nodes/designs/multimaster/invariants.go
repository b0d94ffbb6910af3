package multimaster

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes/internal/spacing"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file checks the invariants of a group and its ranges. A violation is always a bug in this package, never the effect of a
// fault, so it panics with the invariant and the observed state. Nothing is checked while a known bug is enabled: the lab must
// find that bug from the client history. A replica corrupted by Flip is not checked until it has the others' state again.

const (
	checkEvery = 4 * digestEvery
	wholeEvery = 1024 // entries between two checks of a small range's whole store
)

// Holds periodically checks the transactions in progress and, less often, the whole store.
func (g *group) Holds() {
	if g.flipped || g.index%checkEvery > 0 {
		return
	}
	if g.lead != nil && !g.lead.Leads() {
		panic(fmt.Sprintf("a replica of group %s kept its leader state after it stopped leading", g.Name))
	}
	var last *machine
	for _, name := range g.order {
		m := g.ranges[name]
		if m.stage != owned {
			continue
		}
		if m.keyed {
			if last != nil && (last.to == "" || last.to > m.from) {
				panic(fmt.Sprintf("ranges overlap: %s of group %s ends at %q, but %s starts at %q",
					last.name, g.Name, last.to, m.name, m.from))
			}
			last = m
		}
		if m.keyed && m.store.epoch != m.epoch {
			panic(fmt.Sprintf("range %s replies with epoch %d, but is in epoch %d", m.name, m.store.epoch, m.epoch))
		}
		m.checkLocks()
		m.lead.checkDrives()
		if g.index%wholeEvery == 0 && spacing.Due(g.index/wholeEvery, items(&m.store, &m.sessions)) {
			checkData(m.header(), &m.store, &m.sessions)
		}
	}
}

// small reports whether a range is checked at every occasion. A larger range is checked while its snapshot is written.
func small(s *store, sessions *sessionTable) bool { return spacing.Due(1, items(s, sessions)) }

// items returns the size of a range for package spacing. Long lists count as several items.
func items(s *store, sessions *sessionTable) int { return s.keys + s.bytes>>10 + sessions.Len() }

// checkSaved panics if saving and restoring a small range does not reproduce it.
func (m *machine) checkSaved() {
	if m.bug != "" || m.group.flipped || !small(&m.store, &m.sessions) {
		return
	}
	again := newMachine(m.bug, m.layout, m.name)
	again.fill(new(m.save()), 0)
	sameData := again.sum() == m.sum() && len(again.locks) == len(m.locks) && again.mark == m.mark
	sameRange := again.from == m.from && again.to == m.to && again.epoch == m.epoch && again.stage == m.stage
	if !sameData || !sameRange {
		panic(fmt.Sprintf("the snapshot of range %s is incomplete: it restores checksum %x and %d locks, but the "+
			"range has %x and %d", m.name, again.sum(), len(again.locks), m.sum(), len(m.locks)))
	}
}

// checkWritten panics if a key's value changed but its mark did not. Analytics replicas would miss such a write.
func (s *store) checkWritten(t *touched) {
	changed := t.cell.value != t.before.value || len(t.cell.list) != len(t.before.list)
	if changed && s.bug == "" && (t.cell.mark != s.mark || t.cell.n == t.before.n) {
		panic(fmt.Sprintf("key %s was written at mark %d, but still has mark %d", t.key, s.mark, t.cell.mark))
	}
}

// checkLocks panics if the locks do not match the prepared transactions, or if a queued transaction waits for no lock.
func (m *machine) checkLocks() {
	held := 0
	for id, p := range m.prepared {
		if held += len(p.keys); !slices.Equal(p.keys, keys(p.Ops, m.holds)) {
			panic(fmt.Sprintf("prepared transaction %v locked %v in range %s, which differs from the keys that it uses",
				id, p.keys, m.name))
		}
		for _, key := range p.keys {
			if m.locks[key] != p {
				panic(fmt.Sprintf("prepared transaction %v does not hold the lock on its key %s in range %s",
					id, key, m.name))
			}
		}
		if s := m.sessions.find(id.Session); s == nil || s.Answer.prepared < id.Number {
			panic(fmt.Sprintf("transaction %v is prepared in range %s, but its session does not record that", id, m.name))
		}
		if p.Mark > m.mark {
			panic(fmt.Sprintf("transaction %v was prepared in range %s at mark %d, but the range is only at mark %d",
				id, m.name, p.Mark, m.mark))
		}
	}
	if held != len(m.locks) {
		panic(fmt.Sprintf("range %s has %d locks, but its prepared transactions hold %d", m.name, len(m.locks), held))
	}
	for _, w := range m.queue {
		if c := w.command; !slices.ContainsFunc(w.keys, func(key string) bool { return m.locks[key] != nil }) && !(c.Kind == execute && m.awaited(c.Ops)) {
			panic(fmt.Sprintf("transaction %v waits in range %s, but none of its keys is locked", c.ID, m.name))
		}
	}
}

// checkTried panics if a transaction waits for an older one, which could close a cycle of waiting.
func (m *machine) checkTried(c *command, done bool) {
	for i := range c.Ops {
		if p := m.locks[c.Ops[i].Key]; !done && p != nil && older(p.Priority, p.ID, c.Priority, c.ID) {
			m.broken("wait-die is violated: transaction %v waits for the older transaction %v", c.ID, p.ID)
		}
	}
}

// checkOver panics if a resolved attempt still holds locks or is queued for them.
func (m *machine) checkOver(c *command) {
	p := m.prepared[c.ID]
	if p != nil && p.Attempt <= c.Attempt || slices.ContainsFunc(m.queue, func(w waiter) bool {
		return w.command.Kind == prepare && w.command.ID == c.ID && w.command.Attempt <= c.Attempt
	}) {
		panic(fmt.Sprintf("attempt %d of transaction %v is resolved in range %s, but still holds or waits for a lock",
			c.Attempt, c.ID, m.name))
	}
}

// checkDrives panics unless the leader drives each pending record exactly once.
func (l *leader) checkDrives() {
	if l == nil {
		return
	}
	driven := 0
	for _, d := range l.drives {
		if d.r.State == pending {
			driven++
		}
	}
	for id, r := range l.records {
		if r.State == pending {
			if driven--; l.find(id) == nil {
				panic(fmt.Sprintf("transaction %v is undecided in the log of %s, but the coordinator does not drive it",
					id, l.name))
			}
		}
	}
	if driven != 0 {
		panic(fmt.Sprintf("the coordinator of %s drives more undecided transactions than its log has (%d more)",
			l.name, driven))
	}
}

// checkWaiter panics if a request that waits for a lock or for a transaction's outcome can never be answered.
func (g *group) checkWaiter(name string, w *replicated.Waiter) {
	where, _, _ := strings.Cut(name, waitSeparator)
	m := g.ranges[where]
	if g.n.bug != "" || g.flipped || m == nil || m.lead == nil {
		return
	}
	switch what := w.Request.(type) {
	case []Op:
		if !m.blocked(what) {
			panic(fmt.Sprintf("a read waits in range %s, but none of its keys is locked", m.name))
		}
	case submitted:
		queued := slices.ContainsFunc(m.queue, func(w waiter) bool { return w.command.ID == what.ID })
		if what.proposal <= g.applied && m.records[what.ID] == nil && !queued {
			panic(fmt.Sprintf("a request still waits for transaction %v in range %s, although the transaction has "+
				"ended", what.ID, m.name))
		}
	}
}

// checkData panics if the totals or the index of a range do not match its cells and sessions.
func checkData(r savedRange, s *store, sessions *sessionTable) {
	var all totals
	for _, b := range s.blocks {
		b.check(r)
		all.add(b.totals)
	}
	if all != s.totals {
		panic(fmt.Sprintf("the blocks of range %s add up to %+v, but %+v is stored", r.Name, all, s.totals))
	}
	stored, found := sessions.totals(), sessions.recount()
	if found != stored {
		panic(fmt.Sprintf("the sessions of range %s add up to %+v, but %+v is stored", r.Name, found, stored))
	}
}

func (b *block) check(r savedRange) {
	var found totals
	var wantIndex, gotIndex uint64
	for key, c := range b.cells.from("") {
		found.add(totals{c.sum(key), 1, cellBytes(key, c.list)})
		if c.value != 0 {
			wantIndex += indexed{c.value, key}.sum()
		}
		chain := uint64(0)
		for _, v := range c.list {
			chain = pack.Mix(chain ^ uint64(v))
		}
		inside := key >= max(r.From, b.first) && (r.To == "" || key < r.To)
		if !inside || c.mark > min(r.Mark+1, b.mark) || c.at > b.at || chain != c.chain {
			panic(fmt.Sprintf("key %s is inconsistent with range %s (%q to %q, mark %d): it has mark %d and list hash "+
				"%x, and its list hashes to %x",
				key, r.Name, r.From, r.To, r.Mark, c.mark, c.chain, chain))
		}
	}
	var last indexed // no row has the integer 0
	b.index.Ascend(func(row indexed) bool {
		if last.value != 0 && (row.value < last.value || row.value == last.value && row.key <= last.key) {
			panic(fmt.Sprintf("the index of range %s is not sorted: %v follows %v", r.Name, row, last))
		}
		last = row
		gotIndex += row.sum()
		return true
	})
	found.sum += wantIndex
	if found != b.totals || gotIndex != wantIndex {
		panic(fmt.Sprintf("the index or checksum of range %s is wrong: the index hashes to %x instead of %x; the keys "+
			"add up to %+v, and %+v is stored", r.Name, gotIndex, wantIndex, found, b.totals))
	}
}

// checkCommand panics if encoding a command loses data. It checks only a sample of the commands.
func (g *group) checkCommand(c *command) {
	if g.n.bug == "" && g.index%digestEvery == 0 && !pack.Same(c, decodeCommand(c.encode())) {
		panic(fmt.Sprintf("a command of kind %d in group %s changes when it is encoded and decoded", c.Kind, g.Name))
	}
}
