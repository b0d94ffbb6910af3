package checker_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// A simOp is one operation of a simulated system.
type simOp struct {
	process, call, end int    // call and end are line numbers
	outcome            string // ok, fail or info
	f, completedF      string
	in, out            any // nil, int, []int, map[string]int or simSteps
}

func (a simOp) ok() bool            { return a.outcome == "ok" }
func (a simOp) before(b simOp) bool { return a.outcome != "info" && a.end < b.call }

// values returns the numbers that a returned.
func (a simOp) values() []int {
	if n, is := a.out.(int); is {
		return []int{n}
	}
	list, _ := a.out.([]int)
	return list
}

// simSteps is a transaction on one log. A message of 0 stands for no send; records are [offset message].
type simSteps struct {
	message, offset int
	polls, complete bool
	records         [][2]int
}

func (s simSteps) MarshalJSON() ([]byte, error) {
	var steps []any
	if s.polls && s.complete {
		steps = append(steps, []any{"poll", map[string]any{"t": s.records}})
	} else if s.polls {
		steps = append(steps, []any{"poll"})
	}
	if s.message != 0 && s.complete {
		steps = append(steps, []any{"send", "t", []int{s.offset, s.message}})
	} else if s.message != 0 {
		steps = append(steps, []any{"send", "t", s.message})
	}
	return json.Marshal(steps)
}

// A simSystem is a correct implementation of a model.
type simSystem struct {
	request func(r *rand.Rand, id int) (f string, in any)
	apply   func(op *simOp) (out any, ok bool)
	final   simOp // runs alone after all others
}

// simulate runs three concurrent clients. Each operation takes effect at a random point before its completion.
func simulate(r *rand.Rand, system simSystem) (ops []simOp) {
	type client struct {
		process int
		op      *simOp
	}
	clients := []client{{process: 0}, {process: 1}, {process: 2}}
	line, requests := 0, 4+r.IntN(6)
	for started := 0; len(ops) < requests; {
		c := &clients[r.IntN(len(clients))]
		switch {
		case c.op == nil && started < requests:
			started++
			f, in := system.request(r, started)
			c.op = &simOp{process: c.process, call: line, f: f, completedF: f, in: in, out: in}
			line++
		case c.op == nil:
		case c.op.outcome == "":
			c.op.outcome = []string{"fail", "info", "ok"}[min(r.IntN(10), 2)]
			if c.op.ok() || c.op.outcome == "info" && r.IntN(2) == 0 {
				if out, ok := system.apply(c.op); !ok {
					c.op.outcome = "fail"
				} else if c.op.ok() {
					c.op.out = out
				}
			}
		default:
			if c.op.outcome == "info" {
				c.process += len(clients)
			}
			c.op.end = line
			line++
			ops, c.op = append(ops, *c.op), nil
		}
	}
	last := system.final
	last.process, last.call, last.end, last.outcome, last.completedF = 99, line, line+1, "ok", last.f
	last.out, _ = system.apply(&last)
	return append(ops, last)
}

func simText(t *testing.T, ops []simOp) string {
	lines := make([]string, 2*len(ops))
	event := func(line, process int, kind, f string, value any) {
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		lines[line] = fmt.Sprintf(`{"process":%d,"type":%q,"f":%q,"value":%s}`, process, kind, f, text)
	}
	for _, op := range ops {
		event(op.call, op.process, "invoke", op.f, op.in)
		event(op.end, op.process, op.outcome, op.completedF, op.out)
	}
	return strings.Join(lines, "\n")
}

// damageList drops, repeats, swaps or replaces an element, or returns the list that Go writes as null.
func damageList[T any](r *rand.Rand, list []T, other T) []T {
	if len(list) == 0 {
		return []T{other}
	}
	list = slices.Clone(list)
	switch i, j := r.IntN(len(list)), r.IntN(len(list)); r.IntN(5) {
	case 0:
		return slices.Delete(list, i, i+1)
	case 1:
		return append(list, list[i])
	case 2:
		list[i], list[j] = list[j], list[i]
	case 3:
		list[i] = other
	default:
		return nil
	}
	return list
}

// damage corrupts the completion of op, and for one kind of renaming also its invocation.
func damage(r *rand.Rand, op *simOp) {
	other := 1 + r.IntN(10)
	if r.IntN(8) == 0 {
		if op.completedF = "final-" + op.f; r.IntN(2) == 0 {
			op.f = op.completedF
		}
		return
	}
	switch out := op.out.(type) {
	case nil, int:
		op.out = other
	case []int:
		op.out = damageList(r, out, other)
	case map[string]int:
		out = maps.Clone(out)
		if key := slices.Sorted(maps.Keys(out))[r.IntN(len(out))]; r.IntN(2) == 0 {
			delete(out, key)
		} else {
			out[key] = other - 3
		}
		op.out = out
	case simSteps:
		switch {
		case out.polls && (out.message == 0 || r.IntN(2) == 0):
			out.records = damageList(r, out.records, [2]int{r.IntN(4), other})
		case r.IntN(2) == 0:
			out.offset = r.IntN(6)
		default:
			out.message = other
		}
		op.out = out
	}
}

func TestWholeHistoryModelsAgreeWithOraclesOnCorruptedCompletions(t *testing.T) {
	for _, m := range oracleModels() {
		t.Run(m.name, func(t *testing.T) {
			rejected, passed := 0, 0
			const seeds = 400
			for seed := range uint64(seeds) {
				seed += rotation.FirstSeed(seeds) - 1
				r := rand.New(rand.NewPCG(seed, 7))
				ops := simulate(r, m.system())
				j, err := judge(t, m.name, simText(t, ops), checker.Question{})
				if err != nil || j.Verdict == history.Fail || !m.valid(ops) {
					t.Fatalf("seed %d, not corrupted: %s %s (%v), oracle: %t\n%s", seed, j.Verdict, j.Reason, err, m.valid(ops), simText(t, ops))
				}
				if j.Verdict == history.Pass {
					passed++
				}
				victim := &ops[r.IntN(len(ops))]
				if !victim.ok() || r.IntN(4) == 0 {
					victim = &ops[len(ops)-1]
				}
				damage(r, victim)
				valid := !strings.HasPrefix(victim.completedF, "final-") && m.valid(ops)
				j, err = judge(t, m.name, simText(t, ops), checker.Question{})
				if err == nil && j.Verdict == history.Pass && !valid || valid && j.Verdict == history.Fail {
					t.Fatalf("seed %d: %s %s (%v), oracle: %t\n%s", seed, j.Verdict, j.Reason, err, valid, simText(t, ops))
				}
				if !valid && j.Verdict == history.Fail {
					rejected++
				}
			}
			if rotation.Full() && (passed < seeds/3 || rejected < seeds/50) {
				t.Errorf("of %d histories %d passed, and %d failed after corruption: too few to test the model", seeds, passed, rejected)
			}
		})
	}
}
