//go:build linux && (amd64 || arm64)

package compose

import (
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

func loadNumbers(t *testing.T, set map[string]string) *System {
	t.Helper()
	s, err := Load(t.Context(), []string{"testdata/numbers"}, Options{Simulated: true, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func mustRun(t *testing.T, s *System, o labs.Options) *labs.Run {
	t.Helper()
	o.On = "sim"
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) }
	run, err := labs.Do(t.Context(), s.Lab(), o)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// expectExactReplay fails the test unless the saved schedule of a run gives the same history.
func expectExactReplay(t *testing.T, s *System, run *labs.Run) {
	t.Helper()
	again := mustRun(t, s, run.Again()).History
	if !reflect.DeepEqual(again.Ops, run.History.Ops) || !reflect.DeepEqual(again.Windows, run.History.Windows) {
		t.Errorf("the replay of seed %d differs; its faults are\n%v\ninstead of\n%v",
			run.Options.Seed, again.Windows, run.History.Windows)
	}
}

func resultOf(run *labs.Run, id string) labs.Judged {
	return run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })]
}

func TestPartitionThatMeetsNoPacketHasNoEffect(t *testing.T) {
	s := loadNumbers(t, nil)
	const idle = "partition:link:db2+db3:for=1s"
	for _, faults := range [][]string{{idle}, {"pause:db3:for=1s", idle}} {
		run := mustSimulate(t, s, 4*time.Second, faults...)
		expectText(t, run.Verdict.String()+run.Reason, "unknown", "partition:link was scheduled and never took effect")
	}
	unused := mustSimulate(t, s, 4*time.Second, "clog:message:db3:for=1s", "clog:link:api+db1:for=1s")
	expectText(t, unused.Verdict.String()+unused.Reason, "unknown", "clog:message was scheduled and never took effect")
	plan := nemesis.Schedule{
		{Kind: "pause", Nodes: []nodes.ID{"db3"}, For: time.Second},
		{Kind: "partition", Form: "link", Nodes: []nodes.ID{"db2", "db3"}, At: time.Second, For: time.Second},
	}
	o := labs.Options{Time: 3 * time.Second, Nemesis: []string{"plan"}, Plan: plan}
	if run := mustRun(t, s, o); run.Verdict != history.Undetermined {
		t.Errorf("a plan that cuts an unused link: %s", run.Verdict)
	}
	plan[1].Nodes, plan[1].For = []nodes.ID{"api", "db1"}, time.Nanosecond
	if run := mustRun(t, s, o); run.Verdict != history.Pass || run.History.Windows[1].Took {
		t.Errorf("a plan with a short cut of a busy link: %s: %+v", run.Verdict, run.History.Windows[1])
	}
}

func TestGeneratedPartitionsMoveToTheLinkThatCarriesTraffic(t *testing.T) {
	s := loadNumbers(t, nil)
	run := mustSimulate(t, s, 12*time.Second, "partition:link:for=1s")
	for i, w := range run.History.Windows {
		busy := history.Link{From: "api", To: "db1"}
		if !w.Took || !slices.Contains(w.Cuts, busy) || !slices.Contains(run.Schedule[i].Nodes, "api") {
			t.Errorf("the fault %s has the window %+v", run.Schedule[i], w)
		}
	}
	if run.Verdict != history.Pass || len(run.Schedule) < 2 {
		t.Errorf("%s with %d faults: %s", run.Verdict, len(run.Schedule), run.Reason)
	}
	expectExactReplay(t, s, run)
}

func TestDefaultFaultsFindAQuorumWithoutFailover(t *testing.T) {
	withoutFailover, withFailover := loadNumbers(t, nil), loadNumbers(t, map[string]string{"stores": "db1+db2+db3"})
	for seed := uint64(1); seed <= 2; seed++ { // a schedule with fixed times, and one with cues
		o := labs.Options{Seed: seed, Time: 18 * time.Second, Nemesis: []string{"all"}}
		if r := resultOf(mustRun(t, withoutFailover, o), "R3"); r.Verdict != history.Fail {
			t.Errorf("seed %d without a failover: R3 is %s: %s", seed, r.Verdict, r.Reason)
		}
		run := mustRun(t, withFailover, o)
		if r := resultOf(run, "R3"); r.Verdict != history.Pass || run.Verdict != history.Pass {
			t.Errorf("seed %d with a failover: %s, and R3 is %s: %s", seed, run.Verdict, r.Verdict, r.Reason)
		}
		expectExactReplay(t, withFailover, run)
	}
	run := mustSimulate(t, withoutFailover, 6*time.Second, "pause:db2:for=5s")
	if r := resultOf(run, "R3"); r.Verdict != history.NotJudged || !strings.Contains(r.Reason, "without db1") {
		t.Errorf("after the outage of a follower, R3 is %s: %s", r.Verdict, r.Reason)
	}
}

func TestShortOutageOfTheLeaderViolatesTheGuaranteeR3(t *testing.T) {
	run := mustRun(t, loadNumbers(t, nil), labs.Options{
		Time: 8 * time.Second, Rate: 5, Nemesis: []string{"pause:db1:for=6s"}, Check: []string{labs.CheckGuarantees},
	})
	if r := resultOf(run, "R3"); run.Verdict != history.Fail || r.Verdict != history.Fail {
		t.Errorf("the run is %s, and R3 is %s: %s", run.Verdict, r.Verdict, r.Reason)
	}
}

func TestHeldWriteOutlastsTwoMinutesAndIsOvertaken(t *testing.T) {
	s := loadNumbers(t, map[string]string{"counts": "yes"})
	hold := nemesis.Fault{
		Kind: "clog", Form: "message", Nodes: []nodes.ID{"db2"}, Quality: &nodes.Quality{Hold: true}, Assume: "sender=db2",
		At: time.Second, For: time.Second, Until: []string{"3 acks"},
	}
	for message, want := range map[string]history.Verdict{"db.get": history.Pass, "db.set": history.Fail} {
		hold.When = []string{"before send:" + message}
		run := mustRun(t, s, labs.Options{Time: 4 * time.Second, Nemesis: []string{"plan"}, Plan: nemesis.Schedule{hold}})
		held := run.History.Windows[0].Hurts
		if run.Verdict != want || !slices.Equal(held, []history.Link{{From: "api", To: "db1"}}) {
			t.Errorf("a late %s on %v: %s: %s", message, held, run.Verdict, run.Reason)
		}
	}
	run := mustRun(t, s, labs.Options{Seed: 1, Nemesis: []string{"outages", "clog"}})
	outlasts := func(f nemesis.Fault) bool { return f.Form == "message" && f.For > 2*time.Minute }
	if resultOf(run, "C1").Verdict != history.Fail || !slices.ContainsFunc(run.Schedule, outlasts) {
		t.Errorf("%s under the faults %v", run.Verdict, run.Schedule)
	}
	expectExactReplay(t, s, run)
}

func TestDefaultHTTPFaultsBecomeSilentConnectionsAtOtherProtocols(t *testing.T) {
	const services = "services: {a: &node {x-lab-go: bin/server, command: '-peers a,b'}, b: *node}"
	s, _ := loadSimulated(t, services+setClient+"  dependencies: [b]\n  nemesis: [pause]\n", nil)
	run := mustSimulate(t, s, 20*time.Second, "timed")
	isSilence := func(f nemesis.Fault) bool { return f.Kind == "half-open" }
	planned, _, err := labs.Plan(s.Lab(), run.Options)
	if err != nil || !slices.ContainsFunc(planned, func(f nemesis.Fault) bool { return f.Kind == "http" }) {
		t.Fatalf("the plan has no HTTP fault: %v, %v", planned, err)
	}
	for i, f := range planned {
		if f.Kind == "http" && !isSilence(run.Schedule[i]) {
			t.Errorf("%s has become %s", f, run.Schedule[i])
		}
	}
	expectExactReplay(t, s, run)
}
