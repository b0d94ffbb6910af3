package labstest

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

var medians = flag.Int("medians", 0, "run this many seeds of each bug, and log the median number that catches it")

// A Trial is a lab under test, with the function that starts its clusters.
type Trial struct {
	Lab   labs.Lab
	Start func(nodes.Spec) (labs.Cluster, error)

	// WithoutEvents makes [Trial.Bugs] and [Trial.Holds] also judge each run as they would judge third-party nodes,
	// which emit no events. Every guarantee must still hold and still catch its bugs, unless its Inside field is set.
	WithoutEvents bool
}

// blind returns the results that a run gets without the events of its nodes.
func (x Trial) blind(run *labs.Run) []labs.Judged {
	h, blind := *run.History, *run
	h.Events, blind.History, blind.Options.Image = nil, &h, "third-party"
	blind.Judge(x.Lab)
	return blind.Judged
}

// Do performs one run, and asserts that no two operations of a client overlap or touch.
func (x Trial) Do(t testing.TB, o labs.Options) *labs.Run {
	t.Helper()
	o.Start = x.Start
	run, err := labs.Do(context.Background(), x.Lab, o)
	if err != nil {
		t.Fatal(err)
	}
	last := map[string]*history.Op{}
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		client, _, _ := strings.Cut(op.Client, ".")
		if before := last[client]; before != nil && before.Return >= op.Call {
			t.Fatalf("client %s calls operation %d at %d ns, and its last one, %d, returned at %d ns", client, i, op.Call, before.Index, before.Return)
		}
		last[client] = op
	}
	return run
}

// Bugs asserts that every known bug is caught within its stated number of seeds, by a guarantee that it is declared to violate.
// An implementation check counts only for a bug that clients cannot observe.
func (x Trial) Bugs(t *testing.T) {
	for _, bug := range x.Lab.System.Bugs {
		t.Run(bug.Name, func(t *testing.T) {
			t.Parallel()
			if *medians > 0 {
				x.median(t, bug)
				return
			}
			for seed := range bug.Seeds {
				if says := x.caught(t, bug, seed+1); says != "" {
					t.Log(says)
					return
				}
			}
			t.Errorf("not caught in %d seeds by any of %v", bug.Seeds, bug.Refutes)
		})
	}
}

// caught performs one run with a bug. It returns the violation that caught the bug, or "" if there is none.
func (x Trial) caught(t *testing.T, bug nodes.Bug, seed int) string {
	o := labs.Options{Seed: uint64(seed), Bug: bug.Name}
	if bug.Nemesis != "" {
		o.Nemesis = strings.Split(bug.Nemesis, ",")
	}
	run := x.Do(t, o)
	var blind []labs.Judged
	if x.WithoutEvents && run.Verdict == history.Fail && bug.Unobservable == "" {
		blind = x.blind(run)
	}
	for i, j := range run.Judged {
		if blind != nil && !j.Inside {
			j.Result = blind[i].Result
		}
		counts := j.Tier == labs.TierGuarantee || j.Tier == labs.TierImplementation && bug.Unobservable != ""
		if j.Verdict == history.Fail && counts && slices.Contains(bug.Refutes, j.ID) {
			return fmt.Sprintf("seed %d, %s: %s", seed, j.ID, j.Reason)
		}
	}
	return ""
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

// A Case describes one of the runs that [Trial.Holds] performs.
type Case struct {
	Nemesis string
	Seed    uint64
	Time    time.Duration
}

// Holds asserts that without a bug no guarantee fails or stays unknown, under any faults. It runs four seeds with all
// faults, one without faults, and one for each of the lab's faults. The callback named always reports whether a
// guarantee must be judged in a given run.
func (x Trial) Holds(t *testing.T, always func(id string, c Case) bool) {
	var cases []Case
	for seed := uint64(1); seed <= 4; seed++ {
		cases = append(cases, Case{"all", seed, time.Minute})
	}
	cases = append(cases, Case{"none", 1, time.Minute})
	for i, spec := range x.Lab.Faults {
		cases = append(cases, Case{spec, uint64(10 + i), 40 * time.Second})
	}
	for _, c := range cases {
		t.Run(fmt.Sprint(c.Nemesis, " ", c.Seed), func(t *testing.T) {
			t.Parallel()
			run := x.Do(t, labs.Options{Seed: c.Seed, Nemesis: []string{c.Nemesis}, Time: c.Time, Check: []string{labs.CheckAll}})
			if run.Verdict == history.NotJudged || run.Whole > history.Pass {
				t.Errorf("%v %s", run.Verdict, run.Reason)
			}
			for _, j := range run.Judged {
				if !acceptable(j, c, always(j.ID, c)) {
					t.Errorf("%s %v: %s", j.ID, j.Verdict, j.Reason)
				}
			}
			if !x.WithoutEvents {
				return
			}
			for i, j := range x.blind(run) {
				if j.Tier == labs.TierGuarantee && !j.Inside && j.Verdict != run.Judged[i].Verdict {
					t.Errorf("%s is %v, but %v without events: %s", j.ID, run.Judged[i].Verdict, j.Verdict, j.Reason)
				}
			}
		})
	}
}

// acceptable reports whether a correct system may get this result in case c.
// required says that the lab expects the guarantee to be judged in that case.
func acceptable(j labs.Judged, c Case, required bool) bool {
	if j.Tier == labs.TierAdvisory {
		return true
	}
	switch j.Verdict {
	case history.NotJudged:
		return !required || j.Evidence["fault_absent"] != nil
	case history.Undetermined:
		// Sample thresholds are set for the default length, so a shorter run may have too few samples.
		return !required && j.Chance && c.Time < time.Minute
	}
	return j.Verdict == history.Pass
}

// Repeats asserts that runs are deterministic: the same seed gives identical output on one processor and on many, and
// also when every message passes through its wire format. The run must reach the given probe, so that the test is not
// vacuous.
func (x Trial) Repeats(t *testing.T, o labs.Options, probe string) {
	files := func(recode bool) map[string]string {
		t.Helper()
		o.Recode = recode
		run := x.Do(t, o)
		if run.Reached[probe] == 0 {
			t.Errorf("the run did not reach %q", probe)
		}
		dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, x.Lab.System, nil)
		if err != nil {
			t.Fatal(err)
		}
		text := map[string]string{}
		for _, name := range labs.Repeated() {
			data, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			if len(data) < 1000 {
				t.Errorf("%s is too short for a meaningful comparison: %d bytes", name, len(data))
			}
			text[name] = string(data)
		}
		return text
	}
	first := files(false)
	same := func(how string, other map[string]string) {
		t.Helper()
		for _, name := range labs.Repeated() {
			if first[name] != other[name] {
				t.Errorf("%s: %s differs", how, name)
			}
		}
	}
	same("with every message encoded and decoded", files(true))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	same("on one processor", files(false))
}

// Guide asserts that the lab's guide has the exact statement of every guarantee, every known bug, and every client message.
func (x Trial) Guide(t *testing.T) {
	top, err := x.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range x.Lab.Guarantees(top) {
		if row := fmt.Sprintf("\n| %s | %s | %s ", g.ID, g.Name, g.Statement); !strings.Contains(x.Lab.Guide, row) {
			t.Errorf("Lab.Guide has no row that starts with %s", row)
		}
	}
	for _, b := range x.Lab.System.Bugs {
		if row := fmt.Sprintf("\n| %s | %s | %s |", b.Name, b.About, strings.Join(b.Refutes, ", ")); !strings.Contains(x.Lab.Guide, row) {
			t.Errorf("Lab.Guide has no row %s", row)
		}
	}
	if len(x.Lab.Protocol) > 0 {
		return // the messages are in a generated reference
	}
	for _, m := range x.Lab.Messages {
		if text := m.Markdown(); !strings.Contains(x.Lab.Guide, text) {
			t.Errorf("Lab.Guide lacks this example:\n%s", text)
		}
	}
}

// Plan reads the handwritten plan plans/NAME.yaml in the lab's folder.
func Plan(t testing.TB, name string) nemesis.Schedule {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("plans", name+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := nemesis.ReadPlan(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return s
}
