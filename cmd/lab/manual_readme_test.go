package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestREADMEStatesTheBenchmarksFigureForPlantedBugs(t *testing.T) {
	figure := regexp.MustCompile(`With (\d+) CPU-seconds for each bug.*\n\n- (\d+ of \d+) planted bugs`)
	m := figure.FindStringSubmatch(read(t, "docs/develop/bug-benchmark.md"))
	if m == nil {
		t.Fatal("the benchmark's page has no figure for planted bugs")
	}
	want := "With " + m[1] + " CPU-seconds per bug, random faults find " + m[2] + " bugs planted in the designs"
	if !strings.Contains(read(t, "README.md"), want) {
		t.Errorf("README.md lacks %q", want)
	}
}
