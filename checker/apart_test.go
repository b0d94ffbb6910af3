package checker

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// meeting is operations in Jepsen's words, of clients that have one at a time, on a clock that ticks seldom.
func meeting(r *rand.Rand, body func() (f string, asked, answered history.Value)) []history.Op {
	free := make([]time.Duration, 1+r.IntN(4))
	var ops []history.Op
	for range 2 + r.IntN(8) {
		c := r.IntN(len(free))
		call := free[c] + time.Duration(r.IntN(4)/3)
		free[c] = call + time.Duration(r.IntN(4)/2)
		f, asked, answered := body()
		ops = append(ops, history.Op{Client: fmt.Sprint("c", c), Call: call, Return: free[c], Outcome: history.OK, Phase: history.Safety,
			In: history.Jepsen{F: f, Value: asked}, Out: history.Jepsen{F: f, Value: answered}})
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	for i := range ops {
		ops[i].Index = i
		in, out := ops[i].In.(history.Jepsen), ops[i].Out.(history.Jepsen)
		in.Event, out.Event = i, i
		ops[i].In, ops[i].Out = in, out
	}
	return ops
}

// judged holds a model to what is wrong by the order of operations alone.
func judged(t *testing.T, model string, body func(r *rand.Rand) (f string, asked, answered history.Value), wrong func(ops []history.Op) bool) {
	m, _ := ModelNamed(model)
	seen := map[string]int{}
	for seed := range uint64(4000) {
		seed += rotation.FirstSeed(4000) - 1
		r := rand.New(rand.NewPCG(seed, 1))
		ops := meeting(r, func() (string, history.Value, history.Value) { return body(r) })
		got, err := m.Judge(func(yield func(history.Op, error) bool) {
			for _, op := range ops {
				if !yield(op, nil) {
					return
				}
			}
		}, Question{})
		want := wrong(ops)
		if err != nil || (got.Verdict == history.Fail) != want {
			t.Fatalf("%s, seed %d: %s (%s, %v), but %t that it is wrong, of %v", model, seed, got.Verdict, got.Reason, err, want, ops)
		}
		_, more := (&history.History{Ops: ops}).Apart()
		tangled := false
		for range more {
			tangled = true
		}
		seen[fmt.Sprint(want, tangled)]++
	}
	if rotation.Full() && len(seen) != 4 {
		t.Errorf("%s: the histories are too much alike: %v", model, seen)
	}
}

func TestStaleReadOfOwnWriteFailsAtEqualTimestamps(t *testing.T) {
	for model, text := range map[string]string{
		"register": `{"index":0,"client":"ann","in":{"f":"write","value":7},"call":3,"return":8,"outcome":"ok"}
{"index":1,"client":"ann","in":{"f":"read"},"out":{"value":null},"call":8,"return":8,"outcome":"ok"}
{"index":2,"client":"ann","in":{"f":"write","value":9},"call":8,"return":12,"outcome":"ok"}
{"index":3,"client":"ann","in":{"f":"read"},"out":{"value":7},"call":12,"return":15,"outcome":"ok"}`,
		"list-append": `{"index":0,"client":"ann","in":{"f":"txn","value":[["append","x",1]]},"out":{"value":[["append","x",1]]},"call":3,"return":8,"outcome":"ok"}
{"index":1,"client":"ann","in":{"f":"txn","value":[["r","x",null]]},"out":{"value":[["r","x",[]]]},"call":8,"return":12,"outcome":"ok"}
{"index":2,"client":"bob","in":{"f":"txn","value":[["r","x",null]]},"out":{"value":[["r","x",[1]]]},"call":14,"return":15,"outcome":"ok"}`,
	} {
		m, _ := ModelNamed(model)
		for client, want := range map[string]history.Verdict{"ann": history.Fail, "": history.Pass} {
			text := strings.ReplaceAll(text, `"ann"`, `"`+client+`"`) // whose operations overlap if nobody says whose they are
			got, err := m.Judge(history.ReadAny(strings.NewReader(text)), Question{})
			if err != nil || got.Verdict != want {
				t.Errorf("%s of %q: %s (%s, %v)", model, client, got.Verdict, got.Reason, err)
			}
		}
	}
}

func TestModelsKeepAClientsOperationsInOrderOnAnyClock(t *testing.T) {
	number := func(op *history.Op) int64 {
		n, _ := op.Out.(history.Jepsen).Value.Int()
		return n
	}
	last := int64(0)
	judged(t, "monotonic", func(r *rand.Rand) (string, history.Value, history.Value) {
		if last++; r.IntN(8) == 0 {
			last -= 3
		}
		return "read", history.Value{}, history.Integer(last)
	}, func(ops []history.Op) bool {
		for i := range ops {
			for j := range ops {
				if ops[i].Before(&ops[j]) && number(&ops[i]) > number(&ops[j]) {
					return true
				}
			}
		}
		return false
	})
	judged(t, "counter", func(r *rand.Rand) (string, history.Value, history.Value) {
		if r.IntN(2) == 0 {
			return "add", history.Integer(1), history.Integer(1)
		}
		return "read", history.Value{}, history.Integer(r.Int64N(4))
	}, func(ops []history.Op) bool {
		for i := range ops {
			if ops[i].In.(history.Jepsen).F == "add" {
				continue
			}
			least, most := int64(0), int64(0)
			for j := range ops {
				if ops[j].In.(history.Jepsen).F == "read" {
					continue
				}
				if ops[j].Before(&ops[i]) {
					least++
				}
				if !ops[i].Before(&ops[j]) {
					most++
				}
			}
			if n := number(&ops[i]); n < least || n > most {
				return true
			}
		}
		return false
	})
}
