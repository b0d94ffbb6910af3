package checker_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
)

// An oracleModel pairs a correct system with a brute-force statement of the model's rule.
type oracleModel struct {
	name   string
	system func() simSystem
	valid  func(ops []simOp) bool
}

func oracleModels() []oracleModel {
	sets, writes := simCollection("add", "read", "read"), simCollection("write", "read", "read")
	queues := simCollection("enqueue", "dequeue", "drain")
	return []oracleModel{
		{"set", sets, setRule{}.valid},
		{"jepsen-set", sets, setRule{jepsen: true}.valid},
		{"exactly-once-set", sets, setRule{once: true}.valid},
		{"set-full", sets, setRule{full: true}.valid},
		{"jepsen-set-full", sets, setRule{full: true, jepsen: true}.valid},
		{"causal-reverse", writes, validCausalReverse},
		{"total-queue", queues, queueRule{}.valid},
		{"jepsen-total-queue", queues, queueRule{duplicates: true, jepsen: true}.valid},
		{"ordered-queue", queues, queueRule{ordered: true}.valid},
		{"at-least-once-queue", queues, queueRule{duplicates: true}.valid},
		{"counter", simCounter(-2), validCounter},
		{"monotonic", simCounter(1), validMonotonic},
		{"unique-ids", simIDs, validIDs},
		{"bank", simBank, validBank},
		{"log", simLog, validLog},
	}
}

// acked returns the ok operations with one of the functions.
func acked(ops []simOp, functions ...string) []simOp {
	return slices.DeleteFunc(slices.Clone(ops), func(op simOp) bool { return !op.ok() || !slices.Contains(functions, op.f) })
}

// echoed reports whether each ok completion of f repeats its invocation.
func echoed(ops []simOp, f string) bool {
	return !slices.ContainsFunc(acked(ops, f), func(op simOp) bool { return op.in != op.out })
}

// explained reports whether some update can be the source of the value v that reader returned.
func explained(ops []simOp, v int, reader simOp, jepsen bool) bool {
	return slices.ContainsFunc(ops, func(op simOp) bool {
		return op.in == v && (jepsen || op.outcome != "fail" && !reader.before(op))
	})
}

func simCollection(put, get, final string) func() simSystem {
	return func() simSystem {
		var all []int
		return simSystem{
			final: simOp{f: final},
			request: func(r *rand.Rand, id int) (string, any) {
				if r.IntN(5) < 3 {
					return put, id
				}
				return get, nil
			},
			apply: func(op *simOp) (out any, ok bool) {
				switch {
				case op.f == put:
					all, out = append(all, op.in.(int)), op.in
				case op.f != "dequeue":
					out = slices.Clone(all)
				case len(all) > 0:
					out, all = all[0], all[1:]
				}
				return out, true
			},
		}
	}
}

type setRule struct{ full, jepsen, once bool }

func (s setRule) valid(ops []simOp) bool {
	reads := acked(ops, "read")
	for _, read := range reads {
		if all := read.values(); s.once && len(slices.Compact(slices.Sorted(slices.Values(all)))) < len(all) {
			return false
		}
	}
	last := reads[len(reads)-1]
	if !s.full {
		reads = reads[len(reads)-1:]
	}
	for _, read := range reads {
		for i, v := range read.values() {
			unexpected := !explained(ops, v, read, s.jepsen) || s.full && slices.Index(read.values(), v) < i
			if unexpected && !(s.full && s.jepsen) {
				return false
			}
		}
		for _, earlier := range append(acked(ops, "add"), reads...) {
			for _, v := range earlier.values() {
				invoked := slices.ContainsFunc(ops, func(add simOp) bool { return add.in == v && !earlier.before(add) })
				excused := s.jepsen && (slices.Contains(last.values(), v) || !invoked)
				if earlier.before(read) && !slices.Contains(read.values(), v) && !excused {
					return false
				}
			}
		}
	}
	return echoed(ops, "add")
}

func validCausalReverse(ops []simOp) bool {
	for _, read := range acked(ops, "read") {
		for _, later := range ops {
			if v, writes := later.in.(int); !writes || !slices.Contains(read.values(), v) {
				continue
			}
			if later.outcome == "fail" {
				return false
			}
			for _, first := range acked(ops, "write") {
				if first.before(later) && !slices.Contains(read.values(), first.in.(int)) {
					return false
				}
			}
		}
	}
	return echoed(ops, "write")
}

type queueRule struct{ ordered, duplicates, jepsen bool }

func (q queueRule) valid(ops []simOp) bool {
	taker := map[any]simOp{}
	for _, op := range acked(ops, "dequeue", "drain") {
		for _, v := range op.values() {
			if _, twice := taker[v]; twice && !q.duplicates || !explained(ops, v, op, q.jepsen) {
				return false
			}
			taker[v] = op
		}
	}
	spare := 0 // values that dequeues of unknown outcome may have taken
	for _, op := range ops {
		if op.f == "dequeue" && op.outcome == "info" {
			spare++
		}
	}
	for _, a := range acked(ops, "enqueue") {
		x, taken := taker[a.in]
		if !taken {
			spare--
			continue
		}
		for _, b := range ops {
			y, also := taker[b.in]
			if !also || !q.ordered || !a.before(b) {
				continue
			}
			if y.before(x) || x.call == y.call && slices.Index(x.values(), b.in.(int)) < slices.Index(x.values(), a.in.(int)) {
				return false
			}
		}
	}
	return spare >= 0 && echoed(ops, "enqueue")
}

// simCounter returns a counter whose deltas are at least least.
func simCounter(least int) func() simSystem {
	return func() simSystem {
		n := 0
		return simSystem{
			final: simOp{f: "read"},
			request: func(r *rand.Rand, _ int) (string, any) {
				if r.IntN(2) == 0 {
					return "add", least + r.IntN(6)
				}
				return "read", nil
			},
			apply: func(op *simOp) (any, bool) {
				if op.f == "read" {
					return n, true
				}
				n += op.in.(int)
				return op.in, true
			},
		}
	}
}

// validCounter enumerates the subsets of adds that each read can have seen. If some add does not repeat its delta, every
// add is also a read of the new value, or every add is a read of the previous value.
func validCounter(ops []simOp) bool {
	return counterExplains(ops, false) || counterExplains(ops, true)
}

func counterExplains(ops []simOp, returnsPrevious bool) bool {
	reads := acked(ops, "read")
	if !echoed(ops, "add") {
		reads = acked(ops, "read", "add")
	}
	for _, read := range reads {
		sums := []int{0}
		for _, add := range ops {
			if add.f != "add" || add.outcome == "fail" || read.before(add) || returnsPrevious && add.call == read.call {
				continue
			}
			without := slices.Clone(sums)
			for i := range sums {
				sums[i] += add.in.(int)
			}
			if !add.before(read) && add.call != read.call {
				sums = append(sums, without...)
			}
		}
		if n := read.out.(int); n < slices.Min(sums) || n > slices.Max(sums) {
			return false
		}
	}
	return true
}

// anyPair reports whether wrong holds for two different operations.
func anyPair(ops []simOp, wrong func(a, b simOp) bool) bool {
	return slices.ContainsFunc(ops, func(a simOp) bool {
		return slices.ContainsFunc(ops, func(b simOp) bool { return a.call != b.call && wrong(a, b) })
	})
}

// validMonotonic compares the results of adds too, unless all of them repeat their deltas.
func validMonotonic(ops []simOp) bool {
	compared := acked(ops, "read")
	if !echoed(ops, "add") {
		compared = acked(ops, "read", "add")
	}
	grows := func(returnsPrevious bool) bool {
		value := func(op simOp) int {
			if op.f == "add" && returnsPrevious {
				return op.out.(int) + op.in.(int)
			}
			return op.out.(int)
		}
		raises := func(op simOp) bool { return op.f == "add" && op.in.(int) > 0 }
		return !anyPair(compared, func(a, b simOp) bool {
			if value(a) == value(b) {
				return raises(b) && (raises(a) || a.before(b))
			}
			return a.before(b) && value(a) > value(b)
		})
	}
	return grows(false) || grows(true)
}

func simIDs() simSystem {
	n := 0
	return simSystem{
		final:   simOp{f: "generate"},
		request: func(*rand.Rand, int) (string, any) { return "generate", nil },
		apply:   func(*simOp) (any, bool) { n++; return n, true },
	}
}

func validIDs(ops []simOp) bool {
	return !anyPair(acked(ops, "generate"), func(a, b simOp) bool { return a.out == b.out })
}

// simBank returns a bank that deletes empty accounts.
func simBank() simSystem {
	balances := map[string]int{"0": 2, "1": 2}
	return simSystem{
		final: simOp{f: "read"},
		request: func(r *rand.Rand, _ int) (string, any) {
			if r.IntN(2) == 0 {
				return "transfer", map[string]int{"from": r.IntN(3), "to": r.IntN(3), "amount": 1 + r.IntN(2)}
			}
			return "read", nil
		},
		apply: func(op *simOp) (any, bool) {
			t, transfers := op.in.(map[string]int)
			if !transfers {
				return maps.Clone(balances), true
			}
			from, to := strconv.Itoa(t["from"]), strconv.Itoa(t["to"])
			if balances[from] < t["amount"] {
				return nil, false
			}
			balances[from] -= t["amount"]
			balances[to] += t["amount"]
			maps.DeleteFunc(balances, func(_ string, n int) bool { return n == 0 })
			return t, true
		},
	}
}

func validBank(ops []simOp) bool {
	for _, op := range acked(ops, "transfer") {
		for field, n := range op.out.(map[string]int) {
			if op.in.(map[string]int)[field] != n {
				return false
			}
		}
	}
	totals := map[int]bool{}
	for _, op := range acked(ops, "read") {
		total := 0
		for _, n := range op.out.(map[string]int) {
			if total += n; n < 0 {
				return false
			}
		}
		totals[total] = true
	}
	return len(totals) <= 1
}

func simLog() simSystem {
	var log [][2]int
	next := map[int]int{} // by process
	return simSystem{
		final: simOp{f: "txn", in: simSteps{polls: true}},
		request: func(r *rand.Rand, id int) (string, any) {
			return "txn", []simSteps{{message: id}, {polls: true}, {message: id, polls: true}}[r.IntN(3)]
		},
		apply: func(op *simOp) (any, bool) {
			s := op.in.(simSteps)
			s.complete, s.offset = true, len(log)
			if s.polls {
				s.records, next[op.process] = slices.Clone(log[next[op.process]:]), len(log)
			}
			if s.message != 0 {
				log = append(log, [2]int{s.offset, s.message})
			}
			return s, true
		},
	}
}

func validLog(ops []simOp) bool {
	var known, polled [][2]int
	consumed := map[int][][2]int{} // by process
	for _, op := range acked(ops, "txn") {
		s := op.out.(simSteps)
		if s.message != op.in.(simSteps).message {
			return false
		}
		if s.message != 0 {
			known = append(known, [2]int{s.offset, s.message})
		}
		known, polled = append(known, s.records...), append(polled, s.records...)
		consumed[op.process] = append(consumed[op.process], s.records...)
	}
	for _, a := range known {
		conflicts := slices.ContainsFunc(known, func(b [2]int) bool { return (a[0] == b[0]) != (a[1] == b[1]) })
		lost := !slices.Contains(polled, a) && slices.ContainsFunc(polled, func(b [2]int) bool { return b[0] > a[0] })
		if conflicts || lost {
			return false
		}
		for _, records := range consumed {
			for i := 1; i < len(records); i++ {
				if from, to := records[i-1][0], records[i][0]; to <= from || from < a[0] && a[0] < to {
					return false
				}
			}
		}
	}
	offset := func(op simOp) int { // -1 if unknown
		if i := slices.IndexFunc(known, func(r [2]int) bool { return r[1] == op.in.(simSteps).message }); i >= 0 {
			return known[i][0]
		}
		return -1
	}
	reordered := anyPair(ops, func(a, b simOp) bool { return a.before(b) && offset(b) >= 0 && offset(a) > offset(b) })
	return !reordered && commitOrderExists(ops)
}

// commitOrderExists reports whether the transactions can commit in an order that respects real time and in which each
// polled message is already committed.
func commitOrderExists(ops []simOp) bool {
	left := slices.DeleteFunc(slices.Clone(ops), func(op simOp) bool { return op.outcome == "fail" })
	committed := map[int]bool{}
	for len(left) > 0 {
		i := slices.IndexFunc(left, func(op simOp) bool {
			return !slices.ContainsFunc(left, func(other simOp) bool { return other.before(op) }) &&
				!slices.ContainsFunc(op.out.(simSteps).records, func(r [2]int) bool { return !committed[r[1]] })
		})
		if i < 0 {
			return false
		}
		committed[left[i].in.(simSteps).message] = true
		left = slices.Delete(left, i, i+1)
	}
	return true
}
