package linear

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
)

// integers returns a history of writes and reads of several cells. The first cell is used only at the start and at the end.
func integers(r *rand.Rand) []Op {
	var ops []Op
	values := map[string]int64{}
	n, step := 2+r.IntN(40), time.Duration(1+r.IntN(2))
	for i := range n {
		key := fmt.Sprint(1 + i/8 + r.IntN(2))
		if i == 0 || i == n-1 {
			key = "0"
		}
		o := Op{Index: i, Client: fmt.Sprint(i % 3), Call: time.Duration(i) * step, Outcome: history.OK}
		o.Return = o.Call + time.Duration(r.IntN(4))
		if r.IntN(2) == 0 {
			o.In = CellIn{key, []CellStep{{Do: WriteInt, Value: int64(i + 1)}}}
			o.Outcome = [...]history.Outcome{history.Failed, history.Unknown, history.OK}[min(r.IntN(8), 2)]
			if o.Outcome != history.Failed {
				values[key] = int64(i + 1)
			}
		} else {
			saw := values[key]
			if r.IntN(20) == 0 {
				saw = 0
			}
			o.In, o.Out = CellIn{key, []CellStep{{Do: ReadInt}}}, []CellResult{{Known: true, Int: saw}}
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
		r := rand.New(rand.NewPCG(seed, 66))
		ops := integers(r)
		whole, parts := &history.Confirmation{Steps: math.MaxInt}, &history.Confirmation{Steps: math.MaxInt}
		want := Check(Cell(), ops, Budget{Confirm: whole})
		got := checkInBatches(Cell(), slices.Values(ops), Budget{Confirm: parts}, 1+r.IntN(10))
		if got.Verdict != want.Verdict || got.Reason != want.Reason || !slices.Equal(got.Ops, want.Ops) {
			t.Fatalf("seed %d: %v (%s) in batches, but %v (%s) as a whole", seed, got.Verdict, got.Reason, want.Verdict, want.Reason)
		}
		if *parts != *whole {
			t.Fatalf("seed %d: Porcupine's results are %#v in batches, but %#v as a whole", seed, *parts, *whole)
		}
		verdicts[got.Verdict]++
	}
	if verdicts[history.Pass] < 200 || verdicts[history.Fail] < 200 {
		t.Errorf("the histories are too much alike: %v", verdicts)
	}
}

// Each cell alone is linearizable. The order of each client's operations, which meet at an instant, makes a cycle.
func TestBatchesKeepObjectsTogetherThatTiesConnect(t *testing.T) {
	var ops []Op
	for i, keys := range [][2]string{{"x", "y"}, {"y", "x"}} {
		write := Op{Client: keys[0], In: CellIn{keys[0], []CellStep{{Do: WriteInt, Value: 1}}}, Return: 5, Outcome: history.OK}
		read := Op{Client: keys[0], In: CellIn{keys[1], []CellStep{{Do: ReadInt}}}, Call: 5, Return: 9, Outcome: history.OK}
		write.Index, read.Index, read.Out = i, 2+i, []CellResult{{Known: true}}
		ops = append(ops, write, read)
	}
	slices.SortFunc(ops, func(a, b Op) int { return cmp.Compare(a.Index, b.Index) })
	if r := checkInBatches(Cell(), slices.Values(ops), Budget{}, 1); r.Verdict != history.Fail {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}

func TestBatchesCheckAnObjectBeforeTheHistoryEnds(t *testing.T) {
	m, made, ahead := Cell(), 0, 0
	m.Exact = []Exact{{"spy", func(ops []Op, _ Budget) (Finding, bool) {
		ahead = max(ahead, made-ops[0].Index)
		return Finding{Verdict: history.Pass}, true
	}}}
	r := checkInBatches(m, func(yield func(Op) bool) {
		for made = range 1000 {
			yield(Op{Index: made, In: CellIn{Key: fmt.Sprint(made / 10)}, Call: time.Duration(made), Outcome: history.OK})
		}
	}, Budget{}, 10)
	if r.Verdict != history.Pass || ahead != 9 {
		t.Errorf("%v, with up to %d later operations in memory", r.Verdict, ahead)
	}
}
