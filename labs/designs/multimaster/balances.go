package multimaster

import (
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// A movement is the effect of a transfer on one account, if the transfer commits.
type movement struct {
	op     *history.Op
	amount int64 // negative for a withdrawal
}

// movements returns the transfers that did not abort, by account and in the order of their calls.
func movements(h *history.History) map[string][]movement {
	all := map[string][]movement{}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, s := range steps(op) {
			if s.F == mm.Transfer && op.Outcome != history.Failed {
				all[s.Key] = append(all[s.Key], movement{op, -s.Value})
				all[s.To] = append(all[s.To], movement{op, s.Value})
			}
		}
	}
	return all
}

// precedes reports whether the movement definitely took effect before op.
func (m movement) precedes(op *history.Op) bool {
	return m.op.Outcome == history.OK && m.op.Return < op.Call
}

// netChange returns the least and the most by which a balance can have changed between two operations.
func netChange(moves []movement, first, second *history.Op) (least, most int64) {
	for _, m := range moves {
		switch {
		case m.op.Call > second.Return:
			return least, most
		case m.precedes(first):
		case m.op.Call > first.Return && m.precedes(second):
			least, most = least+m.amount, most+m.amount
		default:
			least, most = least+min(m.amount, 0), most+max(m.amount, 0)
		}
	}
	return least, most
}

// lastTransfers returns the transactions of the last few movements that were called before op returned.
func lastTransfers(moves []movement, op *history.Op) (ops []*history.Op) {
	const few = 3
	for _, m := range moves {
		if m.op.Call <= op.Return {
			ops = append(ops, m.op)
		}
	}
	return ops[max(0, len(ops)-few):]
}

// transferOf returns the last transfer in a bank of which one half explains the wrong total of a read, or nil. The total
// is too high by excess. Each span is one account of the bank.
func transferOf(h *history.History, read *history.Op, excess int64, bank []mm.Span) *history.Op {
	explains := func(s mm.Op) bool {
		inBank := slices.ContainsFunc(bank, func(account mm.Span) bool { return account.From == s.Key })
		return s.F == mm.Transfer && inBank && s.Value == max(excess, -excess)
	}
	return judging.Last(h, read.Return, func(op *history.Op) bool { return slices.ContainsFunc(steps(op), explains) })
}

// lastWrite returns the last transaction that may have changed a key before op returned, or nil.
func lastWrite(h *history.History, key string, op *history.Op) *history.Op {
	changes := func(s mm.Op) bool { return s.F != mm.Read && (s.Key == key || s.To == key) }
	return judging.Last(h, op.Return, func(op *history.Op) bool { return slices.ContainsFunc(steps(op), changes) })
}

// explainedBank names the anomaly in the violations of a bank, and cites the transfer that explains each.
func explainedBank(bank checker.Bank) checker.Func {
	return func(h *history.History) history.Result {
		r := bank.Check(h)
		if r.Verdict != history.Fail {
			return r
		}
		read := &h.Ops[r.Ops[0]]
		all, _ := bank.View(read)
		excess := -bank.Totals[all[0].Currency]
		for _, b := range all {
			if bank.Limit != nil && b.Amount < bank.Limit(b.Account) {
				return judging.Against(h, r, lastWrite(h, b.Account, read)).As(anomaly.Overdraft)
			}
			excess += b.Amount
		}
		return judging.Against(h, r, transferOf(h, read, excess, spansOf(keysOf(read)))).As(anomaly.WrongTotal)
	}
}

// onCall judges the part of O10 that is about doctors. A violation cites the last write of each doctor.
func onCall(h *history.History) history.Result {
	r := checker.Invariant[ward]{View: wardView, Holds: ward.covered}.Check(h)
	if r.Verdict != history.Fail {
		return r
	}
	read := &h.Ops[r.Ops[0]]
	for _, doctor := range keysOf(read) {
		r = judging.Against(h, r, lastWrite(h, doctor, read))
	}
	return r.As(anomaly.WriteSkew)
}

// balances judges the part of O2 that is about accounts: the transfers between two reads of an account explain the change
// of its balance. A bank's total does not show a transfer that was lost, reversed or applied twice.
func balances(h *history.History) history.Result {
	type reading struct {
		op      *history.Op
		balance int64
	}
	moves, last, compared := movements(h), map[string]reading{}, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		for k, result := range results(op) {
			account := steps(op)[k].Key
			before, known := last[account]
			if steps(op)[k].F != mm.Read || kindOf(account) != accountKind || known && before.op.Return >= op.Call {
				continue
			}
			if known {
				compared++
				least, most := netChange(moves[account], before.op, op)
				if change := result.Int - before.balance; change < least || change > most {
					r := history.Refuted([]int{before.op.Index, op.Index},
						"client %s read a balance of %d in account %s at %s, and client %s read %d at %s. The transfers in between allow only a balance of %d to %d",
						before.op.Client, before.balance, account, judging.Seconds(before.op.Call),
						op.Client, result.Int, judging.Seconds(op.Call), before.balance+least, before.balance+most)
					return judging.Against(h, r, lastTransfers(moves[account], op)...).As(anomaly.WrongBalance)
				}
			}
			last[account] = reading{op, result.Int}
			moves[account] = slices.DeleteFunc(moves[account], func(m movement) bool { return m.precedes(op) })
		}
	}
	if compared == 0 {
		return history.Skipped("no account was read twice")
	}
	return history.Passed("%s of account balances matched the transfers made since the previous read",
		plural.Count(compared, "read"))
}
