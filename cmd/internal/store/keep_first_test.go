package store

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestKeepFirstIsIndependentOfCompletionOrder(t *testing.T) {
	broke := map[uint64][]string{1: {"Q1"}, 2: {"Q1"}, 3: {"Q1", "Q2"}, 4: {"Q2"}}
	for _, c := range []struct{ ended, written []uint64 }{
		{[]uint64{1, 2, 3, 4}, []uint64{1, 3}},
		{[]uint64{2, 1, 4, 3}, []uint64{2, 1, 4, 3}},
		{[]uint64{3, 1, 2, 4}, []uint64{3, 1}},
	} {
		var first KeepFirst
		var written []uint64
		folders := map[uint64]string{}
		for _, seed := range c.ended {
			run := &labs.Run{Options: labs.Options{Seed: seed}, Verdict: history.Fail}
			for _, id := range broke[seed] {
				run.Judged = append(run.Judged, labs.Judged{ID: id, Result: history.Refuted(nil, "broken")})
			}
			if first.Wants(run) {
				written, folders[seed] = append(written, seed), filepath.Join(t.TempDir(), "run")
				if err := os.Mkdir(folders[seed], 0o777); err != nil {
					t.Fatal(err)
				}
			}
		}
		var kept []uint64
		for seed := uint64(1); seed <= 4; seed++ {
			first.Prune(labs.Line{Seed: seed, Folder: folders[seed]})
			if _, err := os.Stat(folders[seed]); err == nil {
				kept = append(kept, seed)
			}
		}
		if !slices.Equal(written, c.written) || !slices.Equal(kept, []uint64{1, 3}) {
			t.Errorf("runs end in the order %v: %v are written, and %v kept", c.ended, written, kept)
		}
	}
}
