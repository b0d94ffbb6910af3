package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

type transfer struct {
	Source int64 `json:"from"`
	Target int64 `json:"to"`
	Amount int64 `json:"amount"`
}

// balances is the reply to a read of all accounts.
type balances struct {
	Values map[int64]int64 `json:"value"` // by account
}

const maxTransfer = 10

func bank() definition {
	return definition{
		name:    "bank",
		aliases: []string{"transfers"},
		about:   "Transfers between accounts keep the total balance constant.",
		functions: []Function{
			{Name: "transfer", Params: []Param{{"source", Integer}, {"target", Integer}, {"amount", Integer}}, Writing: true,
				About: "Move the amount in one transaction, or return false if the source has too little."},
			{Name: "read", About: "Return all balances from one snapshot, as a map from account to balance."},
		},
		bodies: []any{transfer{}, read{}, balances{}},
		options: []option{
			{"accounts", number, 5, 2, 1000}, {"balance", number, 100, 0, 1_000_000_000}, {"overdraft", boolean, 0, 0, 1},
			settleOption(),
		},
		varies: variation{mix: true, idleWriters: true, boundaries: always},
		call: func(body any) (string, []any) {
			if in, ok := body.(transfer); ok {
				return "transfer", []any{in.Source, in.Target, in.Amount}
			}
			return "read", nil
		},
		reply:        bankReply,
		probe:        func(s settings) any { return read{Accounts: s.values["accounts"]} },
		refusalFails: true,
		class:        readOrWrite,
		generator:    bankGenerator,
		guarantees:   bankGuarantees,
		ledger:       bankLedger,
	}
}

func bankReply(body any, raw json.RawMessage) (any, error) {
	v := decode(raw)
	if in, ok := body.(read); ok {
		return parseBalances(v, in.Accounts)
	}
	moved, ok := truth(v)
	if !ok && v != nil {
		return nil, errors.New("it must return true or nothing if it moved the amount, and false if it did not")
	}
	return verdictOf(moved || v == nil), nil
}

// parseBalances accepts a map, a list of [account, balance] rows, and a list of all balances in the order of the
// accounts.
func parseBalances(v any, accounts int64) (balances, error) {
	var rows [][2]any
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for _, account := range slices.Sorted(maps.Keys(v)) {
			rows = append(rows, [2]any{account, v[account]})
		}
	case []any:
		for i, item := range v {
			if row, ok := item.([]any); ok && len(row) == 2 {
				rows = append(rows, [2]any(row))
			} else if int64(len(v)) == accounts {
				rows = append(rows, [2]any{fmt.Sprint(i), item})
			} else {
				return balances{}, fmt.Errorf("a list must have [account, balance] rows, or all %d balances", accounts)
			}
		}
	default:
		return balances{}, errors.New("it must return a map from account to balance")
	}
	b := balances{map[int64]int64{}}
	for _, row := range rows {
		account, ok := integer(row[0])
		if !ok || account < 0 || account >= accounts {
			return b, fmt.Errorf("the accounts are 0 to %d, which excludes %s; change setup or the option accounts",
				accounts-1, abbreviate(encode(row[0])))
		}
		balance, ok := optionalInteger(row[1])
		if !ok {
			return b, fmt.Errorf("the balance of account %d must be an integer", account)
		}
		if balance != nil {
			b.Values[account] += *balance // if the system returns a row twice, the total shows it
		}
	}
	return b, nil
}

// untouched reports whether every account that the read returned has the initial balance.
func (b balances) untouched(s settings) bool {
	for _, balance := range b.Values {
		if balance != s.values["balance"] {
			return false
		}
	}
	return true
}

func (b balances) complete(s settings) bool { return int64(len(b.Values)) == s.values["accounts"] }

// showsSetup reports whether an operation read all accounts with their initial balances.
func showsSetup(s settings, op *history.Op) bool {
	b, ok := op.Out.(balances)
	return ok && b.complete(s) && b.untouched(s)
}

// bankGenerator returns the request generator of the bank workload. It sends no transfer until a read has confirmed the
// initial balances.
func bankGenerator(s settings) generator {
	accounts, ready := s.values["accounts"], false
	var seen balances // those of the last complete read, with the transfers that were acknowledged since
	return generator{
		readShare: s.profile.cautiousShare(0.5),
		done: func(_ *labs.Client, op *history.Op) {
			ready = ready || showsSetup(s, op)
			if b, ok := op.Out.(balances); ok && b.complete(s) {
				seen.Values = maps.Clone(b.Values)
			} else if in, ok := op.In.(transfer); ok && served(op) {
				seen.Values[in.Source] -= in.Amount
				seen.Values[in.Target] += in.Amount
			}
		},
		next: func(c *labs.Client, of class) any {
			switch {
			case of == reads:
				return read{Accounts: accounts}
			case !ready:
				return nil
			case s.profile.boundary():
				return seen.boundaryTransfer(s.profile)
			}
			source := c.Rand.Int64N(accounts)
			return transfer{source, (source + 1 + c.Rand.Int64N(accounts-1)) % accounts, 1 + c.Rand.Int64N(maxTransfer)}
		},
	}
}

// boundaryTransfer returns a transfer from the poorest account. It moves the whole balance or one unit more, once
// earlier transfers have reduced that balance to maxTransfer. A larger amount with an unknown outcome would hide lost
// transfers.
func (b balances) boundaryTransfer(p *profile) transfer {
	accounts, source := int64(len(b.Values)), int64(0)
	for account := range accounts {
		if b.Values[account] < b.Values[source] {
			source = account
		}
	}
	target := (source + 1 + p.rand.Int64N(accounts-1)) % accounts
	amount := min(max(b.Values[source]+p.rand.Int64N(2), 1), maxTransfer)
	switch kind := p.rand.IntN(6); {
	case p.consent && kind == 0:
		amount = 0
	case p.consent && kind == 1:
		target = source
	}
	return transfer{source, target, amount}
}

// readsBeforeSetup returns the indices of the reads that may lack accounts because a replica had not received all of
// the setup. Such a read shows no transfer. It started in the warm-up, or before its node first returned all accounts.
// waiting lists the nodes that answered reads and never returned all accounts.
func readsBeforeSetup(s settings, h *history.History) (early map[int]bool, waiting []string) {
	first := map[string]*history.Op{} // by node, the complete read that returned first
	for i := range h.Ops {
		op := &h.Ops[i]
		b, ok := op.Out.(balances)
		if ok && b.complete(s) && (first[op.Node] == nil || op.Return < first[op.Node].Return) {
			first[op.Node] = op
		}
	}
	early = map[int]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if b, ok := op.Out.(balances); !ok || b.complete(s) || !b.untouched(s) {
			continue
		}
		complete := first[op.Node]
		if complete == nil && !slices.Contains(waiting, op.Node) {
			waiting = append(waiting, op.Node)
		}
		if complete == nil || op.Phase == history.WarmUp || !complete.Before(op) {
			early[op.Index] = true
		}
	}
	slices.Sort(waiting)
	return early, waiting
}

func bankGuarantees(s settings) []labs.Guarantee {
	accounts, initial := s.values["accounts"], s.values["balance"]
	c := checker.Bank{
		Totals: map[string]int64{"": accounts * initial}, AtLeast: minimumSamples,
		Moves: func(op *history.Op) bool { return readOrWrite(op.In) == writes && served(op) },
		View: func(op *history.Op) (all []checker.Balance, ok bool) {
			b, ok := op.Out.(balances)
			if !ok {
				return nil, false
			}
			for account := range accounts {
				if balance, ok := b.Values[account]; ok {
					all = append(all, checker.Balance{Account: fmt.Sprint("#", account), Amount: balance})
				}
			}
			return all, true
		},
	}
	for account := range accounts {
		c.Accounts = append(c.Accounts, fmt.Sprint("#", account))
	}
	statement := fmt.Sprintf("In every read, the balances add up to %d.", accounts*initial)
	if s.values["overdraft"] == 0 {
		c.Limit = func(string) int64 { return 0 }
		statement += " No balance is negative."
	}
	check := func(h *history.History) history.Result {
		if !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return showsSetup(s, &op) }) {
			return history.Doubted("no read returned the initial state; the client's setup must create the accounts "+
				"0 to %d with a balance of %d each (options accounts and balance)", accounts-1, initial)
		}
		early, waiting := readsBeforeSetup(s, h)
		c, view := c, c.View
		c.View = func(op *history.Op) ([]checker.Balance, bool) {
			if early[op.Index] {
				return nil, false
			}
			return view(op)
		}
		r := c.Check(h)
		switch {
		case r.Verdict != history.Pass:
		case len(waiting) > 0:
			return history.Doubted("no read of %s returned all accounts; the client's setup must create them "+
				"on every node, or x-lab.nodes must list only the nodes that have them", judging.List(waiting))
		case len(early) > 0:
			r.Reason += fmt.Sprintf("; %s preceded the setup of a replica", plural.Count(len(early), "incomplete read"))
		}
		return r
	}
	return []labs.Guarantee{guarantee("C1", "constant-total", statement, checker.Func(check))}
}

// fewUnknownTransfers is the number of transfers with an unknown outcome, per account, that may remain unsettled.
// They widen the range of a balance by about 9 times maxTransfer.
const fewUnknownTransfers = 8

// bankLedger returns a [ledger] that checks each final balance against a range. The range counts every acknowledged
// transfer, and allows each transfer of unknown outcome to be applied or not.
func bankLedger(s settings, ops []history.Op) ledger {
	accounts := s.values["accounts"]
	l := ledger{objects: 1, requests: []any{read{Accounts: accounts}},
		bound: "balances do not identify transfers; a transfer that was applied twice has the same effect as a lost one"}
	least := slices.Repeat([]int64{s.values["balance"]}, int(accounts))
	most := slices.Clone(least)
	l.summed = &summed{
		noun: "transfer", initial: slices.Clone(least), few: fewUnknownTransfers * int(accounts),
		replicas: s.replicas(),
		effect: func(in any) []term {
			if in, ok := in.(transfer); ok && in.Amount != 0 && in.Source != in.Target {
				return []term{{in.Source, -in.Amount}, {in.Target, in.Amount}}
			}
			return nil
		},
		state: func(out any) (all []int64) {
			if b, ok := out.(balances); ok && b.complete(s) {
				for account := range accounts {
					all = append(all, b.Values[account])
				}
			}
			return all
		},
	}
	for i := range ops {
		op := &ops[i]
		in, ok := op.In.(transfer)
		if ok && (served(op) || op.Outcome == history.Unknown) {
			least[in.Source] -= in.Amount
			most[in.Target] += in.Amount
		}
		if ok && served(op) {
			most[in.Source] -= in.Amount
			least[in.Target] += in.Amount
			l.acknowledged++
		}
	}
	compare := sinceHeal(ops, readOrWrite)
	l.inspect = func(op *history.Op) []finding {
		f := compare(op)
		for account := range accounts {
			lacks, holds := 1, "no balance"
			if balance, ok := op.Out.(balances).Values[account]; ok {
				off := max(least[account]-balance, balance-most[account], 0)
				lacks, holds = int(min((off+maxTransfer-1)/maxTransfer, int64(l.acknowledged))), decimal(balance)
			}
			if lacks <= f.lacks {
				continue
			}
			want := decimal(least[account])
			if most[account] > least[account] {
				want += " to " + decimal(most[account])
			}
			f.lacks = lacks
			f.detail = fmt.Sprintf("the final read has %s for account %d, but the transfers add up to %s",
				holds, account, want)
		}
		return []finding{f}
	}
	return l
}
