package composetest_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/labs/compose/composetest"
)

func TestSimulateFailsTheTestOnlyIfTheServerLosesWrites(t *testing.T) {
	for fsync, want := range map[string]string{"true": "", "false": "fail with seed 1: "} {
		s := &spy{TB: t}
		composetest.Simulate(s, "../testdata/replicated", &composetest.SimulateOptions{
			Set: map[string]string{"fsync": fsync}, Store: t.TempDir(),
			Seeds: 2, Time: 6 * time.Second, Nemesis: []string{"power-loss:all"},
		})
		if !strings.Contains(s.errors, want) || strings.Contains(s.errors, "report.html") != (want != "") {
			t.Errorf("fsync=%s: the errors are %q", fsync, s.errors)
		}
		if strings.Contains(s.errors, "seed 1: \n") {
			t.Errorf("fsync=%s: the violation has no reason: %q", fsync, s.errors)
		}
	}
}

func TestSimulateVariesKnobsUnlessTheyAreTurnedOff(t *testing.T) {
	for knobs, fails := range map[string]bool{"": true, "default": false} {
		s := &spy{TB: t}
		composetest.Simulate(s, "../testdata/segments", &composetest.SimulateOptions{
			Set: map[string]string{"bug": "true"}, Store: t.TempDir(),
			Seeds: 6, Time: 8 * time.Second, Knobs: knobs,
		})
		if strings.Contains(s.errors, "fail with seed") != fails {
			t.Errorf("Knobs %q: the errors are %q", knobs, s.errors)
		}
	}
}
