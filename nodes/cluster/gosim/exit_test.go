//go:build linux && (amd64 || arm64)

package gosim

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// crashOf runs a program, and returns the error that ends it.
func crashOf(t *testing.T, p Program) *nodes.Broken {
	t.Helper()
	c := startWith(t, nodes.Spec{Seed: 1}, Options{SpinLimit: 200 * time.Millisecond}, Service{ID: "a", Program: p})
	var broken *nodes.Broken
	if err := c.Run(time.Minute); !errors.As(err, &broken) {
		t.Fatalf("the run ended with %v:\n%s", err, c.output("a"))
	}
	if c.Running("a") {
		t.Error("the program still runs")
	}
	return broken
}

// marked returns the place of the line of the test program that ends with a comment.
func marked(t *testing.T, comment string) string {
	source, err := os.ReadFile("testdata/programs/escape/main.go")
	if err != nil {
		t.Fatal(err)
	}
	ends := func(line string) bool { return strings.HasSuffix(line, "// "+comment) }
	return fmt.Sprintf("(main.go:%d)", 1+slices.IndexFunc(strings.Split(string(source), "\n"), ends))
}

func TestCrashReportNamesCauseAndSourceLocation(t *testing.T) {
	for _, test := range []struct {
		scenario string
		memory   int64
		says     string
		excused  bool
	}{
		{"nil", 0, "panic: runtime error: invalid memory address", false},
		{"log", 0, "panic: bad index", false},
		{"deadlock", 0, "fatal error: all goroutines are asleep", false},
		{"allocate", 64 << 20, "exceeded the limit of 64 MiB", true},
		{"crowd", 0, "Linux refused it more memory", true},
		{"recorded", 0, "panic: recorded", false},
		{"spin", 0, "the watchdog found it spinning", true},
	} {
		t.Run(test.scenario, func(t *testing.T) {
			p := program(t, "escape", test.scenario)
			p.Memory = test.memory
			b := crashOf(t, p)
			if place := marked(t, test.scenario); !strings.Contains(b.What, test.says) || !strings.Contains(b.What, place) {
				t.Errorf("the error is %q, want %q at %s", b.What, test.says, place)
			}
			if b.Excused() != test.excused || !strings.Contains(b.Stack, "main.main\n") || strings.Contains(b.Stack, "0x") {
				t.Errorf("excused is %v, and the stack is\n%s", b.Excused(), b.Stack)
			}
		})
	}
}

func TestWatchdogStopsAllServicesWhenOneSpins(t *testing.T) {
	p := program(t, "escape", "spin")
	c := startWith(t, nodes.Spec{}, Options{SpinLimit: 200 * time.Millisecond},
		Service{ID: "a", Program: p}, Service{ID: "b", Program: program(t, "core", "clock")})
	if err := c.Run(time.Second); !errors.As(err, new(*nodes.Broken)) {
		t.Fatalf("the run ended with %v", err)
	}
	if c.must(c.Boot(t.Context(), "a")); c.Running("a") || c.Running("b") {
		t.Error("a service still runs")
	}
}

func TestARawSystemCallDoesNotReachLinux(t *testing.T) {
	path := filepath.Join(t.TempDir(), "escaped")
	for call, args := range map[string][]string{"openat": {"create", path}, "socket": {"socket"}, "futex": {"sleep"}} {
		b := crashOf(t, program(t, "escape", args...))
		if !strings.Contains(b.What, "system call "+call+" in assembly (trap_"+Arch+".s:") || !b.Excused() {
			t.Errorf("the error is %q, and excused is %v", b.What, b.Excused())
		}
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the program created a real file: %v", err)
	}
}

func TestTheAssemblyCallsOfTheStandardPackagesAreSimulated(t *testing.T) {
	c := start(t, 1, Service{ID: "a", Program: program(t, "escape", "forwarded")})
	c.runFor(time.Second)
	c.expect("a", "true true")
	if exits := c.exits["a"]; !slices.Equal(exits, []Exit{{Status: 7}}) {
		t.Errorf("the exits are %v, want status 7", exits)
	}
}

func TestMappedMemoryIsBounded(t *testing.T) {
	c := start(t, 1, Service{ID: "a", Program: program(t, "escape", "map")})
	c.runFor(time.Second)
	c.expect("a", "cannot allocate memory")
	c.expect("a", "does not support anonymous mappings beyond")
}

func TestAnUnsupportedCallIsReportedOnce(t *testing.T) {
	p := program(t, "escape", "unsupported")
	c := start(t, 1, Service{ID: "a", Program: p}, Service{ID: "b", Program: p})
	c.runFor(time.Second)
	c.expect("b", "function not implemented")
	if !slices.Equal(c.events, []any{Unsupported{"swapoff"}}) {
		t.Errorf("the events are %v", c.events)
	}
}

func TestAPanicAfterADiskFaultIsNotAFailure(t *testing.T) {
	c := start(t, 1, Service{ID: "a", Program: program(t, "escape", "log")})
	c.services["a"].diskFaulted = true
	c.runFor(time.Second)
	if exits := c.exits["a"]; len(exits) != 1 || exits[0].Crashed || exits[0].Status != 2 {
		t.Errorf("the exits are %v", exits)
	}
}

func TestAnInterruptDoesNotWaitForTheWatchdog(t *testing.T) {
	c := startWith(t, nodes.Spec{}, Options{SpinLimit: time.Hour}, Service{ID: "a", Program: program(t, "escape", "spin")})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c.Within(ctx)
	if c.runFor(time.Second); c.Running("a") {
		t.Error("the program still runs")
	}
}
