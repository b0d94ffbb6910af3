package labs_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

type simSubject struct{}

func (simSubject) Start(_ context.Context, s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
func (simSubject) Unstarted() labs.Cluster                                     { return &sim.Cluster{} }
func (simSubject) Traits() labs.Traits                                         { return labs.Traits{Deterministic: true} }
func (simSubject) Fingerprint() string                                         { return "" }

func TestASimulatedSetReportsItsActivity(t *testing.T) {
	region := []nodes.ID{"a1", "a2", "a3"}
	slow := &nodes.Damage{Form: nodes.SlowFsync, Delay: 200 * time.Millisecond}
	o := labs.Options{Seed: 1, Time: 4 * time.Second, Calm: 2 * time.Second, Plan: nemesis.Schedule{
		{Kind: "disk", Form: "slow", For: 2 * time.Second, Nodes: region, Damage: slow},
		{Kind: "power-loss", At: time.Second, For: time.Second, Nodes: region},
	}}.With(simSubject{})
	set, err := labs.DoSet(t.Context(), multimaster.Lab(), o, 2, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	a := set.Sum.Activity
	if a.Restarts != 6 || a.PowerLosses != 6 || *a.DiscardedData == 0 || *a.DiscardedData > a.PowerLosses {
		t.Errorf("%d restarts, %d power losses, %d discarded data", a.Restarts, a.PowerLosses, *a.DiscardedData)
	}
	if *a.LeaderChanges == 0 {
		t.Error("no leader changed")
	}
	for name, want := range map[string]bool{
		"partition": true, "power-loss": false, "power-loss:all": true, "kill": true, "kill:all": false, "starve": false,
	} {
		if slices.Contains(a.Untried, name) != want {
			t.Errorf("untried faults %q: want %s listed: %t", a.Untried, name, want)
		}
	}
}
