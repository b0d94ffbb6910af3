package settlement

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/spacing"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file checks the invariants of a machine. Each command checks the state that it changes, and check periodically covers
// the rest. A violation is always a bug in this package, never the effect of a fault, so it panics with the invariant and the
// observed state. The machine is not checked while a known bug is enabled: the lab must find that bug from the client history.

const (
	checkEvery = 64 // commands
	checkFew   = 16

	entriesPerItem = 8   // entries that weigh as much as a payment in the size of the state
	bytesPerItem   = 512 // likewise for bytes, which matter if memos or names are long
)

// Holds checks the whole state every checkEvery commands, or less often if the state is large.
func (m *machine) Holds() {
	if m.at%checkEvery == 0 && m.checkDue(m.at/checkEvery) {
		m.check()
	}
}

// checkDue reports whether the whole state is read at an occasion, given the size of its largest collection. All
// replicas get the same result. Occasion 0 is due unless the state is too large for the event loop.
func (m *machine) checkDue(occasion uint64) bool {
	retained := int(m.tree.size-m.base) / entriesPerItem
	items := max(len(m.accounts), len(m.keys), len(m.ended), m.items.Len(), len(m.blocks), len(m.closed))
	return spacing.Due(occasion, max(items, retained, m.dataBytes/bytesPerItem))
}

// checkAccounts panics unless money is conserved, and the reservations are those of the prepared payments.
func (m *machine) checkAccounts() {
	reserved := map[string]int64{}
	for _, p := range m.parts {
		for _, leg := range legsOf(&p.Order, m.Name) {
			if leg.Amount < 0 && !own(leg.Account) {
				reserved[leg.Account] -= leg.Amount
			}
		}
	}
	sums := map[string]int64{}
	for name, a := range m.accounts {
		sums[CurrencyOf(name)] += a.posted
	}
	if name, wrong := least(m.accounts, func(name string, a *account) bool { return a.pending != reserved[name] }); wrong {
		panic(fmt.Sprintf("%s has %d reserved, but its prepared payments sum to %d",
			name, m.accounts[name].pending, reserved[name]))
	}
	if currency, wrong := least(sums, func(_ string, sum int64) bool { return sum != 0 }); wrong {
		panic(fmt.Sprintf("the accounts of %s sum to %d %s, not to 0", m.Name, sums[currency], currency))
	}
}

// check panics if no valid log could have produced the state.
func (m *machine) check() {
	m.checkAccounts()
	if n := uint64(len(m.blocks)); n != m.tree.size/m.blockSize {
		panic(fmt.Sprintf("with %d entries per block, %s has %d entries but %d blocks", m.blockSize, m.Name, m.tree.size, n))
	}
	if m.lead != nil && !m.lead.group.Leads() {
		panic(fmt.Sprintf("a replica of %s kept its leader state after it stopped leading", m.Name))
	}
	m.checkRetiring()
	m.checkSegments()
	checkNets(m.nets)
	m.lead.checkDrives()
	if m.lead == nil { // there are thousands of keys, and all replicas have the same
		return
	}
	name, wrong := least(m.keys, func(name string, p *payment) bool {
		return p.ID != "" && m.payments[p.ID] != p || name != m.keyName(p.Client, p.Key)
	})
	if p := m.keys[name]; wrong {
		panic(fmt.Sprintf("key %s of %s and the id %s refer to different payments", p.Key, p.Client, p.ID))
	}
}

// checkDrives panics if a leader does not drive a payment that is unfinished in some shard, or a window that must be settled.
func (l *leader) checkDrives() {
	if l == nil {
		return
	}
	driven := map[string]int{}
	for _, d := range l.drives {
		driven[d.p.ID]++
	}
	if id, wrong := least(l.payments, func(id string, p *payment) bool {
		if p.State != Accepted && !p.Live {
			return driven[id] != 0
		}
		return driven[id] != 1 && !p.everywhere // once it is resolved everywhere, only the forget command is missing
	}); wrong {
		panic(fmt.Sprintf("payment %s is %s (live: %v), but the leader drives it %d times",
			id, l.payments[id].State, l.payments[id].Live, driven[id]))
	}
	if l.layout.Of(l.Region)[0].Name != l.Name {
		return
	}
	for w := uint64(1); w < l.window; w++ {
		if _, done := l.settled[w]; done == slices.ContainsFunc(l.closers, func(c *closer) bool { return c.window == w }) {
			panic(fmt.Sprintf("closed window %d of %s must be either settled or being settled", w, l.Region))
		}
	}
}

// checksSaved reports whether a snapshot of the current state is checked. Only leaders check.
func (m *machine) checksSaved() bool {
	return m.lead != nil && m.bug == "" && m.checkDue(pack.Mix(m.at))
}

// checkSaved returns the encoding of a snapshot. It panics if restoring the snapshot loses state.
func (m *machine) checkSaved(was *saved) []byte {
	is, again := new(saved), newMachine("", m.Shard)
	snapshot := was.encode()
	pack.Share(snapshot, is.pack)
	if again.restore(is); !pack.Same(was, again.saved()) {
		panic(fmt.Sprintf("the snapshot of %s at %d does not restore the whole state", m.Name, m.at))
	}
	return snapshot
}

// checkCommand and checkEntry panic if encoding loses data. They check only a sample.
func (l *leader) checkCommand(c *command) {
	if l.bug == "" && l.at%checkFew == 0 && !pack.Same(c, decodeCommand(c.encode())) {
		panic(fmt.Sprintf("a command of kind %d in %s changes when it is encoded and decoded", c.Do, l.Name))
	}
}

func (m *machine) checkEntry(e *Entry) {
	if m.bug == "" && m.lead != nil && e.Index%checkFew == 0 && !pack.Same(e, ParseEntry(e.Canonical())) {
		panic(fmt.Sprintf("a %s entry in %s changes when it is encoded and decoded", e.Kind, m.Name))
	}
}

// checkNets panics unless there is one sum per currency, in sorted order.
func checkNets(all []Net) {
	for i := 1; i < len(all); i++ {
		if all[i-1].Currency >= all[i].Currency {
			panic(fmt.Sprintf("a window's sums are not sorted by currency: %s follows %s", all[i].Currency, all[i-1].Currency))
		}
	}
}

// checkSegments panics if a replica's count of its entries and blocks on disk is wrong. Occasionally it also checks that the
// index sums to the balances.
func (m *machine) checkSegments() {
	whole := true
	sums := map[string]int64{}
	for _, s := range m.segments {
		first := s.number * SegmentSize
		if first >= m.tree.size || first < m.base {
			continue
		}
		if whole = whole && !s.lost && !s.bare; !whole {
			continue
		}
		if have := min(m.tree.size-first, SegmentSize); s.count != have {
			panic(fmt.Sprintf("segment %d of %s has %d entries, but %d on disk", s.number, m.Name, have, s.count))
		}
		if m.at%wholeEvery == 0 {
			for _, p := range s.postings {
				sums[p.on.account] += p.Amount
			}
		}
	}
	_, err := m.tree.root((m.written + 1) * m.blockSize)
	if whole && err == nil && !m.signing && m.written < uint64(len(m.blocks)) {
		panic(fmt.Sprintf("%s has %d sealed blocks, but %d on disk", m.Name, len(m.blocks), m.written))
	}
	if !whole || m.at%wholeEvery != 0 {
		return
	}
	for _, b := range m.opening {
		sums[b.Account] += b.Posted
	}
	if name, wrong := least(m.accounts, func(name string, a *account) bool { return a.posted != sums[name] }); wrong {
		panic(fmt.Sprintf("%s holds %d, but its indexed entries sum to %d", name, m.accounts[name].posted, sums[name]))
	}
}

// checkRetiring panics unless the expiry queue holds exactly the finished items, with none overdue.
func (m *machine) checkRetiring() {
	over := [256]int{'e': len(m.ended), 'q': len(m.used)}
	for _, p := range m.keys {
		if p.State != Accepted {
			over['k']++
		}
	}
	for item := range m.items.Ascend {
		if item.Matched && !m.unconfirmed[item.Item] {
			over['i']++
		}
	}
	if first, _ := m.retiring.Min(); m.overdue(m.uptime()) {
		panic(fmt.Sprintf("%s still remembers %q after its retention", m.Name, first.Name))
	}
	for r := range m.retiring.Ascend {
		over[r.What]--
	}
	if kind := slices.IndexFunc(over[:], func(n int) bool { return n != 0 }); kind >= 0 {
		panic(fmt.Sprintf("the expiry queue of %s is off by %d items of kind %c", m.Name, over[kind], kind))
	}
}

// wholeEvery is the number of commands between two digests of the whole snapshot, which are slower than the others.
const wholeEvery = 1024

// Sum returns a checksum of the state. It does not depend on iteration order.
func (m *machine) Sum() uint64 {
	sum := pack.Mix(m.tree.size) + pack.Mix(uint64(m.now)) + pack.Mix(m.window<<32|uint64(len(m.payments)))
	sum += pack.Mix(uint64(len(m.parts))<<32 | uint64(m.items.Len()))
	if spacing.Due(m.at/sumsEvery, len(m.accounts)) { // this also covers a balance that adjust did not change
		for name, a := range m.accounts {
			sum += a.sum(name)
		}
	} else {
		sum += m.accountsSum
	}
	for name, p := range m.parts {
		sum += pack.Mix(pack.Hash(name) ^ uint64(p.Order.Out))
	}
	switch {
	case m.at%wholeEvery != 0:
	case m.checkDue(m.at / wholeEvery):
		sum += pack.Hash(string(m.saved().encode()))
	default:
		root, _ := m.tree.root(m.tree.size) // it covers every step of every payment
		sum += pack.Hash(string(root[:])) + pack.Mix(uint64(len(m.keys))<<32|uint64(m.retiring.Len()))
	}
	return sum
}

// least returns the lowest key for which wrong returns true. The order keeps panics deterministic.
func least[K cmp.Ordered, V any](of map[K]V, wrong func(K, V) bool) (first K, found bool) {
	for name, v := range of {
		if wrong(name, v) && (!found || name < first) {
			first, found = name, true
		}
	}
	return first, found
}

// checkLegs panics if an entry's legs do not sum to zero in each currency, or if a leg is zero.
func (m *machine) checkLegs(e *Entry) {
	for i, leg := range e.Legs {
		if leg.Amount == 0 && m.bug == "" {
			panic(fmt.Sprintf("the leg on %s in entry %d (%s %s) has the amount 0", leg.Account, e.Index, e.Kind, e.Payment))
		}
		sum, currency := int64(0), CurrencyOf(leg.Account)
		for k, other := range e.Legs {
			if CurrencyOf(other.Account) != currency {
				continue
			}
			if sum += other.Amount; k < i { // that currency was already checked
				sum = 0
				break
			}
		}
		if sum != 0 && m.bug == "" {
			panic(fmt.Sprintf("the legs of entry %d of %s (%s %s) sum to %d %s", e.Index, m.Name, e.Kind, e.Payment, sum, currency))
		}
	}
}

// checkNoted panics if a payment ends in a command that is not recorded as its last one.
func (m *machine) checkNoted(p *payment) {
	if p.at != m.at {
		panic(fmt.Sprintf("payment %s ends at command %d, but its acknowledgement waits only for command %d", p.ID, m.at, p.at))
	}
}

// checkCorrected panics if a corrected item was never planted. All other items are posted on both sides.
func (m *machine) checkCorrected(item string) {
	if !m.planted[item] && m.bug == "" {
		panic(fmt.Sprintf("reconciliation corrects %s in %s, which is a payment and not a break", item, m.Name))
	}
}

// checkRepeats panics if applying a command twice has an effect. Retries can put a command in the log twice, but runs seldom
// produce such a log. So a leader reapplies commands as a follower would; of the frequent kinds, it takes a sample.
func (m *machine) checkRepeats(env nodes.Env, c *command) {
	if m.lead == nil || m.bug != "" || c.Do <= resolve && m.at%checkFew != 1 {
		return
	}
	if c.Do == compact && m.tree.size%SegmentSize == 0 { // its own entry has filled a segment, so there is more to compact
		return
	}
	shape := func() [6]int {
		return [...]int{int(m.tree.size), len(m.keys), len(m.parts), m.retiring.Len(), m.items.Len(), int(m.window)}
	}
	lead, before := m.lead, shape()
	m.lead = nil
	m.apply(replicated.Mute{Env: env}, c)
	if m.lead = lead; shape() != before {
		panic(fmt.Sprintf("a repeated command of kind %d in %s took effect twice", c.Do, m.Name))
	}
}
