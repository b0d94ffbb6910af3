//go:build linux && (amd64 || arm64)

package compose

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestAdversaryFindsTrustedMetadataAndPassesItsFix(t *testing.T) {
	load := func(checkMeta string) *System {
		files := []string{"testdata/replicated/compose.yaml", "testdata/replicated/repair.yaml"}
		s, err := Load(t.Context(), files, Options{Simulated: true, Set: map[string]string{"check_meta": checkMeta}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		return s
	}
	faulty, correct := load("false"), load("true")
	faults := []string{"adversary", "disk:bit-flip", "disk:torn", "disk:truncate"}
	for seed := uint64(1); seed <= 20; seed++ {
		run, err := simulate(faulty, seed, 8*time.Second, faults...)
		if err != nil {
			t.Fatal(err)
		}
		if run.Verdict != history.Fail {
			continue
		}
		expectText(t, logOf(run, "n1")+logOf(run, "n2")+logOf(run, "n3"), ": /data/meta: ")
		run, err = simulate(correct, seed, 8*time.Second, faults...)
		if err != nil {
			t.Fatal(err)
		}
		if run.Verdict != history.Pass {
			t.Errorf("the fix, seed %d: %s: %s", seed, run.Verdict, run.Reason)
		}
		return
	}
	t.Error("no seed found the bug")
}
