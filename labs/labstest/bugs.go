package labstest

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/conviction"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/nodes"
)

var fewerBugs = flag.Bool("fewer-bugs", false, "test only a fifth of the known bugs")

var medians = flag.Int("medians", 0, "run this many seeds of each bug, and log the median number that catches it")

// storedSeeds is the optional file with the seeds that caught the bugs of the package under test and reached its probes.
const storedSeeds = "testdata/convictions.txt"

// Bugs asserts that every known bug is caught within its stated number of seeds, by a guarantee that it is declared to violate.
// An implementation check counts only for a bug that clients cannot observe.
// The flag -fewer-bugs omits most bugs.
//
// Two seeds are tried first: the result of the last search, which a git checkout keeps under .git/long-suites, and the seed
// in the package's optional file testdata/convictions.txt. Bugs writes that file only if the environment variable
// LAB_RENEW_CONVICTIONS is set.
//
// The flag -measure-hits writes the hit rates of the bugs to testdata/rates.txt. If that file exists and LAB_ROTATION is
// set to a number, Bugs tests a tenth of the rates on fresh seeds.
func (x Trial) Bugs(t *testing.T) {
	for i, bug := range x.Lab.System.Bugs {
		t.Run(bug.Name, func(t *testing.T) {
			if *fewerBugs && i%shortPeriod != 0 {
				t.Skip("this bug is tested only without -fewer-bugs")
			}
			t.Parallel()
			if *medians > 0 {
				x.median(t, bug)
				return
			}
			if *measureHits > 0 {
				x.measureRate(t, bug, *measureHits)
				return
			}
			if err := x.checkRate(t, bug, i+len(x.Lab.Name)); err != nil {
				t.Error(err)
			}
			if !x.convicted(t, bug) {
				t.Errorf("not caught in %d seeds by any of %v; repeat with: lab run %s --bug %s --nemesis %s --seeds %[1]d",
					bug.Seeds, bug.Refutes, x.Lab.Name, bug.Name, cmp.Or(bug.Nemesis, "all"))
			}
		})
	}
}

// convicted reports whether one of the seeds from 1 to bug.Seeds catches the bug. A stored seed outside that range is
// ignored, so one run proves as much as the whole search.
func (x Trial) convicted(t *testing.T, bug nodes.Bug) bool {
	tried := map[int]bool{}
	catches := func(seed int) bool {
		if seed < 1 || seed > bug.Seeds || tried[seed] {
			return false
		}
		tried[seed] = true
		violation := x.caught(t, bug, seed)
		if violation != "" {
			t.Log(violation)
		}
		return violation != ""
	}
	repeat := func(stored string) bool {
		seed, err := strconv.Atoi(stored)
		return err == nil && catches(seed)
	}
	search := func() (string, bool) {
		for seed := 1; seed <= bug.Seeds; seed++ {
			if catches(seed) {
				return strconv.Itoa(seed), true
			}
		}
		return "", false
	}
	return conviction.Find(t, storedSeeds, bug.Name, repeat, search)
}

// caught performs one run with a bug. It returns the violation that caught the bug, or "" if there is none.
func (x Trial) caught(t *testing.T, bug nodes.Bug, seed int) string {
	run := x.Do(t, bugOptions(bug, seed))
	x.keepsFailures(t, run)
	blind := map[string]history.Result{}
	if x.WithoutEvents && run.Verdict == history.Fail && bug.Unobservable == "" {
		for _, j := range x.only(bug.Refutes).blind(run) {
			blind[j.ID] = j.Result
		}
	}
	for _, j := range run.Judged {
		if result, judged := blind[j.ID]; judged && !j.Inside {
			j.Result = result
		}
		if exposes(j, bug) {
			return fmt.Sprintf("seed %d, %s: %s", seed, j.ID, j.Reason)
		}
	}
	return ""
}

func bugOptions(bug nodes.Bug, seed int) labs.Options {
	o := labs.Options{Seed: uint64(seed), Bug: bug.Name}
	if bug.Nemesis != "" {
		o.Nemesis = strings.Split(bug.Nemesis, ",")
	}
	return o
}

// exposes reports whether a result counts as catching the bug.
func exposes(j labs.Judged, bug nodes.Bug) bool {
	counts := j.Tier == labs.TierGuarantee || j.Tier == labs.TierImplementation && bug.Unobservable != ""
	return j.Verdict == history.Fail && counts && slices.Contains(bug.Refutes, j.ID)
}

// keepsFailures judges a run again with a short stall at its start, which must excuse none of its violations.
func (x Trial) keepsFailures(t *testing.T, run *labs.Run) {
	apart, _ := run.History.Apart()
	stalled := soften.With(apart, []history.Stall{{Start: 100 * time.Millisecond, End: 300 * time.Millisecond}})
	for _, j := range run.Violations() {
		if j.Doubt || slices.Contains(run.Unfit, j.ID) {
			continue
		}
		// Judge does not find a violation that only late replies show, with or without the stall.
		if r := j.Judge(stalled); r.Verdict != history.Fail && j.Judge(apart).Verdict == history.Fail {
			t.Errorf("seed %d: with an unrelated stall, %s is %s: %s", run.Options.Seed, j.ID, r.Verdict, r.Reason)
		}
	}
}

// only returns a trial whose lab has only the guarantees with the given ids. They lose their independent models, because a
// model may reject a violation of an omitted guarantee, which would count as a disagreement of the checkers.
func (x Trial) only(ids []string) Trial {
	all := x.Lab.Guarantees
	if all == nil {
		return x
	}
	x.Lab.Guarantees = func(t nodes.Topology) []labs.Guarantee {
		type modelled interface {
			CrossCheck(*history.History, history.Result) history.Result
		}
		kept := slices.DeleteFunc(slices.Clone(all(t)), func(g labs.Guarantee) bool { return !slices.Contains(ids, g.ID) })
		for i, g := range kept {
			if _, has := g.Checker.(modelled); has {
				kept[i].Checker = checker.Func(g.Checker.Check)
			}
		}
		return kept
	}
	return x
}

// median logs the median number of seeds that it takes to catch a bug, over all starting seeds from which the bug was caught.
func (x Trial) median(t *testing.T, bug nodes.Bug) {
	var took []int
	first := 0
	for last, seed := 0, 1; seed <= *medians; seed++ {
		if x.caught(t, bug, seed) != "" {
			first = cmp.Or(first, seed)
			for begin := last + 1; begin <= seed; begin++ {
				took = append(took, seed-begin+1)
			}
			last = seed
		}
	}
	if slices.Sort(took); len(took) == 0 {
		t.Errorf("%s: not caught in %d seeds", bug.Name, *medians)
		return
	}
	t.Logf("%s: a median of %d seeds catches it; the first failing seed is %d", bug.Name, took[len(took)/2], first)
}
