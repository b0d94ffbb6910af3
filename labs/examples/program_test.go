//go:build linux

package examples_test

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// This file runs the lab program as a user would. The tests named TestCompose... need Docker and the Debian packages of
// the stand-in images.

// deadline bounds one command or one wait. It is generous, because a set of seeds is one command.
const deadline = 2 * time.Hour

// bin is the folder of the lab program. standIns has one function per image, which builds it once.
var (
	bin      string
	standIns sync.Map
)

func TestMain(m *testing.M) {
	var err error
	if bin, err = os.MkdirTemp("", "examples-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(bin)
	// Clients run with Debian's Python, which has the drivers.
	if err := os.Symlink("/usr/bin/python3", filepath.Join(bin, "python3")); err != nil {
		panic(err)
	}
	m.Run()
}

// buildLab builds the lab program for the first test that needs it.
var buildLab = sync.OnceValues(func() ([]byte, error) {
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", bin, "faultlab/cmd/lab")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	return build.CombinedOutput()
})

func brief() bool { return os.Getenv("LAB_DOCKER") == "brief" }

func skipIfBrief(t *testing.T) {
	t.Helper()
	if brief() {
		t.Skip("too long for CI: make test-examples")
	}
}

// A project is a folder in which a test runs lab.
type project struct {
	testing.TB
	dir string
	tmp string   // the TMPDIR of lab and its children
	env []string // is added to their environment
}

// newProject returns an empty folder for a test on containers. The test runs in parallel with others.
func newProject(t *testing.T) *project {
	t.Helper()
	needDocker(t)
	t.Parallel()
	return newFolder(t)
}

// needDocker skips a test that needs Docker, unless LAB_DOCKER is set and the test is due.
func needDocker(t *testing.T) {
	t.Helper()
	if os.Getenv("LAB_DOCKER") == "" {
		t.Skip("LAB_DOCKER is not set: make test-examples")
	}
	if !brief() {
		skipUnlessItsTurn(t)
	}
}

// newFolder returns an empty folder, which go test -artifacts keeps.
func newFolder(t testing.TB) *project {
	t.Helper()
	if out, err := buildLab(); err != nil {
		t.Fatalf("build lab: %v\n%s", err, out)
	}
	return &project{TB: t, dir: t.ArtifactDir(), tmp: t.TempDir()}
}

// newExample returns a copy of an example, and builds the example's stand-in image.
func newExample(t *testing.T, name string) *project {
	t.Helper()
	p := newProject(t)
	p.lab(0, "init", "--example", name)
	p.buildImage(name, "standin/build.sh")
	return p
}

// buildImage runs sh with the arguments, unless another test has already done so for this name.
func (p *project) buildImage(name string, args ...string) {
	p.Helper()
	build, _ := standIns.LoadOrStore(name, sync.OnceValues(p.command("sh", args...).CombinedOutput))
	if out, err := build.(func() ([]byte, error))(); err != nil {
		p.Fatalf("build the image for %s: %v\n%s", name, err, out)
	}
}

func (p *project) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *project) write(name, text string) {
	p.Helper()
	p.must(os.MkdirAll(filepath.Dir(filepath.Join(p.dir, name)), 0o755))
	p.must(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644))
}

func (p *project) read(name string) string {
	p.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, name))
	p.must(err)
	return string(text)
}

// command returns a command in the project's folder. Its environment names the stand-in images, so nothing is pulled.
func (p *project) command(name string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(p.Context(), deadline)
	p.Cleanup(cancel)
	c := exec.CommandContext(ctx, name, args...)
	c.Dir, c.WaitDelay = p.dir, time.Minute
	c.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "TMPDIR="+p.tmp, "VIRTUAL_ENV=",
		"POSTGRES_IMAGE=postgres-standin", "REDIS_IMAGE=redis-standin", "ETCD_IMAGE=etcd-standin", "PYTHON_IMAGE=python-standin",
		"BASE_IMAGE=busybox-standin", "MARIADB_IMAGE=mariadb-standin")
	c.Env = append(c.Env, p.env...)
	return c
}

// A process is a lab command that has started.
type process struct {
	*exec.Cmd
	project *project
	output  bytes.Buffer
	done    chan struct{}
}

// start starts lab in a process group of its own, as a shell does. Ctrl-C does not reach that group, so lab is interrupted
// when the test program ends.
func (p *project) start(args ...string) *process {
	p.Helper()
	lab := &process{Cmd: p.command(filepath.Join(bin, "lab"), args...), project: p, done: make(chan struct{})}
	lab.Stdout, lab.Stderr = &lab.output, &lab.output
	lab.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGINT}
	p.must(lab.Start())
	go func() {
		defer close(lab.done)
		lab.Wait()
	}()
	return lab
}

// expect waits for the process, checks its exit status, and returns its [process.words].
func (lab *process) expect(status int) string {
	lab.project.Helper()
	<-lab.done
	if got := lab.ProcessState.ExitCode(); got != status {
		lab.project.Fatalf("%s: exit status %d, want %d\n%s", strings.Join(lab.Args, " "), got, status, &lab.output)
	}
	cpu := lab.ProcessState.UserTime() + lab.ProcessState.SystemTime()
	lab.project.Logf("lab %s (%.1f CPU-s)\n%s", strings.Join(lab.Args[1:], " "), cpu.Seconds(), &lab.output)
	return lab.words()
}

// words returns the output of a process that has ended, with single spaces between words.
func (lab *process) words() string { return strings.Join(strings.Fields(lab.output.String()), " ") }

// expectOneOf is like expect for several exit statuses. It returns the status.
func (lab *process) expectOneOf(statuses ...int) int {
	lab.project.Helper()
	<-lab.done
	status := statuses[max(0, slices.Index(statuses, lab.ProcessState.ExitCode()))]
	lab.expect(status)
	return status
}

// lab runs lab and checks its exit status.
func (p *project) lab(status int, args ...string) string {
	p.Helper()
	return p.start(args...).expect(status)
}

// results returns the results of the latest run.
func (p *project) results() (r labs.Results) {
	p.Helper()
	p.must(json.Unmarshal([]byte(p.read("store/latest/results.json")), &r))
	return r
}

// set runs a set of seeds of compose.yaml, checks that its exit status is one of those given, and returns its summary.
func (p *project) set(args []string, statuses ...int) (set labs.Set) {
	p.Helper()
	p.start(slices.Concat([]string{"run", "compose.yaml"}, args, []string{"--format=json=set.json"})...).
		expectOneOf(statuses...)
	p.must(json.Unmarshal([]byte(p.read("set.json")), &set))
	return set
}

// expectSetToPass checks that n seeds pass with the load that [hasLoad] requires. No set of [freshSeeds] may have a
// violation.
func (p *project) expectSetToPass(n, writes int, args ...string) {
	p.Helper()
	var set labs.Set
	for _, first := range freshSeeds(n) {
		set = p.set(withSeedsFrom(first, n, args...), passed, unknown)
		if set.Verdict == history.Pass && hasLoad(set, writes) || set.Doubted > 0 {
			break
		}
	}
	if set.Verdict != history.Pass {
		p.Fatalf("%d seeds from seed %d did not pass: %s", n, set.Seed, set.Reason)
	}
	p.expectLoad(set, writes)
}

// hasLoad reports whether the runs of a set had, on average, a fault and that many acknowledged writes. Otherwise a pass
// would mean nothing.
func hasLoad(set labs.Set, writes int) bool {
	impact := set.Sum.Impact
	return impact.Faults >= len(set.Runs) && impact.Losses != nil && impact.Losses.Acknowledged >= writes*len(set.Runs)
}

func (p *project) expectLoad(set labs.Set, writes int) {
	p.Helper()
	if !hasLoad(set, writes) {
		p.Errorf("the set from seed %d had too few faults or writes: %+v", set.Seed, set.Sum.Impact)
	}
}

// withSeeds returns the arguments of a set of n seeds.
func withSeeds(n int, args ...string) []string {
	return append(slices.Clip(args), "--seeds", strconv.Itoa(n))
}

// withSeedsFrom is like withSeeds for a set that starts at the given seed.
func withSeedsFrom(first uint64, n int, args ...string) []string {
	return append(withSeeds(n, args...), "--seed", strconv.FormatUint(first, 10))
}

// logs returns the output of some services in the latest run.
func (p *project) logs(services ...string) (text string) {
	p.Helper()
	for _, service := range services {
		text += p.read("store/latest/nodes/" + service + "/log")
	}
	return text
}

func (p *project) contains(text string, parts ...string) {
	p.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			p.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}
