package history_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// meeting is operations of clients that have one at a time, on a clock that ticks so seldom that many meet.
func meeting(r *rand.Rand) []history.Op {
	free, names := make([]time.Duration, 1+r.IntN(4)), map[int]int{}
	var ops []history.Op
	for range 1 + r.IntN(12) {
		c := r.IntN(len(free))
		op := history.Op{Client: fmt.Sprint("c", c), Call: free[c] + time.Duration(r.IntN(4)/3), Outcome: history.OK}
		if names[c] > 0 {
			op.Client = fmt.Sprint(op.Client, ".", names[c])
		}
		op.Return = op.Call + time.Duration(r.IntN(4)/2)
		free[c] = op.Return
		if r.IntN(8) == 0 {
			op.Outcome = history.Unknown
			names[c]++
		}
		ops = append(ops, op)
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	for i := range ops {
		ops[i].Index = i
	}
	return ops
}

func moved(ops []history.Op, whole bool) (all []history.Op, spans []history.Span, tangled bool) {
	spans, tangled = history.Apart(len(ops), func(i int) (string, time.Duration, time.Duration) {
		if ops[i].Outcome == history.Unknown {
			return ops[i].Client, ops[i].Call, history.Endless
		}
		return ops[i].Client, ops[i].Call, ops[i].Return
	}, whole)
	all = slices.Clone(ops)
	for i, s := range spans {
		all[i].Call, all[i].Return = s.Call, s.Return
	}
	return all, spans, tangled
}

func TestSeparatedTimestampsPreserveOperationOrder(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(5000) {
		seed += rotation.FirstSeed(5000) - 1
		ops := meeting(rand.New(rand.NewPCG(seed, 1)))
		times := func(a, b *history.Op) bool { return a.Outcome != history.Unknown && a.Return < b.Call }
		one, _, tangled := moved(ops, true)
		loose, spans, _ := moved(ops, false)
		for i := range ops {
			for j := range ops {
				want := ops[i].Before(&ops[j])
				if got := times(&one[i], &one[j]); got != want && (want || !tangled) {
					t.Fatalf("seed %d: operations %d and %d of %v: %t, not %t, in %v", seed, i, j, ops, got, want, one)
				}
				got := times(&loose[i], &loose[j])
				if !got && spans != nil && spans[j].Tied {
					got = ops[i].Client == ops[j].Client && i < j && loose[i].Outcome != history.Unknown && loose[i].Return == loose[j].Call
				}
				if got != want {
					t.Fatalf("seed %d: operations %d and %d of %v: %t, not %t, in %v", seed, i, j, ops, got, want, spans)
				}
			}
		}
		seen[fmt.Sprint(spans != nil, tangled)]++
	}
	if rotation.Full() && len(seen) != 3 {
		t.Errorf("the histories are too much alike: %v", seen)
	}
}

func TestUnnamedClientsHaveNoSessionOrder(t *testing.T) {
	ops := []history.Op{{Call: 0, Return: 5, Outcome: history.OK}, {Index: 1, Call: 5, Return: 9, Outcome: history.OK}}
	if _, spans, _ := moved(ops, true); spans != nil || ops[0].Before(&ops[1]) {
		t.Errorf("moved to %v", spans)
	}
}

// An event of an exported history, in EDN or JSON.
var exported = regexp.MustCompile(`type[": ]+([a-z]+).*process[": ]+([0-9]+)`)

func TestAnExportedProcessCompletesBeforeItInvokesAgain(t *testing.T) {
	for seed := range uint64(2000) {
		seed += rotation.FirstSeed(2000) - 1
		r := rand.New(rand.NewPCG(seed, 2))
		ops := meeting(r)
		odd := r.IntN(4) == 0 // clients that go on after an unknown outcome, and before a return
		for i := range ops {
			if odd {
				ops[i].Client = fmt.Sprint(r.IntN(2))
			}
		}
		var file bytes.Buffer
		err := history.WriteJepsen(&file, ops, []history.Dialect{history.EDN, history.JepsenLine}[seed%2], func(op *history.Op) (string, history.Value, history.Value, bool) {
			n := history.Integer(int64(op.Index))
			return "read", n, n, true
		})
		if err != nil {
			t.Fatal(err)
		}
		text := file.String()
		last := map[string]string{} // what each process did last
		for _, e := range exported.FindAllStringSubmatch(text, -1) {
			if before := last[e[2]]; e[1] == "invoke" && before != "" && before != "ok" || e[1] != "invoke" && before != "invoke" {
				t.Fatalf("seed %d: process %s has %s after %s in\n%s", seed, e[2], e[1], before, text)
			}
			last[e[2]] = e[1]
		}
		back, err := history.Collect(history.ReadAny(&file))
		if err != nil || len(back.Ops) != len(ops) {
			t.Fatalf("seed %d: %d operations, %v", seed, len(back.Ops), err)
		}
		_, _, tangled := moved(ops, true)
		at := make([]*history.Op, len(ops))
		for i := range back.Ops {
			n, _ := back.Ops[i].In.(history.Jepsen).Value.Int()
			at[n] = &back.Ops[i]
		}
		for i := range ops {
			for j := range ops {
				if want, got := ops[i].Before(&ops[j]), at[i].Before(at[j]); !odd && want != got && (want || !tangled) {
					t.Fatalf("seed %d: operations %d and %d of %v: %t, not %t, in\n%s", seed, i, j, ops, got, want, text)
				}
			}
		}
	}
}

func TestRecorderPreservesOrderAtEqualTimestamps(t *testing.T) {
	times := []time.Duration{0, 0, 0, 5, 4, 5}
	rec := history.Recorder{Now: func() time.Duration {
		now := times[0]
		times = times[1:]
		return now
	}}
	rec.Call("c1", "w1").OK(nil)
	rec.Call("c1", "w2").OK(nil)
	rec.Call("c2", "r").Failed()
	times = []time.Duration{6}
	var got []time.Duration
	for _, op := range rec.History().Ops {
		got = append(got, op.Call, op.Return)
	}
	if want := []time.Duration{0, 1, 2, 5, 6, 7}; !slices.Equal(got, want) {
		t.Errorf("recorded %v, not %v", got, want)
	}
}
