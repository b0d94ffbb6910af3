package main

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// codeWithoutName matches the id of a guarantee that no name follows. Reasons also name ranges in this form, so it applies
// only to the lines that lab lays out itself.
var codeWithoutName = regexp.MustCompile(`\b[A-Z]\d+([,.:;]|$| (and|not|was|violated)\b)`)

// wantOneScreen checks that the output fits into 30 lines of 80 columns, and has a line that starts with each pattern.
// Commands may be wider, because a line break would keep them from being copied.
func wantOneScreen(t *testing.T, out string, patterns ...string) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(out, "\n"), "\n")
	if len(lines) > 30 {
		t.Errorf("it prints %d lines:\n%s", len(lines), out)
	}
	for _, line := range lines {
		if utf8.RuneCountInString(line) > 80 && !strings.Contains(line, program(t)) {
			t.Errorf("a line is wider than 80 columns: %s", line)
		}
		if !strings.HasPrefix(line, " ") && codeWithoutName.MatchString(line) {
			t.Errorf("an id stands without its name: %s", line)
		}
	}
	for _, want := range patterns {
		if !regexp.MustCompile(`(?m)^` + want).MatchString(out) {
			t.Errorf("no line matches %s:\n%s", want, out)
		}
	}
}

func TestTheMainCommandFitsOnOneScreenAndCutsOffARegion(t *testing.T) {
	out := string(runLab(t, []int{0}, "run", "multi-master", "--nemesis", "partition"))
	const served = ` +\S+ +pass  \d+ of \d+ `
	wantOneScreen(t, out, `1m of load with \d+ faults: partition \(.*region`, `A2`+served, `A3`+served, `A4`+served, `A5`+served,
		`\d+ implementation checks: `, `verdict: +pass$`, `run folder: store/`, `report: +store/\S+/report\.html$`)
	for _, row := range regexp.MustCompile(`(?m)^[A-Z]\d+ +\S+ +pass(.*)$`).FindAllStringSubmatch(out, -1) {
		if !strings.ContainsAny(row[1], "0123456789") || strings.HasSuffix(row[1], "...") {
			t.Errorf("a row lacks a whole figure: %s", row[0])
		}
	}
}

func TestFailuresUnknownRunsAndSetsFitOnOneScreen(t *testing.T) {
	violation := []string{`Q\d+ \S+ was violated`, `  rule: `, `  seen: `, `repeat it: `, `see why: `, `verdict: +fail`}
	for _, test := range []struct {
		command  string
		status   int
		patterns []string
	}{
		{"queue --bug ack-before-quorum --nemesis partition", 1, violation},
		{"queue --bug ack-before-quorum --nemesis partition --seeds 2", 1, violation},
		{"queue --nemesis none --time 1s --check A2", 2, []string{`verdict: +unknown: the faults `}},
		{"settlement --seeds 2", 0, []string{`\d+ guarantees: \d+ pass`, `not injected`, `verdict: +pass`, `summary: `}},
	} {
		t.Run(test.command, func(t *testing.T) {
			wantOneScreen(t, string(runLab(t, []int{test.status}, strings.Fields("run "+test.command)...)), test.patterns...)
		})
	}
}

// With this bug, an implementation check fails before the first guarantee does.
func TestRunSetAndExplainChooseTheSameViolation(t *testing.T) {
	store := t.TempDir()
	run := strings.Fields("run multi-master --bug one-log-for-all --nemesis partition --time 30s")
	explain := strings.Fields("explain --no-shrink --budget 0.01")
	violated := regexp.MustCompile(`(?m)^(\S+ \S+) was violated`)
	var chosen []string
	var out []byte
	for _, args := range [][]string{append(run, "--seeds", "2"), run, explain} {
		out = runLab(t, []int{1}, append(args, "--store", store)...)
		found := violated.FindSubmatch(out)
		if found == nil {
			t.Fatalf("lab %s names no violation:\n%s", args[0], out)
		}
		chosen = append(chosen, string(found[1]))
	}
	if chosen[0] != chosen[1] || chosen[1] != chosen[2] {
		t.Errorf("the set, the run and explain chose %q", chosen)
	}
	if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), "earlier, which may be the cause") {
		t.Errorf("explain does not name the earlier violation:\n%s", out)
	}
}
