package linear

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// lockstep returns operations on three registers by clients that mostly return and call at the same instants. They
// happen in some allowed order; then one read may be changed.
func lockstep(r *rand.Rand) []Op {
	var ops []Op
	clients := 2 + r.IntN(3)
	for c := range clients {
		at := time.Duration(0)
		for range 2 + r.IntN(2) {
			end := at + time.Duration((2+r.IntN(5))/3)
			ops, at = append(ops, Op{Client: strconv.Itoa(c), Call: at, Return: end, Outcome: history.OK}), end
		}
	}
	slices.SortStableFunc(ops, func(a, b Op) int { return int(a.Call - b.Call) })
	for i := range ops {
		ops[i].Index = i
	}
	held := map[string]string{"x": "0", "y": "0", "z": "0"}
	for left := len(ops); left > 0; {
		o := &ops[r.IntN(len(ops))]
		// Three clients ignore ties, which gives histories that are wrong only by the order of a client.
		waits := func(p Op) bool { return p.In == nil && before(&p, o) && (p.Return < o.Call || clients%2 == 0) }
		if o.In != nil || slices.ContainsFunc(ops, waits) {
			continue
		}
		key := string(rune('x' + r.IntN(2+clients%2)))
		if left--; o.Call > 0 && r.IntN(3) > 0 {
			o.In, o.Out = Read{key}, held[key]
		} else {
			held[key] = strconv.Itoa(1 + r.IntN(3))
			o.In = Write{key, held[key]}
		}
	}
	for i := range ops {
		if ops[i].Out != nil && r.IntN(5) == 0 {
			ops[i].Out = "0"
		}
	}
	return ops
}

// The oracle treats the registers as one object, so it does not rely on locality.
func TestTiesAcrossKeysAgreeWithASearchOfAllOrders(t *testing.T) {
	m := Register("0")
	all := Model[[3]string]{Init: [3]string{"0", "0", "0"}, Step: func(s [3]string, in, out any) (_ [3]string, err error) {
		i := registerKey(in)[0] - 'x'
		s[i], err = m.Step(s[i], in, out)
		return s, err
	}}
	crossing := 0
	for seed := range uint64(*histories) {
		seed += rotation.FirstSeed(*histories) - 1
		ops := lockstep(rand.New(rand.NewPCG(seed, 5)))
		got, want := checkConfirmed(t, m, ops), possible(&all, ops, 0, all.Init)
		if (got.Verdict == history.Pass) != want || got.Verdict == history.Undetermined {
			t.Fatalf("seed %d: %s (%s), but the oracle says %t of %s", seed, got.Verdict, got.Reason, want, inFull(&m, ops))
		}
		// Check tries other methods first, so the joint search is also tested alone.
		tied, _ := apart(ops, false)
		together := joint(func(string) Model[string] { return m }, []string{"x", "y", "z"})
		if f := together.search(inOrder(tied), Budget{}.orDefault()); (f.Verdict == history.Pass) != want {
			t.Fatalf("seed %d: the joint search says %s of %s", seed, f.Verdict, inFull(&m, ops))
		}
		var named []Op
		for _, i := range got.Ops {
			named = append(named, ops[i])
		}
		if !want && possible(&all, named, 0, all.Init) {
			t.Fatalf("seed %d: %v is no counterexample in %s", seed, got.Ops, inFull(&m, ops))
		}
		_, parts := partition(m.Key, ops)
		if !want && !slices.ContainsFunc(parts, func(part []Op) bool { return !possible(&m, part, 0, m.Init) }) {
			crossing++
		}
	}
	if rotation.Full() && crossing < *histories/200 {
		t.Errorf("only %d histories fail across keys alone", crossing)
	}
}
