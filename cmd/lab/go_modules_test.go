//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/gotest"
	"faultlab/internal/rotation"
)

// publicModules are modules whose tests use time and sockets, with the flags that both go test and lab go test get.
var publicModules = []struct{ name, module, flags string }{
	{"raft", "github.com/hashicorp/raft@v1.7.3", ""},
	{"memberlist", "github.com/hashicorp/memberlist@v0.5.4", ""},
	{"serf", "github.com/hashicorp/serf@v0.10.2", ""},
	{"yamux", "github.com/hashicorp/yamux@v0.1.2", "-short"}, // one test would send 16 GiB
	{"websocket", "github.com/gorilla/websocket@v1.5.3", ""},
}

// A measuredCommand is a command that has ended.
type measuredCommand struct {
	stdout    []byte
	wall, cpu time.Duration
}

func (m measuredCommand) String() string {
	return fmt.Sprintf("%.1f s, %.1f CPU-s", m.wall.Seconds(), m.cpu.Seconds())
}

// measureCommand runs a command. It accepts the exit statuses of tests that fail.
func measureCommand(t testing.TB, dir string, args ...string) measuredCommand {
	t.Helper()
	var stderr bytes.Buffer
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Dir, c.Stderr, c.Env = dir, &stderr, append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
	if slices.Contains(args, "-race") { // Go's own detector needs cgo
		c.Env = append(c.Env, "CGO_ENABLED=1")
	}
	start := time.Now()
	out, err := c.Output()
	if err != nil && (len(out) == 0 || c.ProcessState.ExitCode() > 2) {
		t.Fatalf("%s: %v\n%s", args, err, &stderr)
	}
	return measuredCommand{out, time.Since(start), c.ProcessState.UserTime() + c.ProcessState.SystemTime()}
}

// A publicModule is a copy of one of publicModules.
type publicModule struct {
	dir       string
	args      []string // for go test
	simulated []string // the command that runs the tests with one seed
}

func copyModule(t testing.TB, module, flags string) publicModule {
	dir, args := t.TempDir(), append([]string{"./..."}, strings.Fields(flags)...)
	source := decode[struct{ Dir string }](t, measureCommand(t, dir, "go", "mod", "download", "-json", module).stdout)
	if err := os.CopyFS(dir, os.DirFS(source.Dir)); err != nil {
		t.Fatal(err)
	}
	return publicModule{dir, args, slices.Concat([]string{program(t), "go", "test", "--format", "json"}, args)}
}

// TestPublicGoModules runs the unmodified tests of public modules with LAB_GO_MODULES seeds, and logs each failure.
func TestPublicGoModules(t *testing.T) {
	if os.Getenv("LAB_GO_MODULES") == "" {
		t.Skip("make test-go-modules runs this test")
	}
	seeds, err := strconv.Atoi(os.Getenv("LAB_GO_MODULES"))
	if err != nil {
		t.Fatal(err)
	}
	count := rotation.Size(seeds, 2)
	for i, source := range publicModules {
		t.Run(source.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, i, len(publicModules))
			m := copyModule(t, source.module, source.flags)
			first := fmt.Sprint(rotation.FirstSeed(count))
			result := measureCommand(t, m.dir, append(m.simulated, "--seed", first, "--seeds", fmt.Sprint(count))...)
			t.Logf("%d seeds from %s: %s", count, first, result)
			checkModule(t, m.dir, new(decode[gotest.Results](t, result.stdout)))
		})
	}
}

// BenchmarkPublicGoModules compares one simulated seed of each module's tests with go test, for docs/guides/go-test.md.
func BenchmarkPublicGoModules(b *testing.B) {
	if os.Getenv("LAB_GO_MODULES") == "" {
		b.Skip("it takes ten minutes: LAB_GO_MODULES=1 make bench BENCH=PublicGoModules")
	}
	for _, source := range publicModules {
		b.Run(source.name, func(b *testing.B) {
			m := copyModule(b, source.module, source.flags)
			// These commands download the dependencies and fill the build cache. They run no test and no TestMain.
			measureCommand(b, m.dir, slices.Concat([]string{"go", "test", "-vet=off", "-exec", "true"}, m.args)...)
			measureCommand(b, m.dir, append(slices.Clip(m.simulated), "-list", ".")...)
			for b.Loop() {
				native := testNatively(b, m.dir, m.args...)
				simulated := measureCommand(b, m.dir, m.simulated...)
				b.Logf("go test: %s; one seed: %s; failed natively: %q", native, simulated, failedNatively(native.stdout))
				b.ReportMetric(simulated.wall.Seconds()/native.wall.Seconds(), "time/native")
				b.ReportMetric(simulated.cpu.Seconds()/native.cpu.Seconds(), "CPU/native")
			}
		})
	}
}

// BenchmarkRaceDetector compares the CPU time of one seed under -race with that of go test -race. Both include linking.
func BenchmarkRaceDetector(b *testing.B) {
	if os.Getenv("LAB_GO_MODULES") == "" {
		b.Skip("it takes ten minutes: LAB_GO_MODULES=1 make bench BENCH=RaceDetector")
	}
	for _, source := range publicModules {
		b.Run(source.name, func(b *testing.B) {
			m := copyModule(b, source.module, source.flags+" -race")
			measureCommand(b, m.dir, slices.Concat([]string{"go", "test", "-vet=off", "-exec", "true"}, m.args)...)
			measureCommand(b, m.dir, append(slices.Clip(m.simulated), "-list", ".")...)
			for b.Loop() {
				native, simulated := testNatively(b, m.dir, m.args...), measureCommand(b, m.dir, m.simulated...)
				b.Logf("go test: %s; one seed: %s; failed natively: %q", native, simulated, failedNatively(native.stdout))
				b.ReportMetric(simulated.cpu.Seconds()/native.cpu.Seconds(), "CPU/native")
			}
		})
	}
}

// testNatively runs go test -json in a network namespace that has only loopback.
func testNatively(t testing.TB, dir string, args ...string) measuredCommand {
	const script = `ip link set lo up && exec go test -vet=off -count=1 -json "$@"`
	return measureCommand(t, dir, append([]string{"unshare", "--net", "--map-root-user", "sh", "-c", script, "sh"}, args...)...)
}

// failedNatively returns the failed tests in the output of go test -json, as "PACKAGE TEST", and the failed packages.
func failedNatively(output []byte) (tests []string) {
	for line := range bytes.Lines(output) {
		var e struct{ Action, Package, Test string }
		if json.Unmarshal(line, &e) == nil && e.Action == "fail" {
			tests = append(tests, e.Package+" "+e.Test)
		}
	}
	return tests
}

// failsWithTwentySeeds reports whether a test fails with each of twenty seeds. A flaky test can fail with all the few
// seeds of a rotation.
func failsWithTwentySeeds(t *testing.T, dir, name string, args []string) bool {
	command := slices.Concat([]string{program(t), "go", "test", "--format", "json", "--seeds", "20"}, args)
	results := decode[gotest.Results](t, measureCommand(t, dir, command...).stdout)
	for _, test := range results.All() {
		if test.Name == name {
			return test.Failed == test.Runs
		}
	}
	t.Fatalf("%s did not run %s", command, name)
	return false
}

// checkModule checks that 90% of the tests run, that no test fails only because it is simulated, and that each failure
// can be repeated.
func checkModule(t *testing.T, dir string, r *gotest.Results) {
	t.Log(gotest.Tally(r.Packages...))
	ran, all := 0, 0
	for _, p := range r.Packages {
		if p.BuildError != "" {
			t.Errorf("%s: %s", p.ImportPath, p.BuildError)
		}
	}
	for p, test := range r.All() {
		if test.Verdict != history.NotJudged {
			all++
		}
		if test.Verdict != history.NotJudged && test.Unknown == 0 {
			ran++
		}
		name := p.ImportPath + " " + test.Name
		// In the native run of all tests, an earlier panic may have hidden this test.
		alone := []string{p.ImportPath, "-run", "^" + test.Name + "$"}
		if test.Failed == test.Runs && failedNatively(testNatively(t, dir, alone...).stdout) == nil &&
			(rotation.Full() || failsWithTwentySeeds(t, dir, test.Name, alone)) {
			t.Errorf("%s fails with every seed, but not natively", name)
		}
		for _, g := range test.Groups {
			t.Logf("%s %s; seed %d: %s", name, test.Rate(), g.Seeds[0], g.Reason)
			if g.Verdict != history.Fail {
				continue
			}
			again := decode[gotest.Results](t, measureCommand(t, dir, "sh", "-c", g.Command+" --format json").stdout)
			var groups []*gotest.Group
			for _, repeated := range again.All() {
				if repeated.Name == test.Name {
					groups = repeated.Groups
				}
			}
			if len(groups) != 1 || groups[0].Excerpt != g.Excerpt || !strings.HasPrefix(g.Reason, groups[0].Reason) {
				t.Errorf("%s does not repeat the failure", g.Command)
			}
		}
	}
	if t.Logf("%d of the %d tests that do not skip themselves ran", ran, all); all == 0 || ran*10 < all*9 {
		t.Error("fewer than 90% of the tests ran")
	}
}
