package gosim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"faultlab/internal/coverage"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/rootfs"
)

// This file runs a test binary from BuildTests on a machine of its own.

const (
	testMachine nodes.ID = "test"
	// testUser owns the source files. It is not root, because tests expect that permissions apply.
	testUser   = 1000
	testHome   = "/home/tester"
	testSource = "/go/src" // each module is below it, at its import path
	// testMemory is the limit of a test's heap, in bytes. Tests have no mem_limit, and some use huge buffers.
	testMemory = 4 << 30
)

// A TestRun describes one execution of a test binary.
type TestRun struct {
	Seed   uint64
	Date   time.Time         // as in Options
	Args   []string          // after the name of the program
	Env    []string          // NAME=VALUE, in addition to HOME, PATH, PWD and USER
	Limit  time.Duration     // of virtual time, after which lab ends the program
	Output func(data []byte) // gets standard output and standard error; the data is valid only during the call

	CPUs     int           // that the runtime reports; 0 means 1
	Schedule string        // the scheduling policy: "rare" or "", "frequent", "priority", or "mixed" for the seed's choice
	Leaks    bool          // a program that passes continues for a while, to fill TestExit.Leaks
	Switches bool          // fills TestExit.Switches, and does not change the run
	Stall    time.Duration // unless it is 0, fills TestExit.ProposedStall, and does not change the run without StallAt
	StallAt  uint32        // a TestExit.ProposedStall of the same seed; that goroutine continues only after Stall

	FixedLatency bool // sockets and the disk are as fast as on an idle machine, with every seed
}

// A TestExit describes the end of a test binary.
type TestExit struct {
	Exit
	// Stopped is true if the program reached a limit of the simulator, which Exit.Why describes.
	Stopped bool
	// Goroutines has all stacks if the program still ran at TestRun.Limit, and is "" otherwise.
	Goroutines  string
	Unsupported []string          // the calls and features that the program used and the simulator lacks
	FailedCalls []FailedCall      // those of them that returned an error
	Cause       string            // of a panic, as in nodes.Broken
	Elapsed     time.Duration     // virtual
	Events      uint64            // a measure of the run's cost that is the same on every machine
	Coverage    *coverage.Profile // nil without -cover

	Latency  time.Duration // the most that the seed has added to the delay of a packet; 0 if the program sent none
	SlowSync bool          // the seed has made fsync slower

	Leaks         []StackGroup // the first goroutines that the tests have started and left blocked for good
	LeakCount     int
	Undecided     int        // the goroutines of the tests that had neither ended nor leaked when the search for leaks ended
	LateCrash     string     // why the program ended after its tests had passed, before it could find leaks
	Switches      []Switch   // the last ones before the first failure
	ProposedStall uint32     // 0 if there is none
	Stalled       StackGroup // the goroutine of TestRun.StallAt
}

// A FailedCall is an unsupported call or feature that returned an error to a test.
type FailedCall struct {
	What  string
	Error string // a part of the error's text in Go
	// Critical is true for the calls of nodes.UnsupportedCall.Critical, and for the start of a program. The test then
	// lacks data or work, and may fail without quoting the error.
	Critical bool
}

// recordGaps makes the machine report to e everything that the program uses and the machine lacks.
func (e *TestExit) recordGaps(m *machine) {
	const most = 10 // the name may contain a number that the program chooses
	used := func(what string) {
		if !slices.Contains(e.Unsupported, what) && len(e.Unsupported) < most {
			e.Unsupported = append(e.Unsupported, what)
		}
	}
	failed := func(call FailedCall) {
		if !slices.Contains(e.FailedCalls, call) && len(e.FailedCalls) < maxUnsupported {
			e.FailedCalls = append(e.FailedCalls, call)
		}
	}
	m.Unsupported = func(what string) {
		used(what)
		if call := m.Call; call != nil {
			call.OnFailure = func(errno syscall.Errno) {
				starts := slices.Contains([]string{"fork", "vfork", "clone", "clone3", "execve", "execveat"},
					abi.CallName(call.Number))
				failed(FailedCall{what, errno.Error(), starts || isCritical(call.Number, call.Args, errno)})
			}
		}
	}
	m.OnOutside = func(target string) {
		what := "a server outside the test (" + target + ")"
		used(what)
		failed(FailedCall{What: what, Error: target})
		if target == "/dev/log" { // the error of package log/syslog has no address
			failed(FailedCall{What: what, Error: "syslog"})
		}
	}
}

// Run runs the package's test binary once. The seed chooses the schedule of goroutines, and the latency of sockets and of
// the disk. Run may be called concurrently. If ctx ends, Run returns its error.
func (p *TestPackage) Run(ctx context.Context, r TestRun) (e TestExit, err error) {
	spec := nodes.Spec{Seed: r.Seed}
	spec.Topology.Members = []nodes.Member{{ID: testMachine, Region: "here", Zone: "here"}}
	latency, slowSync := testLatency(r.Seed)
	if r.FixedLatency {
		latency, slowSync = idleLatency(), 0
	}
	options := Options{Date: r.Date, latency: latency, callLimit: noCallLimit, test: p.settings(r)}
	setPolicy(options.test, r.Schedule, r.Seed)
	if options.test.ByPriority {
		options.Preemption = 5000 // each preemption changes a priority, and few changes let one goroutine run far ahead
	}
	c, err := Start(spec, []Service{p.service(r)}, options)
	if err != nil {
		return e, err
	}
	defer c.Close()
	c.Within(ctx)
	c.recorder = nil // a test needs no checkpoints, and they would count as its events
	m := c.services[testMachine]
	m.disk.impair(nodes.Damage{Form: nodes.SlowFsync, Delay: slowSync}, 1)
	e.recordGaps(m)
	boot := m.Monotonic()
	m.OnExit(func(p *kernel.Process) { e.readReports(p, boot) })
	var passed *TestExit // the result when the program would have exited, had it not looked for leaks
	var late []byte      // its last output since then
	output := func(data []byte) {
		const mostLate = 1 << 20
		switch {
		case passed != nil:
			late = append(late[max(0, len(late)-mostLate):], data...)
		case string(data) == abi.EndMark:
			passed = &TestExit{Unsupported: e.Unsupported, FailedCalls: e.FailedCalls, Elapsed: c.Now()}
		default:
			r.Output(data)
		}
	}
	process, err := m.start(m.service.Program, output, output, func(kernel.Exit) { e.Elapsed = c.Now() })
	if err != nil {
		return e, err
	}
	process.Credentials = kernel.NewCredentials(testUser, testUser, []uint32{testUser})
	process.CloseInput()
	if err := c.runUntil(ctx, r.Limit, process.Ended); err != nil {
		return e, err
	}
	e.Events, e.Coverage = c.Events(), c.Coverage()
	e.SlowSync = slowSync > 0
	if c.network.looped() {
		e.Latency = latency.loopback + latency.wakeUp - idleLatency().wakeUp
	}
	ending := process.Ending
	if process.Ended() {
		e.Exit = describeExit(m.service.Program, ending)
	}
	switch {
	case passed != nil && e.Race: // Go's own detector also waits before the program exits
		r.Output(late)
	case passed != nil: // no other event after the end counts
		e.LateCrash = e.Why
		e.Exit, e.Unsupported, e.FailedCalls, e.Elapsed = Exit{}, passed.Unsupported, passed.FailedCalls, passed.Elapsed
		return e, nil
	case !process.Ended():
		e.Elapsed = r.Limit
		e.readReports(process, boot)
		e.Goroutines, err = process.Real.Goroutines()
		return e, err
	}
	e.Stopped = e.Crashed && ending.Cause != kernel.Panicked
	switch ending.Cause {
	case kernel.Panicked:
		e.Cause = crashCause(ending)
	case kernel.OutOfMemory:
		e.Why = fmt.Sprintf("its heap exceeded the limit of %d GiB", testMemory>>30)
	case kernel.Failed, kernel.Exhausted: // for example, Linux has killed it for lack of memory
		e.Why, _, _ = strings.Cut(e.Why, "\n")
	}
	return e, nil
}

// runUntil handles events until done returns true, the virtual time reaches the limit, or ctx ends.
func (c *Cluster) runUntil(ctx context.Context, limit time.Duration, done func() bool) (err error) {
	const step, eventsPerWait = 10 * time.Millisecond, 10_000 // between two waits, the simulation may move to an idle CPU
	over := func() bool { return done() || c.Now() >= limit || ctx.Err() != nil }
	for err == nil && !over() {
		enough := c.Events() + eventsPerWait
		err = c.Wait(step, func() bool { return over() || c.Events() > enough })
	}
	return errors.Join(ctx.Err(), err)
}

func (p *TestPackage) settings(r TestRun) *abi.Test {
	test := &abi.Test{
		CPUs: uint32(max(1, r.CPUs)), FindsLeaks: r.Leaks, RecordsSwitches: r.Switches, Stall: int64(r.Stall), StallAt: r.StallAt,
	}
	trimmed := strings.TrimSuffix(p.module.Path+"@"+p.module.Version, "@") + "/"
	if root := path.Join(testSource, p.module.Path) + "/"; p.module.Path != "" && len(root+trimmed) < len(test.Root) {
		copy(test.TrimmedRoot[:], trimmed)
		copy(test.Root[:], root)
	}
	return test
}

func (p *TestPackage) service(r TestRun) Service {
	dir := p.simulatedDir()
	env := []string{"HOME=" + testHome, "PATH=/usr/local/bin:/usr/bin:/bin", "PWD=" + dir, "USER=" + path.Base(testHome)}
	return Service{ID: testMachine, Root: p.files, Program: Program{
		Path: p.binary, Args: append([]string{"/tmp/go-build/" + p.binaryName()}, r.Args...),
		Env: overrideEnv(env, r.Env), Dir: dir, Memory: testMemory,
	}}
}

// simulatedDir returns the package's folder on the simulated machine. It does not depend on the place of the checkout.
func (p *TestPackage) simulatedDir() string {
	inside, _ := filepath.Rel(cmp.Or(p.module.Dir, p.Dir), p.Dir) // both are absolute
	return path.Join(testSource, cmp.Or(p.module.Path, p.ImportPath), filepath.ToSlash(inside))
}

// newRoot returns the files of a test's machine: the package's module, the Git repository around it, and the user's account.
func (p *TestPackage) newRoot() *Root {
	user := path.Base(testHome)
	file := func(format string, args ...any) rootfs.File {
		return rootfs.File{Data: fmt.Appendf(nil, format, args...)}
	}
	h := rootfs.Host{Owner: testUser, FixedTimes: true, Moved: map[string]string{}, Files: map[string]rootfs.File{
		testHome + "/.profile": {},
		"/etc/passwd": file("root:x:0:0:root:/root:/bin/sh\n%s:x:%d:%[2]d::%s:/bin/sh\n"+
			"nobody:x:65534:65534:nobody:/nonexistent:/sbin/nologin\n", user, testUser, testHome),
		"/etc/group": file("root:x:0:\n%s:x:%d:\nnogroup:x:65534:\n", user, testUser),
	}}
	module, _ := filepath.EvalSymlinks(cmp.Or(p.module.Dir, p.Dir)) // go list has read the folder
	target := path.Join(testSource, cmp.Or(p.module.Path, p.ImportPath))
	h.Moved[target] = module
	for dir, top := module, repositoryOf(module); dir != top && path.Dir(target) != "/"; {
		dir, target = filepath.Dir(dir), path.Dir(target)
		h.Moved[target] = dir
	}
	return &Root{dir: h.Open()}
}

// repositoryOf returns the top folder of the Git repository that contains dir, or else dir.
func repositoryOf(dir string) string {
	for top := dir; top != filepath.Dir(top); top = filepath.Dir(top) {
		if _, err := os.Lstat(filepath.Join(top, ".git")); err == nil {
			return top
		}
	}
	return dir
}
