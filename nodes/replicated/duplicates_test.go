package replicated_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestALateCopyOfARequestWithoutASessionIsNotExecuted(t *testing.T) {
	for _, restart := range []bool{false, true} {
		w := beginOn(t, system(nil), "", 4) // a4 is no member, and a1 leads
		late := nodes.Quality{LatePerMille: 1000, LateWithin: 30 * time.Second}
		heal, err := w.c.Degrade(t.Context(), []nodes.Link{{From: "a4", To: "a1"}}, late)
		w.must(err)
		var want []int64
		for i := range int64(20) {
			w.c.Call(client, "a4", Add{List: "A/x", Value: i}, time.Second, func(any, bool) {})
			w.run(10 * time.Millisecond)
			want = append(want, i)
		}
		w.must(heal(t.Context()))
		if restart {
			w.must(w.c.Kill(t.Context(), "a1"))
			w.must(w.c.Boot(t.Context(), "a1"))
			for w.ask("a1", replicated.HandOver{Group: "A", Node: "a1"}) != (replicated.Done{}) {
			}
		}
		w.run(30 * time.Second)
		if got, _ := w.ask("a4", Show{List: "A/x"}).(Shown); !slices.Equal(got.Values, want) {
			t.Errorf("restart %t: the list is %v", restart, got.Values)
		}
	}
}
