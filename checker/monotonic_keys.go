package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/checker/txn"
)

// This file decides whether operations on several growing numbers have one order that agrees with real time.

func numbersOf(op *history.Op) []keyedNumber { return op.In.([]keyedNumber) }

// checkGrowth judges a history in which each Op.In is a list of [keyedNumber]. It sets their ranks.
func checkGrowth(h *history.History, steps int) history.Result {
	label := rankNumbers(h)
	var single history.History // has one operation for each number
	snapshots, raises := 0, false
	for _, op := range h.Ops {
		if len(numbersOf(&op)) > 1 {
			snapshots++
		}
		for _, n := range numbersOf(&op) {
			op.In = Reading{Of: n.key, Number: n.rank}
			single.Ops = append(single.Ops, op)
			raises = raises || n.raised
		}
	}
	result := Monotonic{View: viewed[Reading], Compared: snapshots < 2, label: label}.Check(&single)
	if result.Verdict == history.Fail || snapshots == 0 && !raises {
		return result
	}
	txns, repeated := asRegisters(h, label)
	if repeated != nil {
		return *repeated
	}
	report := txn.Check(txns, txn.Options{Registers: true, WFRKeys: true, Examples: 1, Steps: steps, Brief: true})
	switch report.Verdict {
	case history.Pass:
		return result
	case history.Fail:
		return describeGrowthCycle(h, report, label)
	}
	return history.Doubted("%s", report.Reason)
}

// rankNumbers sets the rank of each number, because a rank always fits in an int64. The initial value has the rank 0.
// The returned function prints the number that has a rank.
func rankNumbers(h *history.History) (label func(rank int64) string) {
	var all []*keyedNumber
	for i := range h.Ops {
		numbers := numbersOf(&h.Ops[i])
		for j := range numbers {
			if numbers[j].value != nil {
				all = append(all, &numbers[j])
			}
		}
	}
	slices.SortFunc(all, func(a, b *keyedNumber) int { return a.value.compare(*b.value) })
	for i, n := range all {
		n.rank = int64(i + 1)
		if i > 0 && n.value.compare(*all[i-1].value) == 0 {
			n.rank = all[i-1].rank
		}
	}
	return func(rank int64) string {
		if rank == 0 {
			return "null"
		}
		return all[rank-1].value.String()
	}
}

// asRegisters returns the operations as transactions on registers, with their positions as Index. The writer of each
// value also reads the next lower value, which fixes the order of versions. A value that no increment returned gets a
// further transaction as its writer, which may take effect at any time. If two increments returned the same value,
// asRegisters returns that violation.
func asRegisters(h *history.History, label func(int64) string) (txns []txn.Txn, repeated *history.Result) {
	const none = -1
	writers := map[Reading]int{}
	for i := range h.Ops {
		op := &h.Ops[i]
		t := txn.Txn{Index: i, Client: op.Client, Call: op.Call, Return: op.Return, Outcome: history.OK}
		for _, n := range numbersOf(op) {
			version := Reading{Of: n.key, Number: n.rank}
			switch writer, known := writers[version]; {
			case n.raised && known && writer != none:
				return nil, new(history.Refuted(indices(h, writer, i), "an increment was lost: %s and %s both raised %s to %s",
					name(&h.Ops[writer]), name(op), n.key, label(n.rank)))
			case n.raised:
				writers[version] = i
				continue
			case !known:
				writers[version] = none
			}
			t.Ops = append(t.Ops, txn.Op{Kind: txn.Read, Key: n.key, Value: n.rank})
		}
		txns = append(txns, t)
	}
	var previous Reading
	ascending := func(a, b Reading) int { return cmp.Or(cmp.Compare(a.Of, b.Of), cmp.Compare(a.Number, b.Number)) }
	for _, version := range slices.SortedFunc(maps.Keys(writers), ascending) {
		writer := writers[version]
		if writer == none {
			writer = len(txns)
			txns = append(txns, txn.Txn{Index: writer, Call: h.Ops[0].Call, Outcome: history.Unknown})
		}
		txns[writer].Ops = append(txns[writer].Ops,
			txn.Op{Kind: txn.Read, Key: version.Of, Value: previous.Number, Nil: previous.Of != version.Of},
			txn.Op{Kind: txn.Write, Key: version.Of, Value: version.Number})
		previous = version
	}
	return txns, nil
}

// describeGrowthCycle returns the violation for the report's shortest cycle, without the transactions that
// [asRegisters] added.
func describeGrowthCycle(h *history.History, report txn.Report, label func(int64) string) history.Result {
	var shortest []int
	reason := "the operations have no order in which the numbers only grow"
	for _, anomaly := range slices.Sorted(maps.Keys(report.Anomalies)) {
		for _, example := range report.Anomalies[anomaly] {
			steps := slices.DeleteFunc(slices.Clone(example.Cycle), func(s txn.Step) bool { return s.From >= len(h.Ops) })
			var cycle []int
			var reasons []string
			for i, step := range steps {
				cycle = append(cycle, step.From)
				reasons = append(reasons, whyBefore(&h.Ops[step.From], &h.Ops[steps[(i+1)%len(steps)].From], label))
			}
			direct := len(cycle) > 0 && !slices.Contains(reasons, "") // package txn also infers dependencies
			if direct && (shortest == nil || len(cycle) < len(shortest)) {
				shortest = cycle
				reason = "the operations form a cycle: " + abridged(strings.Join(reasons, "; "), 1000)
			}
		}
	}
	return history.Refuted(indices(h, shortest...), "%s", reason)
}

// whyBefore returns the reason why a must precede b, or "" if the two operations alone give none.
func whyBefore(a, b *history.Op, label func(int64) string) string {
	if a.Before(b) {
		return fmt.Sprintf("%s completed before %s started", name(a), name(b))
	}
	action := func(op *history.Op, n keyedNumber) string {
		if n.raised {
			return fmt.Sprintf("%s raised %s to %s", name(op), n.key, label(n.rank))
		}
		return fmt.Sprintf("%s read %s as %s", name(op), n.key, label(n.rank))
	}
	for _, first := range numbersOf(a) {
		for _, second := range numbersOf(b) {
			observes := first.rank == second.rank && first.raised && !second.raised
			if first.key == second.key && (first.rank < second.rank || observes) {
				return action(a, first) + " before " + action(b, second)
			}
		}
	}
	return ""
}
