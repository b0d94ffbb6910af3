package settlement

import (
	"math/rand/v2"

	s "faultlab/nodes/designs/settlement"
)

// This file generates free requests: a client sends any request that has a key, under one of a few keys, in any order.
// It may thus request a status before it pays, reverse a payment that is not posted, or pay under the key of a
// reversal.

const (
	freePerMille = 60 // of the requests of a payer that is not an operator
	freeKeys     = 2  // that an owner uses at a time
	newKeyOneIn  = 3  // the inverse of the share of free requests that replace their key
)

// free generates a free request of an owner.
func (p *payer) free(w *workload, o *owner, r *rand.Rand) any {
	key := &o.freeKeys[r.IntN(freeKeys)]
	if *key == "" || r.IntN(newKeyOneIn) == 0 {
		*key = w.newKey(o.name)
	}
	var body any
	switch n := r.IntN(6); {
	case n == 0:
		return s.Status{Client: o.name, Key: *key}
	case n == 1:
		return s.GetReceipt{Client: o.name, Key: *key, Accepted: r.IntN(2) == 0}
	case n < 4 && len(o.payments) > 0:
		body = s.Reverse{Client: o.name, Key: *key, Payment: o.payments[r.IntN(len(o.payments))]}
	default:
		pay, _ := p.draft(w, o, r) // another owner's quote is rejected
		pay.Client, pay.Key = o.name, *key
		body = pay
	}
	o.remember(body)
	return body
}

// notePayment records the payment that a reply names, whatever its kind and its state.
func (p *payer) notePayment(w *workload, client, payment string) {
	for _, o := range []*owner{p.own, w.joint[p.home]} {
		if o != nil && o.name == client {
			o.payments = append(o.payments[max(0, len(o.payments)+1-recent/2):], payment)
		}
	}
}
