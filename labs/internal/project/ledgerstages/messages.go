package ledgerstages

import (
	"slices"
	"strings"
)

// States of a journal entry. The valid states depend on the stage, so [stage.malformed] checks them and no field has an
// enum tag.
const (
	posted   = "posted"
	voided   = "voided"
	reserved = "reserved"
	expired  = "expired"
	parked   = "parked"
	held     = "held"
	lifted   = "lifted"
)

// A Leg is the part of a payment that concerns one account.
type Leg struct {
	Account string `json:"account" doc:"The account, as GROUP/NAME."`
	Amount  int    `json:"amount" doc:"The change of the account's balance: negative for a debit, positive for a credit. It may need more than 32 bits."`
}

// Pay requests a payment.
type Pay struct {
	Key  string `json:"key" doc:"The idempotency key. Requests with the same key and the same legs are one payment."`
	Legs []Leg  `json:"legs" doc:"Two to four legs, each on a different account. No amount is 0."`
}

// Paid reports the outcome of a payment.
type Paid struct {
	State string `json:"state" doc:"The final state of the payment. The description of pay lists the values."`
	Index int    `json:"index" doc:"The index of the entry with this state, in the journal of the node's group."`
}

// Conflict reports that the idempotency key was already used for a payment with different legs.
type Conflict struct{}

// GetBalance requests the balance of an account.
type GetBalance struct {
	Account string `json:"account" doc:"An account of the node's group."`
}

// Balance answers GetBalance.
type Balance struct {
	Posted int `json:"posted" doc:"The sum of the account's legs in the posted entries of the journal."`
	Size   int `json:"size" doc:"The number of entries in the journal when the balance was read."`
}

// GetEntries requests a part of the journal.
type GetEntries struct {
	First int `json:"first" doc:"The index of the first entry to return. It may be past the end of the journal."`
	Count int `json:"count" doc:"The number of entries to return, from 1 to 200."`
}

// Entries answers GetEntries.
type Entries struct {
	Entries []Entry `json:"entries" doc:"The requested entries, in order. The list is shorter than count, or empty, only if the journal ends."`
	Size    int     `json:"size" doc:"The number of entries in the whole journal."`
}

// An Entry is one record of a group's journal.
type Entry struct {
	Index int    `json:"index" doc:"The position in the journal, counted from 0."`
	Key   string `json:"key" doc:"The key of the request."`
	State string `json:"state" doc:"What the entry records. The description of get_entries lists the values."`
	Legs  []Leg  `json:"legs" doc:"All legs of the request, in the order of the request."`
}

// GetHead requests the head of the journal's Merkle tree.
type GetHead struct{}

// A Head identifies the journal at one size.
type Head struct {
	Size int    `json:"size" doc:"The number of entries in the journal."`
	Root string `json:"root" doc:"The root hash of the tree over these entries, as 64 lowercase hexadecimal digits."`
}

// GetReceipt requests the proof that a payment is in the journal.
type GetReceipt struct {
	Key string `json:"key" doc:"The key of a payment."`
}

// Receipt answers GetReceipt.
type Receipt struct {
	Entry Entry    `json:"entry" doc:"The entry with the final state of the payment."`
	Head  Head     `json:"head" doc:"The current head of the journal."`
	Proof []string `json:"proof" doc:"The audit path from the entry to the head's root, as hashes in hexadecimal. The leaf's sibling is first."`
}

// GetConsistency requests the proof that one tree is a prefix of another.
type GetConsistency struct {
	Old int `json:"old" doc:"The size of the older tree, from 1 to new."`
	New int `json:"new" doc:"The size of the newer tree. An earlier reply has shown that the journal has at least this size."`
}

// Consistency answers GetConsistency.
type Consistency struct {
	Proof []string `json:"proof" doc:"The consistency proof, as hashes in hexadecimal. It is empty if old equals new."`
}

// SetHold sets or lifts the hold on an account.
type SetHold struct {
	Key     string `json:"key" doc:"The idempotency key. It is never the key of a payment or of a different set_hold request."`
	Account string `json:"account" doc:"A customer account of the node's group."`
	Held    bool   `json:"held" doc:"True sets the hold, and false lifts it."`
}

// HoldSet answers SetHold.
type HoldSet struct {
	Index int `json:"index" doc:"The index of the request's entry, in the journal of the node's group."`
}

// bank is the name of the one account in each group that may be overdrawn.
const bank = "@bank"

func groupOf(account string) string {
	group, _, _ := strings.Cut(account, "/")
	return group
}

// groupsOf returns the groups that have a leg, the home group first.
func groupsOf(legs []Leg) []string {
	var groups []string
	for _, leg := range legs {
		if g := groupOf(leg.Account); !slices.Contains(groups, g) {
			groups = append(groups, g)
		}
	}
	return groups
}

func sum(legs []Leg) int {
	total := 0
	for _, leg := range legs {
		total += leg.Amount
	}
	return total
}

// entry returns the entry that records the request, without its index.
func (s SetHold) entry() Entry {
	e := Entry{Key: s.Key, State: lifted, Legs: []Leg{{Account: s.Account}}}
	if s.Held {
		e.State = held
	}
	return e
}

func (e Entry) isHold() bool { return e.State == held || e.State == lifted }

func (e Entry) equal(other Entry) bool {
	return e.Index == other.Index && e.Key == other.Key && e.State == other.State && slices.Equal(e.Legs, other.Legs)
}

// sizeIn returns the size of the journal that the reply to a read reports.
func sizeIn(reply any) (size int, ok bool) {
	switch r := reply.(type) {
	case Balance:
		return r.Size, true
	case Entries:
		return r.Size, true
	case Head:
		return r.Size, true
	case Receipt:
		return r.Head.Size, true
	}
	return 0, false
}
