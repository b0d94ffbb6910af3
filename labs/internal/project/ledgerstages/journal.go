package ledgerstages

import (
	"fmt"
	"slices"
	"sort"
	"strings"
)

// A journal is the final journal of one group, with the state of the accounts before each entry.
type journal struct {
	group    string
	rows     []row
	first    map[string]*row     // the first entry of each key
	final    map[string]*row     // the first entry of each key that is not a reserve
	balances map[string][]change // by account, in the order of the journal
}

// A row is an entry with the state of the group's accounts just before it.
type row struct {
	Entry
	admitted bool   // an earlier entry reserved the payment, so the group can no longer refuse it
	short    string // which debit exceeds the available funds, as a clause; "" if none does
	hold     string // which account is held, as a clause; "" if none is
}

// admits reports whether the group commits itself to the payment with this entry.
func (r row) admits() bool { return !r.admitted && (r.State == reserved || r.State == posted) }

// A change records a new balance of an account, and the journal size from which that balance applies.
type change struct{ size, balance int }

// replay applies the entries of a group in order. The entries need not be valid.
func replay(group string, entries []Entry) *journal {
	j := &journal{
		group: group, rows: make([]row, len(entries)),
		first: map[string]*row{}, final: map[string]*row{}, balances: map[string][]change{},
	}
	pending, heldSince := map[string]int{}, map[string]int{}
	for i, e := range entries {
		r := &j.rows[i]
		r.Entry, r.admitted = e, j.first[e.Key] != nil && j.final[e.Key] == nil
		for _, leg := range e.Legs {
			if groupOf(leg.Account) != group {
				continue
			}
			balance, debit := j.balance(leg.Account, i), max(0, -leg.Amount)
			if available := balance - pending[leg.Account]; debit > max(0, available) && !strings.HasSuffix(leg.Account, "/"+bank) {
				r.short = fmt.Sprintf("it takes %d from %s, which had %d available", debit, leg.Account, available)
			}
			if since, ok := heldSince[leg.Account]; ok {
				r.hold = fmt.Sprintf("%s was held since entry %d", leg.Account, since)
			}
			if r.admitted {
				pending[leg.Account] -= debit
			}
			switch e.State {
			case reserved:
				pending[leg.Account] += debit
			case posted:
				j.balances[leg.Account] = append(j.balances[leg.Account], change{i + 1, balance + leg.Amount})
			case held:
				heldSince[leg.Account] = i
			case lifted:
				delete(heldSince, leg.Account)
			}
		}
		if j.first[e.Key] == nil {
			j.first[e.Key] = r
		}
		if j.final[e.Key] == nil && e.State != reserved {
			j.final[e.Key] = r
		}
	}
	return j
}

// balance returns the balance of an account after the first size entries.
func (j *journal) balance(account string, size int) int {
	changes := j.balances[account]
	n := sort.Search(len(changes), func(i int) bool { return changes[i].size > size })
	if n == 0 {
		return 0
	}
	return changes[n-1].balance
}

// isHeld reports whether an account has a hold after the first size entries.
func (j *journal) isHeld(account string, size int) bool {
	for _, r := range slices.Backward(j.rows[:size]) {
		if r.isHold() && slices.Contains(r.Legs, Leg{Account: account}) {
			return r.State == held
		}
	}
	return false
}

// name describes an entry in a reason.
func (j *journal) name(e Entry) string {
	return fmt.Sprintf("entry %d of group %s (%s)", e.Index, j.group, describe(e))
}

func describe(e Entry) string { return fmt.Sprintf("%.120s", e.Key+" "+e.State+legsText(e.Legs)) }

// legsText formats the legs of a payment as in a leaf of the Merkle tree, with a space before each leg.
func legsText(legs []Leg) string {
	var text strings.Builder
	for _, leg := range legs {
		fmt.Fprintf(&text, " %s:%d", leg.Account, leg.Amount)
	}
	return text.String()
}
