package main

import (
	"slices"
	"strings"
)

// A Leg is the part of a payment that concerns one account.
type Leg struct {
	Account string `json:"account"`
	Amount  int    `json:"amount"`
}

// A Payment is the body of a pay request.
type Payment struct {
	Key  string `json:"key"`
	Legs []Leg  `json:"legs"`
}

// An Entry is one record of the journal.
type Entry struct {
	Index int    `json:"index"`
	State string `json:"state"`
	Payment
}

// A Ledger is the journal, with the indexes that are derived from it.
type Ledger struct {
	entries  []Entry
	latest   map[string]Entry // by key
	balances map[string]int   // by account
}

func newLedger() *Ledger {
	return &Ledger{latest: map[string]Entry{}, balances: map[string]int{}}
}

// record appends an entry to the journal and returns it.
func (l *Ledger) record(p Payment, state string) Entry {
	e := Entry{Index: len(l.entries), State: state, Payment: p}
	l.entries = append(l.entries, e)
	l.latest[p.Key] = e
	if state == "posted" {
		for _, leg := range p.Legs {
			l.balances[leg.Account] += leg.Amount
		}
	}
	return e
}

// overdraws reports whether a leg takes more than the available funds from a customer account.
func overdraws(leg Leg, available int) bool {
	return available+leg.Amount < 0 && !strings.HasSuffix(leg.Account, "/@bank")
}

// validate returns an error unless the legs sum to zero.
func validate(p Payment) error {
	sum := 0
	for _, leg := range p.Legs {
		sum += leg.Amount
	}
	if sum != 0 {
		return &Error{Malformed, "the legs do not sum to zero"}
	}
	return nil
}

// answer returns the reply to a payment whose key has the entry e.
func answer(p Payment, e Entry) Body {
	if !slices.Equal(p.Legs, e.Legs) {
		return Body{"type": "conflict"}
	}
	return Body{"type": "paid", "state": e.State, "index": e.Index}
}

// GetBalance is the body of a get_balance request.
type GetBalance struct{ Account string }

func (l *Ledger) balance(r GetBalance) (Body, error) {
	return Body{"type": "balance", "posted": l.balances[r.Account], "size": len(l.entries)}, nil
}

// GetEntries is the body of a get_entries request.
type GetEntries struct{ First, Count int }

func (l *Ledger) page(r GetEntries) (Body, error) {
	size := len(l.entries)
	page := append([]Entry{}, l.entries[min(r.First, size):min(r.First+r.Count, size)]...)
	return Body{"type": "entries", "entries": page, "size": size}, nil
}
