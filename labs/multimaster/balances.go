package multimaster

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/multimaster"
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
					return history.Refuted([]int{before.op.Index, op.Index},
						"client %s read a balance of %d in account %s at %s, and client %s read %d at %s. The transfers in between allow only a balance of %d to %d",
						before.op.Client, before.balance, account, judging.Seconds(before.op.Call),
						op.Client, result.Int, judging.Seconds(op.Call), before.balance+least, before.balance+most)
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
		judging.Count(compared, "read"))
}
