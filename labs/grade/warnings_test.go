package grade

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var runtimes = Runtimes{
	Simulate: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
}

const (
	wasmBuild   = "{program: [node.wasm]}"
	pythonBuild = "{program: [python3, main.py]}"
)

func TestPointsThatCannotBeEarnedGetAWarning(t *testing.T) {
	all := append(designs.Labs(), maelstrom.Labs()...)
	for _, c := range []struct {
		about, lab, builds, task string
		want, cause              string // the ids, and a part of the first cause
	}{
		{"internal events", "multi-master", pythonBuild, "nemesis: none, points: {O2: 1, O8: 1, O14: 1, O16: 1, A1: 1, R1: 1}", "O8 O16 A1 R1", "internal events"},
		{"no points", "multi-master", wasmBuild, "nemesis: none, points: {O2: 1, O8: 0}", "", ""},
		{"time limits of a script", "multi-master", pythonBuild, "nemesis: none, points: {O27: 1}", "", ""},
		{"time limits in the simulator", "multi-master", wasmBuild, "nemesis: none, points: {O27: 1}", "", ""},
		{"nothing to recover from", "queue", wasmBuild, "nemesis: none, points: {R1: 1}", "R1", "no fault to recover from"},
		{"an opaque checker without its fault", "settlement", wasmBuild, "nemesis: none, points: {R1: 1}", "R1", "the task has none"},
		{"recovery without faults", "echo", wasmBuild, "nemesis: none, points: {R1: 1}", "", ""},
		{"the wrong fault", "multi-master", wasmBuild, "nemesis: slow, seeds: {secret: 2}, points: {A1: 1}", "A1", "takes down one node"},
		{"a fault that is too short", "multi-master", wasmBuild, "nemesis: 'kill:one', time: 3s, points: {A1: 1}", "A1", "never the only"},
		{"a fault that is long enough", "multi-master", wasmBuild, "nemesis: 'kill:one:for=12s', points: {A1: 1}", "", ""},
		{"a guarantee that exempts some requests", "queue", wasmBuild, "nemesis: 'partition:region:for=12s', points: {A4: 1}", "", ""},
		{"a run that is too short", "echo", wasmBuild, "nemesis: none, time: 2s, availability: 1, points: {D1: 1, D2: 1}", "D2", "the minimum is"},
		{"power loss of a script", "lin-kv", pythonBuild, "nemesis: power-loss, points: {L1: 1}", "", ""},
		{"power loss in the simulator", "lin-kv", wasmBuild, "nemesis: power-loss, points: {L1: 1}", "", ""},
		{"starvation of WebAssembly", "lin-kv", wasmBuild, "nemesis: starve, points: {L1: 1}", "L1", "cannot be injected"},
		{"starvation with lab build", "lin-kv", "{run: [lab, build], program: [node.bin]}", "nemesis: starve, points: {L1: 1}", "", ""},
		{"starvation of either", "lin-kv", wasmBuild + ", " + pythonBuild, "nemesis: starve, points: {L1: 1}", "L1", "cannot be injected"},
	} {
		t.Run(c.about, func(t *testing.T) {
			a, err := Parse("a.yaml", fmt.Appendf(nil, "format: 1\nname: a\nlab: %s\nbuild: [%s]\ntasks: [{%s}]", c.lab, c.builds, c.task))
			if err != nil {
				t.Fatal(err)
			}
			lab := all[slices.IndexFunc(all, func(l labs.Lab) bool { return l.Name == c.lab })]
			if err := a.Fits(lab); err != nil {
				t.Fatal(err)
			}
			warnings := a.Warnings(lab, runtimes)
			var ids []string
			for _, w := range warnings {
				ids = append(ids, w.ID)
			}
			if strings.Join(ids, " ") != c.want || len(ids) > 0 && !strings.Contains(warnings[0].Cause, c.cause) {
				t.Errorf("got %+v, want %q with the cause %q", warnings, c.want, c.cause)
			}
		})
	}
}

func TestFaultThatWaitsForACueGetsNoWarning(t *testing.T) {
	kill := nemesis.Fault{Kind: "kill", Form: "one", Nodes: []nodes.ID{"a1"}, For: 12 * time.Second}
	kill.When = []string{"ack"}
	task := Task{Faults: nemesis.Schedule{kill}, Points: []Point{{"A1", 1}}, Seeds: &Seeds{Public: []uint64{1}},
		Time: 20 * time.Second}
	if got := (rehearsal{multimaster.Lab(), &task, runtimes}).warnings(); got != nil {
		t.Errorf("got %+v", got)
	}
}

// Each design's own nodes stand in for a correct submission.
func TestNoGuaranteeWithAWarningPassesInARun(t *testing.T) {
	if os.Getenv("LAB_SLOW") == "" {
		t.Skip("make test-slow runs this test")
	}
	faults := []string{"none", "kill", "partition"}
	for i, lab := range designs.Labs() {
		for k, fault := range faults {
			t.Run(lab.Name+"/"+fault, func(t *testing.T) {
				rotation.SkipUnlessDue(t, i*len(faults)+k, rotation.Cycle)
				task := Task{Nemesis: List{fault}, Time: 15 * time.Second, Calm: 12 * time.Second, Seeds: &Seeds{Public: []uint64{1}}}
				o := task.options(lab, 1)
				o.Program, o.On = []string{"submission"}, "sim"
				o.Start = func(s nodes.Spec) (labs.Cluster, error) { s.Program = nil; return sim.Start(s) }
				run, err := labs.Do(context.Background(), lab, o)
				if err != nil {
					t.Fatal(err)
				}
				for _, j := range run.Judged {
					task.Points = append(task.Points, Point{j.ID, 1})
				}
				warnings := rehearsal{lab, &task, runtimes}.warnings()
				for _, j := range run.Judged {
					warned := slices.ContainsFunc(warnings, func(w Warning) bool { return w.ID == j.ID })
					if warned && j.Verdict == history.Pass {
						t.Errorf("%s has a warning, and passed: %s", j.ID, j.Reason)
					}
					if !warned && j.Verdict == history.NotJudged {
						t.Logf("%s has no warning, and was not judged: %s", j.ID, j.Reason)
					}
				}
			})
		}
	}
}

func TestLabVersionPinAllowsOnlyMatchingVersions(t *testing.T) {
	const built = "1.10.2+0123456789ab"
	for _, c := range []struct {
		pin, version string
		want         bool
	}{
		{"", built, true}, {"1", built, true}, {"1.10", built, true}, {"v1.10.2", built, true}, {"1.10.2+0123456", built, true},
		{"1.10.2+0123456789abcdef", built, true}, {"1.1", built, false}, {"2", built, false}, {"1.10.3", built, false},
		{"1.10.2+0123457", built, false}, {"1.10.2+0123456", "1.10.2", false}, {"1.10.2+0123456", built + "+changes", false},
	} {
		if got := (&Assignment{LabVersion: c.pin}).Allows(c.version); got != c.want {
			t.Errorf("lab-version %q allows %s: %v", c.pin, c.version, got)
		}
	}
	if _, err := Parse("a.yaml", []byte("{format: 1, name: a, lab: echo, lab-version: latest}")); err == nil || !strings.Contains(err.Error(), "lab-version: latest") {
		t.Errorf("an invalid pin: %v", err)
	}
}
