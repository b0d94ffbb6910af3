package labs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// minimized performs a run that must violate the guarantee with that id, and minimizes the run.
func minimized(t *testing.T, lab labs.Lab, o labs.Options, id string) *labs.Run {
	t.Helper()
	o.Start = simulated
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	least, err := labs.Minimize(t.Context(), lab, run, id, simulated, 0, 0, nil)
	if err != nil || least == nil || !least.Has(id) {
		t.Fatalf("the violation of %s was lost: %v", id, err)
	}
	return least
}

// failsIf returns a guarantee that every history with a property violates.
func failsIf(id string, class labs.Class, property func(*history.History) bool) labs.Guarantee {
	check := func(h *history.History) history.Result {
		if property(h) {
			return history.Refuted(nil, "planted")
		}
		return history.Passed("not planted")
	}
	return labs.Guarantee{ID: id, Class: class, Under: labs.SafetyFaults, Checker: checker.Func(check)}
}

func registerWith(all ...labs.Guarantee) labs.Lab {
	lab := register.Lab()
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return all }
	return lab
}

func anyHistory(*history.History) bool { return true }

func TestMinimizedRunReplaysFromItsFolderAndFailsUnderFullLoad(t *testing.T) {
	durable := register.Lab().Guarantees(nodes.Topology{})[0]
	durable.Class = labs.ClassSafety
	lab := registerWith(durable)
	least := minimized(t, lab, labs.Options{Seed: 1, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all"}}, "R1")
	if n := len(least.History.Ops); n > 10 {
		t.Errorf("%d operations remain", n)
	}
	dir, err := least.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	loaded, _, _, err := labs.Load(dir, []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	o := loaded.Again()
	o.Start = simulated
	if again, err := labs.Do(t.Context(), lab, o); err != nil || !reflect.DeepEqual(again.History.Ops, least.History.Ops) {
		t.Errorf("the replay has other operations: %v", err)
	}
	o, changed := o.WithFullLoad()
	if full, err := labs.Do(t.Context(), lab, o); err != nil || !changed || !full.Has("R1") || len(full.History.Ops) < 100 {
		t.Errorf("the full load does not show the violation: %v", err)
	}

	path := filepath.Join(dir, "run.json")
	text, _ := os.ReadFile(path)
	if err := os.WriteFile(path, bytes.Replace(text, []byte(`"random": "`), []byte(`"random": "AAAA`), 1), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, _, _, err := labs.Load(dir, []labs.Lab{lab}); err == nil || !strings.Contains(err.Error(), "turn 1") {
		t.Errorf("an invalid turn gives the error %v", err)
	}
}

func TestMinimizeJudgesLivenessOnlyUnderFullLoad(t *testing.T) {
	idle := func(h *history.History) bool { return len(h.Ops) < 10 }
	lab := registerWith(failsIf("C1", labs.ClassSafety, anyHistory), failsIf("C2", labs.ClassLiveness, idle),
		failsIf("C3", labs.ClassLiveness, anyHistory))
	o := labs.Options{Time: 2 * time.Second, Nemesis: []string{"none"}}
	if least := minimized(t, lab, o, "C1"); !idle(least.History) || least.Has("C2") {
		t.Errorf("%d operations violate %v", len(least.History.Ops), least.Signatures())
	}
	if _, changed := minimized(t, lab, o, "C3").Options.WithFullLoad(); changed {
		t.Error("a liveness violation lost its load")
	}
}

func TestMinimizeKeepsRequestsByHand(t *testing.T) {
	request := func(at time.Duration) nemesis.Fault {
		return nemesis.Fault{Kind: nemesis.Manual, Form: "request", At: at, For: 1, Nodes: []nodes.ID{"n1"}, Request: "any"}
	}
	least := minimized(t, registerWith(failsIf("C1", labs.ClassSafety, anyHistory)), labs.Options{
		Time: 10 * time.Second, Plan: nemesis.Schedule{
			{Kind: nemesis.Manual, Form: "idle", For: 10 * time.Second},
			request(time.Second),
			{Kind: "pause", At: 2 * time.Second, For: time.Second, Nodes: []nodes.ID{"n2"}},
			request(6 * time.Second),
		},
	}, "C1")
	paused := slices.ContainsFunc(least.Schedule, func(f nemesis.Fault) bool { return f.Is("pause") })
	if len(least.Schedule) != 3 || paused || len(least.History.Ops) != 2 {
		t.Errorf("%d operations under %v", len(least.History.Ops), least.Schedule)
	}
}

func TestMinimizeNeverAddsOperations(t *testing.T) {
	// The pause blocks the clients, and neither the time nor the clients can be reduced.
	least := minimized(t, registerWith(failsIf("C1", labs.ClassLiveness, anyHistory)), labs.Options{
		Time: time.Second, Clients: 3, Plan: nemesis.Schedule{{Kind: "pause", For: time.Second, Nodes: []nodes.ID{"n1"}}},
	}, "C1")
	if len(least.Schedule) != 1 {
		t.Errorf("%d operations under %v", len(least.History.Ops), least.Schedule)
	}
}
