package designs_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/labstest"
	"faultlab/labs/tools/report"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func startSimulator(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

// runWithActions performs a short run under an empty plan.
func runWithActions(t *testing.T, lab labs.Lab, kinds ...string) *labs.Run {
	t.Helper()
	o := labs.Options{Seed: 1, Plan: nemesis.Schedule{}, Time: time.Second, Actions: kinds}
	return labstest.Trial{Lab: lab, Start: startSimulator}.Do(t, o)
}

func TestActionsAreShownButAreNoFaults(t *testing.T) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		run := runWithActions(t, lab)
		if kinds := run.ActionKinds(); len(kinds) < len(lab.Actions.Kinds)-2 { // some depend on the seed
			t.Errorf("%s performed only %v", lab.Name, kinds)
		}
		var page strings.Builder
		if err := report.Write(&page, run, report.Options{}); err != nil {
			t.Fatal(err)
		}
		bands := run.TraceOrDerived(lab).Bands()
		for _, a := range run.Actions() {
			traced := slices.ContainsFunc(bands, func(b trace.Band) bool { return b.IsAdmin() && b.From == a.Start })
			if !traced || !strings.Contains(page.String(), a.Text) || !slices.Contains(lab.Actions.Kinds, a.Kind) {
				t.Errorf("%s: the trace, the report or Lab.Actions lacks %+v", lab.Name, a)
			}
		}
		if len(run.History.Windows) > 0 {
			t.Errorf("%s: the checkers see the faults %v", lab.Name, run.History.Windows)
		}
	}
}

func TestCorrectDesignDoesNotFailWithFewerActions(t *testing.T) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		kinds := []string{"snapshot"} // each script comes to it after other kinds
		if !testing.Short() {
			kinds = append([]string{"none"}, lab.Actions.Kinds...)
		}
		for _, kind := range kinds {
			run := runWithActions(t, lab, kind)
			got := strings.Join(run.ActionKinds(), ",")
			if got != kind && (got != "" || kind == "snapshot") {
				t.Errorf("%s with %s performed %q", lab.Name, kind, got)
			}
			if run.Failed() {
				t.Errorf("%s with %s fails: %v", lab.Name, kind, run.Signatures())
			}
		}
	}
}

func TestInvalidActionsAreRefused(t *testing.T) {
	for _, kinds := range [][]string{{"tamper"}, {"none", "split"}, {"split", "all"}, {""}} {
		_, err := labs.Do(t.Context(), queue.Lab(), labs.Options{Start: startSimulator, Actions: kinds})
		if !errors.As(err, new(*labs.Invalid)) {
			t.Errorf("%q: got the error %v", kinds, err)
		}
	}
}

func TestShrunkRunKeepsAndSavesOnlyNecessaryActions(t *testing.T) {
	lab := multimaster.Lab()
	lab.Defaults = labs.Defaults{Clients: 3, Rate: 60, WarmUp: time.Second, Calm: 8 * time.Second}
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "X1", Checker: checker.Func(func(h *history.History) history.Result {
			sent := map[string]bool{}
			for _, op := range h.Ops {
				kind, _ := lab.Actions.Of(op.In)
				sent[kind] = true
			}
			if sent["move"] && sent["split"] {
				return history.Refuted(nil, "a range was split and moved")
			}
			return history.Passed("no range was split and moved")
		})}}
	}
	// A result may not have more operations than the first run, so that run has time to spare.
	first := labstest.Trial{Lab: lab, Start: startSimulator}.Do(t, labs.Options{Seed: 1, Plan: nemesis.Schedule{}, Time: 2 * time.Second})
	least, err := labs.Shrink(t.Context(), lab, first, startSimulator, nil)
	if err != nil || least == nil {
		t.Fatal(least, err)
	}
	dir, err := least.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	loaded, _, _, err := labs.Load(dir, []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	if got := loaded.ActionKinds(); !slices.Equal(got, []string{"move", "split"}) {
		t.Errorf("the shrunk run performed %v", got)
	}
	path, err := labs.SavePlan(dir, loaded, lab)
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile(path); !strings.HasSuffix(string(text), "actions:\n  - move\n  - split\n") {
		t.Errorf("the plan is:\n%s", text)
	}
}
