package checker_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestMonotonicChecksKeysAndIncrements(t *testing.T) {
	const pass, fail = history.Pass, history.Fail
	concurrent := func(second string) string {
		return "0 invoke inc 2; 1 invoke inc 3; 2 invoke read {2 nil 3 nil}; 3 invoke read {2 nil 3 nil}; " +
			"2 ok read {2 0 3 1}; 3 ok read " + second + "; 0 ok inc {2 1}; 1 ok inc {3 1}"
	}
	var cases []wholeCase
	for _, c := range []struct {
		name, lines string
		want        history.Verdict
		reason      string
	}{
		{"fork", concurrent("{2 1 3 0}"), fail, "read key 2 as 0 before"},
		{"no fork", concurrent("{2 1 3 1}"), pass, ""},
		{"stale", "1 read nil -> {4 6}; 0 inc 4 -> {4 7}; 1 read nil -> {4 6}", fail, "key 4 decreased"},
		{"stale without keys", "1 read nil -> 6; 0 inc nil -> 7; 1 read nil -> 6", fail, "the number decreased"},
		{"stale independent key", "0 inc [4 nil] -> [4 7]; 1 read [4 nil] -> [4 6]", fail, "decreased"},
		{"result without its key", "0 inc 4 -> 7; 1 read nil -> {4 6}", fail, "key 4 decreased"},
		{"lost update", "0 inc 4 -> {4 7}; 1 inc 4 -> {4 7}", fail, "both raised key 4 to 7"},
		{"read from the future", "1 read nil -> 7; 0 inc nil -> 7", fail, "completed before"},
		{"unknown", "0 invoke inc 4; 0 info inc {4 9}; 1 read nil -> {4 6}; 1 inc 4 -> {4 8}", pass, ""},
		{"failed", "0 invoke inc 4; 0 fail inc {4 7}; 1 read nil -> {4 6}; 1 inc 4 -> {4 7}", pass, ""},
		{"update in place", "1 read nil -> {4 -1}; 0 inc 4 -> {}; 1 read nil -> {4 0}", pass, ""},
		{"repeated argument", "1 read nil -> 5; 0 inc 1; 0 inc 1; 1 read nil -> 7", pass, ""},
		{"fetch-and-add", "1 read nil -> 5; 0 add 2 -> 5; 0 add 0 -> 7; 1 read nil -> 7", pass, ""},
		{"stale after add", "0 add 2 -> 5; 1 read nil -> 4", fail, "decreased"},
	} {
		lines := strings.Split(c.lines, "; ")
		cases = append(cases, wholeCase{name: c.name, models: "monotonic", lines: lines, want: c.want, reason: c.reason})
	}
	vanished := []string{"0 inc 4 -> {4 0}", "1 read nil -> {4 nil}"}
	runWhole(t, append(cases,
		wholeCase{name: "null", models: "monotonic", lines: vanished, nullRead: "initial", want: fail},
		wholeCase{name: "not a number", models: "monotonic", lines: []string{"0 read nil -> {4 :x}"}, refusedAt: 2}))
}

// A growthOp is an operation on three numbers. A value of 0 means that it did not return the number.
type growthOp struct {
	start, end int
	raises     bool
	values     [3]int
}

// canGrow tries every order of the operations that agrees with real time.
func canGrow(ops []growthOp, state [3]int) bool {
	for i, op := range ops {
		next := state
		legal := !slices.ContainsFunc(ops, func(other growthOp) bool { return other.end < op.start })
		for key, v := range op.values {
			if v > 0 {
				legal = legal && (v > state[key] || v == state[key] && !op.raises)
				next[key] = v
			}
		}
		if legal && canGrow(slices.Delete(slices.Clone(ops), i, i+1), next) {
			return true
		}
	}
	return len(ops) == 0
}

func TestMonotonicAgreesWithExhaustiveSearch(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		ops := make([]growthOp, 2+r.IntN(5))
		times, lines := r.Perm(2*len(ops)), make([]string, 2*len(ops))
		for i := range ops {
			op := growthOp{start: min(times[2*i], times[2*i+1]), end: max(times[2*i], times[2*i+1]), raises: r.IntN(3) == 0}
			f, result := map[bool]string{false: "read", true: "inc"}[op.raises], ""
			for _, key := range r.Perm(3)[:r.IntN(4)] {
				op.values[key] = 1 + op.start/3 + r.IntN(3)
				result += fmt.Sprintf(" %d %d", key, op.values[key])
			}
			ops[i] = op
			lines[op.start] = fmt.Sprintf("%d invoke %s nil", i, f)
			lines[op.end] = fmt.Sprintf("%d ok %s {%s}", i, f, result)
		}
		j, err := judge(t, "monotonic", script(lines...), checker.Question{})
		failed := j.Verdict == history.Fail
		if err != nil || failed == canGrow(ops, [3]int{}) || failed && len(j.Ops) < 2 {
			t.Fatalf("%s: %s (%v)\n%s", j.Verdict, j.Reason, err, strings.Join(lines, "\n"))
		}
	}
}
