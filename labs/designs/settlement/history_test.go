package settlement_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// withoutEvents returns a history as third-party nodes would leave it.
func withoutEvents(h *history.History) *history.History {
	stripped := *h
	stripped.Events = nil
	return &stripped
}

func judgedAs(run *labs.Run, id string) labs.Judged {
	return run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })]
}

func TestDurabilityIsJudgedWithoutEvents(t *testing.T) {
	for _, c := range []struct {
		bug, nemesis string
		want         history.Verdict
	}{
		{"ack-before-sync", "power-loss:all", history.Fail},
		{"", "power-loss:all", history.Pass},
		{"ack-in-one-cloud", "wipe:zone", history.Fail},
		{"", "wipe:zone", history.Pass},
	} {
		run := trial.Do(t, labs.Options{Seed: 1, Bug: c.bug, Nemesis: []string{c.nemesis}, Time: 30 * time.Second})
		r := judgedAs(run, "L7").Checker.Check(withoutEvents(run.History))
		if t.Log(r.Reason); r.Verdict != c.want {
			t.Errorf("with bug %q under %s, L7 is %v: %s", c.bug, c.nemesis, r.Verdict, r.Reason)
		}
	}
}

// TestEveryKnownBugIsCaught shows the other half: without events, the guarantees still fail.
func TestEveryGuaranteePassesWithoutEvents(t *testing.T) {
	passed := map[string]bool{}
	for _, nemesis := range []string{"kill", "partition:zone:for=12s", "ops:compliance-down", "ops:fx-down"} {
		run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{nemesis}})
		h := withoutEvents(run.History)
		for _, j := range run.Judged {
			if j.Tier != labs.TierGuarantee {
				continue
			}
			passed[j.ID] = passed[j.ID] || j.Verdict == history.Pass
			if j.Inside && j.ID != "L28" && j.ID != "L29" { // those need requests beyond the third-party protocol
				t.Errorf("%s is not judged for third-party nodes", j.ID)
			}
			if r := j.Checker.Check(h); j.Verdict != history.NotJudged && (r.Verdict != j.Verdict || r.Reason != j.Reason) {
				t.Errorf("under %s, %s depends on events: %q with them, %q without", nemesis, j.ID, j.Reason, r.Reason)
			}
		}
	}
	for id, ok := range passed {
		if !ok {
			t.Errorf("%s passed in no run", id)
		}
	}
}

func TestKeysExpireAndAreRetriedNearTheEndOfTheirWindow(t *testing.T) {
	run := trial.Do(t, labs.Options{
		Seed: 1, Nemesis: []string{"kill"}, Demands: settings(map[string]string{"idempotency-window": "20s"}),
	})
	l3 := judgedAs(run, "L3")
	late, _ := l3.Evidence["late_retries"].(int)
	expired, _ := l3.Evidence["expired_keys"].(int)
	if run.Verdict != history.Pass || late < 20 || expired < 5 || run.Reached["settlement: an idempotency key expired"] == 0 {
		t.Errorf("the run is %v, with %d late retries and %d reused keys: %s", run.Verdict, late, expired, l3.Reason)
	}
}

func TestGuaranteesHoldAtExtremeKnobValues(t *testing.T) {
	for _, end := range []string{"min", "max"} {
		values := map[string]string{}
		for _, k := range trial.Lab.System.Knobs {
			values[k.Name] = k.Format(map[string]int64{"min": k.Min, "max": k.Max}[end])
		}
		for _, nemesis := range []string{"none", "kill,clock,wipe:zone,ops:compact,duplicate:late"} {
			run := trial.Do(t, labs.Options{Seed: 2, Nemesis: strings.Split(nemesis, ","), Demands: settings(values)})
			for _, j := range run.Judged {
				if j.Verdict > history.Pass {
					t.Errorf("with all knobs at %s under %s, %s is %v: %s", end, nemesis, j.ID, j.Verdict, j.Reason)
				}
			}
			if run.Verdict != history.Pass {
				t.Errorf("with all knobs at %s under %s, the run is %v: %s", end, nemesis, run.Verdict, run.Reason)
			}
		}
	}
}

func settings(values map[string]string) labs.Demands {
	return labs.Demands{Settings: labs.NewSettings(values)}
}
