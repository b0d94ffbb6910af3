package output

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestActivityOmitsFiguresThatWereNotObserved(t *testing.T) {
	for want, a := range map[string]*labs.Activity{
		"":                                  nil,
		"covered: 2 restarts, 1 power loss": {Restarts: 2, PowerLosses: 1},
		"covered: 0 leader changes, 2 power losses (0 discarded data)": {
			LeaderChanges: new(0), PowerLosses: 2, DiscardedData: new(0),
		},
		"during faults: 0 of 5 operations succeeded":                     {DuringFaults: labs.Operations{Asked: 5}},
		"faults not tried: clock, wipe; to try one, use --nemesis clock": {Untried: []string{"clock", "wipe"}},
		"not tried: random knobs (set Lab.RandomKnobs)":                  {LeftOut: []string{"random knobs (set Lab.RandomKnobs)"}},
		"relied on ext4: /wal is unsynced; to test without ext4's guarantees, use --disk-model strict": {
			ReliedOnExt4: "/wal is unsynced",
		},
		"faults not tried: wipe, http; to test timeouts and 5xx replies, set x-lab.dependencies": {
			Untried: []string{"wipe", "http"}, NoDependencies: true,
		},
		"not injected, although in --nemesis all: kill\nfaults not tried: wipe; to try one, use --nemesis wipe": {
			Untried: []string{"kill", "wipe"}, UntriedOfAll: []string{"kill"},
		},
	} {
		if got := strings.Join(activityLines(history.Pass, a), "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := activityLines(history.Fail, a); got != nil {
			t.Errorf("a failure prints %q", got)
		}
	}
}

func TestSituationsAreNamedOnlyIfVerbose(t *testing.T) {
	a := &labs.Activity{TimeBound: true}
	for i := range 20 {
		a.Situations = append(a.Situations, labs.SituationCount{Name: "situation " + string(rune('a'+i)), Runs: i % 2})
	}
	want := "tried 10 of 20 combinations of faults; --verbose lists them\n" +
		"not tried: long outages (fixed --time, no --long)"
	if got := strings.Join(situationLines(history.Pass, a, false), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := situationLines(history.Pass, a, true); !strings.HasSuffix(got[0], "situation t") || !strings.HasSuffix(got[1], "situation s") {
		t.Errorf("with --verbose, got %q", got)
	}
	if got := situationLines(history.Fail, a, false); got != nil {
		t.Errorf("a failed set prints %q", got)
	}
	a = &labs.Activity{Situations: a.Situations[1:2]}
	if got := situationLines(history.Pass, a, true); len(got) != 1 {
		t.Errorf("without an untried situation, got %q", got)
	}
}
