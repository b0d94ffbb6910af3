package settlement

import (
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
	Marks    []mark
	Opening  []SavedBalance

	// The snapshots of earlier versions end before Rules, Offsets, Exported or PlantedLegs. So does the encoding, if
	// the rest is empty.
	Rules     []*adopted
	Offsets   offsets
	Downtimes []savedDowntime
	Forgotten []savedForgotten
	Exported  uint64

	PlantedLegs []savedLeg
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
	if snapshot := m.checkSaved(); snapshot != nil {
		return snapshot
	}
	return m.saved().encode()
}

func (s *saved) encode() []byte { return pack.Bytes(s.pack) }

func (m *machine) saved() *saved {
	s := &saved{
		Now: m.now, Tree: m.tree.save(), Blocks: m.blocks, Base: m.base, Ended: sortedKeys(m.ended), Used: sortedKeys(m.used),
		Retiring: m.retiring, Window: m.window, Opened: m.opened, Nets: m.nets, Orders: sortedKeys(m.orders),
		Planted: sortedKeys(m.planted), Marks: m.marks, Opening: m.opening, Parts: m.sortedParts(), Rules: m.rules,
	}
	for _, name := range sortedKeys(m.accounts) {
		a := m.accounts[name]
		s.Accounts = append(s.Accounts, savedAccount{name, a.posted, a.pending})
	}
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
	m.now, m.base, m.blocks, m.retiring = s.Now, s.Base, s.Blocks, s.Retiring
	m.window, m.opened, m.nets, m.marks, m.opening = s.Window, s.Opened, s.Nets, s.Marks, s.Opening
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
		m.accounts[a.name] = &account{a.posted, a.pending}
	}
	renamed := map[string]string{} // earlier versions quoted no client in the name of a key
	for _, p := range s.Payments {
		if strings.Contains(p.Client, "\n") {
			renamed[p.Client+"\n"+p.Key] = m.keyName(p.Client, p.Key)
		}
		m.keys[m.keyName(p.Client, p.Key)] = p
		if p.ID != "" {
			m.payments[p.ID], m.open[p.ID] = p, p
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
	for i, r := range s.Retiring {
		if name, ok := renamed[r.Name]; ok && r.What == 'k' && m.keys[r.Name] == nil {
			m.retiring[i].Name = name
		}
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
	pack.List(p, &s.Marks, func(m *mark, p *pack.Pack) {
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
