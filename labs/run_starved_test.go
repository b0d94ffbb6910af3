package labs_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/controlplane"
	"faultlab/labs/designs/lakehouse"
	"faultlab/labs/designs/multicloud"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// A starvedCluster imitates a busy machine: its nodes keep stopping for random times, and the whole run is a stall.
type starvedCluster struct{ *sim.Cluster }

func (c starvedCluster) Stalls() [][2]time.Duration { return [][2]time.Duration{{0, c.Now()}} }

func startStarved(spec nodes.Spec) (labs.Cluster, error) {
	c, err := sim.Start(spec)
	if err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(spec.Seed, 0))
	longest := int64(100*time.Millisecond) << (spec.Seed % 5)
	for _, id := range spec.Topology.IDs() {
		var stop func()
		stop = func() {
			c.Pause(context.Background(), id)
			wait := time.Duration(random.Int64N(longest))
			c.After(wait, func() { c.Resume(context.Background(), id) })
			c.After(wait+time.Duration(1+random.Int64N(longest)), stop)
		}
		c.After(0, stop)
	}
	return starvedCluster{c}, nil
}

// The seeds reach time limits that few other seeds reach.
func TestSweepStarvedDesignsNeverFail(t *testing.T) {
	seeds := map[string][]uint64{
		"queue": {8, 9, 14, 24, 44}, "multi-master": {34}, "settlement": {3, 23},
		"control-plane": {2}, "multi-cloud": {2}, "lakehouse": {1},
	}
	for _, lab := range []labs.Lab{queue.Lab(), multimaster.Lab(), settlement.Lab(), controlplane.Lab(), multicloud.Lab(), lakehouse.Lab()} {
		for _, seed := range seeds[lab.Name] {
			t.Run(fmt.Sprintf("%s/seed %d", lab.Name, seed), func(t *testing.T) {
				t.Parallel()
				run, err := labs.Do(t.Context(), lab, labs.Options{
					Seed: seed, Time: 40 * time.Second, Nemesis: []string{"partition", "kill"},
					Start: startStarved, On: "docker", Real: true,
				})
				if err != nil {
					t.Fatal(err)
				}
				for _, j := range run.Judged {
					if j.Verdict == history.Fail {
						t.Errorf("%s: %s", j.ID, j.Reason)
					}
				}
				if len(run.Broken) > 0 {
					t.Error(run.Reason)
				}
			})
		}
	}
}
