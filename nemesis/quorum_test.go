package nemesis

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

// generators has every generator of schedules for a compose file.
var generators = map[string]func(*rand.Rand, Ground, []string, time.Duration, any) (Schedule, []string){
	"timed": Draw, "steps": Explore, "scenarios": Scenarios, "adversary": Adversary,
}

func TestQuorumOfAllServicesChangesNoScheduleWithoutDataLoss(t *testing.T) {
	plain, specs := simulated()
	plain.Groups = nil
	declared := plain
	declared.Groups = [][]nodes.ID{plain.Topology.IDs()}
	for name, generate := range generators {
		for seed := range uint64(40) {
			schedules := func(g Ground) []Schedule {
				r := rand.New(rand.NewPCG(seed, 0))
				s, _ := generate(r, g, specs, 20*time.Second, newComposed())
				return []Schedule{s, Vary(r, g, specs, 20*time.Second, newComposed(), s)}
			}
			if with, without := schedules(declared), schedules(plain); !reflect.DeepEqual(with, without) {
				t.Fatalf("%s, seed %d: with the quorum\n%v\nwithout\n%v", name, seed, with, without)
			}
		}
	}
}

func TestSeveralQuorumsKeepCrashesOfTheWholeCluster(t *testing.T) {
	g, specs := simulated()
	crashesAll := func(f Fault) bool { return f.Kind == powerLoss.Name && len(f.Nodes) == len(g.Topology.Members) }
	for name, generate := range generators {
		found := false
		for seed := uint64(0); seed < 100 && !found; seed++ {
			s, _ := generate(rand.New(rand.NewPCG(seed, 0)), g, specs, 20*time.Second, newComposed())
			found = slices.ContainsFunc(s, crashesAll)
		}
		if !found {
			t.Errorf("%s: no schedule has a power loss of all services", name)
		}
	}
}

func TestQuorumsKeepTheirMajorityAroundDataLoss(t *testing.T) {
	g, specs := simulated()
	specs = append(specs, wipe.Name)
	wipes := 0
	for name, generate := range generators {
		for seed := range uint64(40) {
			s, _ := generate(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, newComposed())
			if why := s.Excess(g); why != "" {
				t.Errorf("%s, seed %d: %s", name, seed, why)
			}
			wipes += len(only(s, func(f Fault) bool { return f.Kind == wipe.Name }))
		}
	}
	if wipes == 0 {
		t.Error("no schedule destroys data")
	}
}
