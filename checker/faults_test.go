package checker

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// The reference compares each span with each window.
func TestEachSpanHasTheWindowsThatCoverIt(t *testing.T) {
	for seed := range uint64(500) {
		seed += rotation.FirstSeed(500) - 1
		r := rand.New(rand.NewPCG(seed, 66))
		random := func(n int) time.Duration { return time.Duration(r.IntN(n)) }
		windows := make([]history.Window, r.IntN(8))
		for i := range windows {
			start := random(30)
			windows[i] = history.Window{Start: start, End: start + random(10), Took: r.IntN(5) > 0}
		}
		settle, grace := random(8), random(4)
		for _, got := range spans(windows, random(10), 10+random(30), settle, grace, func(w history.Window) bool { return w.Took }) {
			want := span{from: got.from, to: got.to}
			for _, w := range windows {
				if !w.Took || want.from < w.Start {
					continue
				}
				if want.from < w.End {
					want.faults.Active = append(want.faults.Active, w)
				} else if want.from < w.End+grace {
					want.faults.Recent = append(want.faults.Recent, w)
				}
				want.settling = want.settling || want.from < w.Start+settle
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d: got %v, want %v", seed, got, want)
			}
		}
	}
}
