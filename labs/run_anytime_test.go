package labs_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// pauseAnytime returns the options of a short run with one pause.
func pauseAnytime(at time.Duration) labs.Options {
	pause := nemesis.Fault{Kind: "pause", At: at, For: time.Second, Nodes: []nodes.ID{"n1"}, Anytime: true}
	return labs.Options{Time: 10 * time.Second, Start: simulated, Plan: nemesis.Schedule{pause}}
}

func TestAnytimeFaultCannotMakeLivenessPass(t *testing.T) {
	never := func(*history.History) bool { return false }
	lab := registerWith(failsIf("C1", labs.ClassSafety, never), failsIf("C2", labs.ClassLiveness, anyHistory))
	for at, want := range map[time.Duration]string{
		-time.Second: "C2 not judged", 11 * time.Second: "C2 not judged", time.Hour: "after the end of the run",
	} {
		if run := mustDo(t, lab, pauseAnytime(at)); run.Verdict != history.Undetermined || !strings.Contains(run.Reason, want) {
			t.Errorf("at %s, the verdict is %s: %s", at, run.Verdict, run.Reason)
		}
	}
	o := pauseAnytime(11 * time.Second)
	o.Plan[0].For = 2 * time.Hour
	if _, err := labs.Do(t.Context(), lab, o); err == nil {
		t.Error("a fault of 2 hours was accepted")
	}
}

func TestMinimizeMovesLateFaultIntoFaultPhase(t *testing.T) {
	paused := func(h *history.History) bool { return len(h.Windows) > 0 }
	least := minimized(t, registerWith(failsIf("C1", labs.ClassSafety, paused)), pauseAnytime(11*time.Second), "C1")
	if len(least.Schedule) != 1 || least.Schedule[0].Anytime || least.Reason != "" {
		t.Errorf("the faults are %v, with the reason %q", least.Schedule, least.Reason)
	}
}

type panicsAtFinalRead struct{ labs.Workload }

func (w panicsAtFinalRead) Done(c *labs.Client, op *history.Op) {
	w.Workload.Done(c, op)
	if op.Phase == history.Final {
		panic("planted")
	}
}

func TestWorkloadPanicAfterJSONRequestRulesOutPass(t *testing.T) {
	lab := multimaster.Lab()
	workload := lab.Workload
	lab.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload { return panicsAtFinalRead{workload(t, r)} }
	run := mustDo(t, lab, labs.Options{
		Time: time.Second, Calm: time.Second, Start: simulated, Check: []string{"O1"}, Plan: nemesis.Schedule{
			{Kind: nemesis.Manual, Form: "request", For: 1, Nodes: []nodes.ID{"a1"}, Request: `{"type":"fence","range":"A1"}`},
		},
	})
	if run.Verdict != history.Undetermined || !strings.Contains(run.Reason, "could not process a reply") {
		t.Errorf("the verdict is %s: %s", run.Verdict, run.Reason)
	}
}
