package checker

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/rotation"
)

// cellOps returns a history of writes and reads of several cells. The first cell is used only at the start and at the end.
func cellOps(r *rand.Rand) []linear.Op {
	var ops []linear.Op
	values := map[string]int64{}
	n, step := 2+r.IntN(40), time.Duration(1+r.IntN(2))
	for i := range n {
		key := fmt.Sprint(1 + i/8 + r.IntN(2))
		if i == 0 || i == n-1 {
			key = "0"
		}
		o := linear.Op{Index: i, Client: fmt.Sprint(i % 3), Call: time.Duration(i) * step, Outcome: history.OK}
		o.Return = o.Call + time.Duration(r.IntN(4))
		if r.IntN(2) == 0 {
			o.In = linear.CellIn{Key: key, Steps: []linear.CellStep{{Do: linear.WriteInt, Value: int64(i + 1)}}}
			o.Outcome = [...]history.Outcome{history.Failed, history.Unknown, history.OK}[min(r.IntN(8), 2)]
			if o.Outcome != history.Failed {
				values[key] = int64(i + 1)
			}
		} else {
			saw := values[key]
			if r.IntN(20) == 0 {
				saw = 0
			}
			o.In, o.Out = linear.CellIn{Key: key, Steps: []linear.CellStep{{Do: linear.ReadInt}}}, []linear.CellResult{{Known: true, Int: saw}}
		}
		ops = append(ops, o)
	}
	if r.IntN(10) == 0 {
		r.Shuffle(n, func(i, j int) { ops[i], ops[j] = ops[j], ops[i] })
	}
	return ops
}

func TestBatchesAgreeWithTheWholeHistory(t *testing.T) {
	verdicts := map[history.Verdict]int{}
	for seed := range uint64(2000) {
		seed += rotation.FirstSeed(2000) - 1
		r := rand.New(rand.NewPCG(seed, 66))
		ops := cellOps(r)
		whole, parts := &history.Confirmation{Steps: math.MaxInt}, &history.Confirmation{Steps: math.MaxInt}
		want := linear.Check(linear.Cell(), ops, linear.Budget{Confirm: whole})
		got := checkInBatches(linear.Cell(), slices.Values(ops), linear.Budget{Confirm: parts}, 1+r.IntN(10))
		if got.Verdict != want.Verdict || got.Reason != want.Reason || !slices.Equal(got.Ops, want.Ops) {
			t.Fatalf("seed %d: %v (%s) in batches, but %v (%s) as a whole", seed, got.Verdict, got.Reason, want.Verdict, want.Reason)
		}
		if *parts != *whole {
			t.Fatalf("seed %d: Porcupine's results are %#v in batches, but %#v as a whole", seed, *parts, *whole)
		}
		verdicts[got.Verdict]++
	}
	if rotation.Full() && (verdicts[history.Pass] < 200 || verdicts[history.Fail] < 200) {
		t.Errorf("the histories are too much alike: %v", verdicts)
	}
}

// Each cell alone is linearizable. The order of each client's operations, which meet at an instant, makes a cycle.
func TestBatchesKeepObjectsTogetherThatTiesConnect(t *testing.T) {
	var ops []linear.Op
	for i, keys := range [][2]string{{"x", "y"}, {"y", "x"}} {
		write := linear.Op{Client: keys[0], In: linear.CellIn{Key: keys[0], Steps: []linear.CellStep{{Do: linear.WriteInt, Value: 1}}}, Return: 5, Outcome: history.OK}
		read := linear.Op{Client: keys[0], In: linear.CellIn{Key: keys[1], Steps: []linear.CellStep{{Do: linear.ReadInt}}}, Call: 5, Return: 9, Outcome: history.OK}
		write.Index, read.Index, read.Out = i, 2+i, []linear.CellResult{{Known: true}}
		ops = append(ops, write, read)
	}
	slices.SortFunc(ops, func(a, b linear.Op) int { return cmp.Compare(a.Index, b.Index) })
	if r := checkInBatches(linear.Cell(), slices.Values(ops), linear.Budget{}, 1); r.Verdict != history.Fail {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}

func TestBatchesCheckAnObjectBeforeTheHistoryEnds(t *testing.T) {
	m, made, ahead := linear.Cell(), 0, 0
	m.Exact = []linear.Exact{{Name: "spy", Check: func(ops []linear.Op, _ linear.Budget) (linear.Finding, bool) {
		ahead = max(ahead, made-ops[0].Index)
		return linear.Finding{Verdict: history.Pass}, true
	}}}
	r := checkInBatches(m, func(yield func(linear.Op) bool) {
		for made = range 1000 {
			yield(linear.Op{Index: made, In: linear.CellIn{Key: fmt.Sprint(made / 10)}, Call: time.Duration(made), Outcome: history.OK})
		}
	}, linear.Budget{}, 10)
	if r.Verdict != history.Pass || ahead != 9 {
		t.Errorf("%v, with up to %d later operations in memory", r.Verdict, ahead)
	}
}

// A View may count operations, or skip those that it has seen.
func TestLinearizableViewsEachOperationOnceUnlessTheViewIsPure(t *testing.T) {
	h := &history.History{Ops: make([]history.Op, batchOps+2)}
	for i := range h.Ops {
		at := time.Duration(2 * i)
		h.Ops[i] = history.Op{Index: i, Client: "c", Call: at, Return: at + 1, Outcome: history.OK}
	}
	for pure, want := range map[bool]int{false: len(h.Ops), true: 2 * len(h.Ops)} {
		calls := 0
		r := Linearizable[string]{Model: linear.Register("0"), Pure: pure, View: func(op *history.Op) []linear.Op {
			calls++
			return []linear.Op{linear.From(op, linear.Read{Key: fmt.Sprint(op.Index / 100)}, "0")}
		}}.Check(h)
		if r.Verdict != history.Pass || calls != want {
			t.Errorf("Pure is %t: %v (%s) after %d calls of View; want %d calls", pure, r.Verdict, r.Reason, calls, want)
		}
	}
}
