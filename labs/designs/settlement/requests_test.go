package settlement

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"testing"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{
		Lab:   Lab(),
		Model: newBank,
		Damages: func(request any) bool {
			_, flips := request.(s.Flip)
			service, _ := request.(s.Service)
			return flips || service.Be == "down" || service.Be == "slow"
		},
		Waits: func(request, reply any) bool { // for the earlier windows to close
			in, _ := request.(s.CloseWindow)
			_, early := reply.(s.NotYet)
			return early && in.Window > 1
		},
	})
}

func TestNotYetLeavesOutcomeOfLeadershipTransferUnknown(t *testing.T) {
	if outcome(s.Lead{}, s.NotYet{}) != history.Unknown || outcome(s.CloseWindow{}, s.NotYet{}) != history.Failed {
		t.Error("not_yet must be a definite failure only if the request had no effect")
	}
}

// A bank is a sequential model of the ledger. It books each acknowledged payment once, in unbounded integers. Sums do
// not depend on the order within a round.
type bank struct {
	layout   *layout
	balances map[string]*big.Int
	bodies   map[string]string // the acknowledged body of each key, item and version of rules
	payments map[string]booked // by id
	reversed map[string]bool
}

type booked struct {
	status s.Status
	state  s.State
	legs   []ledger.Leg
}

func newBank(t nodes.Topology) requestfuzz.Model {
	return &bank{
		layout: newLayout(t), balances: map[string]*big.Int{}, bodies: map[string]string{},
		payments: map[string]booked{}, reversed: map[string]bool{},
	}
}

// leader returns the first leader of the shard of an account or a client.
func (b *bank) leader(name string) nodes.ID { return b.layout.shard(ledger.Shard(name)).voters[0] }

// add changes a balance. An amount of 0 makes Verify read the account.
func (b *bank) add(account string, amount int64) {
	if b.layout.shard(ledger.Shard(account)) != nil {
		b.balances[account] = new(big.Int).Add(cmp.Or(b.balances[account], new(big.Int)), big.NewInt(amount))
	}
}

// bind returns an error if an id was acknowledged with another body.
func (b *bank) bind(body any, id ...string) error {
	key, text := fmt.Sprintf("%q", id), fmt.Sprint(body)
	if first, used := b.bodies[key]; used && first != text {
		return fmt.Errorf("the id %.100s was acknowledged with two bodies", key)
	}
	b.bodies[key] = text
	return nil
}

func (b *bank) Step(round []requestfuzz.Exchange, send requestfuzz.Send) (err error) {
	for _, reversals := range []bool{false, true} { // a reversal may follow its payment in the same round
		for _, x := range round {
			if _, reverses := x.Request.(s.Reverse); reverses == reversals {
				err = errors.Join(err, b.apply(x, send))
			}
		}
	}
	for _, x := range round {
		in, reads := x.Request.(s.Status)
		paid, known := x.Reply.(s.Paid)
		if reads && known && b.payments[paid.Payment].status != in {
			return fmt.Errorf("payment %s was not acknowledged under that key", paid.Payment)
		}
	}
	for _, account := range sortedKeys(b.balances) {
		if v := b.balances[account]; err == nil && (!v.IsInt64() || v.Sign() < 0 && !ledger.Own(account)) {
			return fmt.Errorf("the posted payments leave %s on %.100q", v, account)
		}
	}
	return err
}

func (b *bank) apply(x requestfuzz.Exchange, send requestfuzz.Send) error {
	if in, pays := x.Request.(s.Pay); pays && !ledger.Own(in.To) {
		b.add(in.To, 0) // a refused payment must not arrive
	}
	if x.Outcome != history.OK {
		return nil
	}
	switch in := x.Request.(type) {
	case s.Pay, s.Reverse:
		n, body, _ := bodyOf(in)
		paid := x.Reply.(s.Paid)
		if err := b.bind([]any{body, paid.Payment}, "key", n.client, n.key); err != nil {
			return err
		}
		if _, retry := b.payments[paid.Payment]; !retry {
			return b.book(in, paid, send)
		}
	case s.Plant:
		b.add(in.Shard+"/@suspense/"+in.Currency, 0) // Verify reconciles first
		b.add(in.Shard+"/@due."+in.With+"/"+in.Currency, 0)
		return b.bind(in, "item", in.Shard, in.Item)
	case s.SetRules:
		if x.Reply.(s.Rules).Version == in.Rules.Version {
			return b.bind(in, "rules", in.Rules.Region, fmt.Sprint(in.Rules.Version))
		}
	}
	return nil
}

// book waits for a new payment to end, and adds its legs to the balances if it is posted.
func (b *bank) book(request any, paid s.Paid, send requestfuzz.Send) error {
	const retriesMax = 20 // each waits for early-reply-delay
	client, key := named(request)
	id := paid.Payment
	for i := 0; i < retriesMax && paid.State == s.Accepted; i++ {
		paid, _ = send(b.leader(client), request).Reply.(s.Paid)
	}
	if paid.Payment != id || paid.State == s.Accepted {
		return fmt.Errorf("payment %s does not end: a retry gets %+v", id, paid)
	}
	p := booked{status: s.Status{Client: client, Key: key}, state: paid.State}
	switch in, reverses := request.(s.Reverse); {
	case paid.State != s.Posted:
	case reverses:
		original := b.payments[in.Payment]
		if original.state != s.Posted || original.status.Client != client || b.reversed[in.Payment] {
			return fmt.Errorf("payment %s reverses a payment that the client cannot reverse", id)
		}
		b.reversed[in.Payment] = true
		for _, leg := range original.legs {
			p.legs = append(p.legs, ledger.Leg{Account: leg.Account, Amount: -leg.Amount})
		}
	default:
		p.legs = b.legs(request.(s.Pay), paid, send)
		if p.legs == nil {
			return fmt.Errorf("payment %s is posted without a valid amount and rate", id)
		}
	}
	for _, leg := range p.legs {
		b.add(leg.Account, leg.Amount)
	}
	b.payments[id] = p
	return nil
}

// legs returns the legs of a posted payment, which sum to zero in each currency, or nil if it has no valid amount.
func (b *bank) legs(in s.Pay, paid s.Paid, send requestfuzz.Send) (legs []ledger.Leg) {
	p := ledger.Payment{Accepted: &ledger.Entry{From: in.From, To: in.To}, Out: in.Amount, Rate: s.RateUnit}
	if p.Exchanges() {
		p.Rate = b.rate(in.Client, paid, send)
	}
	var fits bool
	p.In, p.Residue, fits = ledger.Convert(p.Out, p.Rate)
	if !fits || p.In == 0 {
		return nil
	}
	for _, shard := range p.Shards() {
		for account, amount := range p.Legs(shard) {
			legs = append(legs, ledger.Leg{Account: account, Amount: amount})
		}
	}
	return legs
}

// rate returns the rate of a payment from the entries before its decision, or 0 if they have none.
func (b *bank) rate(client string, paid s.Paid, send requestfuzz.Send) int64 {
	const span, readsMax = 64, 200 // the replica may lag
	read := s.GetEntries{Shard: ledger.Shard(client), First: paid.Index - min(paid.Index, span), Count: span}
	for range readsMax {
		out, _ := send(b.leader(client), read).Reply.(s.Entries)
		for _, data := range out.Entries {
			if e := s.ParseEntry(data); e.Payment == paid.Payment && e.Quote.Rate > 0 {
				return e.Quote.Rate
			}
			read.First++
		}
	}
	return 0
}

func (b *bank) Verify(send requestfuzz.Send) error {
	for _, shard := range b.layout.shards {
		currency := "/" + currencies[shard.region]
		x := send(shard.voters[0], s.Pay{
			Client: shard.name + "/model", Key: fmt.Sprint(len(b.payments)),
			From: shard.name + "/@issue" + currency, To: shard.name + "/model" + currency, Amount: 1,
		})
		paid, _ := x.Reply.(s.Paid)
		if err := b.apply(x, send); err != nil || b.payments[paid.Payment].state != s.Posted {
			return errors.Join(err, fmt.Errorf("an ordinary payment in %s gets %+v", shard.name, x.Reply))
		}
	}
	if x := send(b.layout.ledger[0], s.Reconcile{}); x.Outcome != history.OK {
		return fmt.Errorf("a reconciliation gets %+v", x.Reply)
	}
	for _, id := range sortedKeys(b.payments) {
		p := b.payments[id]
		reply := send(b.leader(p.status.Client), p.status).Reply
		if paid, _ := reply.(s.Paid); paid.Payment != id || paid.State != p.state {
			return fmt.Errorf("payment %s was %s, but its status is %+v", id, p.state, reply)
		}
	}
	for _, account := range sortedKeys(b.balances) {
		got, ok := send(b.leader(account), s.GetBalance{Account: account}).Reply.(s.Balance)
		if want := b.balances[account]; !ok || want.Cmp(big.NewInt(got.Posted)) != 0 || got.Pending != 0 {
			return fmt.Errorf("%.100q has %d posted and %d reserved, want %s and 0", account, got.Posted, got.Pending, want)
		}
	}
	return nil
}
