package linear

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"faultlab/checker/history"
)

// The oracle treats two registers as one object, so it does not rely on locality.
func TestTiesAcrossKeysAgreeWithASearchOfAllOrders(t *testing.T) {
	keys := [2]string{"x", "y"}
	both := Model[[2]string]{Init: [2]string{"0", "0"}, Step: func(s [2]string, in, out any) (_ [2]string, err error) {
		i := int(registerKey(in)[0] - 'x')
		s[i], err = Register("0").Step(s[i], in, out)
		return s, err
	}}
	m := Register("0")
	crossing := 0
	for seed := range uint64(4000) {
		r := rand.New(rand.NewPCG(seed, 5))
		var ops []Op
		for round := range 2 + r.IntN(2) { // all clients return and call at the same instants
			for c := range 2 + int(seed%2) {
				o := Op{Index: len(ops), Client: strconv.Itoa(c), Outcome: history.OK}
				o.Call, o.Return = time.Duration(round), time.Duration(round+1)
				if o.In = (Write{keys[r.IntN(2)], "1"}); round > 0 && r.IntN(4) > 0 {
					o.In, o.Out = Read{keys[r.IntN(2)]}, strconv.Itoa(r.IntN(2))
				}
				ops = append(ops, o)
			}
		}
		got, want := Check(m, ops, Budget{}), possible(&both, ops, 0, both.Init)
		if (got.Verdict == history.Pass) != want || got.Verdict == history.Undetermined {
			t.Fatalf("seed %d: %s (%s), but the oracle says %t of %s", seed, got.Verdict, got.Reason, want, inFull(&m, ops))
		}
		var named []Op
		for _, i := range got.Ops {
			named = append(named, ops[i])
		}
		if !want && possible(&both, named, 0, both.Init) {
			t.Fatalf("seed %d: %v is no counterexample in %s", seed, got.Ops, inFull(&m, ops))
		}
		_, parts := partition(m.Key, ops)
		if !want && len(parts) == 2 && possible(&m, parts[0], 0, m.Init) && possible(&m, parts[1], 0, m.Init) {
			crossing++
		}
	}
	if crossing < 20 {
		t.Errorf("only %d histories fail across keys alone", crossing)
	}
}
