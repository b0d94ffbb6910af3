//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestStarvationDelaysGoroutinesUntilHealed(t *testing.T) {
	stalls := program(t, "search", "stalls")
	c := start(t, 1, Service{ID: "a", Program: stalls}, Service{ID: "b", Program: stalls})
	c.runFor(1500 * time.Millisecond)
	relieve, err := c.Starve([]nodes.ID{"a"}, nodes.Starvation{Steps: 80, Delay: 30 * time.Millisecond})
	c.must(err)
	c.runFor(time.Second)
	c.must(c.Kill(t.Context(), "a"))
	c.must(c.Boot(t.Context(), "a")) // the new process is starved too
	c.runFor(500 * time.Millisecond)
	relieve()
	c.runFor(1900 * time.Millisecond)
	if got := strings.Join(c.logs["a"], " "); got != "false true true false" || slices.Contains(c.logs["b"], "true") {
		t.Errorf("seconds with a stall: %v", c.logs)
	}
}

func TestPreemptionOptionControlsGoroutineSwitches(t *testing.T) {
	for preemption, once := range map[int]bool{NoPreemption: true, 5: false} {
		c := startWith(t, nodes.Spec{Seed: 1}, Options{Preemption: preemption},
			Service{ID: "a", Program: program(t, "search", "order")})
		c.runFor(time.Second)
		if got := c.output("a"); got == "" || (got == "1") != once {
			t.Errorf("with preemption %d, the goroutines took turns %s times", preemption, got)
		}
	}
}

func TestATerminatedProgramHasItsGracePeriod(t *testing.T) {
	c := start(t, 1,
		Service{ID: "clean", Program: program(t, "search", "stop", "exit")},
		Service{ID: "slow", Program: program(t, "search", "stop", "hang")})
	c.runFor(time.Second)
	c.must(c.Terminate("clean", 15, 2*time.Second))
	c.must(c.Terminate("slow", 15, 2*time.Second))
	c.runFor(time.Second)
	if c.expect("clean", "flushed"); c.Running("clean") || !c.Running("slow") {
		t.Fatal("within the grace period, only the clean program must have ended")
	}
	c.must(c.Boot(t.Context(), "clean"))
	c.runFor(2 * time.Second)
	if !c.Running("clean") || c.Running("slow") || len(c.exits) > 0 {
		t.Errorf("after the grace period, only the new process must run, and no exit is reported: %v", c.exits)
	}
}

func TestAPanicDuringAShutdownIsACrash(t *testing.T) {
	c := start(t, 1, Service{ID: "a", Program: program(t, "search", "stop", "panic")})
	c.runFor(time.Second)
	c.must(c.Terminate("a", 15, time.Second))
	if err := c.Run(5 * time.Second); !errors.As(err, new(*nodes.Broken)) {
		t.Errorf("got %v", err)
	}
}
