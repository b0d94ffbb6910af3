//go:build linux && (amd64 || arm64)

package compose

import (
	"errors"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestStartCrashFailsOnlyAServerThatCreatesItsFileInPlace(t *testing.T) {
	for format, wantFailure := range map[string]bool{"atomic": false, "in-place": true} {
		lab, o := loadSwept(t, "format.yaml", map[string]string{"format": format})
		o.Nemesis, o.Time = []string{nemesis.StartCrash}, 2*time.Second
		failed := false
		for o.Seed = 1; o.Seed <= 8 && !failed; o.Seed++ {
			run := mustDo(t, lab, o)
			failed = run.Verdict != history.Pass
			if !failed {
				continue
			}
			expectText(t, run.Reason, "exited with status 1; its last line:", "unknown format")
			if len(run.Broken) != 1 || run.Broken[0].Stack != "" {
				t.Errorf("%s: want one exit without a stack, got %+v", format, run.Broken)
			}
			expectText(t, run.Signatures()[0], "crash/start-crash exit:", "unknown format")
			o.Plan = run.Plan(lab)
			if again := mustDo(t, lab, o); len(again.Broken) != 1 || !slices.Equal(again.Signatures(), run.Signatures()) {
				t.Errorf("%s: the plan gives %s: %s", format, again.Verdict, again.Reason)
			}
			o.Branch = &labs.Branch{Omit: []int{0}}
			if without := mustDo(t, lab, o); len(without.Broken) > 0 {
				t.Errorf("%s: the omitted fault was injected: %s", format, without.Reason)
			}
		}
		if failed != wantFailure {
			t.Errorf("%s: failed is %v", format, failed)
		}
	}
}

func TestStartCrashIsNotBlamedForAServerThatNeverStarts(t *testing.T) {
	lab, o := loadSwept(t, "format.yaml", map[string]string{"format": "misplaced"})
	o.Nemesis = []string{nemesis.StartCrash}
	if _, err := labs.Do(t.Context(), lab, o); !errors.As(err, new(*labs.Invalid)) {
		t.Errorf("got %v, want the error of start-up", err)
	}
}

func TestFirstPowerLossDropsAllUnlessItIsPlanned(t *testing.T) {
	lab, o := loadSwept(t, "format.yaml", nil) // the server never syncs its records
	o.Nemesis, o.Time = []string{"power-loss:db:for=1s"}, 2*time.Second
	differs := false
	for o.Seed = 1; o.Seed <= 8; o.Seed++ {
		run := mustDo(t, lab, o)
		if run.Verdict != history.Fail {
			t.Errorf("seed %d: %s", o.Seed, run.Verdict)
		}
		planned := o
		planned.Plan = run.Plan(lab)
		planned.Plan[0].DropAll = false
		differs = differs || !slices.Equal(mustDo(t, lab, planned).Logs["db"], run.Logs["db"])
	}
	if !differs {
		t.Error("a plan without drop_all lost the same data in every run")
	}
}

// The spared service is the actor of every cue.
func TestCuedCrashesHitOnlyTheServiceThatIsNotSpared(t *testing.T) {
	lab, o := loadSwept(t, "format.yaml", map[string]string{"spared": "db"})
	for _, preset := range []string{"adversary", "sweep"} {
		o.Nemesis = []string{preset, "kill"}
		var hit []nodes.ID
		for o.Seed = 1; o.Seed <= 3; o.Seed++ {
			hit = append(hit, slices.Concat(mustDo(t, lab, o).Struck...)...)
		}
		if slices.Contains(hit, "db") || !slices.Contains(hit, "other") {
			t.Errorf("%s hit %v", preset, hit)
		}
	}
}

func TestSettingsLimitTheScaleOfLongFaults(t *testing.T) {
	lab, _ := loadSwept(t, "format.yaml", nil)
	if want := (nemesis.Scale{Outage: 40 * time.Second, Offset: 48 * time.Hour}); lab.Scale != want {
		t.Errorf("got %+v, want %+v", lab.Scale, want)
	}
}
