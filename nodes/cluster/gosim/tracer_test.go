//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"faultlab/nodes"
)

// guest returns the service n1, which runs testdata/ordinary/guest.c with these arguments.
func guest(t testing.TB, args ...string) Service {
	t.Helper()
	path := buildOnce(t, "guest", func(path string) error {
		return compile(exec.Command("gcc", "-w", "-pthread", "-o", path, "testdata/ordinary/guest.c"))
	})
	s := ordinary("n1", append([]string{"/guest"}, args...)...)
	s.Mounts = []Mount{{Target: "/guest", Source: path}}
	return s
}

// runToBreak advances virtual time, and fails the test unless a program crashes or is stopped.
func (c *testCluster) runToBreak() *nodes.Broken {
	c.t.Helper()
	err := c.Run(c.Now() + time.Minute)
	broken, is := errors.AsType[*nodes.Broken](err)
	if !is {
		c.t.Fatalf("the run returned %v:\n%s", err, strings.Join(c.merged, "\n"))
	}
	return broken
}

func TestOrdinaryClusterMovesBetweenThreads(t *testing.T) {
	play := func(call func(func())) string {
		var c *testCluster
		call(func() { c = start(t, 1, guest(t, "ticks")) })
		for range 3 {
			call(func() { c.runFor(time.Second) })
			call(func() { c.must(errors.Join(c.Kill(t.Context(), "n1"), c.Boot(t.Context(), "n1"))) })
		}
		call(func() { c.must(c.Close()) })
		c.expect("n1", "tick")
		return fmt.Sprint(c.merged, c.services["n1"].Digest())
	}
	guest(t) // may skip
	onNewThread := func(f func()) {
		var done sync.WaitGroup
		done.Go(func() {
			runtime.LockOSThread() // so the thread ends with the goroutine
			f()
		})
		done.Wait()
	}
	if stayed, moved := play(func(f func()) { f() }), play(onNewThread); stayed != moved {
		t.Errorf("on one goroutine: %s\non many: %s", stayed, moved)
	}
}

func TestFirstOrdinaryProgramMayStartInsideRun(t *testing.T) {
	s, c := guest(t, "cpu"), start(t, 1, Service{ID: "go", Program: program(t, "core", "clock")})
	c.After(time.Second, func() {
		_, err := c.StartClient(ClientOptions{
			Member: nodes.Member{ID: "c1"}, Program: s.Program, Root: s.Root, Mounts: s.Mounts, Exited: func(Exit) {},
		})
		c.must(err)
	})
	c.runFor(2 * time.Second)
	c.expect("c1", "random")
}

func TestPanicOfCallbackReachesCallerOfRun(t *testing.T) {
	c := start(t, 1, guest(t, "ticks"))
	c.After(time.Second, func() { panic("from the callback") })
	defer func() {
		if what := recover(); what != "from the callback" {
			t.Errorf("recovered %v", what)
		}
	}()
	c.runFor(2 * time.Second)
}

func TestFaultsActOnChildProcesses(t *testing.T) {
	var trace actions
	c := startWith(t, nodes.Spec{Seed: 1, Tracer: &trace}, Options{}, guest(t, "ticks"))
	ctx := t.Context()
	ticksAfter := func(fault string, err error, want bool) {
		t.Helper()
		c.must(err)
		before := len(c.logs["n1"])
		c.runFor(time.Second)
		if ticks := len(c.logs["n1"]) > before; ticks != want {
			t.Errorf("after %s, the child ticks: %t", fault, ticks)
		}
	}
	ticksAfter("the boot", nil, true)
	ticksAfter("a pause", c.Pause(ctx, "n1"), false)
	ticksAfter("the end of the pause", c.Resume(ctx, "n1"), true)
	var before, after int64
	_, _ = fmt.Sscanf(c.logs["n1"][len(c.logs["n1"])-1], "tick %d", &before)
	ticksAfter("a jump of the clock", c.Skew(ctx, "n1", time.Hour, 0), true)
	if _, _ = fmt.Sscanf(c.logs["n1"][len(c.logs["n1"])-1], "tick %d", &after); after-before < 3600 {
		t.Errorf("the child's clock went from %d to %d", before, after)
	}
	ticksAfter("a kill during a pause", errors.Join(c.Pause(ctx, "n1"), c.Kill(ctx, "n1")), false)
	ticksAfter("a boot", c.Boot(ctx, "n1"), true)
	ticksAfter("a power loss", c.PowerLoss(ctx, []nodes.ID{"n1"}), false)
	ticksAfter("a boot", c.Boot(ctx, "n1"), true)
	c.must(c.Terminate("n1", int(syscall.SIGTERM), time.Minute))
	c.runFor(time.Millisecond)
	ticksAfter("SIGTERM", nil, false)
	if crashes := trace.count("crash n1"); crashes != 3 || len(c.exits["n1"]) > 0 {
		t.Errorf("the trace has %d crashes, want 3; exits: %v", crashes, c.exits)
	}
}

func TestPauseHoldsBlockedCallOfChild(t *testing.T) {
	var calls []string
	spec := nodes.Spec{Seed: 1, Trace: func(_ time.Duration, _ nodes.ID, call string) { calls = append(calls, call) }}
	c := startWith(t, spec, Options{}, ordinary("n1", "sh", "-c", "sleep 2; echo done"))
	c.runFor(time.Second)
	c.must(c.Pause(t.Context(), "n1"))
	before := len(calls)
	if c.runFor(time.Minute); len(calls) > before {
		t.Errorf("calls ended during the pause: %v", calls[before:])
	}
	c.must(c.Resume(t.Context(), "n1"))
	c.runToExit("n1")
	c.expect("n1", "done")
}

func TestStepOfChildTriggersFault(t *testing.T) {
	c := start(t, 1, ordinary("n1", "sh", "-c", "touch /a /b; (echo before; rm /a /b; echo after)"))
	_, err := c.Await(Trigger{On: []nodes.ID{"n1"}, Call: "unlink"}, func(id nodes.ID) bool {
		c.After(0, func() { c.must(c.Kill(t.Context(), id)) })
		return true
	})
	c.must(err)
	c.runFor(time.Second)
	files := c.ReadDir("n1", "/")
	_, a := files["a"]
	if _, b := files["b"]; a || !b || c.Running("n1") {
		t.Errorf("/a exists: %t, /b exists: %t\n%s", a, b, c.output("n1"))
	}
}

func TestSeedAndStarvationChooseOrderOfThreads(t *testing.T) {
	play := func(seed uint64, change func(*testCluster)) (order string, took time.Duration) {
		c := startWith(t, nodes.Spec{Seed: seed}, Options{Preemption: 1000}, guest(t, "race"))
		c.runFor(3 * time.Millisecond)
		change(c)
		c.must(c.Wait(time.Millisecond, func() bool { return !c.Running("n1") }))
		return c.output("n1"), c.Now()
	}
	unchanged := func(*testCluster) {}
	first, usual := play(1, unchanged)
	again, _ := play(1, unchanged)
	other, _ := play(2, unchanged)
	reseeded, _ := play(1, func(c *testCluster) { c.Reseed(2) })
	if first != again || first == other || first == reseeded {
		t.Errorf("seed 1: %s and %s; seed 2: %s; reseeded: %s", first, again, other, reseeded)
	}
	_, starved := play(1, func(c *testCluster) {
		_, err := c.Starve([]nodes.ID{"n1"}, nodes.Starvation{Steps: 1000, Delay: 100 * time.Millisecond})
		c.must(err)
	})
	if starved < 10*usual {
		t.Errorf("the program took %v, and %v when it was starved", usual, starved)
	}
}

func TestPollingLoopReachesItsDeadlineWithFewCalls(t *testing.T) {
	c := start(t, 1, guest(t, "yield"))
	c.runToExit("n1")
	c.expect("n1", "fewer than 10000 calls: 1")
}

func TestOrdinaryCrashesFollowRulesOfGoPrograms(t *testing.T) {
	for command, want := range map[string]string{
		"crash": "it received SIGSEGV in crash (/guest+0x",
		"abort": "it received SIGABRT in ",
	} {
		broken := start(t, 1, guest(t, command)).runToBreak()
		if broken.Excused() || !strings.HasPrefix(broken.What, want) || !strings.HasPrefix(broken.Cause, "SIG") {
			t.Errorf("%s: %+v", command, broken)
		}
	}
	const goPanic = `printf 'panic: boom\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:7 +0x1\n' >&2; exit 2`
	if broken := start(t, 1, ordinary("n1", "sh", "-c", goPanic)).runToBreak(); broken.What != "panic: boom (main.go:7)" {
		t.Errorf("a Go panic: %+v", broken)
	}
	for script, status := range map[string]int{"exit 2": 2, "kill $$": 143, "/guest crash; exit 0": 0, "exec /missing": 127} {
		s := guest(t)
		s.Program.Args = []string{"sh", "-c", script}
		if exit := start(t, 1, s).runToExit("n1"); exit != (Exit{Status: status}) {
			t.Errorf("%s: %+v", script, exit)
		}
	}
	c := start(t, 1, guest(t, "ticks"))
	c.runFor(time.Second)
	c.must(c.Signal("n1", int(syscall.SIGABRT)))
	if exit := c.runToExit("n1"); exit.Crashed {
		t.Errorf("a signal from lab: %+v", exit)
	}
}

func TestUnsupportedCallNamesCaller(t *testing.T) {
	c := start(t, 1, guest(t, "unsupported"))
	c.runToExit("n1")
	for _, want := range []string{
		"n1 used acct, which the simulator does not support, at 0.00", "called from unsupported (/guest+0x",
	} {
		if !strings.Contains(c.UnsupportedUse(), want) {
			t.Errorf("want %q in %q", want, c.UnsupportedUse())
		}
	}
}

func TestUnsupportedCallIsClassifiedByItsEffect(t *testing.T) {
	for name, test := range map[string]struct {
		service Service
		crashes bool
		want    nodes.UnsupportedCall
	}{
		"succeeded": {ordinary("n1", "sh", "-c", "ulimit -t 1000; exit 1"), false, nodes.UnsupportedCall{}},
		"ignored":   {guest(t, "unsupported"), false, nodes.UnsupportedCall{Failed: true}},
		"fatal":     {guest(t, "unsupported", "then abort"), true, nodes.UnsupportedCall{Failed: true, Fatal: true}},
		"survived":  {guest(t, "outlive"), true, nodes.UnsupportedCall{Failed: true}},
		"lock":      {guest(t, "lease"), false, nodes.UnsupportedCall{Failed: true, Critical: true}},
	} {
		c := start(t, 1, test.service)
		if !test.crashes {
			c.runToExit("n1")
		} else if broken := c.runToBreak(); broken.Excused() {
			t.Errorf("%s: the crash is excused: %+v", name, broken)
		}
		calls := c.UnsupportedCalls()
		if len(calls) != 1 {
			t.Fatalf("%s: the calls are %v", name, calls)
		}
		test.want.Node, test.want.What, test.want.At = "n1", calls[0].What, calls[0].At
		if calls[0] != test.want {
			t.Errorf("%s: got %#v, want %#v", name, calls[0], test.want)
		}
	}
}

func TestReplayNamesFirstCallThatDiffers(t *testing.T) {
	play := func(text string, saved *nodes.Checkpoints) nodes.Checkpoints {
		s := ordinary("n1", "sh", "-c", "sleep 1; read word </word; sleep 1; echo $word; sleep 1")
		s.Mounts = []Mount{{Target: "/word", Content: []byte(text)}}
		c := startWith(t, nodes.Spec{Seed: 1, Replays: saved}, Options{}, s)
		c.runToExit("n1")
		return c.Checkpoints()
	}
	saved := play("a\n", nil)
	if same := play("a\n", &saved); same.DifferentCall != "" || saved.CPU == "" {
		t.Errorf("an equal replay on the CPU %q differs at %q", saved.CPU, same.DifferentCall)
	}
	if call := play("a", &saved).DifferentCall; !strings.HasPrefix(call, "read by thread 2 of sh on n1, at 1.0") {
		t.Errorf("the first call that differs is %q", call)
	}
}

func TestServiceHashIncludesOnlyGuestVisibleFileModes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	hash := func(mode os.FileMode, keepPrivate bool) string {
		if err := errors.Join(os.WriteFile(file, nil, mode), os.Chmod(file, mode)); err != nil {
			t.Fatal(err)
		}
		var text strings.Builder
		Service{Mounts: []Mount{{Target: "/file", Source: file, KeepPrivate: keepPrivate}}}.Hash(&text)
		return text.String()
	}
	if hash(0o600, false) != hash(0o644, false) {
		t.Error("the hash depends on the umask")
	}
	if hash(0o600, true) == hash(0o644, true) || hash(0o755, false) == hash(0o644, false) {
		t.Error("the hash ignores a mode")
	}
}

func TestAddressesDoNotDependOnStackLimit(t *testing.T) {
	stack := map[string]string{"amd64": "7fefff7ff000-7feffffff000", "arm64": "7fefff7f0000-7fefffff0000"}[Arch]
	play := func() string {
		c := start(t, 1, guest(t, "addresses"))
		c.runToExit("n1")
		c.expect("n1", fmt.Sprint("moved: abc0, old: ", int(syscall.SIGSEGV)))
		c.expect("n1", stack+" rw-p 00000000 00:00 0                          [stack]")
		return c.output("n1")
	}
	usual := play()
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_STACK, &limit); err != nil {
		t.Fatal(err)
	}
	defer syscall.Setrlimit(syscall.RLIMIT_STACK, &limit)
	if err := syscall.Setrlimit(syscall.RLIMIT_STACK, &syscall.Rlimit{Cur: limit.Max, Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	if unlimited := play(); unlimited != usual {
		t.Errorf("usually:\n%s\nwith the highest limit:\n%s", usual, unlimited)
	}
}

func TestInstructionsDoNotRevealRealCPU(t *testing.T) {
	var outputs []string
	for _, seed := range []uint64{1, 1, 2} {
		c := start(t, seed, guest(t, "cpu"))
		c.runToExit("n1")
		c.expect("n1", map[string]string{
			"amd64": "model 100f42, counter follows the clock 1, table f f",
			"arm64": "model 410fd083, counter follows the clock 1, table d53be040\nsigned 1000,",
		}[Arch])
		outputs = append(outputs, c.output("n1"))
	}
	if outputs[0] != outputs[1] || outputs[0] == outputs[2] {
		t.Errorf("seeds 1, 1 and 2 gave %q", outputs)
	}
}

func TestGuestKeepsItsRegistersAcrossCalls(t *testing.T) {
	c := start(t, 1, guest(t, "registers"))
	c.runToExit("n1")
	c.expect("n1", "handler: 1\nstub: 1\nchild: 1\nparent: 1")
}

// realResources describes the guests, the descriptors and the mappings of lab's files in memory.
func realResources(t *testing.T) string {
	var kept []string
	files, _ := filepath.Glob("/proc/self/fd/*")
	for _, file := range files {
		var stat syscall.Stat_t
		if name, _ := os.Readlink(file); strings.Contains(name, "memfd:lab-") && syscall.Stat(file, &stat) == nil {
			kept = append(kept, fmt.Sprint(name, stat.Blocks))
		}
	}
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(kept)
	return fmt.Sprint(realGuests(os.Getpid()), kept, strings.Count(string(maps), "memfd:lab-"))
}

func TestClosedClusterKeepsNoRealResources(t *testing.T) {
	play := func(seed uint64) string {
		s := guest(t)
		s.Program.Args = []string{"sh", "-c", "/guest neighbours; /guest fill shared 1 2; /guest ticks"}
		c := start(t, seed, s)
		c.runFor(2 * time.Second)
		c.expect("n1", "tick")
		c.must(c.Close())
		return realResources(t)
	}
	if first, second := play(1), play(2); first != second || !strings.HasPrefix(first, "[]") {
		t.Errorf("after one run: %s\nafter two: %s", first, second)
	}
}

func BenchmarkOrdinaryCall(b *testing.B) {
	start(b, 1, guest(b, "calls", fmt.Sprint(b.N))).runToExit("n1")
}

// BenchmarkOrdinaryStart measures a whole cluster with one program, once the copies of its files exist.
func BenchmarkOrdinaryStart(b *testing.B) {
	for name, args := range map[string][]string{
		"sh":     {"sh", "-c", "for i in 1 2 3 4 5 6 7 8 9 10; do /bin/true; done"},
		"python": {"python3", "-c", "import json, socket"},
		"redis":  {"redis-server", "--version"},
	} {
		b.Run(name, func(b *testing.B) {
			play := func() {
				c := start(b, 1, ordinary("n1", args...))
				if exit := c.runToExit("n1"); exit.Status != 0 {
					b.Skip(c.output("n1"))
				}
				c.must(c.Close())
			}
			play()
			before := usedCPU()
			for b.Loop() {
				play()
			}
			b.ReportMetric(float64(usedCPU()-before)/float64(time.Millisecond)/float64(b.N), "CPU-ms/op")
		})
	}
}

// usedCPU returns the CPU time of the test and of the processes that have ended.
func usedCPU() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		_ = syscall.Getrusage(who, &usage)
		total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return total
}
