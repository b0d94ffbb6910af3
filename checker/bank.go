package checker

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Bank checks atomic reads of all accounts. In each read, the balances of a currency must add up to its initial total, and no
// account may be below its limit. If transfers were acknowledged but all reads are equal, the snapshot is frozen and proves
// nothing, so the verdict is undetermined.
type Bank struct {
	// View returns the balances that an operation read atomically. ok is false if it read none.
	View func(op *history.Op) (balances []Balance, ok bool)
	// Totals holds the expected total of each currency.
	Totals map[string]int64
	// Partial means that a read may omit a currency entirely. An omitted currency is not checked.
	Partial bool
	// Accounts lists the accounts that every read must contain exactly once. nil: any accounts.
	Accounts []string
	// Limit returns the minimum balance of an account. nil: math.MinInt64.
	Limit func(account string) int64
	// Moves reports whether an operation moved money. nil: frozen snapshots are not detected.
	Moves   func(op *history.Op) bool
	AtLeast int // reads that a pass needs; 0: 20
}

// A Balance is the amount of money in an account, in the smallest unit of the account's currency.
type Balance struct {
	Account, Currency string
	Amount            int64
}

// Check judges every read that is OK.
func (c Bank) Check(h *history.History) history.Result {
	reads, moves := 0, 0
	var first []Balance
	changed := false
	currencies := make([]string, 0, len(c.Totals))
	for currency := range c.Totals {
		currencies = append(currencies, currency)
	}
	slices.Sort(currencies)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		if c.Moves != nil && c.Moves(op) {
			moves++
		}
		balances, ok := c.View(op)
		if !ok {
			continue
		}
		if wrong := c.wrong(balances, currencies); wrong != "" {
			return history.Refuted([]int{op.Index}, "%s read %s", name(op), wrong)
		}
		if reads == 0 {
			first = slices.Clone(balances)
		}
		changed = changed || !slices.Equal(first, balances)
		reads++
	}
	var r history.Result
	switch least := or(c.AtLeast, 20); {
	case reads < least:
		r = history.Scarce("only %s covered all accounts; the minimum is %d", plural.Count(reads, "read"), least)
	case moves > 0 && !changed:
		r = history.Doubted("%s returned the same balances despite %s, so the snapshot may be frozen", plural.Count(reads, "read"), plural.Count(moves, "acknowledged transfer"))
	default:
		r = history.Passed("%s had the right totals and no account below its limit", plural.Count(reads, "read")).
			Summarized("%s had the right totals", plural.Count(reads, "read"))
	}
	r.Evidence = map[string]any{"reads": reads, "transfers": moves}
	return r
}

// wrong describes the violation in a read, or returns "" if there is none.
func (c Bank) wrong(balances []Balance, currencies []string) string {
	sums := map[string]int64{}
	seen := map[string]bool{}
	for _, b := range balances {
		if c.Limit != nil && b.Amount < c.Limit(b.Account) {
			return fmt.Sprintf("%d in %s, below its limit of %d", b.Amount, b.Account, c.Limit(b.Account))
		}
		if _, known := c.Totals[b.Currency]; !known {
			return fmt.Sprintf("%s with the currency %q, which was never deposited", b.Account, b.Currency)
		}
		sum := sums[b.Currency]
		if b.Amount > 0 && sum > math.MaxInt64-b.Amount || b.Amount < 0 && sum < math.MinInt64-b.Amount {
			return "balances whose sum overflows 64 bits"
		}
		sums[b.Currency] = sum + b.Amount
		if seen[b.Account] && c.Accounts != nil {
			return "account " + b.Account + " twice"
		}
		seen[b.Account] = true
	}
	for _, account := range c.Accounts {
		if !seen[account] {
			return "no account " + account
		}
	}
	if c.Accounts != nil && len(seen) > len(c.Accounts) {
		for _, b := range balances {
			if !slices.Contains(c.Accounts, b.Account) {
				return "account " + b.Account + ", which was never opened"
			}
		}
	}
	for _, currency := range currencies {
		if _, held := sums[currency]; c.Partial && !held {
			continue
		}
		if got, want := sums[currency], c.Totals[currency]; got != want {
			var parts []string
			for _, b := range balances {
				if b.Currency == currency {
					parts = append(parts, fmt.Sprintf("%s=%d", b.Account, b.Amount))
				}
			}
			unit := ""
			if currency != "" && !seen[currency] { // the name of an account only identifies a group of accounts
				unit = " " + currency
			}
			return fmt.Sprintf("a total of %d%s instead of %d (%s)", got, unit, want, strings.Join(parts, " "))
		}
	}
	return ""
}
