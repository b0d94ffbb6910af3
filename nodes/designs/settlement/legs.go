package settlement

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"faultlab/nodes"
)

// own reports whether an account belongs to the ledger, and so may be overdrawn.
func own(account string) bool { return strings.HasPrefix(HolderOf(account), "@") }

// convert returns the value of an amount at a rate, rounded down, and the rounding residue. ok is false if the value exceeds
// MaxAmount.
func convert(amount, rate int64) (in, residue int64, ok bool) {
	hi, lo := bits.Mul64(uint64(amount), uint64(rate))
	if hi >= RateUnit {
		return 0, 0, false
	}
	q, r := bits.Div64(hi, lo, RateUnit)
	return int64(q), int64(r), q <= MaxAmount
}

// partsOf returns the shards that have a part in an order.
func partsOf(o *Order) []string {
	from, to := ShardOf(o.From), ShardOf(o.To)
	if from == to {
		return []string{from}
	}
	return []string{from, to}
}

// legsOf returns the legs that an order posts in a shard.
func legsOf(o *Order, shard string) []Leg {
	if o.Refund {
		first := *o
		first.Refund, first.From, first.To, first.Out, first.In = false, o.To, o.From, o.In, o.Out
		legs := legsOf(&first, shard)
		for i := range legs {
			legs[i].Amount = -legs[i].Amount
		}
		return legs
	}
	from, to := ShardOf(o.From), ShardOf(o.To)
	out, in := CurrencyOf(o.From), CurrencyOf(o.To)
	legs := make([]Leg, 0, 2)
	book := func(account string, amount int64) { legs = append(legs, Leg{account, amount}) }
	if shard == from {
		book(o.From, -o.Out)
		switch {
		case out != in:
			book(shard+"/@fx/"+out, o.Out)
		case from != to:
			book(shard+"/@due."+to+"/"+out, o.Out)
		}
	}
	if shard == to {
		switch {
		case out != in:
			book(shard+"/@fx/"+in, -o.In)
		case from != to:
			book(shard+"/@due."+from+"/"+in, -o.In)
		}
		book(o.To, o.In)
		if o.Residue != 0 {
			book(shard+"/@fx/"+in+"~", -o.Residue)
			book(shard+"/@round/"+in+"~", o.Residue)
		}
	}
	return legs
}

// InsufficientFunds starts the reason of a payment that was voided for lack of money; the account follows it. The
// ledger's logs store this text and checker/ledger matches it, so it must not change.
const InsufficientFunds = "not enough on "

// short returns the reason why funds are insufficient for the legs, or "" if they suffice.
func (m *machine) short(o *Order, legs []Leg) string {
	for _, leg := range legs {
		if a := m.accounts[leg.Account]; leg.Amount < 0 && !own(leg.Account) && (a == nil || a.posted-a.pending < -leg.Amount) {
			return InsufficientFunds + leg.Account
		}
	}
	return ""
}

// obstacle returns the reason why this shard cannot post its part of an order, or "".
func (m *machine) obstacle(o *Order) string {
	legs := legsOf(o, m.Name)
	if why := m.short(o, legs); why != "" && m.bug != unlockBeforeRead && m.bug != fundsUnchecked {
		return why
	}
	if m.strict {
		return m.overflow(m.changes(o, legs))
	}
	return ""
}

// reserve prepares this shard's part of an order. It returns the reason if it cannot, and "" otherwise.
func (m *machine) reserve(env nodes.Env, o *Order) (why string) {
	if why := m.obstacle(o); why != "" {
		return why
	}
	legs := legsOf(o, m.Name)
	m.parts[o.Payment] = &part{Order: *o}
	m.hold(legs, 1)
	m.write(env, Entry{Kind: KindPrepared, Payment: o.Payment, Body: o.Body, Legs: legs})
	if m.bug == fxLegSeparate && o.Rate > 0 {
		m.write(env, Entry{Kind: KindPosted, Payment: o.Payment, Body: o.Body, Legs: legs, Windows: m.places(o), Quote: Quote{ID: o.Quote, Rate: o.Rate}})
	}
	return ""
}

// hold reserves the negative legs on clients' accounts if sign is 1, and releases them if it is -1.
func (m *machine) hold(legs []Leg, sign int64) {
	for _, leg := range legs {
		if leg.Amount < 0 && !own(leg.Account) {
			if a := m.adjust(leg.Account, 0, -sign*leg.Amount); a.pending < 0 {
				panic(fmt.Sprintf("a release left %s with a negative reservation of %d", leg.Account, a.pending))
			}
		}
	}
}

// prepare applies a coordinator's Prepare and votes.
func (m *machine) prepare(env nodes.Env, c *command) {
	o := &c.Order
	why := ""
	switch {
	case m.parts[o.Payment] != nil: // a repeated Prepare
	case m.ended[o.Payment]:
		why = "it is over"
	case m.mayBeForgotten(c):
		why = "it has expired"
	default:
		why = m.reserve(env, o)
	}
	m.lead.vote(env, o, why)
}

// mayBeForgotten reports whether this shard may have forgotten the outcome of the payment that c prepares. The payment
// is then no younger than one that ended outcomeRetention ago, so it has expired. Earlier versions compared the ledger
// times of the two shards, and their logs must replay as they were applied.
func (m *machine) mayBeForgotten(c *command) bool {
	if c.Offsets == nil {
		return m.now > c.Order.Expires+int64(outcomeRetention/2)
	}
	return indexOf(c.Order.Payment) < m.forgotten[HomeOf(c.Order.Payment)]
}

// resolve ends this shard's part of a payment that another shard coordinates.
func (m *machine) resolve(env nodes.Env, c *command) {
	if !m.ended[c.Payment] {
		m.finish(env, c.Payment, c.Commit)
		m.ended[c.Payment] = true
		m.later(outcomeRetention, 'e', c.Payment)
	}
	m.lead.resolved(env, c.Payment)
}

// finish posts or releases a prepared part.
func (m *machine) finish(env nodes.Env, payment string, commit bool) {
	p := m.parts[payment]
	if p == nil {
		return
	}
	delete(m.parts, payment)
	o := &p.Order
	m.hold(legsOf(o, m.Name), -1)
	switch {
	case m.bug == fxLegSeparate && o.Rate > 0:
	case commit:
		m.post(env, o, true)
	default:
		m.write(env, Entry{Kind: KindReleased, Payment: payment, Body: o.Body})
	}
}

// post posts this shard's legs of an order, in the windows that are open.
func (m *machine) post(env nodes.Env, o *Order, prepared bool) {
	e := Entry{Kind: KindPosted, Payment: o.Payment, Body: o.Body, Legs: legsOf(o, m.Name), Windows: m.places(o)}
	if o.Rate > 0 {
		e.Quote = Quote{ID: o.Quote, Rate: o.Rate}
	}
	if prepared && m.bug == windowSkipped {
		e.Windows = nil
	}
	if len(e.Windows) > 0 {
		m.nets = m.count(m.nets, o)
	}
	m.write(env, e)
}

// places returns the windows in which this shard counts an order. Over all shards, the order counts once per region.
func (m *machine) places(o *Order) (all []Place) {
	from, to := m.layout.Shard(ShardOf(o.From)), m.layout.Shard(ShardOf(o.To))
	if from.Name == m.Name || to.Name == m.Name && to.Region != from.Region {
		all = append(all, Place{m.Region, m.window})
	}
	return all
}

// count adds an order to a list of totals of this shard's region, and returns the list.
func (m *machine) count(nets []Net, o *Order) []Net {
	add := func(account string, out, in int64) {
		if m.layout.Shard(ShardOf(account)).Region != m.Region {
			return
		}
		currency := CurrencyOf(account)
		i, found := findNet(nets, currency)
		if !found {
			nets = slices.Insert(nets, i, Net{Currency: currency})
		}
		n := &nets[i]
		n.Out += out
		n.In += in
		if out > 0 || CurrencyOf(o.From) != CurrencyOf(o.To) || m.layout.Shard(ShardOf(o.From)).Region != m.Region {
			n.Count++
		}
	}
	add(o.From, o.Out, 0)
	add(o.To, 0, o.In)
	return nets
}
