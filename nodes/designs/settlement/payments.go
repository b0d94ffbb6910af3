package settlement

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
)

// keyName returns the name of an idempotency key in m.keys. Each client has its own keys.
func (m *machine) keyName(client, key string) string {
	if m.bug == idemIgnoresClient {
		return key
	}
	if strings.Contains(client, "\n") {
		client = strconv.Quote(client) // an unquoted client starts with its shard
	}
	return client + "\n" + key
}

// accept starts a payment if its key is new.
func (m *machine) accept(env nodes.Env, c *command) {
	name := m.keyName(c.Client, c.Key)
	if p := m.keys[name]; p != nil && m.bug != idemCheckThenAct && m.bug != idemInMemory {
		env.Reached("settlement: a key came twice in the log")
		m.lead.known(env, name, p)
		return
	}
	p := &payment{
		Client: c.Client, Key: c.Key, Body: c.Body, Memo: c.Memo, Reverses: c.Payment, State: Accepted, at: m.at,
		Order: Order{Body: c.Body, From: c.From, To: c.To, Out: c.Amount, In: c.Amount, Expires: m.now + c.Within},
	}
	m.keys[name] = p
	e := Entry{Kind: KindAccepted, Body: c.Body, Client: c.Client, Key: c.Key, Reverses: c.Payment, Memo: c.Memo, Expires: p.Order.Expires}
	why := m.terms(env, p, c, &e)
	m.dataBytes += p.bytes()
	if why != "" {
		p.State, p.Why = refused, why
		m.retireKey(name)
		m.lead.known(env, name, p)
		return
	}
	p.ID = m.Name + "-" + strconv.FormatUint(m.tree.size, 10)
	p.Order.Payment = p.ID
	e.Payment, e.From, e.To, e.Amount = p.ID, p.Order.From, p.Order.To, p.Order.Out
	p.Accepted = m.write(env, e)
	m.payments[p.ID], m.open[p.ID] = p, p
	if original := m.payments[p.Reverses]; original != nil && m.bug != revertTwice {
		m.setReversal(original, p.ID)
	}
	m.lead.accepted(env, name, p)
}

// terms completes the order of a reversal or a quoted payment. It returns the reason if the payment must be refused.
func (m *machine) terms(env nodes.Env, p *payment, c *command, e *Entry) (why string) {
	if p.Reverses != "" {
		original := m.payments[p.Reverses]
		switch {
		case original == nil || original.Client != p.Client:
			return "the client has no payment " + p.Reverses
		case original.State != Posted:
			return p.Reverses + " is not posted"
		case original.Reverses != "":
			return p.Reverses + " is a reversal itself"
		case original.Reversal != "":
			env.Reached("settlement: a second reversal was refused")
			return p.Reverses + " is reversed by " + original.Reversal
		}
		o := original.Order
		p.Order.From, p.Order.To, p.Order.Out, p.Order.In = o.To, o.From, o.In, o.Out
		p.Order.Refund, p.Order.Rate, p.Order.Residue, p.Order.Quote = true, o.Rate, o.Residue, o.Quote
		return ""
	}
	if c.Quote.ID == "" {
		return ""
	}
	if p.priced() {
		return "there is nothing to exchange"
	}
	e.Quote = c.Quote
	return m.take(env, p, &c.Quote)
}

// take consumes a quote for a payment. It returns the reason if it cannot, and "" otherwise.
func (m *machine) take(env nodes.Env, p *payment, q *Quote) (why string) {
	switch {
	case q.Until < m.now:
		env.Reached("settlement: a quote had expired")
		return "the quote has expired"
	case m.used[q.ID]:
		env.Reached("settlement: a used quote was refused")
		return "the quote was used before"
	}
	in, residue, ok := convert(p.Order.Out, q.Rate)
	if !ok || in == 0 {
		return "nothing can be paid at that rate: it is too little or too much"
	}
	p.Order.In, p.Order.Residue, p.Order.Quote, p.Order.Rate = in, residue, q.ID, q.Rate
	if m.bug != quoteReused {
		m.used[q.ID] = true
		m.later(time.Duration(q.Until-m.now), 'q', q.ID)
	}
	return ""
}

// priced reports whether a payment has a quote or needs none.
func (p *payment) priced() bool {
	return p.Order.Rate > 0 || CurrencyOf(p.Order.From) == CurrencyOf(p.Order.To)
}

// regionsOf returns the regions that an order concerns.
func (l *Layout) regionsOf(o *Order) []string {
	from, to := l.Shard(ShardOf(o.From)).Region, l.Shard(ShardOf(o.To)).Region
	if from == to {
		return []string{from}
	}
	return []string{from, to}
}

// pending returns the payment if it still waits for a verdict or a quote, and nil otherwise. It records the current command as
// the payment's last.
func (m *machine) pending(id string) *payment {
	if p := m.payments[id]; p != nil && p.State == Accepted && !p.Ready {
		p.at = m.at
		return p
	}
	return nil
}

// screen applies a compliance service's verdict.
func (m *machine) screen(env nodes.Env, c *command) {
	p := m.pending(c.Payment)
	if p == nil || slices.Contains(p.Allowed, c.Region) {
		return
	}
	e := Entry{Kind: KindScreened, Payment: p.ID, Body: p.Body, Region: c.Region, Verdict: c.Verdict, Size: c.Version}
	if c.Report {
		e.Why = Reported
	}
	m.write(env, e)
	switch c.Verdict {
	case Allow:
		p.Allowed = append(p.Allowed, strings.Clone(c.Region)) // the original would keep the command in memory
		m.advance(env, p)
	case Deny:
		m.end(env, p, Voided, "denied in "+c.Region)
	default:
		m.end(env, p, Parked, "to be looked at in "+c.Region)
	}
}

// quote applies a quote that the leader requested.
func (m *machine) quote(env nodes.Env, c *command) {
	p := m.pending(c.Payment)
	if p == nil || p.priced() || c.Quote.Until < m.now {
		return
	}
	if why := m.take(env, p, &c.Quote); why != "" {
		m.end(env, p, Voided, why)
		return
	}
	m.write(env, Entry{Kind: KindQuoted, Payment: p.ID, Body: p.Body, Quote: c.Quote})
	m.lead.quoted(env, p)
	m.advance(env, p)
}

// advance prepares a payment once it has its verdicts and its quote. It posts the payment at once if no other shard takes part.
func (m *machine) advance(env nodes.Env, p *payment) {
	parts := partsOf(&p.Order)
	if !p.priced() || len(p.Allowed) < len(m.layout.regionsOf(&p.Order)) {
		return
	}
	p.Ready = true
	mine := slices.Contains(parts, m.Name)
	switch {
	case m.now > p.Order.Expires:
		m.end(env, p, Expired, "not decided in time")
	case mine && len(parts) == 1:
		if why := m.obstacle(&p.Order); why != "" {
			m.end(env, p, Voided, why)
			return
		}
		m.post(env, &p.Order, false)
		m.end(env, p, Posted, "")
	case mine:
		if why := m.reserve(env, &p.Order); why != "" {
			m.end(env, p, Voided, why)
			return
		}
		fallthrough
	default:
		p.Live = true
		m.lead.prepare(env, p)
	}
}

// decide ends a payment unless it has already ended. Only the first decision in the log counts.
func (m *machine) decide(env nodes.Env, c *command) {
	p := m.payments[c.Payment]
	if p == nil || p.State != Accepted {
		return
	}
	p.at = m.at
	late := m.now > p.Order.Expires
	switch {
	case c.State == Posted && late:
		env.Reached("settlement: a payment expired as it was decided")
		m.end(env, p, Expired, "not decided in time")
	case c.State == Expired && !late:
	case m.bug == unlockBeforeRead && c.State == Voided && !p.Ready && m.short(&p.Order, legsOf(&p.Order, m.Name)) == "":
		// The funds arrived after the leader's check. The bug allows overdrafts, but rejects no funded payment.
	default:
		m.end(env, p, c.State, c.Why)
	}
}

// end gives a payment its final state.
func (m *machine) end(env nodes.Env, p *payment, state State, why string) {
	if p.State != Accepted || state == Accepted {
		panic(fmt.Sprintf("payment %s is %s, and cannot end as %s", p.ID, p.State, state))
	}
	m.checkNoted(p)
	p.State, p.Why = state, why
	p.Decided = m.write(env, Entry{Kind: KindDecided, Payment: p.ID, Body: p.Body, State: state, Why: why})
	if state != Expired || m.bug != keepsReserve {
		m.finish(env, p.ID, state == Posted)
	}
	if original := m.payments[p.Reverses]; original != nil {
		switch {
		case state == Posted:
			m.setReversal(original, p.ID)
		case original.Reversal == p.ID:
			m.setReversal(original, "")
		}
	}
	m.retireKey(m.keyName(p.Client, p.Key))
	m.closeIfFinished(p)
	m.lead.ended(env, p)
}

// finished reports whether a payment has ended in all shards.
func (p *payment) finished() bool { return p.State != Accepted && !p.Live }

func (m *machine) closeIfFinished(p *payment) {
	if p.finished() {
		delete(m.open, p.ID)
	}
}

// setReversal records the id of a payment's reversal. It replaces a finished payment, which a snapshot may be reading.
func (m *machine) setReversal(p *payment, id string) {
	if p.finished() {
		m.payments[p.ID] = m.detach(p)
	}
	m.payments[p.ID].Reversal = id
}

// detach replaces a payment in m.keys with a copy, and returns the copy.
func (m *machine) detach(p *payment) *payment {
	own := new(*p)
	if name := m.keyName(p.Client, p.Key); m.keys[name] == p {
		m.keys[name] = own
	}
	return own
}
