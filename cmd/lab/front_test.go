package main

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTheMainCommandFitsOnOneScreenAndCutsOffARegion(t *testing.T) {
	out := string(runLab(t, []int{0}, "run", "multi-master", "--nemesis", "partition"))
	lines := strings.Split(strings.TrimSuffix(out, "\n"), "\n")
	if len(lines) > 30 {
		t.Errorf("it prints %d lines:\n%s", len(lines), out)
	}
	for _, line := range lines {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("a line is wider than 80 columns: %s", line)
		}
	}
	for _, want := range []string{
		`faults: partition \(.*region`, `A2 +\S+ +pass`, `A3 +\S+ +pass`, `A4 +\S+ +pass`, `A5 +\S+ +pass`,
		`\d+ implementation checks: `, `verdict: +pass$`, `run folder: store/`, `report: +store/\S+/report\.html$`,
	} {
		if !regexp.MustCompile(`(?m)^` + want).MatchString(out) {
			t.Errorf("no line matches %s:\n%s", want, out)
		}
	}
}
