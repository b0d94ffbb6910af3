package storestages

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
)

// This file judges expect steps. Their replies have no list, so the rest of the history must show the length that a step
// saw. S5 compares the expected length with the possible ones. If several are possible, S1 checks that the expected one
// fits into a serial order.

// A list holds the steps of a merged history on one key.
type list struct {
	appends []*history.Op // once for each append step of a transaction that has not failed
	reads   []listRead
	longest []int64 // the longest result of a read
}

// A listRead is a read step of an acknowledged transaction.
type listRead struct {
	op     *history.Op
	step   int
	length int // without the transaction's own appends
}

// lists has the list of each key of a merged history.
type lists map[string]*list

// listsOf indexes a result of [merged].
func listsOf(h *history.History) lists {
	all := lists{}
	for i := range h.Ops {
		op := &h.Ops[i]
		steps := op.In.(Txn).Ops
		for j, step := range steps {
			if all[step.Key] == nil {
				all[step.Key] = &list{}
			}
			switch l := all[step.Key]; {
			case step.F == stepAppend && op.Outcome != history.Failed:
				l.appends = append(l.appends, op)
			case step.F == stepRead && op.Outcome == history.OK:
				values := op.Out.(TxnOK).Results[j].List
				l.reads = append(l.reads, listRead{op, j, len(values) - appendsTo(step.Key, steps[:j])})
				if len(values) > len(l.longest) {
					l.longest = values
				}
			}
		}
	}
	return all
}

// committed reports whether a transaction was acknowledged, or has an unknown outcome and an append that was read.
func (all lists) committed(op *history.Op) bool {
	wasRead := func(step Op) bool { return step.F == stepAppend && slices.Contains(all[step.Key].longest, step.Value) }
	return op.Outcome == history.OK || op.Outcome == history.Unknown && slices.ContainsFunc(op.In.(Txn).Ops, wasRead)
}

// lengths returns the least and the greatest length that step i of op can have seen, with the earlier appends of op. The
// transaction must have committed or aborted.
func (all lists) lengths(op *history.Op, i int) (least, most int) {
	steps := op.In.(Txn).Ops
	l, own := all[steps[i].Key], appendsTo(steps[i].Key, steps[:i])
	if n, known := l.exactLength(op, i); known {
		return n + own, n + own
	}
	later := func(other *history.Op) bool { return op.Outcome != history.Unknown && other.Call > op.Return }
	for _, other := range l.appends {
		if other != op && !later(other) {
			most++
		}
		if other.Before(op) {
			least++
		}
	}
	for _, read := range l.reads {
		if read.op.Before(op) {
			least = max(least, read.length)
		} else if later(read.op) {
			most = min(most, read.length)
		}
	}
	return least + own, most + own
}

// exactLength returns the length of the list before op, if a read of op or the position of an append of op shows it. It
// prefers the last read before step i.
func (l *list) exactLength(op *history.Op, i int) (n int, known bool) {
	for _, read := range l.reads {
		if read.op == op && (!known || read.step < i) {
			n, known = read.length, true
		}
	}
	steps := op.In.(Txn).Ops
	first := slices.IndexFunc(steps, func(step Op) bool { return step.F == stepAppend && step.Key == steps[i].Key })
	if known || first < 0 || op.Outcome == history.Failed {
		return n, known
	}
	n = slices.Index(l.longest, steps[first].Value)
	return n, n >= 0
}

// impliedReads returns the lists that the expect steps of a committed transaction saw, as reads at its start. It omits a
// step with only one possible length, which adds no dependency, and a step with an impossible length, which S5 reports.
func (all lists) impliedReads(op *history.Op) (reads []txn.Op) {
	steps := op.In.(Txn).Ops
	for i, step := range steps {
		if step.F != stepExpect || !all.committed(op) {
			continue
		}
		least, most := all.lengths(op, i)
		if least == most || step.Length < least || step.Length > most {
			continue
		}
		if longest, n := all[step.Key].longest, step.Length-appendsTo(step.Key, steps[:i]); n <= len(longest) {
			reads = append(reads, txn.Op{Kind: txn.Read, Key: step.Key, List: longest[:n]})
		}
	}
	return reads
}

// checkExpectations compares the outcome of each transaction with its expect steps.
func checkExpectations(h *history.History) history.Result {
	h = merged(h)
	all, held, aborted := listsOf(h), 0, 0
	for i := range h.Ops {
		switch op := &h.Ops[i]; {
		case all.committed(op):
			for j, step := range op.In.(Txn).Ops {
				if step.F != stepExpect {
					continue
				}
				held++
				if had := all.otherLength(op, j); had != "" {
					return history.Refuted([]int{op.Index},
						"operation %d committed, although it expected %s in %s and the list had %s",
						op.Index, plural.Count(step.Length, "element"), step.Key, had)
				}
			}
		case isAnswer(op):
			aborted++
			if why := all.mustCommit(op); why != "" {
				return history.Refuted([]int{op.Index}, "operation %d was answered with txn_aborted, but %s", op.Index, why)
			}
		}
	}
	r := history.Passed("%s held in committed transactions, and a failed expect step can explain %s",
		plural.Count(held, "expect step"), plural.Count(aborted, "abort"))
	return judging.Enough(r, held+aborted, 10, "transactions with an expect step were answered")
}

// otherLength describes the length that the expect step i of op saw, or returns "" if the step may have held. Bounds
// that contradict each other show a stale read or a lost append, which S1 reports.
func (all lists) otherLength(op *history.Op, i int) string {
	least, most := all.lengths(op, i)
	switch expected := op.In.(Txn).Ops[i].Length; {
	case least > most, least <= expected && expected <= most:
		return ""
	case least == most:
		return fmt.Sprint(least)
	case expected < least:
		return fmt.Sprint("at least ", least)
	}
	return fmt.Sprint("at most ", most)
}

// mustCommit returns why none of the expect steps of op can have failed, or "" if one may have failed.
func (all lists) mustCommit(op *history.Op) string {
	why := "it has no expect step"
	for i, step := range op.In.(Txn).Ops {
		if step.F != stepExpect {
			continue
		}
		if least, most := all.lengths(op, i); least != step.Length || most != step.Length {
			return ""
		}
		why = fmt.Sprintf("the committed appends and the transaction's own appends "+
			"gave %s exactly the %s that it expected", step.Key, plural.Count(step.Length, "element"))
	}
	return why
}
