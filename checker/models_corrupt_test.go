package checker_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// A sequential object is the specification of a linearizable model. It shares no code with the checker.
type sequential struct {
	name    string
	request func(r *rand.Rand, id int) (f string, in any)
	final   simOp
	// step returns the next state and the value of the completion; ok is false if the operation fails.
	// choice selects one of several allowed results.
	step    func(state []int, op simOp, choice int) (next []int, out any, ok bool)
	choices int
}

// either returns requests that have an argument if their function is among the first n.
func either(n int, functions ...string) func(*rand.Rand, int) (string, any) {
	return func(r *rand.Rand, _ int) (string, any) {
		i := r.IntN(len(functions))
		if i >= n {
			return functions[i], nil
		}
		return functions[i], 1 + r.IntN(4)
	}
}

func plus(state []int, v int) []int { return append(slices.Clone(state), v) }

func registerSpec(state []int, op simOp, _ int) ([]int, any, bool) {
	switch op.f {
	case "write":
		return []int{op.in.(int)}, op.in, true
	case "cas":
		pair := op.in.([]int)
		return pair[1:], op.in, slices.Equal(state, pair[:1])
	}
	if len(state) == 0 {
		return state, nil, true
	}
	return state, state[0], true
}

// storeSpec has the keys 0 and 1. A key holds a string of digits, which the state keeps as a number; 0 is a missing key.
func storeSpec(state []int, op simOp, _ int) ([]int, any, bool) {
	next := append(slices.Clone(state), 0, 0)[:2]
	key := op.in.([]any)[0].(int)
	text, _ := op.in.([]any)[1].(string)
	digit, _ := strconv.Atoi(text)
	switch op.f {
	case "put", "delete":
		next[key] = digit
	case "append":
		next[key] = 10*next[key] + digit
	case "get":
		if next[key] != 0 {
			return next, []any{key, strconv.Itoa(next[key])}, true
		}
	}
	return next, op.in, true
}

func storeRequests(functions ...string) func(*rand.Rand, int) (string, any) {
	return func(r *rand.Rand, _ int) (string, any) {
		f := functions[r.IntN(len(functions))]
		if f == "put" || f == "append" {
			return f, []any{r.IntN(2), strconv.Itoa(1 + r.IntN(3))}
		}
		return f, []any{r.IntN(2), nil}
	}
}

func multiRegisterSpec(state []int, op simOp, _ int) ([]int, any, bool) {
	next := append(slices.Clone(state), 0, 0)[:2]
	var out [][]any
	for _, step := range op.in.([][]any) {
		key := step[1].(int)
		if step[0] == "write" {
			next[key] = step[2].(int)
		}
		if out = append(out, []any{step[0], key, nil}); next[key] != 0 {
			out[len(out)-1][2] = next[key]
		}
	}
	return next, out, true
}

// takeSpec is a queue or a stack; pick returns the position of the element that leaves.
func takeSpec(pick func(n, choice int) int) func([]int, simOp, int) ([]int, any, bool) {
	return func(state []int, op simOp, choice int) ([]int, any, bool) {
		if op.in != nil {
			return plus(state, op.in.(int)), op.in, true
		}
		if len(state) == 0 {
			return state, nil, true
		}
		i := pick(len(state), choice)
		return slices.Delete(slices.Clone(state), i, i+1), state[i], true
	}
}

func setSpec(state []int, op simOp, _ int) ([]int, any, bool) {
	v, _ := op.in.(int)
	switch op.f {
	case "add":
		return slices.Compact(slices.Sorted(slices.Values(plus(state, v)))), v, true
	case "remove":
		return slices.DeleteFunc(slices.Clone(state), func(e int) bool { return e == v }), v, true
	case "contains":
		return state, slices.Contains(state, v), true
	}
	return state, append([]int{}, state...), true
}

func lockSpec(owned bool) func([]int, simOp, int) ([]int, any, bool) {
	return func(state []int, op simOp, _ int) ([]int, any, bool) {
		if op.f == "acquire" && len(state) == 0 {
			return []int{op.process}, true, true
		}
		if op.f == "release" && len(state) == 1 && (!owned || state[0] == op.process) {
			return nil, true, true
		}
		return state, false, true
	}
}

// leaseSpec keeps the highest token that was given and the highest that was used. No client learns the token of an
// acquire that ends in info.
func leaseSpec(state []int, op simOp, choice int) ([]int, any, bool) {
	next := append(slices.Clone(state), 0, 0)[:2]
	if token, uses := op.in.(int); uses {
		return []int{next[0], token}, token, next[1] <= token && token <= next[0]
	}
	if op.ok() {
		next[0] += 1 + choice
	}
	return next, next[0], true
}

func sequentials() []sequential {
	read := simOp{f: "read"}
	get := simOp{f: "get", in: []any{0, nil}}
	queue := either(1, "enqueue", "dequeue")
	return []sequential{
		{"register", either(1, "write", "read"), read, registerSpec, 1},
		{"cas-register", func(r *rand.Rand, id int) (string, any) {
			if r.IntN(3) == 0 {
				return "cas", []int{1 + r.IntN(4), 1 + r.IntN(4)}
			}
			return either(1, "write", "read")(r, id)
		}, read, registerSpec, 1},
		{"multi-register", func(r *rand.Rand, _ int) (string, any) {
			return "txn", [][]any{{"read", r.IntN(2), nil}, {"write", r.IntN(2), 1 + r.IntN(4)}}
		}, simOp{f: "txn", in: [][]any{{"read", 0, nil}, {"read", 1, nil}}}, multiRegisterSpec, 1},
		{"kv", storeRequests("put", "get", "put", "get", "delete"), get, storeSpec, 1},
		{"kv", storeRequests("put", "get", "append", "get", "append", "delete"), get, storeSpec, 1},
		{"fifo-queue", queue, simOp{f: "dequeue"}, takeSpec(func(int, int) int { return 0 }), 1},
		{"unordered-queue", queue, simOp{f: "dequeue"}, takeSpec(func(n, choice int) int { return choice % n }), 9},
		{"stack", either(1, "push", "pop"), simOp{f: "pop"}, takeSpec(func(n, _ int) int { return n - 1 }), 1},
		{"linearizable-set", either(4, "add", "add", "remove", "contains", "read"), read, setSpec, 1},
		{"mutex", either(0, "acquire", "release"), simOp{f: "acquire"}, lockSpec(false), 1},
		{"owned-mutex", either(0, "acquire", "release"), simOp{f: "acquire"}, lockSpec(true), 1},
		{"fenced-lease", either(1, "use", "acquire"), simOp{f: "acquire"}, leaseSpec, 20},
		{"linearizable-counter", either(1, "add", "read"), read, func(state []int, op simOp, _ int) ([]int, any, bool) {
			sum := plus(state, 0)[0]
			if by, adds := op.in.(int); adds {
				return []int{sum + by}, by, true
			}
			return state, sum, true
		}, 1},
		{"append-log", either(1, "append", "read"), read, func(state []int, op simOp, _ int) ([]int, any, bool) {
			if v, appends := op.in.(int); appends {
				return plus(state, v), []int{len(state), v}, true
			}
			return state, append([]int{}, state...), true
		}, 1},
	}
}

// sameResult compares values as JSON. Null is an empty list, and the elements of a set have no order.
func (s sequential) sameResult(a, b any) bool {
	text := func(v any) string {
		if list, is := v.([]int); is && len(list) == 0 {
			return "null"
		} else if is && s.name == "linearizable-set" {
			v = slices.Sorted(slices.Values(list))
		}
		encoded, _ := json.Marshal(v)
		return string(encoded)
	}
	return text(a) == text(b)
}

// linearizable tries every order of the operations that are not in done.
func (s sequential) linearizable(ops []simOp, done int, state []int) bool {
	finished := true
	for i, op := range ops {
		if op.completedF != op.f {
			return false
		}
		if done&(1<<i) != 0 || op.outcome == "fail" {
			continue
		}
		finished = finished && !op.ok()
		first := true
		for j, other := range ops {
			first = first && (done&(1<<j) != 0 || !other.ok() || !other.before(op))
		}
		var tried [][]int
		for choice := 0; first && choice < s.choices; choice++ {
			next, out, ok := s.step(state, op, choice)
			seen := slices.ContainsFunc(tried, func(t []int) bool { return slices.Equal(t, next) })
			if op.out == nil && op.f == "read" && s.name == "linearizable-counter" {
				op.out = 0 // null is the initial value
			}
			if !ok || seen || op.ok() && !s.sameResult(out, op.out) {
				continue
			}
			if tried = append(tried, next); s.linearizable(ops, done|1<<i, next) {
				return true
			}
		}
	}
	return finished
}

// corrupt changes the function, the key or the value of a completion.
func corrupt(r *rand.Rand, op *simOp, ops []simOp) {
	other := 1 + r.IntN(5)
	switch r.IntN(12) {
	case 0:
		op.completedF = ops[r.IntN(len(ops))].f
		return
	case 1:
		op.out = false
		return
	}
	switch out := op.out.(type) {
	case nil:
		op.out = other
	case bool:
		op.out = !out
	case int:
		if op.out = other; op.in == nil && r.IntN(3) == 0 {
			op.out = nil
		}
	case []int:
		if list := damageList(r, out, other); op.in == nil || len(list) > 0 {
			op.out = list
		}
	case []any:
		if op.out = []any{1 - out[0].(int), out[1]}; r.IntN(4) > 0 {
			op.out = []any{out[0], strconv.Itoa(other)}
		}
		if op.f == "get" && r.IntN(3) == 0 {
			op.out = []any{out[0], nil}
		}
	case [][]any:
		step := out[r.IntN(len(out))]
		op.out = damageList(r, out, []any{step[0], step[1], other})
	}
}

func TestLinearizableModelsNeverPassACorruptedCompletionSilently(t *testing.T) {
	for _, s := range sequentials() {
		t.Run(s.name, func(t *testing.T) {
			const seeds = 250
			passed, failed := 0, 0
			for seed := range uint64(seeds) {
				seed += rotation.FirstSeed(seeds) - 1
				r := rand.New(rand.NewPCG(seed, 11))
				var state []int
				ops := simulate(r, simSystem{request: s.request, final: s.final, apply: func(op *simOp) (any, bool) {
					next, out, ok := s.step(state, *op, r.IntN(min(s.choices, 2)))
					if ok {
						state = next
					}
					return out, ok
				}})
				clean, err := judge(t, s.name, simText(t, ops), checker.Question{})
				if err != nil || clean.Verdict == history.Fail || !s.linearizable(ops, 0, nil) {
					t.Fatalf("seed %d, not corrupted: %s %s (%v)\n%s", seed, clean.Verdict, clean.Reason, err, simText(t, ops))
				}
				if clean.Verdict == history.Pass {
					passed++
				}
				victim := &ops[r.IntN(len(ops))]
				if !victim.ok() {
					victim = &ops[len(ops)-1]
				}
				corrupt(r, victim, ops)
				valid := s.linearizable(ops, 0, nil)
				j, err := judge(t, s.name, simText(t, ops), checker.Question{})
				silent := !slices.ContainsFunc(j.Assumptions, func(a string) bool { return !slices.Contains(clean.Assumptions, a) })
				missed := !valid && j.Verdict == history.Pass && silent
				if valid && (err != nil || j.Verdict == history.Fail) || missed {
					t.Fatalf("seed %d: %s %s (%v), oracle: %t\n%s", seed, j.Verdict, j.Reason, err, valid, simText(t, ops))
				}
				if j.Verdict == history.Fail {
					failed++
				}
			}
			if rotation.Full() && (passed < seeds/2 || failed < seeds/10) {
				t.Errorf("of %d histories %d passed, and %d failed after corruption: too few to test the model", seeds, passed, failed)
			}
		})
	}
}
