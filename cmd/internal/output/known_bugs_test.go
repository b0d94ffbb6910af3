package output

import (
	"bytes"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/tools/explain"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// rawValue matches the default formats of Go's structs, maps and pointers, and a wrong verb of package fmt.
var rawValue = regexp.MustCompile(`\{\w+:|map\[|&\{|0xc0|%!|\[#\d+\]|\] = `)

func simulate(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

func TestExplanationOfEveryKnownBugKeepsItsAnomaly(t *testing.T) {
	if os.Getenv("LAB_STORIES") == "" {
		t.Skip("make test-stories runs this test")
	}
	for name, lab := range map[string]labs.Lab{
		"multimaster": multimaster.Lab(), "queue": queue.Lab(), "settlement": settlement.Lab(),
	} {
		stored, err := conviction.Read("../../../labs/designs/" + name + "/testdata/convictions.txt")
		if err != nil {
			t.Fatal(err)
		}
		for i, bug := range lab.System.Bugs {
			t.Run(name+"/"+bug.Name, func(t *testing.T) {
				rotation.SkipUnlessDue(t, i, rotation.Cycle)
				t.Parallel()
				checkExplanation(t, lab, failedRun(t, lab, bug, stored[bug.Name]))
			})
		}
	}
}

// failedRun returns a run in which a bug violates a guarantee. It tries the stored seed first.
func failedRun(t *testing.T, lab labs.Lab, bug nodes.Bug, stored string) *labs.Run {
	first, _ := strconv.Atoi(stored)
	for n := range bug.Seeds {
		o := labs.Options{Seed: uint64((max(first, 1)-1+n)%bug.Seeds + 1), Bug: bug.Name, Start: simulate}
		if bug.Nemesis != "" {
			o.Nemesis = strings.Split(bug.Nemesis, ",")
		}
		run, err := labs.Do(t.Context(), lab, o)
		if err != nil {
			t.Fatal(err)
		}
		if len(run.Violations()) > 0 {
			return run
		}
	}
	t.Fatalf("none of %d seeds violates a guarantee", bug.Seeds)
	return nil
}

func checkExplanation(t *testing.T, lab labs.Lab, run *labs.Run) {
	was := run.Violations()[0]
	x, err := explain.Explain(t.Context(), lab, run, explain.Options{Start: simulate, Check: was.ID})
	if err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true}
	if err := o.PrintExplanation(x, "", nil); err != nil {
		t.Fatal(err)
	}
	t.Logf("seed %d, %s, %d of %d operations:\n%s",
		run.Options.Seed, run.Signatures()[0], len(x.Run.History.Ops), len(run.History.Ops), &text)

	want, _, _ := strings.Cut(was.Anomaly, ",")
	if got, _, _ := strings.Cut(x.Violation.Anomaly, ","); got != want {
		t.Errorf("the anomaly %q of %s became %q", want, was.ID, got)
	}
	if was.Confirmed() != nil && x.Violation.Confirmed() == nil {
		t.Error("Porcupine no longer confirms the counterexample")
	}
	if raw := rawValue.FindString(text.String()); raw != "" {
		t.Errorf("the story has a raw Go value, with %q", raw)
	}
}
