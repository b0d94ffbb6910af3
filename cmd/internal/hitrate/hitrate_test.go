package hitrate

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestLowerBoundAndNeededRuns(t *testing.T) {
	for rate, want := range map[Rate]float64{
		{0, 50}: 0,
		{8, 8}:  math.Pow(0.05, 1.0/8),
		{1, 70}: 1 - math.Pow(0.95, 1.0/70),
		{5, 10}: 0.222441, // the 5% quantile of Beta(5, 6)
	} {
		if got := rate.Lower(); math.Abs(got-want) > 1e-6 {
			t.Errorf("%v: the bound is %f, want %f", rate, got, want)
		}
		if rate.Hits == 0 {
			continue
		}
		if n := rate.Needed(); rate.Power(n) < Goal || rate.Power(n-1) >= Goal {
			t.Errorf("%v: %d runs have the power %f", rate, n, rate.Power(n))
		}
	}
}

// A lateSync node syncs shortly after it has acknowledged a write.
type lateSync struct{ nodes.Node }

func (n lateSync) Receive(env nodes.Env, m nodes.Message) {
	n.Node.Receive(env, m)
	env.After(10*time.Millisecond, "sync")
}

func (lateSync) Wake(env nodes.Env, _ string) { env.Disk().Sync() }

func lateSyncLab() labs.Lab {
	lab := register.Lab()
	plain := lab.System.New
	lab.System.New = func(bug string) nodes.Node { return lateSync{plain(bug)} }
	return lab
}

// rareRun returns a run that lost a write, with a plan that seldom does.
func rareRun(t *testing.T) *labs.Run {
	o := labs.Options{
		Bug: "ack-before-sync", Time: 3 * time.Second, Calm: 2 * time.Second, Rate: 20, Clients: 3,
		Plan:  nemesis.Schedule{{Kind: "power-loss", Nodes: []nodes.ID{"n1"}, At: time.Second, For: time.Second}},
		Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	}
	for o.Seed = range uint64(5000) {
		run, err := labs.Do(t.Context(), lateSyncLab(), o)
		if err != nil {
			t.Fatal(err)
		}
		if run.Broke("R1") {
			return run
		}
	}
	t.Fatal("no seed fails")
	return nil
}

func TestImproveRaisesRateOnFreshSeeds(t *testing.T) {
	lab, run := lateSyncLab(), rareRun(t)
	search := func(processors int) string {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
		used := map[uint64]bool{run.Options.Seed: true}
		m := &Meter{Seed: run.Options.Seed, Budget: 5 * time.Second, Hit: func(r *labs.Run) bool {
			if used[r.Options.Seed] {
				t.Errorf("seed %d is not fresh", r.Options.Seed)
			}
			used[r.Options.Seed] = true
			return r.Broke("R1")
		}}
		better, err := m.Improve(t.Context(), lab, run, run)
		if better == nil {
			t.Fatalf("no better plan: %v", err)
		}
		after, _ := m.Measure(t.Context(), lab, planned(better))
		before, _ := m.Measure(t.Context(), lab, planned(run))
		result := fmt.Sprint(before.Rate, after.Rate, better.Schedule)
		if before.Runs == 0 || after.Lower() < 2*float64(before.Hits)/float64(before.Runs) {
			t.Errorf("the rate has not doubled: %s", result)
		}
		return result
	}
	if alone, parallel := search(1), search(4); alone != parallel {
		t.Errorf("one processor found %s, and four found %s", alone, parallel)
	}
}

func TestMeasureStopsAtBudget(t *testing.T) {
	run := rareRun(t)
	m := &Meter{Budget: 30 * cost(run), Hit: func(*labs.Run) bool { return false }}
	s, err := m.Measure(t.Context(), lateSyncLab(), planned(run))
	if err != nil || s.Hits != 0 || s.Runs < 20 || s.Runs > 40 {
		t.Errorf("a budget of about 30 runs gave %v: %v", s.Rate, err)
	}
}

func TestAtRolesUsesLeaderAtTimeOfFault(t *testing.T) {
	example := &labs.Run{History: &history.History{Events: []history.Event{
		{At: 1, Event: labs.LeaderChange{Leader: "n1"}}, {At: 3, Event: labs.LeaderChange{Leader: "n2"}},
	}}}
	var o labs.Options
	for _, at := range []time.Duration{2, 4} {
		o.Plan = append(o.Plan, nemesis.Fault{Kind: "kill", Nodes: []nodes.ID{"n1"}, At: at})
		w := history.Window{Kind: "kill", Nodes: []string{"n1"}, Start: at}
		example.History.Windows = append(example.History.Windows, w)
	}
	plan := atRoles(labs.Lab{}, o, example).Plan
	if plan[0].Role != nemesis.Leader || plan[0].Nodes != nil || plan[1].Role != "" || o.Plan[0].Role != "" {
		t.Errorf("%v became %v", o.Plan, plan)
	}
}

func TestPlanThatMayFailWithFixIsUnsafe(t *testing.T) {
	for _, test := range []struct {
		Sample
		want bool
	}{
		{Sample{others: []string{"C1/lost"}, ineffective: 1}, false},
		{Sample{others: []string{"A1"}}, true},
		{Sample{ineffective: 3}, true},
	} {
		test.Runs = 8
		if got := (&candidate{Sample: test.Sample}).unsafe(labs.Known{{Signature: "C1/*"}}); got != test.want {
			t.Errorf("%+v: unsafe is %t", test.Sample, got)
		}
	}
}

func TestPlanWithCuesIsRepeatedWithPausesAndSpareTime(t *testing.T) {
	lab, example := lateSyncLab(), rareRun(t)
	o := planned(example)
	o.Plan, o.Time = nil, 40*time.Second
	for i := range time.Duration(10) {
		o.Plan = append(o.Plan, nemesis.Fault{
			Kind: "pause", Nodes: []nodes.ID{"n1"}, At: i * 200 * time.Millisecond, For: time.Millisecond,
			When: []string{"2 acks"},
		})
	}
	all := variants(lab, o, example, o)
	i := slices.IndexFunc(all, func(v labs.Options) bool { return len(v.Plan) == 40 })
	if i < 0 {
		t.Fatal("no variant repeats the plan")
	}
	run, err := labs.Do(t.Context(), lab, all[i])
	if err != nil {
		t.Fatal(err)
	}
	if s := run.Schedule; len(s) != 40 || s[10].At-s[9].At < lead || all[i].Time != 18*time.Second {
		t.Errorf("played %v in %s", s, all[i].Time)
	}
}

func TestOneHitBeatsOnlyAPlanWithoutHits(t *testing.T) {
	for hits, want := range []bool{true, false} {
		best := &candidate{Rate: Rate{hits, 40}, cost: 40}
		rival := &candidate{Rate: Rate{1, 4}, cost: 4}
		winner, err := new(Meter).race(t.Context(), labs.Lab{}, best, []*candidate{rival}, nil)
		if err != nil || (winner == rival) != want {
			t.Errorf("against %d hits, the winner has %v: %v", hits, winner.Rate, err)
		}
	}
}

func TestVariantsLeaveTimeToRebuildUnlessThePlanDoesNot(t *testing.T) {
	lab := register.Lab()
	lab.Ground = func(t nodes.Topology) nemesis.Ground {
		return nemesis.Ground{Topology: t, Services: &nemesis.Services{Simulated: true}}
	}
	example := &labs.Run{History: &history.History{}}
	example.Topology.Members = []nodes.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}
	torn := func(id nodes.ID, at time.Duration) nemesis.Fault {
		damage := &nodes.Damage{Form: nodes.Torn}
		return nemesis.Fault{Kind: "disk", Nodes: []nodes.ID{id}, At: at, For: time.Second, Damage: damage}
	}
	for second, want := range map[time.Duration]bool{12 * time.Second: false, 3 * time.Second: true} {
		o := labs.Options{Time: 14 * time.Second, Plan: nemesis.Schedule{torn("n1", 0), torn("n2", second)}}
		repeatsBoth := func(v labs.Options) bool { return len(v.Plan) == 2*repeats }
		if got := slices.ContainsFunc(variants(lab, o, example, o), repeatsBoth); got != want {
			t.Errorf("with the second corruption at %s, the plan is repeated: %t", second, got)
		}
	}
}
