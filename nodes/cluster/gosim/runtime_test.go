//go:build linux && (amd64 || arm64)

package gosim

import (
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func core(t testing.TB, seed uint64, scenario string) *testCluster {
	t.Helper()
	return start(t, seed, Service{ID: "a", Program: program(t, "core", scenario)})
}

func TestProgramOutputIsDeterministicPerSeed(t *testing.T) {
	for _, scenario := range []string{"chance", "churn"} {
		run := func(seed uint64) string {
			c := core(t, seed, scenario)
			c.runFor(time.Minute)
			if len(c.exits["a"]) != 1 || c.output("a") == "" {
				t.Fatalf("%s did not finish: %q", scenario, c.merged)
			}
			return strings.Join(c.merged, "\n")
		}
		first := run(1)
		if again := run(1); again != first {
			t.Errorf("%s: one seed gave\n%s\nand\n%s", scenario, first, again)
		}
		if run(2) == first {
			t.Errorf("%s: two seeds gave\n%s", scenario, first)
		}
	}
}

func TestPreemptionExposesALostUpdate(t *testing.T) {
	for seed := range uint64(10) {
		c := core(t, seed, "race")
		if c.runFor(time.Second); strings.Contains(c.output("a"), "lost updates: true") {
			return
		}
	}
	t.Error("no seed lost an update")
}

func TestProgramClockReflectsPauseAndSkew(t *testing.T) {
	c := core(t, 1, "clock")
	c.runFor(1500 * time.Millisecond)
	c.must(c.Pause(t.Context(), "a"))
	c.runFor(8500 * time.Millisecond)
	c.must(c.Resume(t.Context(), "a"))
	c.runFor(100 * time.Millisecond)
	c.must(c.Skew(t.Context(), "a", time.Hour, 1_000_000))
	c.runFor(1100 * time.Millisecond)
	want := []string{"00:00:00 0s", "00:00:01 1s", "00:00:10 10s", "01:00:11 11s", "01:00:12 12s"}
	if !slices.Equal(c.logs["a"], want) {
		t.Errorf("the program printed %q, want %q", c.logs["a"], want)
	}
}

func TestBusyWaitingEnds(t *testing.T) {
	c := core(t, 1, "busy")
	c.runFor(time.Second)
	c.expect("a", "done")
}

func TestABlockingCallParksOnlyItsGoroutine(t *testing.T) {
	c := core(t, 1, "pipe")
	c.runFor(time.Second)
	c.expect("a", "1048576 blocking")
}

func TestSIGTERMEndsAProgramUnlessItIsHandled(t *testing.T) {
	c := core(t, 1, "signal")
	for range 2 {
		c.runFor(time.Second)
		if !c.Running("a") {
			t.Fatalf("the program ended early: %q", c.merged)
		}
		c.must(c.Signal("a", int(syscall.SIGTERM)))
	}
	c.expect("a", "received terminated")
	if exits := c.exits["a"]; len(exits) != 1 || exits[0].Status != 143 {
		t.Errorf("the exits are %v, want status 143", exits)
	}
}

func TestDumpingGoroutinesDoesNotChangeTheRun(t *testing.T) {
	run := func(dump bool) string {
		c := core(t, 1, "churn")
		if c.runFor(3 * time.Millisecond); dump {
			stacks, err := c.services["a"].process.Real.Goroutines()
			if c.must(err); !strings.Contains(stacks, "main.churn") {
				t.Errorf("the dump lacks the program's function:\n%s", stacks)
			}
		}
		c.runFor(time.Minute)
		c.expect("a", "collections: true")
		return c.output("a")
	}
	if plain, dumped := run(false), run(true); plain != dumped {
		t.Errorf("the run printed %q, but %q after a dump", plain, dumped)
	}
}

func TestAProgramRefusesToRunOutsideTheSimulator(t *testing.T) {
	out, err := exec.Command(program(t, "core").Path, "chance").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "runs only in lab's simulator") {
		t.Errorf("the program printed %q and ended with %v", out, err)
	}
}
