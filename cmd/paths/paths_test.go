//go:build linux && (amd64 || arm64)

// Package paths tests that a bug fails on every path to a verdict, and that its control never fails. It uses only lab's
// command line. See docs/develop/paths.md.
package paths

import (
	"cmp"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"faultlab/internal/rotation"
)

const root = "../.."

// Variables of the environment.
const (
	switchVariable     = "LAB_PATHS"            // turns the table on
	executableVariable = "LAB_PATHS_EXECUTABLE" // the lab to test; by default, it is built from this tree
	seedVariable       = "LAB_PATHS_SEED"       // the first seed of each search; by default 1
)

// simulatedControls is the number of runs of a control in the simulator. In real time, a control has one run.
const simulatedControls = 3

// period is the number of rotations that together run every cell.
const period = 4

func TestEveryPath(t *testing.T) {
	if os.Getenv(switchVariable) == "" {
		t.Skip("it takes ten minutes: make test-paths")
	}
	firstSeed, err := strconv.ParseUint(cmp.Or(os.Getenv(seedVariable), "1"), 10, 64)
	must(t, err)
	w := newWorkshop(t)
	runCells := func(t *testing.T, onBusyMachine bool) {
		for i, c := range table {
			if c.has(busyMachine) == onBusyMachine {
				t.Run(c.name(), func(t *testing.T) {
					rotation.SkipUnlessDue(t, i, period)
					t.Parallel()
					newTrial(t, w, c).run(firstSeed)
				})
			}
		}
	}
	t.Run("idle", func(t *testing.T) { runCells(t, false) })
	t.Run("busy", func(t *testing.T) { runCells(t, true) })
}

// run searches for the bug, runs its control with the seed that failed, and follows the failure.
func (tr *trial) run(firstSeed uint64) {
	t := tr.t
	if tr.has(busyMachine) {
		keepBusy(t)
	}
	found := tr.search(firstSeed)

	controls := simulatedControls
	if tr.on.realTime() {
		controls = 1
	}
	control := tr.lab(tr.command(noBug, seeds(found.seed, controls)...)...)
	if control.Verdict == failed {
		t.Fatalf("the control fails\n%s", control)
	}
	if !control.upholds(tr.bug.violates) && !tr.mayStarve() {
		t.Fatalf("no run of the control decided %s\n%s", tr.bug.violates, control)
	}

	for _, f := range tr.followUps {
		followUpFunctions[f](tr, found)
	}
}

// A failure is the first run of a search that showed the bug.
type failure struct {
	seed   uint64
	runs   int    // of the search, including this run
	folder string // empty for a Go test
}

// firstSeed returns the seed at which the search started.
func (f failure) firstSeed() uint64 { return f.seed + 1 - uint64(f.runs) }

// search runs consecutive seeds until one fails, and requires that within the bug's budget.
func (tr *trial) search(firstSeed uint64) failure {
	result := tr.lab(tr.command(tr.bug.name, tr.searchFlags(firstSeed)...)...)
	tr.requireBug("the search", result)
	found := result.firstFailure()
	found.runs = int(found.seed-firstSeed) + 1
	tr.t.Logf("run %d of at most %d failed", found.runs, tr.budget())
	return found
}

func (tr *trial) searchFlags(firstSeed uint64) []string {
	if tr.bug.kind == goTest {
		return seeds(firstSeed, tr.budget())
	}
	return append(seeds(firstSeed, tr.budget()), "--fail-fast")
}

// requireBug ends the test unless the result is a failure with the bug's symptom.
func (tr *trial) requireBug(step string, r result) {
	tr.t.Helper()
	if r.status != statusFail || !r.violates(tr.bug.violates) {
		tr.t.Fatalf("%s did not fail with a violation of %s\n%s", step, tr.bug.violates, r)
	}
}

// mayStarve reports whether a lack of CPU time may leave a run of the cell undecided.
func (c cell) mayStarve() bool { return c.on.realTime() && c.has(busyMachine) }

func (c cell) has(x change) bool { return slices.Contains(c.changes, x) }

func seeds(first uint64, count int) []string {
	return []string{"--seed", strconv.FormatUint(first, 10), "--seeds", strconv.Itoa(count)}
}

// keepBusy runs one busy loop for each CPU until the test ends.
func keepBusy(t *testing.T) {
	for range runtime.NumCPU() {
		loop := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
		loop.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		must(t, loop.Start())
		t.Cleanup(func() { _ = loop.Wait() }) // the end of the context kills the loop
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
