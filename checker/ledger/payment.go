package ledger

import (
	"math/bits"
	"strings"
)

// RateUnit is what a rate is counted in: a rate of RateUnit changes nothing.
const RateUnit = 1_000_000

// A Part is what one shard has of a payment.
type Part struct {
	Prepared, Posted, Released *Entry
}

func (x *Part) ended() bool { return x.Posted != nil || x.Released != nil }

// Short is the account that had not enough for a payment, if a decision says that it ended for that; else "".
func (e *Entry) Short() string {
	// The prefix is settlement.InsufficientFunds, which this package may not import.
	account, short := strings.CutPrefix(e.Why, "not enough on ")
	if !short {
		return ""
	}
	return account
}

// A Payment is all that logs say of one.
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
	Original         *Payment // that it pays back
	Reversals        int      // that were posted
}

// State is how it ended, "accepted" if it has not.
func (p *Payment) State() string {
	if p.Decided == nil {
		return "accepted"
	}
	return p.Decided.State
}

// Shard is the first part of an account or a client: where it is at home.
func Shard(account string) string { s, _, _ := strings.Cut(account, "/"); return s }

// Currency is the last part of an account.
func Currency(account string) string { return account[strings.LastIndexByte(account, '/')+1:] }

// Holder is the middle part of an account.
func Holder(account string) string {
	_, rest, _ := strings.Cut(account, "/")
	return rest[:max(0, strings.LastIndexByte(rest, '/'))]
}

// Own says whether an account is the ledger's own, which has no limit.
func Own(account string) bool { return strings.HasPrefix(Holder(account), "@") }

// Region is where a shard is at home: its name without the number.
func Region(shard string) string { return strings.TrimRight(shard, "0123456789") }

// Home is the shard that a payment was asked of, which its name begins with.
func Home(payment string) string { return payment[:max(0, strings.LastIndexByte(payment, '-'))] }

// Convert is what an amount is worth at a rate, rounded down, and the rest in millionths.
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

// vague says that what it comes to is not known: it pays back a payment that is compacted, or its quote stands where nobody
// has read, since its end does too.
func (p *Payment) vague() bool {
	return p.Accepted.Reverses != "" && p.Original == nil || p.Exchanges() && p.Rate == 0 && p.Decided == nil
}

// Regions are those of both accounts of a payment, From's first.
func (p *Payment) Regions() []string {
	from, to := Region(Shard(p.Accepted.From)), Region(Shard(p.Accepted.To))
	if from == to {
		return []string{from}
	}
	return []string{from, to}
}

// Shards are those that have a part in a payment.
func (p *Payment) Shards() []string {
	from, to := Shard(p.Accepted.From), Shard(p.Accepted.To)
	if from == to {
		return []string{from}
	}
	return []string{from, to}
}

// Exchanges says whether two currencies are concerned.
func (p *Payment) Exchanges() bool { return Currency(p.Accepted.From) != Currency(p.Accepted.To) }

// Legs are what a payment should post in a shard, by account.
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
