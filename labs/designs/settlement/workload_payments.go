package settlement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

// This file generates payments and reversals, with their keys and memos.

// pay generates a payment under a new key.
func (p *payer) pay(w *workload, o *owner, r *rand.Rand) any {
	body, o := p.draft(w, o, r)
	body.Client, body.Key = o.name, w.newKey(o.name)
	o.remember(body)
	if r.IntN(25) == 0 {
		o.again = append(o.again, body)
	}
	return body
}

// draft generates a payment without a client and a key, and returns the owner that is to send it. Many payments stay
// within one shard, and each side is the holder "hot" in about a quarter of them.
func (p *payer) draft(w *workload, o *owner, r *rand.Rand) (s.Pay, *owner) {
	shard := p.home
	if r.IntN(12) == 0 { // from an account in any shard
		shard = w.shard(r)
	}
	holder := func() string {
		switch n := r.IntN(100); {
		case n < 22:
			return "hot"
		case n < 24:
			return fmt.Sprint("sanctioned", r.IntN(3))
		case n < 25:
			return "reviewed"
		}
		return holders[r.IntN(len(holders))]
	}
	currency := w.currency(shard)
	if r.IntN(5) == 0 {
		_, currency = w.pair(r)
	}
	body := s.Pay{From: shard + "/" + holder() + "/" + currency, Amount: 1 + r.Int64N(400), Memo: memo(r)}
	to, what := shard, currency
	switch n := r.IntN(100); {
	case n < 22: // issue money
		body.From, body.Amount = shard+"/@issue/"+currency, 200+r.Int64N(4000)
		if r.IntN(12) == 0 {
			body.To, body.Amount = shard+"/vault/"+currency, s.MaxAmount
		}
	case n < 24:
		body.From, body.To, body.Amount = shard+"/vault/"+currency, shard+"/vault2/"+currency, s.MaxAmount
	case n < 50:
	case n < 66:
		to = w.shard(r)
	case n < 78:
		_, what = w.pair(r)
	default:
		to = w.shard(r)
		what = w.currency(to)
	}
	if body.To == "" {
		name := holder()
		if r.IntN(12) == 0 { // a new account
			name = fmt.Sprint("new", w.keys)
		}
		body.To = to + "/" + name + "/" + what
	}
	switch n := r.IntN(200); {
	case n < 8:
		body.Amount *= 100
	case n == 8:
		body.Amount = 0
	case n == 9:
		body.Amount = -body.Amount
	case n == 10:
		body.Amount = s.MaxAmount + 1
	case n == 11:
		body.From, body.Amount = p.home+"/@issue/"+currency, s.MaxAmount
	case n < 16: // an amount that may convert to zero
		body.Amount = 1
	}
	switch r.IntN(40) {
	case 0:
		body.Within = 1 + r.Int64N(40)
	case 1, 2:
		body.Within = 200 + r.Int64N(2000)
	}
	if b := p.rich; b != nil {
		if p.rich = nil; r.IntN(3) == 0 { // exactly the available balance
			body.From, body.Amount = b.Account, b.Posted-b.Pending
		}
	}
	if q := p.quote; q != nil && r.IntN(2) == 0 { // use the quote
		o = p.own
		body.From, body.To = swapCurrency(body.From, q.From), swapCurrency(body.To, q.To)
		body.Quote, p.quote, p.spent = q, nil, q
		switch r.IntN(16) {
		case 0: // forge a better rate
			forged := *q
			forged.Rate += forged.Rate / 10
			body.Quote = &forged
		case 1: // use it under another client's name
			o = w.shared(p.home)
		case 2: // use it for another currency
			body.From = swapCurrency(body.From, third(q))
		case 3:
			body.To = swapCurrency(body.To, third(q))
		}
	} else if q := p.spent; q != nil && r.IntN(25) == 0 { // reuse a quote, which may also have expired
		o = p.own
		body.From, body.To = swapCurrency(body.From, q.From), swapCurrency(body.To, q.To)
		body.Quote = q
	}
	return body, o
}

// sharedKeyOneIn is the inverse of the share of payments that try to use the key of another client.
const sharedKeyOneIn = 8

// newKey returns an idempotency key that the client has not used. Sometimes another client of the same home shard has
// just used that key, and the ledger must keep the two payments apart.
func (w *workload) newKey(client string) string {
	w.keys++
	home := ledger.Shard(client)
	if last, ok := w.lastKey[home]; ok && last.client != client && w.keys%sharedKeyOneIn == 0 {
		delete(w.lastKey, home)
		return last.key
	}
	key := fmt.Sprint("k", w.keys)
	w.lastKey[home] = name{client, key}
	return key
}

// third returns the currency that a quote does not involve.
func third(q *s.Quote) string {
	for _, region := range []string{"EU", "US", "AP"} {
		if c := currencies[region]; c != q.From && c != q.To {
			return c
		}
	}
	return ""
}

func swapCurrency(account, currency string) string {
	return account[:strings.LastIndexByte(account, '/')+1] + currency
}

// named returns the client and key of a Pay, Reverse or Status.
func named(body any) (client, key string) {
	switch b := body.(type) {
	case s.Pay:
		return b.Client, b.Key
	case s.Reverse:
		return b.Client, b.Key
	case s.Status:
		return b.Client, b.Key
	}
	return "", ""
}

// other returns a request with the same key and a different body.
func other(body any, r *rand.Rand) any {
	switch b := body.(type) {
	case s.Pay:
		switch r.IntN(3) {
		case 0:
			b.Amount++
		case 1:
			b.Memo += "!"
		default:
			b.To = swapHolder(b.To, "emil2")
		}
		return b
	case s.Reverse:
		b.Payment += "0"
		return b
	}
	return body
}

func swapHolder(account, holder string) string {
	shard, currency := ledger.Shard(account), ledger.Currency(account)
	return shard + "/" + holder + "/" + currency
}

// reverse generates the reversal of one of an owner's payments. Often a second reversal follows under another key.
func (p *payer) reverse(w *workload, o *owner, r *rand.Rand) any {
	at := r.IntN(len(o.posted))
	id := o.posted[at]
	w.keys += 2
	first := s.Reverse{Client: o.name, Key: fmt.Sprint("k", w.keys-1), Payment: id}
	if r.IntN(15) == 0 { // another client's payment
		first.Client = p.home + "/stranger"
		return first
	}
	if r.IntN(2) == 0 {
		o.again = append(o.again, s.Reverse{Client: o.name, Key: fmt.Sprint("k", w.keys), Payment: id})
	}
	if r.IntN(3) > 0 {
		o.posted = slices.Delete(slices.Clone(o.posted), at, at+1)
	}
	o.remember(first)
	return first
}

// memo generates a memo. Most are short or empty, and some are long or have unusual characters.
func memo(r *rand.Rand) string {
	switch n := r.IntN(60); {
	case n < 6:
		return []string{"žluťoučký kůň", "請求書 №7", "\u0000\u0001\n\t\"\\", "a\u2028b", "💶→💴", " "}[n]
	case n < 8:
		return strings.Repeat("é", 300)
	case n < 40:
		return ""
	}
	return fmt.Sprint("invoice ", r.IntN(1000))
}
