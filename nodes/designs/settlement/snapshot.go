package settlement

import (
	"io"
	"maps"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A saved is the serialized form of a machine. Its order depends only on the content.
type saved struct {
	Now      int64
	Tree     savedTree
	Blocks   []sealed
	Base     uint64
	Accounts []savedAccount
	Payments []*payment // by client and key
	Parts    []*part
	Ended    []string
	Used     []string
	Retiring []retiring
	Window   uint64
	Opened   int64
	Nets     []Net
	Closed   []savedWindow
	Settled  []savedWindow
	Orders   []string
	Items    []Break
	Planted  []string
	Marks    []savedMark
	Opening  []SavedBalance

	// The encoding ends before Rules, Offsets, Exported or PlantedLegs if the rest is empty.
	Rules     []*adopted
	Offsets   offsets
	Downtimes []savedDowntime
	Forgotten []savedForgotten
	Exported  uint64

	PlantedLegs []savedLeg
}

// A savedMark holds all non-zero balances at the end of a full segment, sorted by account.
type savedMark struct {
	Size     uint64
	Balances []SavedBalance
}

type savedLeg struct {
	item string
	leg  Leg
}

type savedDowntime struct {
	segment  uint64
	downtime int64
}

type savedForgotten struct {
	home  string
	below uint64
}

type savedAccount struct {
	name            string
	posted, pending int64
}

type savedWindow struct {
	window, order uint64
	nets          []Net
}

// Save returns the whole state except the entries. It ignores sessions, because payments have idempotency keys.
func (m *machine) Save([]replicated.Session) []byte {
	if m.checksSaved() {
		return m.checkSaved(m.saved())
	}
	return m.saved().encode()
}

// Freeze returns a function that writes the current result of Save, while the machine goes on changing. The function
// also checks the accounts and the expiry queue, if the state is so large that Holds skips it.
func (m *machine) Freeze([]replicated.Session) func(io.Writer) {
	frozen, tree, checksSaved := m.clone(), m.tree.save(), m.checksSaved()
	unchecked := !m.checkDue(0)
	return func(w io.Writer) {
		if unchecked && frozen.bug == "" {
			frozen.checkAccounts()
			frozen.checkRetiring()
		}
		s := frozen.savedWith(tree)
		if checksSaved {
			_, _ = w.Write(frozen.checkSaved(s)) // w records its errors
			return
		}
		pack.Stream(w, s.pack)
	}
}

// clone returns a copy of the state that savedWith reads. The copy shares only immutable values with m, which include
// the finished payments.
func (m *machine) clone() *machine {
	c := &machine{
		Shard: m.Shard, bug: m.bug, at: m.at, now: m.now, offsets: m.offsets, exported: m.exported,
		ledger:    ledger{blocks: m.blocks, base: m.base, opening: m.opening},
		downtimes: maps.Clone(m.downtimes), forgotten: maps.Clone(m.forgotten),
		accounts: cloneValues(m.accounts), parts: cloneValues(m.parts), keys: maps.Clone(m.keys),
		ended: maps.Clone(m.ended), used: maps.Clone(m.used), retiring: m.retiring.Clone(),
		window: m.window, opened: m.opened, nets: slices.Clone(m.nets),
		closed: maps.Clone(m.closed), settled: maps.Clone(m.settled), orders: maps.Clone(m.orders),
		items: m.items.Clone(), unconfirmed: maps.Clone(m.unconfirmed),
		planted: maps.Clone(m.planted), plantedLegs: maps.Clone(m.plantedLegs), rules: slices.Clone(m.rules),
	}
	for _, p := range m.open {
		c.detach(p)
	}
	for _, k := range m.marks {
		c.marks = append(c.marks, mark{k.size, maps.Clone(k.posted)})
	}
	return c
}

// cloneValues copies a map and the values that it points to.
func cloneValues[V any](of map[string]*V) map[string]*V {
	clone, values := make(map[string]*V, len(of)), make([]V, 0, len(of))
	for name, v := range of {
		values = append(values, *v)
		clone[name] = &values[len(values)-1]
	}
	return clone
}

func (s *saved) encode() []byte { return pack.Bytes(s.pack) }

func (m *machine) saved() *saved { return m.savedWith(m.tree.save()) }

func (m *machine) savedWith(tree savedTree) *saved {
	s := &saved{
		Now: m.now, Tree: tree, Blocks: m.blocks, Base: m.base, Ended: sortedKeys(m.ended), Used: sortedKeys(m.used),
		Accounts: m.sortedAccounts(), Window: m.window, Opened: m.opened, Nets: m.nets, Orders: sortedKeys(m.orders),
		Planted: sortedKeys(m.planted), Opening: m.opening, Parts: m.sortedParts(), Rules: m.rules,
	}
	for i := range m.marks {
		s.Marks = append(s.Marks, saveMark(m.marks[i:], s.Accounts))
	}
	s.Retiring = make([]retiring, 0, m.retiring.Len())
	for r := range m.retiring.Ascend {
		s.Retiring = append(s.Retiring, r.retiring)
	}
	s.Payments = make([]*payment, 0, len(m.keys))
	for _, name := range sortedKeys(m.keys) {
		s.Payments = append(s.Payments, m.keys[name])
	}
	for _, w := range sortedKeys(m.closed) {
		s.Closed = append(s.Closed, savedWindow{window: w, nets: m.closed[w]})
	}
	for _, w := range sortedKeys(m.settled) {
		s.Settled = append(s.Settled, savedWindow{w, m.settled[w].Order, m.settled[w].Nets})
	}
	s.Items = m.copyItems()
	s.Offsets = m.offsets
	s.Exported = m.exported
	for _, n := range sortedKeys(m.downtimes) {
		s.Downtimes = append(s.Downtimes, savedDowntime{n, m.downtimes[n]})
	}
	for _, home := range sortedKeys(m.forgotten) {
		s.Forgotten = append(s.Forgotten, savedForgotten{home, m.forgotten[home]})
	}
	for _, item := range sortedKeys(m.plantedLegs) {
		s.PlantedLegs = append(s.PlantedLegs, savedLeg{item, m.plantedLegs[item]})
	}
	return s
}

// Load restores the state from a snapshot, and recovers the entries from disk.
func (m *machine) Load(env nodes.Env, snapshot []byte) []replicated.Session {
	var s saved
	pack.Copy(snapshot, s.pack)
	m.restore(&s)
	if _, _, written, _ := m.blockLog(env).Read(); m.bug == syncBreaksChain && len(written) < len(m.blocks) {
		m.blocks[len(m.blocks)-1].hash = Hash{}
	}
	m.recover(env)
	return nil
}

func (m *machine) restore(s *saved) {
	m.now, m.base, m.blocks = s.Now, s.Base, s.Blocks
	m.window, m.opened, m.nets, m.opening = s.Window, s.Opened, s.Nets, s.Opening
	m.rules = s.Rules
	m.exported = s.Exported
	m.offsets = s.Offsets
	for _, d := range s.Downtimes {
		m.downtimes[d.segment] = d.downtime
	}
	for _, f := range s.Forgotten {
		m.forgotten[f.home] = f.below
	}
	m.tree.load(s.Tree)
	for _, a := range s.Accounts {
		m.adjust(a.name, a.posted, a.pending)
	}
	m.marks = loadMarks(s.Marks, s.Accounts)
	m.keys = make(map[string]*payment, len(s.Payments))
	m.payments = make(map[string]*payment, len(s.Payments))
	renamed := map[string]string{} // earlier versions quoted no client in the name of a key
	for _, p := range s.Payments {
		if strings.Contains(p.Client, "\n") {
			renamed[p.Client+"\n"+p.Key] = m.keyName(p.Client, p.Key)
		}
		m.keys[m.keyName(p.Client, p.Key)] = p
		m.dataBytes += p.bytes()
		if p.ID != "" {
			m.payments[p.ID] = p
		}
		if !p.finished() {
			m.open[p.ID] = p
		}
	}
	for _, p := range s.Parts {
		m.parts[p.Order.Payment] = p
	}
	fill(m.ended, s.Ended)
	fill(m.used, s.Used)
	fill(m.orders, s.Orders)
	fill(m.planted, s.Planted)
	for _, l := range s.PlantedLegs {
		m.plantedLegs[l.item] = l.leg
	}
	for _, w := range s.Closed {
		m.recordClosed(w.window, w.nets)
	}
	for _, w := range s.Settled {
		m.settled[w.window] = settled{w.nets, w.order}
	}
	for _, b := range s.Items {
		m.putItem(&b)
		if b.Matched {
			m.unconfirmed[b.Item] = true
		}
	}
	for _, r := range s.Retiring {
		if name, ok := renamed[r.Name]; ok && r.What == 'k' && m.keys[r.Name] == nil {
			r.Name = name
		}
		m.enqueue(r)
		if r.What == 'i' {
			delete(m.unconfirmed, r.Name)
		}
	}
}

func fill(set map[string]bool, names []string) {
	for _, name := range names {
		set[name] = true
	}
}

func (s *saved) pack(p *pack.Pack) {
	p.Signed(&s.Now)
	pack.List(p, &s.Tree.Full, (*Hash).pack)
	pack.List(p, &s.Tree.Tail, (*Hash).pack)
	pack.List(p, &s.Blocks, func(b *sealed, p *pack.Pack) {
		b.hash.pack(p)
		p.Signed(&b.time)
	})
	p.Number(&s.Base)
	pack.List(p, &s.Accounts, func(a *savedAccount, p *pack.Pack) {
		p.Text(&a.name)
		p.Signed(&a.posted)
		p.Signed(&a.pending)
	})
	pack.List(p, &s.Payments, pack.New((*payment).pack))
	pack.List(p, &s.Parts, pack.New(func(v *part, p *pack.Pack) { v.Order.pack(p) }))
	pack.List(p, &s.Ended, packText)
	pack.List(p, &s.Used, packText)
	pack.List(p, &s.Retiring, func(r *retiring, p *pack.Pack) {
		p.Signed(&r.Time)
		p.Octet(&r.What)
		p.Text(&r.Name)
	})
	p.Number(&s.Window)
	p.Signed(&s.Opened)
	pack.List(p, &s.Nets, (*Net).pack)
	pack.List(p, &s.Closed, (*savedWindow).pack)
	pack.List(p, &s.Settled, (*savedWindow).pack)
	pack.List(p, &s.Orders, packText)
	pack.List(p, &s.Items, func(b *Break, p *pack.Pack) {
		p.Text(&b.Shard)
		p.Text(&b.Account)
		p.Text(&b.Item)
		p.Signed(&b.Amount)
		p.Flag(&b.Matched)
	})
	pack.List(p, &s.Planted, packText)
	pack.List(p, &s.Marks, func(m *savedMark, p *pack.Pack) {
		p.Number(&m.Size)
		pack.List(p, &m.Balances, (*SavedBalance).pack)
	})
	pack.List(p, &s.Opening, (*SavedBalance).pack)
	extended := s.Exported > 0 || len(s.PlantedLegs) > 0 ||
		slices.ContainsFunc(s.Rules, func(a *adopted) bool { return a.Rules.extended() })
	hasTimes := extended || s.Offsets != offsets{} || len(s.Forgotten) > 0
	if hasTimes || len(s.Rules) > 0 || p.Reading() && p.Left() {
		pack.List(p, &s.Rules, pack.New((*adopted).pack))
	}
	if hasTimes || p.Reading() && p.Left() {
		s.Offsets.pack(p)
		pack.List(p, &s.Downtimes, func(d *savedDowntime, p *pack.Pack) {
			p.Number(&d.segment)
			p.Signed(&d.downtime)
		})
		pack.List(p, &s.Forgotten, func(f *savedForgotten, p *pack.Pack) {
			p.Text(&f.home)
			p.Number(&f.below)
		})
	}
	if extended || p.Reading() && p.Left() {
		p.Number(&s.Exported)
		for _, a := range s.Rules {
			a.Rules.packExtension(p)
		}
	}
	if len(s.PlantedLegs) > 0 || p.Reading() && p.Left() {
		pack.List(p, &s.PlantedLegs, func(l *savedLeg, p *pack.Pack) {
			p.Text(&l.item)
			l.leg.pack(p)
		})
	}
}

func (w *savedWindow) pack(p *pack.Pack) {
	p.Number(&w.window)
	p.Number(&w.order)
	pack.List(p, &w.nets, (*Net).pack)
}

func (b *SavedBalance) pack(p *pack.Pack) {
	p.Text(&b.Account)
	p.Signed(&b.Posted)
}

func (v *payment) pack(p *pack.Pack) {
	p.Text(&v.ID)
	p.Text(&v.Client)
	p.Text(&v.Key)
	v.Body.pack(p)
	v.Order.pack(p)
	p.Text(&v.Memo)
	p.Text(&v.Reverses)
	pack.List(p, &v.Allowed, packText)
	p.Flag(&v.Ready)
	p.Number(&v.Accepted)
	p.Number(&v.Decided)
	pack.Name(p, &v.State)
	p.Text(&v.Why)
	p.Flag(&v.Live)
	p.Text(&v.Reversal)
	p.Number(&v.at)
}
