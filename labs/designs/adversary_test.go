package designs_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/raftlog"
)

func simulated(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

func planOf(t *testing.T, lab labs.Lab, o labs.Options) nemesis.Schedule {
	t.Helper()
	o.Start = simulated
	s, _, err := labs.Plan(lab, o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAllGivesTheAdversaryAQuarterOfTheSeeds(t *testing.T) {
	for _, lab := range designs.Labs() {
		var cued []uint64
		for seed := uint64(1); seed <= 13; seed++ {
			plan := planOf(t, lab, labs.Options{Seed: seed, Long: true})
			conflicts := slices.ContainsFunc(plan, func(f nemesis.Fault) bool { return f.Is("client:conflict") })
			if plan.Cued() && !conflicts {
				cued = append(cued, seed)
			}
		}
		if len(cued) != 3 {
			t.Errorf("%s: the adversary has the seeds %v", lab.Name, cued)
		}
	}
}

// The points of an assignment depend on these schedules.
func TestAllGivesThirdPartyNodesStepsWithEveryEvenSeed(t *testing.T) {
	for seed := uint64(2); seed <= 14; seed += 2 {
		o := labs.Options{Seed: seed, Program: []string{"submission"}}
		with, without := multimaster.Lab(), multimaster.Lab()
		without.Writes = nil
		if s := planOf(t, with, o); s.Cued() || !reflect.DeepEqual(s, planOf(t, without, o)) {
			t.Errorf("seed %d: got %v", seed, s)
		}
	}
}

func TestCuesIgnoreOtherGroupsUntilALeaderIsReplaced(t *testing.T) {
	for _, cue := range []string{"ack", "new-leader"} {
		trial := labstest.Trial{Lab: multimaster.Lab(), Start: simulated}
		o := labs.Options{Seed: 1, Time: 6 * time.Second, Calm: time.Second}
		o.Plan = nemesis.Schedule{
			{Kind: "pause", Role: labs.LeaderOf("A1"), At: time.Second, For: time.Second, Until: []string{cue}},
		}
		h := trial.Do(t, o).History
		pause := h.Windows[0]
		replaced := slices.ContainsFunc(h.Events, func(e history.Event) bool {
			_, ok := e.Event.(raftlog.Leads)
			return ok && pause.Start < e.At && e.At <= pause.End
		})
		if !replaced || pause.End >= h.Healed {
			t.Errorf("%s: the pause lasted from %s to %s; leader replaced: %t", cue, pause.Start, pause.End, replaced)
		}
	}
}
