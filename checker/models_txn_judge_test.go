package checker_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/rotation"
)

// txnEvents expands lines such as "0 invoke txn [[:r :x nil]]" to EDN. The type "done" stands for an invocation and an
// ok completion with the same value.
func txnEvents(lines ...string) string {
	var b strings.Builder
	for _, line := range lines {
		field := strings.SplitN(line, " ", 4)
		types := []string{field[1]}
		if field[1] == "done" {
			types = []string{"invoke", "ok"}
		}
		for _, kind := range types {
			fmt.Fprintf(&b, "{:process %s :type :%s :f :%s :value %s :time %d}\n", field[0], kind, field[2], field[3], b.Len())
		}
	}
	return b.String()
}

func TestTransactionModelsSkipNothingSilently(t *testing.T) {
	const (
		writeX, writeY = "0 done txn [[:w :x 1]]", "1 done txn [[:w :y 1]]"
		readX          = "2 done txn [[:r :x 1]]"
		onlyX, onlyY   = "2 done read [[:r :x 1] [:r :y nil]]", "3 done read [[:r :y 1] [:r :x nil]]"
		both           = "3 done read [[:r :x 1] [:r :y 1]]"
		appendX, listX = "0 done txn [[:append :x 1]]", "1 done txn [[:r :x [1]]]"
	)
	anomaly := func(name string) checker.Question {
		return checker.Question{Txn: txn.Options{Anomalies: []string{name}}}
	}
	model := func(name string) checker.Question { return checker.Question{Txn: txn.Options{Models: []string{name}}} }
	var plain checker.Question
	for _, c := range []struct {
		name, model string
		q           checker.Question
		lines       []string
		want        history.Verdict
		says        string // in the assumptions of a pass, or else in the reason; "": a pass without assumptions
	}{
		{"a complete history", "rw-register", plain, []string{writeX, onlyX}, history.Pass, ""},
		{"a fork without writes", "long-fork", plain, []string{onlyX, onlyY}, history.Fail, "long-fork"},
		{"a fork with one write", "long-fork", plain, []string{writeX, onlyX, onlyY}, history.Fail, "long-fork"},
		{"a fork over a failed write", "long-fork", plain,
			[]string{writeX, "1 invoke txn [[:w :y 1]]", "1 fail txn [[:w :y 1]]", onlyX, onlyY}, history.Fail, "long-fork"},
		{"a fork over one writer", "long-fork", plain,
			[]string{"0 done txn [[:w :x 1] [:w :y 1]]", onlyX, onlyY}, history.Fail, "long-fork"},
		{"a fork of lists", "list-append", anomaly("long-fork"), []string{appendX, "0 done txn [[:append :x 2]]",
			"1 done txn [[:append :y 1]]", "2 done txn [[:r :x [1 2]] [:r :y []]]", "3 done txn [[:r :x []] [:r :y [1]]]"},
			history.Fail, "long-fork"},
		{"reads alone that agree", "long-fork", plain, []string{onlyX, both}, history.Pass, "omits its writes"},
		{"two unwritten values", "long-fork", plain, []string{onlyX, "3 done read [[:r :x 2]]"}, history.Undetermined, "x=1"},
		{"a value that differs from the write", "long-fork", plain,
			[]string{writeX, "2 done read [[:r :x 7]]"}, history.Undetermined, "x=7"},
		{"a key that is written twice", "long-fork", plain, []string{writeX, "0 done txn [[:w :x 2] [:w :y 1]]",
			"2 done read [[:r :x 2] [:r :y nil]]"}, history.Undetermined, "write each key once"},
		{"an unwritten element", "list-append", anomaly("G2"),
			[]string{appendX, "1 done txn [[:r :x [1 9]]]"}, history.Undetermined, "G2 is unknown"},
		{"an unwritten value under a session model", "rw-register", model("monotonic-reads"),
			[]string{writeX, "2 done txn [[:r :x 7]]"}, history.Undetermined, "garbage-read"},
		{"an anomaly that was not requested", "list-append", anomaly("G0"),
			[]string{"0 invoke txn [[:append :x 1]]", "0 fail txn [[:append :x 1]]", listX}, history.Pass, "also shows G1a"},
		{"an initial value", "rw-register", plain, []string{"2 done txn [[:r :x 0]]", writeX, readX}, history.Pass, "x=0"},
		{"a lost update of an initial value", "rw-register", model("snapshot-isolation"), []string{
			"0 invoke txn [[:r :x nil] [:w :x 1]]", "1 done txn [[:r :x 0] [:w :x 2]]", "0 ok txn [[:r :x 0] [:w :x 1]]"},
			history.Fail, "both read x=0"},
		{"a retried write", "rw-register", plain,
			[]string{"0 invoke txn [[:w :x 1]]", "0 fail txn [[:w :x 1]]", writeX, readX}, history.Pass, "failed transaction"},
		{"a duplicate write", "rw-register", plain, []string{writeX, writeX, readX}, history.Undetermined, "twice"},
		{"a null list", "list-append", plain, []string{"1 done txn [[:r :x nil]]", appendX, listX}, history.Pass, "empty list"},
		{"a null list after an append", "list-append", plain, []string{appendX, "1 done txn [[:r :x nil]]"}, history.Fail, "x=[]"},
		{"unobserved reads", "list-append", checker.Question{NullRead: "unobserved"},
			[]string{appendX, listX, "1 done txn [[:r :x nil]]"}, history.Pass, "observed nothing"},
		{"only null reads", "rw-register", model("serializable"),
			[]string{writeX, "2 done txn [[:r :x nil]]"}, history.Undetermined, "no reply shows"},
		{"a read without a result", "rw-register", plain, []string{writeX, readX, "2 done txn [[:r :y]]"}, history.Pass, "without a result"},
		{"a completion without a value", "rw-register", plain,
			[]string{"0 invoke txn [[:w :x 1]]", "0 ok txn nil", readX}, history.Pass, "without a value"},
		{"a completion of false", "rw-register", plain,
			[]string{"0 invoke txn [[:w :x 1]]", "0 ok txn false", readX}, history.Fail, "the reply was false"},
		{"an info completion that differs", "rw-register", plain,
			[]string{"0 invoke txn [[:w :x 1]]", "0 info txn [[:w :x 2]]", readX}, history.Pass, "differs"},
		{"writes that only an info completion lists", "list-append", plain,
			[]string{"0 invoke txn nil", "0 info txn [[:append :x 1]]", listX}, history.Pass, ""},
		{"a placeholder in an unknown transaction", "rw-register", plain, []string{writeY,
			"0 invoke txn [[:r :y 0] [:w :x 1]]", "0 info txn [[:r :y 0] [:w :x 1]]", readX}, history.Pass, ""},
		{"another function", "rw-register", plain, []string{"0 done init [[:w :x 1]]", readX}, history.Pass, "whatever its function"},
		{"composite keys", "rw-register", plain, []string{"0 done txn [[:w [:t 1] 1] [:w [:t 2] 2]]",
			"1 done txn [[:r [:t 1] 1] [:r [:t 2] nil]]"}, history.Fail, "[t 2]"},
		{"a number and a string are two keys", "rw-register", plain,
			[]string{"0 done txn [[:w 1 5]]", `1 done txn [[:r 1 5] [:r "1" nil]]`}, history.Pass, ""},
		{"an option on keys", "rw-register", checker.Question{Txn: txn.Options{LinearizableKeys: true}},
			[]string{writeX, readX}, history.Pass, "linearizable"},
		{"an exhausted budget", "rw-register", checker.Question{Steps: 1, Txn: model("snapshot-isolation").Txn}, []string{
			"0 done txn [[:w :x 1] [:w :y 1]]", "1 done txn [[:r :x 1] [:w :y 2]]", "2 done txn [[:r :y 1] [:w :x 2]]"},
			history.Undetermined, "snapshot-isolation is unknown: the search for an order of the writes to each key " +
				"exceeded its budget of 1 step; raise --budget"},
	} {
		j, err := judge(t, c.model, txnEvents(c.lines...), c.q)
		said := j.Reason
		if j.Verdict == history.Pass {
			said = strings.Join(j.Assumptions, "\n")
		}
		if err != nil || j.Verdict != c.want || !strings.Contains(said, c.says) || c.says == "" && said != "" {
			t.Errorf("%s: %s, %v: %s %q", c.name, j.Verdict, err, j.Reason, j.Assumptions)
		}
	}
}

func TestAnOperationThatIsNotATransactionIsRefusedWithItsLine(t *testing.T) {
	for _, value := range []string{"txn nil", "compact nil", "txn 5", "txn [[:cas :x [1 2]]]", "txn [[:w :x]]", "txn [[:r :x 1 2]]"} {
		_, err := judge(t, "rw-register", txnEvents("0 done txn [[:w :x 1]]", "1 done "+value), checker.Question{})
		if refusal, ok := errors.AsType[*history.SyntaxError](err); !ok || refusal.Line != 4 {
			t.Errorf("%s: %v, want a refusal of line 4", value, err)
		}
	}
}

// A microOp is a write or an append of values[0], or a read. A register reads as a list of at most one value.
type microOp struct {
	f      string
	key    int
	values []int
}

// A recordedTxn is a transaction as its invocation and its completion state it.
type recordedTxn struct {
	f               string // of the completion
	asked, answered []microOp
}

// execute applies micro-operations to a state and returns them with the results of their reads.
func execute(state map[int][]int, ops []microOp) []microOp {
	ops = slices.Clone(ops)
	for i, op := range ops {
		switch op.f {
		case "r":
			ops[i].values = slices.Clone(state[op.key])
		case "w":
			state[op.key] = op.values
		default:
			state[op.key] = slices.Concat(state[op.key], op.values)
		}
	}
	return ops
}

// serialHistory returns a valid history for a model.
func serialHistory(r *rand.Rand, model string) []recordedTxn {
	write, state := "w", map[int][]int{}
	if model == "list-append" {
		write = "append"
	}
	txns := make([]recordedTxn, 6)
	for i := range txns {
		var ops []microOp
		key := r.IntN(3)
		switch {
		case model != "long-fork":
			for j := range 1 + r.IntN(3) {
				op := microOp{f: "r", key: r.IntN(2)}
				if r.IntN(2) == 0 {
					op.f, op.values = write, []int{3*i + j + 1}
				}
				ops = append(ops, op)
			}
		case state[key] == nil && r.IntN(3) > 0:
			ops = []microOp{{"w", key, []int{1}}}
		default:
			ops = []microOp{{f: "r", key: 0}, {f: "r", key: 1}, {f: "r", key: 2}}
		}
		txns[i] = recordedTxn{"txn", ops, execute(state, ops)}
	}
	return txns
}

func corruptTxn(r *rand.Rand, x *recordedTxn) {
	i := r.IntN(len(x.answered))
	op := &x.answered[i]
	op.values = slices.Clone(op.values)
	switch kind := r.IntN(8); {
	case kind == 0:
		x.f = "read"
	case kind == 1:
		op.f = map[string]string{"r": "w", "w": "r", "append": "r"}[op.f]
	case kind == 2:
		x.answered = slices.Delete(x.answered, i, i+1)
	case len(op.values) == 0:
		op.values = []int{[]int{1, 1 + r.IntN(18)}[r.IntN(2)]}
	case kind < 6:
		at := r.IntN(len(op.values))
		op.values = slices.Delete(op.values, at, at+1)
	default:
		op.values[r.IntN(len(op.values))] = 1 + r.IntN(18)
	}
}

// concurrentText writes a history in which all transactions overlap, so that every order of them is allowed.
func concurrentText(txns []recordedTxn, lists bool) string {
	value := func(ops []microOp, results bool) string {
		var b strings.Builder
		for _, op := range ops {
			v := "nil"
			if op.f == "r" && lists && results {
				v = fmt.Sprint(op.values)
			} else if len(op.values) > 0 {
				v = fmt.Sprint(op.values[0])
			}
			fmt.Fprintf(&b, "[:%s %d %s]", op.f, op.key, v)
		}
		return "[" + b.String() + "]"
	}
	lines := make([]string, 2*len(txns))
	for i, x := range txns {
		lines[i] = fmt.Sprintf("%d invoke txn %s", i, value(x.asked, false))
		lines[len(txns)+i] = fmt.Sprintf("%d ok %s %s", i, x.f, value(x.answered, true))
	}
	return txnEvents(lines...)
}

// serialOrderExists tries every order of the transactions for one that yields all their completions.
func serialOrderExists(state map[int][]int, left []recordedTxn) bool {
	same := func(a, b microOp) bool { return a.f == b.f && a.key == b.key && slices.Equal(a.values, b.values) }
	for i, x := range left {
		next := maps.Clone(state)
		if x.f == "txn" && slices.EqualFunc(execute(next, x.asked), x.answered, same) &&
			serialOrderExists(next, slices.Concat(left[:i], left[i+1:])) {
			return true
		}
	}
	return len(left) == 0
}

// With one write per key and read-only readers of all keys, a history without long forks is serializable, so one oracle
// serves all three models.
func TestACorruptedTransactionNeverPassesSilently(t *testing.T) {
	for _, model := range []string{"list-append", "rw-register", "long-fork"} {
		rejected := 0
		for seed := range uint64(120) {
			seed += rotation.FirstSeed(120) - 1
			r := rand.New(rand.NewPCG(seed, 5))
			txns := serialHistory(r, model)
			for _, corrupted := range []bool{false, true} {
				if corrupted {
					corruptTxn(r, &txns[r.IntN(len(txns))])
				}
				text := concurrentText(txns, model == "list-append")
				j, err := judge(t, model, text, checker.Question{})
				if serialOrderExists(map[int][]int{}, txns) {
					if err != nil || j.Verdict == history.Fail {
						t.Fatalf("%s, seed %d: a valid history gets %v, %s\n%s", model, seed, err, j.Reason, text)
					}
					continue
				}
				rejected++
				// A pass must state an assumption that admits the corrupted value.
				admitted := slices.ContainsFunc(j.Assumptions, func(s string) bool {
					return strings.Contains(s, "no transaction wrote") || strings.Contains(s, "omits its writes")
				})
				if err == nil && j.Verdict == history.Pass && !admitted {
					t.Fatalf("%s, seed %d: an invalid history passes: %s %q\n%s", model, seed, j.Reason, j.Assumptions, text)
				}
			}
		}
		if rotation.Full() && rejected < 60 {
			t.Errorf("%s: the oracle rejected only %d histories", model, rejected)
		}
	}
}
