//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// loadDrain loads testdata/drain with settings such as "work=8s drain=5s".
func loadDrain(t *testing.T, settings string) *System {
	t.Helper()
	set := map[string]string{}
	for setting := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(setting, "=")
		set[name] = value
	}
	s, err := Load(t.Context(), []string{"testdata/drain"}, Options{Simulated: true, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func playPlan(t *testing.T, s *System, d time.Duration, plan nemesis.Schedule) *labs.Run {
	t.Helper()
	run, err := labs.Do(t.Context(), s.Lab(), labs.Options{
		Seed: 1, Time: d, Plan: plan, On: "sim",
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func drainResult(run *labs.Run) labs.Judged {
	return run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == "G1" })]
}

func TestG1WatchesAStopUntilTheProcessHasEnded(t *testing.T) {
	for settings, want := range map[string]string{ // "" for a pass
		"": "", "work=8s": "", "linger=5s": "",
		"drain=0s":           "immediately after its stop signal",
		"work=8s drain=5s":   "s after its stop signal",
		"work=15s":           "when its stop_grace_period ended",
		"linger=1s drain=0s": "it had accepted the request after that signal",
		"linger=1h":          "when its stop_grace_period ended; it had accepted",
	} {
		run := mustSimulate(t, loadDrain(t, settings), 4*time.Second, "rolling-restart:api")
		g1 := drainResult(run)
		warnsRightly := (len(run.Warnings) > 0) == strings.Contains(want, "stop_grace_period")
		if (g1.Verdict == history.Fail) != (want != "") || want == "" && run.Verdict != history.Pass || !warnsRightly {
			t.Errorf("%q: the run is %s (%s) with the warnings %v, and G1 says: %s", settings, run.Verdict, run.Reason, run.Warnings, g1.Reason)
		}
		expectText(t, g1.Reason, want)
	}
}

func TestRunWithStopsThatOutlastTheFaultPhaseReplaysExactly(t *testing.T) {
	const phase = 12 * time.Second
	s := loadDrain(t, "linger=8s")
	run := mustSimulate(t, s, phase, "kill:api:graceful=true", "rolling-restart:api", "pause:bystander")
	if run.Verdict != history.Pass || run.History.Healed < 2*phase {
		t.Errorf("the run is %s (%s), and its faults ended at %s", run.Verdict, run.Reason, run.History.Healed)
	}
	if again := playPlan(t, s, phase, run.Schedule); !reflect.DeepEqual(again.History.Windows, run.History.Windows) {
		t.Errorf("the run had the faults %v, and its replay %v", run.History.Windows, again.History.Windows)
	}
}

func TestRunReportsAStopThatItsPlanCutShort(t *testing.T) {
	plan := nemesis.Schedule{{Kind: rollingRestart, Nodes: []nodes.ID{"api"}, For: 2 * time.Second}}
	run := playPlan(t, loadDrain(t, "linger=5s"), 3*time.Second, plan)
	if run.Verdict != history.Fail || drainResult(run).Verdict != history.Pass {
		t.Errorf("the run is %s, and G1 says: %s", run.Verdict, drainResult(run).Reason)
	}
	const kill = "lab killed api with SIGKILL during a graceful stop, because the fault ended"
	expectText(t, fmt.Sprint(run.Warnings), kill, "the fault rolling-restart killed it")
	expectText(t, run.Violations()[0].Reason, kill)
	expectText(t, logOf(run, "api"), cutShortNote)
}

// The server saves its set 1.2 s after the signal. Compose rounds the grace period down to 1 s.
func TestRunReportsAStopThatOutlastsItsGracePeriod(t *testing.T) {
	stop := nemesis.Fault{Kind: "kill", Graceful: true, Nodes: []nodes.ID{"api"}, For: 2 * time.Second}
	again := stop
	again.At = 3 * time.Second
	s := loadDrain(t, "work=0s linger=1200ms grace=1900ms")
	run := playPlan(t, s, 6*time.Second, nemesis.Schedule{stop, again})
	if run.Verdict != history.Fail || len(run.Warnings) != 1 || run.Warnings[0].Cases != 2 {
		t.Fatalf("the run is %s, with the warnings %v", run.Verdict, run.Warnings)
	}
	const kill = "lab killed api with SIGKILL during a graceful stop, because it did not exit within its stop_grace_period of 1s"
	expectText(t, run.Warnings[0].Clause, kill)
	expectText(t, run.Violations()[0].Reason, kill)

	// A crash names the kill only if it follows the kill.
	for at, want := range map[time.Duration]bool{0: false, run.History.End: true} {
		run.Broken = []*nodes.Broken{{Node: "api", At: at, What: "panic"}}
		run.Judge(s.Lab())
		if strings.Contains(run.Reason, kill) != want {
			t.Errorf("a crash at %s has the reason %q", at, run.Reason)
		}
	}
}

func TestPauseExcusesADropOnlyIfItCouldHaveCausedIt(t *testing.T) {
	s := loadDrain(t, "work=8s drain=1s")
	for paused, want := range map[nodes.ID]history.Verdict{"bystander": history.Fail, "api": history.Pass} {
		g1 := drainResult(playPlan(t, s, 3*time.Second, nemesis.Schedule{
			{Kind: "pause", Nodes: []nodes.ID{paused}, For: 100 * time.Millisecond},
			{Kind: rollingRestart, Nodes: []nodes.ID{"api"}, At: 200 * time.Millisecond, For: 2 * time.Second},
		}))
		if g1.Verdict != want || strings.Contains(g1.Reason, "faults excused") != (want == history.Pass) {
			t.Errorf("pause of %s: G1 is %s: %s", paused, g1.Verdict, g1.Reason)
		}
	}
}

func TestMissedFaultOfAllDoesNotMakeAServiceWithSlowRequestsUnknown(t *testing.T) {
	s := loadDrain(t, "")
	run := mustSimulate(t, s, 4*time.Second, "pause:api")
	run.Options.Nemesis = []string{"all"}
	run.Schedule = append(run.Schedule, nemesis.Fault{Kind: "stall"})
	h := run.History
	during := history.Op{Call: h.Windows[0].Start, Return: h.Windows[0].End, Outcome: history.Failed, In: h.Ops[0].In, Node: "api"}
	h.Windows = append(h.Windows, history.Window{Kind: "stall", Why: "api made no call"})
	for range 2 * len(h.Ops) {
		during.Index = len(h.Ops)
		h.Ops = append(h.Ops, during)
	}
	run.Judge(s.Lab())
	if run.Whole != history.NotJudged || !strings.Contains(run.Ineffective, "stall") {
		t.Errorf("the run is %s (%s), and lists %q", run.Verdict, run.Reason, run.Ineffective)
	}
	h.Windows[0].End = h.End // only the warm-up is left without a fault
	run.Judge(s.Lab())
	if run.Whole != history.Undetermined {
		t.Errorf("without a success after a fault, the run is %s (%s)", run.Verdict, run.Reason)
	}
}
