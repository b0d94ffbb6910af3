package multimaster

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/raftlog"
)

// moveWhileLosing returns the options of a run in which a range moves while these types of message are lost.
func moveWhileLosing(t *testing.T, types string) labs.Options {
	t.Helper()
	plan, err := nemesis.ReadPlan(bytes.NewBufferString(`format: 1
faults:
  - {kind: loss, at: 0s, for: 4s, quality: {loss_per_mille: 1000}, types: [` + types + `]}
  - {kind: ops, form: move, group: A1 to C2, nodes: [c2, c3, c1], at: 100ms, for: 2s}`))
	if err != nil {
		t.Fatal(err)
	}
	return labs.Options{
		Seed: 1, Plan: plan, Time: 4 * time.Second, Rate: 50, Actions: []string{"none"},
		Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	}
}

func TestLostMessageTypesBlockMoveWithoutElection(t *testing.T) {
	for types, wantElection := range map[string]bool{"100%/1": false, "relay.adopt": false, "raft": true} {
		o := moveWhileLosing(t, types)
		run, err := labs.Do(t.Context(), Lab(), o)
		if err != nil {
			t.Fatal(err)
		}
		loss, move := run.History.Windows[0], run.History.Windows[1]
		elected := slices.ContainsFunc(run.History.Events, func(e history.Event) bool {
			_, leads := e.Event.(raftlog.Leads)
			return leads && e.At > loss.Start
		})
		if run.Verdict == history.Fail || run.Reason != "" || move.Took || elected != wantElection {
			t.Errorf("%s: %s (%s), moved: %t, elected: %t", types, run.Verdict, run.Reason, move.Took, elected)
		}
		if wantElection && move.UndoUntil < loss.End {
			t.Errorf("the undo ended at %s, before the heal", move.UndoUntil)
		}
		replay := run.Again()
		replay.Start = o.Start
		if again, err := labs.Do(t.Context(), Lab(), replay); err != nil || !reflect.DeepEqual(again.History.Ops, run.History.Ops) {
			t.Errorf("%s: the replay differs: %v", types, err)
		}
	}
}

func TestSampleOfMessageTypesShrinksToOneType(t *testing.T) {
	moves := func(h *history.History) history.Result {
		for _, w := range h.Windows {
			if w.Kind == "ops" && !w.Took && w.End-w.Start > 1500*time.Millisecond {
				return history.Refuted(nil, "the move is stuck")
			}
		}
		return history.Passed("no move is stuck")
	}
	lab, o := Lab(), moveWhileLosing(t, "100%/1")
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "X1", Name: "moves", Under: labs.SafetyFaults, Checker: checker.Func(moves)}}
	}
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	least, err := labs.Shrink(t.Context(), lab, run, o.Start, nil)
	if err != nil || least == nil {
		t.Fatal(run.Verdict, err)
	}
	if types := least.Schedule[0].Types; len(types) != 1 || !strings.HasPrefix(types[0], "relay") {
		t.Errorf("%v shrank to %v", run.History.Windows[0].Types, least.Schedule)
	}
}
