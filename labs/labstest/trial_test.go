package labstest

import (
	"os"
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// recordingTrial returns a trial of a small lab that appends the seed of each run to seeds. Bugs are active only with
// seed 3. The test runs in an empty folder, with the given stored seeds unless they are "".
func recordingTrial(t *testing.T, stored string, seeds *[]uint64) Trial {
	t.Chdir(t.TempDir())
	t.Setenv("LAB_RENEW_CONVICTIONS", "")
	if stored != "" {
		if err := os.Mkdir("testdata", 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(storedSeeds, []byte(stored), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	lab := register.Lab()
	lab.Defaults.Rate = 20
	return Trial{Lab: lab, Start: func(spec nodes.Spec) (labs.Cluster, error) {
		*seeds = append(*seeds, spec.Seed)
		if spec.Seed != 3 {
			spec.Bug = ""
		}
		return sim.Start(spec)
	}}
}

func TestStoredSeedShortensTheSearchButNotTheClaim(t *testing.T) {
	for _, c := range []struct {
		name, stored string
		within       int
		caught       bool
		runs         []uint64
	}{
		{"no file", "", 4, true, []uint64{1, 2, 3}},
		{"good seed", "ack-before-sync\t3\n", 4, true, []uint64{3}},
		{"outdated seed", "ack-before-sync\t2\n", 4, true, []uint64{2, 1, 3}},
		{"seed beyond the stated number", "ack-before-sync\t3\n", 2, false, []uint64{1, 2}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var runs []uint64
			x := recordingTrial(t, c.stored, &runs)
			bug := x.Lab.System.Bugs[0]
			bug.Seeds = c.within
			if caught := x.convicted(t, bug); caught != c.caught || !slices.Equal(runs, c.runs) {
				t.Errorf("caught is %t after the seeds %v, want %t after %v", caught, runs, c.caught, c.runs)
			}
			if content, _ := os.ReadFile(storedSeeds); string(content) != c.stored {
				t.Errorf("the file changed to %q", content)
			}
		})
	}
}

func TestUnreachedListsProbesWithoutAGuard(t *testing.T) {
	var runs []uint64
	x := recordingTrial(t, "every probe\t2\n", &runs)
	x.Lab.System.Probes = []string{"raised", "lowered"}
	if got := x.unreached(t, 3, map[string]string{"lowered": "the number only grows"}); len(got) > 0 {
		t.Errorf("%q is not reached", got)
	}
	if got := x.unreached(t, 3, nil); !slices.Equal(got, []string{"lowered"}) {
		t.Errorf("without a guard, %q is not reached", got)
	}
	if want := []uint64{2, 2, 1, 3}; !slices.Equal(runs, want) {
		t.Errorf("the seeds are %v, want %v", runs, want)
	}
}

func TestOnlyResultsOfChanceAreGaps(t *testing.T) {
	for _, c := range []struct {
		result        history.Result
		defects, gaps int
	}{
		{history.Passed("passed"), 0, 0},
		{history.Skipped("not exercised"), 0, 1},
		{history.Scarce("too few samples"), 0, 1},
		{history.Doubted("undecided"), 1, 0},
		{history.Refuted(nil, "violated"), 1, 0},
	} {
		x := recordingTrial(t, "", new([]uint64))
		keeps := x.Lab.Guarantees(nodes.Topology{})[0]
		keeps.Class = labs.ClassSafety // the main guarantee
		x.Lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
			check := checker.Func(func(*history.History) history.Result { return c.result })
			return []labs.Guarantee{keeps, {ID: "X1", Checker: check}}
		}
		defects, gaps := x.examine(t, Case{"none", 1, time.Second}, func(string, Case) bool { return true })
		if len(defects) != c.defects || len(gaps) != c.gaps {
			t.Errorf("%s: the defects are %q, and the gaps are %q", c.result.Reason, defects, gaps)
		}
	}
}

func TestCheckerThatNeverHasEnoughSamplesIsAGap(t *testing.T) {
	for scarceRuns, want := range map[int]int{3: 0, 100: 1} {
		var runs []uint64
		x := recordingTrial(t, "", &runs)
		keeps := x.Lab.Guarantees(nodes.Topology{})[0]
		keeps.Class = labs.ClassSafety // the main guarantee
		check := checker.Func(func(*history.History) history.Result {
			if len(runs) <= scarceRuns {
				return history.Scarce("too few samples")
			}
			return history.Passed("passed")
		})
		x.Lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{keeps, {ID: "X1", Checker: check}} }
		defects, gaps := x.examine(t, Case{"none", 1, fullLength}, func(string, Case) bool { return false })
		if len(defects) > 0 || len(gaps) != want {
			t.Errorf("with %d runs that lack samples, the defects are %q, and the gaps are %q", scarceRuns, defects, gaps)
		}
	}
}
