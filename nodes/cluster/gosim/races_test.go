//go:build linux && (amd64 || arm64)

package gosim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func races() []string { return []string{"function", "method", "value", "unlock", "runlock", "close"} }

// runRaces runs a scenario of the program races. It returns the program's result, and its log with times.
func runRaces(t testing.TB, scenario string, seed uint64, preemption int) (result bool, log string) {
	t.Helper()
	c := startWith(t, nodes.Spec{Seed: seed}, Options{Preemption: preemption},
		Service{ID: "a", Program: program(t, "races", scenario)})
	c.runFor(time.Second)
	result, log = slices.Contains(c.logs["a"], "true"), strings.Join(c.merged, "\n")
	if !result && !slices.Contains(c.logs["a"], "false") {
		t.Fatalf("%s did not finish with seed %d:\n%s", scenario, seed, log)
	}
	return result, log
}

func TestPreemptionExposesCheckThenActRaces(t *testing.T) {
	for _, scenario := range races() {
		t.Run(scenario, func(t *testing.T) {
			for seed := range uint64(60) {
				hit, log := runRaces(t, scenario, seed, 0)
				if !hit {
					continue
				}
				if _, again := runRaces(t, scenario, seed, 0); again != log {
					t.Errorf("seed %d gave\n%s\nand\n%s", seed, log, again)
				}
				if hit, _ := runRaces(t, scenario, seed, NoPreemption); hit {
					t.Errorf("seed %d shows the race without preemption", seed)
				}
				return
			}
			t.Error("no seed shows the race")
		})
	}
}

func TestPreemptionKeepsCorrectProgramsCorrect(t *testing.T) {
	for _, scenario := range []string{"correct", "forbidden", "inlined"} {
		for seed, preemption := range []int{0, 0, 0, 1, 2, 30} {
			wrong, log := runRaces(t, scenario, uint64(seed), preemption)
			if wrong {
				t.Errorf("%s failed with seed %d and preemption %d", scenario, seed, preemption)
			}
			if _, again := runRaces(t, scenario, uint64(seed), preemption); again != log {
				t.Errorf("%s: seed %d gave\n%s\nand\n%s", scenario, seed, log, again)
			}
		}
	}
}

func TestDebugBuildsArePreemptedOnlyWhereGoAllows(t *testing.T) {
	path := buildOnce(t, "races-debug", func(path string) error {
		return Build(t.Context(), BuildOptions{
			Args: []string{"-gcflags=-N -l", "-ldflags=-w", "-o", path}, Packages: []string{"./testdata/programs/races"},
		})
	})
	for scenario, want := range map[string]string{"correct": "false", "forbidden": "false", "inlined": "true"} {
		c := startWith(t, nodes.Spec{Seed: 1}, Options{Preemption: 1},
			Service{ID: "a", Program: Program{Path: path, Args: []string{"races", scenario}}})
		c.runFor(time.Second)
		if !slices.Contains(c.logs["a"], want) {
			t.Errorf("%s printed %q, want %s", scenario, c.logs["a"], want)
		}
	}
}

func TestSpinLoopsEnd(t *testing.T) {
	for _, preemption := range []int{NoPreemption, 1, 30, 5000} {
		if punctual, log := runRaces(t, "spin", 1, preemption); !punctual {
			t.Errorf("with preemption %d, the loops did not end with their timers:\n%s", preemption, log)
		}
	}
}

// BenchmarkRaces reports the share of seeds that show each race. The tests use other seeds. With -benchtime 200x, a
// check-then-act race that a program attempts only once appears in 12% to 24% of the seeds.
func BenchmarkRaces(b *testing.B) {
	for _, scenario := range races() {
		b.Run(scenario, func(b *testing.B) {
			program(b, "races")
			hits := 0
			for seed := uint64(1000); b.Loop(); seed++ {
				if hit, _ := runRaces(b, scenario, seed, 0); hit {
					hits++
				}
			}
			b.ReportMetric(100*float64(hits)/float64(b.N), "%hits")
		})
	}
}
