package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// leadingViolation returns the id and the name of the first violation in a command's output, or "".
func leadingViolation(out string) string {
	if found := regexp.MustCompile(`(?m)^(\S+ \S+) was violated`).FindStringSubmatch(out); found != nil {
		return found[1]
	}
	return ""
}

// labInStore returns a function that runs a command in that store, requires an exit status, and returns the output.
func labInStore(t *testing.T, store string) func(status int, command string) string {
	return func(status int, command string) string {
		t.Helper()
		out := runLab(t, []int{status}, append(strings.Fields(command), "--store", store)...)
		return strings.ReplaceAll(string(out), store, "store")
	}
}

func TestManualsFirstBugsNeedTheirFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs and explains three designs")
	}
	const command = `\$ lab run (\S+) --nemesis (\S+) --bug (\S+)  # exit status 1\n([^\x60]*)`
	examples := regexp.MustCompile(command).FindAllStringSubmatch(read(t, "docs/start/three-designs.md"), -1)
	if len(examples) != 3 {
		t.Fatalf("the page has %d commands with a bug, want 3", len(examples))
	}
	for _, example := range examples {
		design, fault, bug, excerpt := example[1], example[2], example[3], example[4]
		t.Run(design, func(t *testing.T) {
			lab, want := labInStore(t, t.TempDir()), leadingViolation(excerpt)
			lab(0, "run "+design+" --nemesis "+fault)
			run := "run " + design + " --bug " + bug + " --nemesis "
			var out string
			for _, seed := range []string{" --seed 2", ""} {
				lab(0, run+"none"+seed)
				out = lab(1, run+fault+seed)
				if leadingViolation(out) != want {
					t.Errorf("the run does not lead with %s:\n%s", want, out)
				}
			}
			wantOneScreen(t, out)
			if !matchesExcerpt(excerpt, out) {
				t.Errorf("the run does not print the page's excerpt:\n%s", out)
			}
			kind, _, _ := strings.Cut(fault, ":")
			out = lab(1, "explain --budget 0.3")
			if leadingViolation(out) != want || !strings.Contains(out, "The failure needs "+kind) {
				t.Errorf("explain does not attribute %s to %s:\n%s", want, kind, out)
			}
		})
	}
}

// In this run, specialized guarantees cite earlier operations than O1 does.
func TestStaleReadLeadsWithLinearizability(t *testing.T) {
	const (
		run  = "run multi-master --nemesis partition --bug read-local-no-quorum"
		want = "O1 linearizable-partition"
	)
	store := t.TempDir()
	lab := labInStore(t, store)
	for _, command := range []string{run + " --time 20s --seeds 2", run, "explain --no-shrink --budget 0.01"} {
		if out := lab(1, command); leadingViolation(out) != want || strings.Contains(out, "--check O14") {
			t.Errorf("lab %s does not lead with %s alone:\n%s", command, want, out)
		}
	}
	report, err := os.ReadFile(filepath.Join(store, "latest", "report.html"))
	if err != nil {
		t.Fatal(err)
	}
	if first := regexp.MustCompile(`href="#g-\w+`).Find(report); string(first) != `href="#g-O1` {
		t.Errorf("the report's first link to a guarantee is %s", first)
	}
}
