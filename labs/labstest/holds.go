package labstest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
)

// A Case describes one of the runs that [Trial.Holds] performs.
type Case struct {
	Nemesis string
	Seed    uint64
	Time    time.Duration
}

const (
	// seedsPerRotation is the distance between the seeds that a case gets in consecutive rotations. It is not a multiple
	// of the number of turns of "all", so every generator of faults gets fresh seeds.
	seedsPerRotation = 100
	// allSeeds is the number of cases with all faults.
	allSeeds = 4
	// faultPeriod is the number of rotations in which a case with one fault runs once.
	faultPeriod = 3
	// With -short, one in shortPeriod of those cases runs. With -fewer-bugs, one in shortPeriod bugs runs.
	shortPeriod = 5
	// fullLength is the length of a run for which the sample thresholds are set.
	fullLength = time.Minute
)

// Holds asserts that without a bug no guarantee fails or stays unknown, under any faults. It runs four seeds with all
// faults, one without faults, and one for each of the lab's faults. The callback named always reports whether a
// guarantee must be judged in a given run. If a seed with faults only lacks samples, one further seed replaces it.
//
// With the flag -short, it omits most runs with one fault. If the environment variable LAB_ROTATION is set to a number,
// that number chooses other seeds and a part of those runs. LAB_ROTATION_SEEDS replaces the number for the seeds.
func (x Trial) Holds(t *testing.T, always func(id string, c Case) bool) {
	var cases []Case
	for seed := uint64(1); seed <= allSeeds; seed++ {
		cases = append(cases, Case{"all", seed, fullLength})
	}
	cases = append(cases, Case{"none", 1, fullLength})
	for i, spec := range x.Lab.Faults {
		cases = append(cases, Case{spec, uint64(10 + i), 40 * time.Second})
	}
	for i, c := range cases {
		t.Run(fmt.Sprint(c.Nemesis, " ", c.Seed), func(t *testing.T) {
			if c.Nemesis != "all" && c.Nemesis != "none" {
				turn := i + len(x.Lab.Name) // most labs list the same faults first, and should not all test the same ones
				rotation.SkipUnlessDue(t, turn, faultPeriod)
				if testing.Short() && rotation.Full() && turn%shortPeriod != 0 {
					t.Skip("this fault is tested only without -short")
				}
			}
			t.Parallel()
			fresh := c
			fresh.Seed += rotation.FirstSeed(seedsPerRotation) - 1
			defects, gaps := x.examine(t, fresh, always)
			x.complain(t, fresh, defects)
			if len(gaps) > 0 && fresh != c {
				// Any seed can miss a state by chance. The fixed seed is known to reach it, and must still do so.
				t.Logf("using seed %d too, because seed %d tested too little: %s", c.Seed, fresh.Seed, gaps[0])
				defects, gaps = x.examine(t, c, always)
				x.complain(t, c, defects)
			}
			if len(gaps) > 0 && c.Nemesis != "none" {
				// A new build may generate other faults and requests from the fixed seed, and some leave too few samples.
				t.Logf("using seed %d too, because seed %d tested too little: %s", c.Seed+allSeeds, c.Seed, gaps[0])
				c.Seed += allSeeds
				defects, gaps = x.examine(t, c, always)
				x.complain(t, c, defects)
			}
			x.complain(t, c, gaps)
		})
	}
}

// examine runs a case, and describes the results that are not acceptable. Gaps are those that chance can cause in a
// correct system: a guarantee was not exercised or had too few samples, or a generated fault had no effect. All other
// such results are defects.
func (x Trial) examine(t *testing.T, c Case, always func(id string, c Case) bool) (defects, gaps []string) {
	add := func(byChance bool, format string, args ...any) {
		if byChance {
			gaps = append(gaps, fmt.Sprintf(format, args...))
		} else {
			defects = append(defects, fmt.Sprintf(format, args...))
		}
	}
	run := x.Do(t, labs.Options{Seed: c.Seed, Nemesis: []string{c.Nemesis}, Time: c.Time})
	if run.Verdict == history.NotJudged || run.Whole > history.Pass {
		add(run.Whole == history.Undetermined && run.Chance, "%v %s", run.Verdict, run.Reason)
	}
	for _, j := range run.Judged {
		if !acceptable(j, always(j.ID, c)) {
			add(unsuspicious(j), "%s %v: %s", j.ID, j.Verdict, j.Reason)
		}
	}
	if len(gaps) == 0 && c.Time >= fullLength {
		gaps = x.persistentGaps(t, c, run)
	}
	if !x.WithoutEvents {
		return defects, gaps
	}
	for i, j := range x.blind(run) {
		// Events can add samples, or require more of them.
		byChance := unsuspicious(j) && unsuspicious(run.Judged[i])
		required := c.Nemesis == "none" || j.Required || always(j.ID, c)
		if byChance && !required {
			continue
		}
		if j.Tier == labs.TierGuarantee && !j.Inside && j.Verdict != run.Judged[i].Verdict {
			add(byChance, "%s is %v, but %v without events: %s", j.ID, run.Judged[i].Verdict, j.Verdict, j.Reason)
		}
	}
	return defects, gaps
}

// persistentGaps describes the checks that lack samples in the run of a case, do so again with the next seeds, and pass
// with none of them. Such a checker may have stopped counting, or the workload may no longer exercise it.
func (x Trial) persistentGaps(t *testing.T, c Case, run *labs.Run) (gaps []string) {
	const furtherSeeds, tolerated = 6, 2
	lacks := func(j labs.Judged) bool { return j.Chance && j.Tier != labs.TierAdvisory }
	lacking := map[string]int{} // runs, by id
	for _, j := range run.Judged {
		if lacks(j) {
			lacking[j.ID] = 1
		}
	}
	for n := uint64(1); n <= furtherSeeds && len(lacking) > 0; n++ {
		for _, j := range x.Do(t, labs.Options{Seed: c.Seed + n, Nemesis: []string{c.Nemesis}, Time: c.Time}).Judged {
			if j.Verdict == history.Pass {
				delete(lacking, j.ID)
			} else if lacks(j) && lacking[j.ID] > 0 {
				lacking[j.ID]++
			}
		}
	}
	for _, j := range run.Judged {
		if n := lacking[j.ID]; n > tolerated {
			gaps = append(gaps, fmt.Sprintf("%s lacks samples with %d seeds, and passes with none: %s", j.ID, n, j.Reason))
		}
	}
	return gaps
}

// unsuspicious reports whether a guarantee passed, was not exercised, or only had too few samples.
func unsuspicious(j labs.Judged) bool {
	return j.Verdict <= history.Pass || j.Verdict == history.Undetermined && j.Chance
}

// complain fails the test if a case had problems, and prints the command that repeats its run.
func (x Trial) complain(t *testing.T, c Case, problems []string) {
	t.Helper()
	if len(problems) > 0 {
		t.Errorf("%s\nrepeat with: lab run %s --seed %d --nemesis %s --time %s",
			strings.Join(problems, "\n"), x.Lab.Name, c.Seed, c.Nemesis, c.Time)
	}
}

// acceptable reports whether a correct system may get this result.
// required says that the lab expects the guarantee to be judged in this run.
func acceptable(j labs.Judged, required bool) bool {
	if j.Tier == labs.TierAdvisory {
		return true
	}
	if j.Verdict == history.NotJudged {
		return !required || j.Inapplicable
	}
	return j.Verdict == history.Pass
}
