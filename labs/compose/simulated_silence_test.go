//go:build linux && (amd64 || arm64)

package compose

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestSilentConnectionFailsOnlyACallerWithoutTimeout(t *testing.T) {
	const silent = "half-open:provider:outlast=true:for=2s"
	correct, hangs := loadProvider(t, ""), loadProvider(t, "no-timeout")
	run := mustSimulate(t, correct, 4*time.Second, silent)
	if run.Verdict != history.Pass {
		t.Errorf("with a timeout: %s: %s", run.Verdict, run.Reason)
	}
	expectText(t, logOf(run, "api"), "Client.Timeout")
	run = mustSimulate(t, hangs, 4*time.Second, silent)
	if run.Verdict != history.Fail || !strings.Contains(strings.Join(run.Signatures(), " "), "R1") {
		t.Errorf("without a timeout: %s: %s", run.Verdict, run.Reason)
	}
	run = mustSimulate(t, hangs, 4*time.Second, "half-open:provider:for=2s")
	if run.Verdict != history.Pass {
		t.Errorf("without outlast, the heal must reset the connection: %s: %s", run.Verdict, run.Reason)
	}
}

func TestOnlyDependenciesThatAreNotSparedGetSilentConnections(t *testing.T) {
	const services = "services: {a: &node {x-lab-go: bin/server, command: '-peers a,b,c'}, b: *node, c: *node}"
	s, _ := loadSimulated(t, services+setClient+"  dependencies: [b, c]\n  spare: {half-open: [c]}\n", nil)
	isOther := func(spec string) bool { return !strings.Contains(spec, "outlast") }
	if got := slices.DeleteFunc(s.Lab().Faults, isOther); !slices.Equal(got, []string{"half-open:b:outlast=true"}) {
		t.Errorf("all has %q", got)
	}
}

func TestDependencyWithoutHTTPGetsNoHTTPFaultUnderAPreset(t *testing.T) {
	const services = "services: {a: &node {x-lab-go: bin/server, command: '-peers a,b'}, b: *node}"
	s, _ := loadSimulated(t, services+setClient+"  dependencies: [b]\n  nemesis: [slow]\n", nil)
	set := mustDoSet(t, s.Lab(), labs.Options{
		Seed: 1, Time: 4 * time.Second, On: "sim", Nemesis: []string{"adversary"},
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) },
	}, 4, nil)
	if set.Verdict != history.Pass || set.Sum.Faults["half-open:one"].Took == 0 || len(set.Sum.MissedFaults()) > 0 {
		t.Errorf("the verdict is %s, and the faults are %v", set.Verdict, set.Sum.Faults)
	}
}

func TestDependencyWithoutHTTPIsUnknownIfTheRunDidNotTestWhatWasAsked(t *testing.T) {
	const services = "services: {a: &node {x-lab-go: bin/server, command: '-peers a,b'}, b: *node}"
	for _, c := range []struct {
		settings string
		faults   []string
		want     history.Verdict
	}{
		{"", []string{"http", "pause"}, history.Pass},
		{"", []string{"http"}, history.Undetermined},
		{"  nemesis: [pause]\n", []string{"http"}, history.Undetermined},
		{"  nemesis: [pause, http]\n", []string{"http", "pause"}, history.Undetermined},
		{"  spare: {half-open: [b]}\n", []string{"http", "pause"}, history.Undetermined},
	} {
		s, _ := loadSimulated(t, services+setClient+"  dependencies: [b]\n"+c.settings, nil)
		run := mustSimulate(t, s, 4*time.Second, c.faults...)
		run.Options.Nemesis = []string{"all"}
		run.Judge(s.Lab())
		if run.Verdict != c.want {
			t.Errorf("%q with %q: the run is %s (%s), want %s", c.settings, c.faults, run.Verdict, run.Reason, c.want)
		}
	}
}
