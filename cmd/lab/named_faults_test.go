package main

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/cmd"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/nemesis"
	"faultlab/nodes/cluster/sim"
)

// A namedCase is a run of a correct design under one fault that a user names.
type namedCase struct {
	design, spec, on string
	seed             uint64
	rate             int // 0: the design's default
	time             time.Duration
}

func (c namedCase) args() []string {
	args := []string{"run", c.design, "--nemesis", c.spec, "--on", c.on, "--seed", fmt.Sprint(c.seed), "--time", c.time.String()}
	if c.rate > 0 {
		args = append(args, "--rate", strconv.Itoa(c.rate))
	}
	return args
}

// optionValues has the ends of each option's useful range. A value may set further options.
func optionValues() map[string][]string {
	return map[string][]string{
		"for":       {"10ms", "45s"},
		"hard":      {"1", "1000"},
		"every":     {"10ms", "10s"},
		"delay":     {"1ms", "900ms", "30s"},
		"jitter":    {"5s"},
		"spread":    {"uniform:delay=2s", "normal:delay=2s", "exponential:delay=2s", "pareto"},
		"types":     {"50%/7"},
		"per-mille": {"1", "1000"},
		"duplicate": {"0", "1000"},
		"within":    {"1s", "2m"},
		"offset":    {"1ms", "240h", "-240h"},
		"drift":     {"-900000", "9000000"},

		"graceful": nil, // only for compose files
		"bin":      nil, // the table has no second build
	}
}

// trigger has the options with which any fault waits for an event.
const trigger = "at=fsync:nth=50:after=100us"

// namedSpecs returns a spec for each kind, form and option value that a design accepts.
func namedSpecs(t *testing.T, design labs.Lab) (specs []string) {
	topology, err := design.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range nemesis.Kinds {
		if !kind.Works((*sim.Cluster)(nil)) {
			continue
		}
		forms := kind.Forms
		if kind.Open {
			forms = nil
			for _, o := range design.Operations {
				if o.Kind == kind.Name {
					forms = append(forms, o.Name)
				}
			}
		}
		for _, form := range forms {
			for _, option := range slices.Concat(kind.Options, nemesis.Common()) {
				values, known := optionValues()[option.Name]
				if !known {
					t.Fatalf("optionValues lacks the option %s of %s", option.Name, kind.Name)
				}
				if option.Name == "hard" && len(kind.Options) == 0 { // the kind has no intensity
					continue
				}
				for _, value := range values {
					specs = append(specs, fmt.Sprintf("%s:%s:%s=%s", kind.Name, form, option.Name, value))
				}
			}
		}
		if len(forms) > 0 {
			specs = append(specs, kind.Name, kind.Name+":"+trigger)
		}
	}
	ground := design.Ground(topology)
	return slices.DeleteFunc(specs, func(spec string) bool {
		return design.CheckFaults(topology, labs.Options{Nemesis: []string{spec}}) != nil || hardIsIgnored(ground, spec)
	})
}

// hardIsIgnored reports whether a spec has the option hard, although its fault has no intensity.
func hardIsIgnored(g nemesis.Ground, spec string) bool {
	return strings.Contains(spec, ":hard=") && len(nemesis.Schedule{}.Ignored(g, []string{spec})) > 0
}

// namedTable returns every case once. The seed chooses the rates and the lengths of the runs.
func namedTable(t *testing.T, seed uint64) (cases []namedCase) {
	for _, design := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		for _, spec := range namedSpecs(t, design) {
			name := fnv.New64a()
			fmt.Fprint(name, design.Name, spec)
			r := rand.New(rand.NewPCG(seed, name.Sum64()))
			c := namedCase{design: design.Name, spec: spec, on: "sim", seed: uint64(r.Uint32())}
			c.rate = []int{2, 10, 40, 0, 0, 2 * design.Defaults.Rate}[r.IntN(6)]
			c.time = []time.Duration{6, 15, 40}[r.IntN(3)] * time.Second
			_, text, found := strings.Cut(spec, ":for=")
			if !found && r.IntN(2) == 0 { // a long delay must be tested both within the load and beyond its end
				_, text, _ = strings.Cut(spec, ":delay=")
			}
			lasts, _ := time.ParseDuration(text) // 0 without such an option
			c.time += lasts.Truncate(time.Second)
			cases = append(cases, c)
		}
	}
	return cases
}

// freshCases returns the cases of the table that are due with a seed, and repeats a few short ones on processes.
func freshCases(t *testing.T, seed uint64) (cases []namedCase) {
	const onProcesses = 3
	for i, c := range namedTable(t, seed) {
		if rotation.Due(i, rotation.Cycle) {
			cases = append(cases, c)
		}
	}
	short := slices.DeleteFunc(slices.Clone(cases), func(c namedCase) bool { return c.time > 15*time.Second })
	for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(short))[:onProcesses] {
		c := short[i]
		c.on, c.rate = "process", 40
		cases = append(cases, c)
	}
	return cases
}

// TestNamedFaultsFailNoCorrectDesign runs a few cases that once failed, and requires a pass. LAB_NAMED_FAULTS=N runs the
// table with N seeds instead. Its verdicts may be unknown, because a strong fault or a low rate can leave too few samples.
func TestNamedFaultsFailNoCorrectDesign(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("LAB_NAMED_FAULTS"))
	var cases []namedCase
	for n := range uint64(seeds) {
		cases = append(cases, freshCases(t, rotation.FirstSeed(seeds)+n)...)
	}
	t.Logf("the table has %d cases", len(namedTable(t, 1)))
	if seeds == 0 {
		cases = []namedCase{
			{"queue", "disk:slow:delay=20s", "sim", 1, 40, 15 * time.Second},
			{"multi-master", "partition:region:every=10ms", "sim", 1, 100, 6 * time.Second},
			{"multi-master", "disk:slow:hard=1000", "sim", 668834395, 40, 40 * time.Second},
			{"multi-master", "disk:failed-fsync:for=10ms", "sim", 3869540935, 2, 15 * time.Second},
			{"queue", "none", "sim", 1, 2, 10 * time.Second},
			{"settlement", "kill", "sim", 4, 40, 6 * time.Second},
			{"settlement", "disk:slow:delay=30s", "sim", 1673784002, 10, 40 * time.Second},
		}
	}
	lab := program(t)
	for _, c := range cases {
		t.Run(fmt.Sprint(c.on, "/", c.design, "/", c.spec), func(t *testing.T) {
			if c.on == "sim" { // the others run in real time, one after another
				t.Parallel()
			}
			dir := t.TempDir()
			run := func(args ...string) (int, string) {
				command := exec.Command(lab, args...)
				command.Dir = dir
				out, _ := command.CombinedOutput()
				return command.ProcessState.ExitCode(), string(out)
			}
			line := "lab " + strings.Join(c.args(), " ")
			status, out := run(c.args()...)
			switch {
			case seeds > 0 && (status == cmd.Usage || status == cmd.Cannot): // the runtime or the design's limits rule the fault out
				t.Skipf("%s\n%s", line, out)
			case seeds > 0 && status == cmd.Unknown:
				t.Logf("%s\n%s", line, tail(out))
			case status != cmd.Held:
				t.Fatalf("%s: exit status %d\n%s", line, status, out)
			}
			if again, out := run("check"); again != status || !strings.Contains(out, "the same results") {
				t.Errorf("%s: exit status %d, but %d from lab check\n%s", line, status, again, out)
			}
		})
	}
}

func TestPlanWhoseDiskStallsIntoTheRecoveryPhasePasses(t *testing.T) {
	plan := t.TempDir() + "/plan.yaml"
	const text = `format: 1
actions: none
faults: [{kind: disk, form: slow, nodes: [b1], at: 5500ms, for: 500ms, damage: {form: slow, delay: 8s}}]`
	if err := os.WriteFile(plan, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	runLab(t, []int{cmd.Held}, "run", "multi-master", "--plan", plan, "--time", "6s")
}
