package labs_test

import (
	"reflect"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// demandingLab has two guarantees that few random schedules let it judge. Both need one node paused for 5 s, with no
// other fault. Exercised says only that P1 needs a pause, and nothing about P2.
func demandingLab() labs.Lab {
	lab := register.Lab()
	lab.Faults = []string{"partition", "partition:region", "kill", "kill:one", "power-loss", "slow", "loss", "pause:one"}
	paused := func(node string) checker.Checker {
		return checker.Func(func(h *history.History) history.Result {
			for i, w := range h.Windows {
				overlaps := func(v history.Window) bool { return v.Start < w.End && v.End > w.Start }
				alone := !slices.ContainsFunc(h.Windows[:i], overlaps) && !slices.ContainsFunc(h.Windows[i+1:], overlaps)
				if w.Kind == "pause" && alone && w.End-w.Start >= 5*time.Second && (node == "" || w.Nodes[0] == node) {
					return history.Passed("the pause was long enough")
				}
			}
			return history.Skipped("no pause was long enough")
		})
	}
	under := []string{"partition", "kill", "power-loss", "pause", "slow", "loss"}
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{
			{ID: "P0", Under: under, Checker: checker.Func(func(*history.History) history.Result { return history.Passed("always") })},
			{ID: "P1", Under: under, Checker: paused("n2"),
				Exercised: labs.Lacks("no pause", func(f nemesis.Fault) bool { return f.Kind == "pause" })},
			{ID: "P2", Under: under, Checker: paused("")},
		}
	}
	return lab
}

func covering(seed uint64) labs.Options {
	return labs.Options{Seed: seed, Start: simulated, Time: 40 * time.Second, Rate: 2, Set: labs.SetOptions{Cover: true}}
}

// setAndSchedules does a set, and returns the schedule of each seed too.
func setAndSchedules(t *testing.T, o labs.Options, count int) (*labs.Set, map[uint64]nemesis.Schedule) {
	t.Helper()
	var mu sync.Mutex
	schedules := map[uint64]nemesis.Schedule{}
	set, err := labs.DoSet(t.Context(), demandingLab(), o, count, func(run *labs.Run) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		schedules[run.Options.Seed] = run.Schedule
		return "", nil
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return set, schedules
}

func TestASmallSetJudgesEveryGuaranteeFromAnySeed(t *testing.T) {
	unknownWithout := 0
	for _, seed := range []uint64{1, 12, 101, 5000, 77777, 1 << 40} {
		o := covering(seed)
		set, _ := setAndSchedules(t, o, 10)
		for _, c := range set.Guarantees {
			if c.Pass == 0 {
				t.Errorf("from seed %d, %s is never judged: %s", seed, c.ID, set.Reason)
			}
		}
		o.Set.Cover = false
		o.Check = []string{labs.CheckAll}
		if plain, _ := setAndSchedules(t, o, 10); plain.Verdict == history.Undetermined {
			unknownWithout++
		}
	}
	if unknownWithout < 2 {
		t.Errorf("only %d sets are unknown without Cover, so this lab is too easy to cover", unknownWithout)
	}
}

func TestACoveringSetIsDeterministicAndEachRunCanBeRepeated(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8))
	set, schedules := setAndSchedules(t, covering(12), 14)
	runtime.GOMAXPROCS(1)
	if again, _ := setAndSchedules(t, covering(12), 14); !reflect.DeepEqual(set, again) {
		t.Errorf("on one processor the set is\n%+v\nand on eight\n%+v", again, set)
	}
	if short, _ := setAndSchedules(t, covering(12), 6); !reflect.DeepEqual(short.Runs, set.Runs[:6]) {
		t.Errorf("a shorter set has other runs: %+v", short.Runs)
	}
	for i, line := range set.Runs {
		if i >= 10 && len(line.Vary) > 0 && line.Vary[0] != 0 { // 0 starts the choice of a row
			t.Errorf("run %d was planned", i)
		}
		run, err := labs.Do(t.Context(), demandingLab(), labs.Options{
			Seed: line.Seed, Vary: line.Vary, Start: simulated, Time: 40 * time.Second, Rate: 2,
		})
		if err != nil || !reflect.DeepEqual(run.Schedule, schedules[line.Seed]) {
			t.Errorf("seed %d with Vary %v has other faults than in the set (error: %v)", line.Seed, line.Vary, err)
		}
	}
}

func TestPlannedRunsPreferNeededFaultsAndStillMustJudge(t *testing.T) {
	lab := demandingLab()
	always := lab.Guarantees(nodes.Topology{})[0]
	never := always
	never.ID, never.Needs = "P3", []string{"loss"}
	never.Required = true
	never.Checker = checker.Func(func(*history.History) history.Result { return history.Skipped("never") })
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{always, never} }
	set, err := labs.DoSet(t.Context(), lab, covering(1), 4, func(run *labs.Run) (string, error) {
		lossy := slices.ContainsFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Kind == "loss" })
		if run.Options.Seed != 2 && !lossy {
			t.Errorf("seed %d lacks the needed fault: %v", run.Options.Seed, run.Schedule)
		}
		return "", nil
	}, nil)
	if err != nil || set.Verdict != history.Undetermined || set.Sum.Drilled != 1 {
		t.Errorf("want an unknown set with one step-triggered run, got %+v (error: %v)", set, err)
	}
}

func TestOnlyTheFirstSeedsOfARangeWithoutAKnownBugArePlanned(t *testing.T) {
	varied := func(o labs.Options, count int) (all [][]uint64) {
		set, _ := setAndSchedules(t, o, count)
		for _, line := range set.Runs {
			if len(line.Vary) > 0 && line.Vary[0] != 0 { // 0 marks the choice of a situation
				all = append(all, line.Vary)
			}
		}
		return all
	}
	second, late, bug, named := covering(3), covering(11), covering(1), covering(1)
	second.Set.Offset, late.Set.Offset, bug.Bug, named.Nemesis = 2, 10, "ack-before-sync", []string{"pause"}
	whole, parts := varied(covering(1), 4), append(varied(covering(1), 2), varied(second, 2)...)
	if len(whole) != 2 || !reflect.DeepEqual(whole, parts) {
		t.Errorf("the whole set varies %v, and its parts vary %v", whole, parts)
	}
	for name, o := range map[string]labs.Options{"a later part": late, "a known bug": bug, "named faults": named} {
		if all := varied(o, 4); len(all) > 0 {
			t.Errorf("%s: runs vary %v", name, all)
		}
	}
}
