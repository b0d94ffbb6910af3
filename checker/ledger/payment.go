package ledger

import (
	"math/bits"
	"strings"
)

// RateUnit is the scale of exchange rates: a rate of RateUnit is 1:1.
const RateUnit = 1_000_000

// A Part holds one shard's entries for a payment.
type Part struct {
	Prepared, Posted, Released *Entry
}

func (x *Part) ended() bool { return x.Posted != nil || x.Released != nil }

// Short returns the account that lacked funds, if the entry ends a payment for that reason. Otherwise it returns "".
func (e *Entry) Short() string {
	// The prefix is settlement.InsufficientFunds, which this package may not import.
	account, short := strings.CutPrefix(e.Why, "not enough on ")
	if !short {
		return ""
	}
	return account
}

// A Payment holds everything that the logs say about one payment.
type Payment struct {
	ID       string
	Accepted *Entry
	Quoted   *Entry
	Decided  *Entry
	Screened []*Entry
	Parts    map[string]*Part // by shard

	Out, In, Residue int64
	Rate             int64
	Quote            string
	Original         *Payment // the payment that this one reverses
	Reversals        int      // the number of posted reversals
}

// State returns the payment's final state, or "accepted" if it is undecided.
func (p *Payment) State() string {
	if p.Decided == nil {
		return "accepted"
	}
	return p.Decided.State
}

// Shard returns the home shard of an account or a client, which is the first part of its name.
func Shard(account string) string { s, _, _ := strings.Cut(account, "/"); return s }

// Currency returns the currency of an account, which is the last part of its name.
func Currency(account string) string { return account[strings.LastIndexByte(account, '/')+1:] }

// Holder returns the holder of an account, which is the middle part of its name.
func Holder(account string) string {
	_, rest, _ := strings.Cut(account, "/")
	return rest[:max(0, strings.LastIndexByte(rest, '/'))]
}

// Own reports whether an account belongs to the ledger itself. Such an account has no limit.
func Own(account string) bool { return strings.HasPrefix(Holder(account), "@") }

// Region returns the region of a shard, which is its name without the number.
func Region(shard string) string { return strings.TrimRight(shard, "0123456789") }

// Home returns the shard that accepted a payment, which is the first part of the payment's name.
func Home(payment string) string { return payment[:max(0, strings.LastIndexByte(payment, '-'))] }

// Convert returns an amount converted at a rate and rounded down, and the remainder in millionths. ok is false if an argument
// is negative or the result is too large.
func Convert(amount, rate int64) (in, residue int64, ok bool) {
	if amount < 0 || rate < 0 {
		return 0, 0, false
	}
	hi, lo := bits.Mul64(uint64(amount), uint64(rate))
	if hi >= RateUnit {
		return 0, 0, false
	}
	q, r := bits.Div64(hi, lo, RateUnit)
	return int64(q), int64(r), q < 1<<62
}

// amountsUnknown reports whether the payment's amounts are unknown. That is so if it reverses a compacted payment, or
// if its quote and its decision are in an unread part of the log.
func (p *Payment) amountsUnknown() bool {
	return p.Accepted.Reverses != "" && p.Original == nil || p.Exchanges() && p.Rate == 0 && p.Decided == nil
}

// Regions returns the distinct regions of the payment's two accounts, that of From first.
func (p *Payment) Regions() []string {
	from, to := Region(Shard(p.Accepted.From)), Region(Shard(p.Accepted.To))
	if from == to {
		return []string{from}
	}
	return []string{from, to}
}

// Shards returns the shards that take part in the payment.
func (p *Payment) Shards() []string {
	from, to := Shard(p.Accepted.From), Shard(p.Accepted.To)
	if from == to {
		return []string{from}
	}
	return []string{from, to}
}

// Exchanges reports whether the payment involves two currencies.
func (p *Payment) Exchanges() bool { return Currency(p.Accepted.From) != Currency(p.Accepted.To) }

// Legs returns the amounts that the payment should post in a shard, by account.
func (p *Payment) Legs(shard string) map[string]int64 {
	legs := map[string]int64{}
	if p.Original != nil {
		for account, amount := range p.Original.Legs(shard) {
			legs[account] = -amount
		}
		return legs
	}
	from, to := Shard(p.Accepted.From), Shard(p.Accepted.To)
	out, in := Currency(p.Accepted.From), Currency(p.Accepted.To)
	if shard == from {
		legs[p.Accepted.From] -= p.Out
		switch {
		case out != in:
			legs[shard+"/@fx/"+out] += p.Out
		case from != to:
			legs[shard+"/@due."+to+"/"+out] += p.Out
		}
	}
	if shard == to {
		switch {
		case out != in:
			legs[shard+"/@fx/"+in] -= p.In
		case from != to:
			legs[shard+"/@due."+from+"/"+in] -= p.In
		}
		legs[p.Accepted.To] += p.In
		if p.Residue != 0 {
			legs[shard+"/@fx/"+in+"~"] -= p.Residue
			legs[shard+"/@round/"+in+"~"] += p.Residue
		}
	}
	return legs
}

func (p *Payment) part(shard string) *Part {
	x := p.Parts[shard]
	if x == nil {
		x = &Part{}
		p.Parts[shard] = x
	}
	return x
}
