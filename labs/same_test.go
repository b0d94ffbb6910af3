package labs_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
)

var renew = flag.Bool("renew", false, "rewrite testdata/same.txt after an intended change of behaviour")

// repeated returns the files of a run that must be identical for the same seed.
func repeated(t *testing.T, lab labs.Lab, run *labs.Run) map[string]string {
	t.Helper()
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for _, name := range labs.Repeated() {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		texts[name] = string(text)
	}
	return texts
}

// verdicts returns the results of a run without their wording: no names, statements, reasons or evidence.
func verdicts(run *labs.Run) string {
	var b strings.Builder
	results := run.Results()
	fmt.Fprintln(&b, results.Verdict, results.Operations, results.Reached, len(results.Broken))
	for _, g := range results.Guarantees {
		fmt.Fprintln(&b, g.ID, g.Verdict, g.Chance, g.Ops)
	}
	return b.String()
}

func shortHash(texts ...string) []byte {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\x00")))
	return sum[:8]
}

// Each line of the golden file has two hashes: of the behaviour (history and events), and of the verdicts.
// Rewording a statement or a reason changes neither. A changed checker changes only the second.
func TestRunsAreTheSameAsBefore(t *testing.T) {
	const path = "testdata/same.txt"
	var now strings.Builder
	for _, lab := range designs.Labs() {
		for seed := range uint64(5) {
			o := labs.Options{Seed: seed + 1, Time: 8 * time.Second, Calm: 2 * time.Second, Start: simulated}
			if seed == 4 {
				o.Bug = lab.System.Bugs[0].Name
			}
			run, err := labs.Do(context.Background(), lab, o)
			if err != nil {
				t.Fatal(err)
			}
			texts := repeated(t, lab, run)
			behaviour := shortHash(texts["history.jsonl"], texts["events.jsonl"])
			fmt.Fprintf(&now, "%s %d %x %x\n", lab.Name, o.Seed, behaviour, shortHash(verdicts(run)))
		}
	}
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	changes := strings.Join(changedRuns(string(before), now.String()), "\n")
	switch {
	case changes == "":
	case *renew:
		t.Logf("updating %s:\n%s", path, changes)
		if err := os.WriteFile(path, []byte(now.String()), 0o666); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("these runs differ from %s; if that is intended, run make generate:\n%s", path, changes)
	}
}

// changedRuns compares two versions of the golden file, and returns one sorted line for each run that differs.
func changedRuns(before, after string) (changes []string) {
	type hashes struct{ behaviour, verdicts string }
	parse := func(text string) map[string]hashes {
		runs := map[string]hashes{}
		for line := range strings.Lines(text) {
			var lab, seed string
			var h hashes
			fmt.Sscan(line, &lab, &seed, &h.behaviour, &h.verdicts) // a missing field shows as a change
			runs[lab+", seed "+seed] = h
		}
		return runs
	}
	old := parse(before)
	for run, got := range parse(after) {
		switch want, ok := old[run]; {
		case !ok:
			changes = append(changes, run+": added")
		case got.behaviour != want.behaviour:
			changes = append(changes, run+": the history or the events changed")
		case got.verdicts != want.verdicts:
			changes = append(changes, run+": only the verdicts changed")
		}
		delete(old, run)
	}
	for run := range old {
		changes = append(changes, run+": removed")
	}
	slices.Sort(changes)
	return changes
}

func TestAGoldenMismatchListsOnlyTheRunsThatDiffer(t *testing.T) {
	got := changedRuns("a 1 h v\na 2 h v\na 3 h v\nb 1 h v\n", "a 1 h v\na 2 x v\na 3 h x\nc 1 h v\n")
	want := []string{
		"a, seed 2: the history or the events changed", "a, seed 3: only the verdicts changed",
		"b, seed 1: removed", "c, seed 1: added",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Options.Record.Brief does not change the verdicts, and a brief run that does not pass has all the files of a full run.
func TestBriefAndFullRunsHaveSameVerdicts(t *testing.T) {
	for _, bug := range []string{"", "read-local-no-quorum"} {
		lab := multimaster.Lab()
		do := func(brief bool) *labs.Run {
			run, err := labs.Do(context.Background(), lab, labs.Options{Seed: 1, Time: 10 * time.Second, Bug: bug, Nemesis: []string{"partition"}, Record: labs.RecordOptions{Brief: brief}, Start: simulated})
			if err != nil {
				t.Fatal(err)
			}
			return run
		}
		whole, brief := do(false), do(true)
		for i, j := range whole.Judged {
			if b := brief.Judged[i]; b.Verdict != j.Verdict || b.Reason != j.Reason {
				t.Errorf("%s is %v (%s), and in brief %v (%s)", j.ID, j.Verdict, j.Reason, b.Verdict, b.Reason)
			}
		}
		if whole.Verdict == history.Pass {
			if len(brief.Logs) > 0 || bug != "" {
				t.Errorf("it passes, and has logs of %d nodes; bug %q", len(brief.Logs), bug)
			}
			continue
		}
		for name, text := range repeated(t, lab, whole) {
			if text != repeated(t, lab, brief)[name] {
				t.Errorf("%s of a run that does not pass differs if it was to be brief", name)
			}
		}
		logs, _ := json.Marshal(whole.Logs)
		if others, _ := json.Marshal(brief.Logs); !bytes.Equal(logs, others) {
			t.Error("logs differ")
		}
	}
}
