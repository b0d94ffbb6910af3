//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/gotest"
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
func measureCommand(t *testing.T, dir string, args ...string) measuredCommand {
	t.Helper()
	var stderr bytes.Buffer
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Dir, c.Stderr, c.Env = dir, &stderr, append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
	start := time.Now()
	out, err := c.Output()
	if err != nil && (len(out) == 0 || c.ProcessState.ExitCode() > 2) {
		t.Fatalf("%s: %v\n%s", args, err, &stderr)
	}
	return measuredCommand{out, time.Since(start), c.ProcessState.UserTime() + c.ProcessState.SystemTime()}
}

// TestPublicGoModules runs the unmodified tests of public modules with LAB_GO_MODULES seeds, and natively. It
// logs the figures of docs/guides/go-test.md, and each failure.
func TestPublicGoModules(t *testing.T) {
	seeds := os.Getenv("LAB_GO_MODULES")
	if seeds == "" {
		t.Skip("make test-go-modules runs this test")
	}
	lab := program(t)
	for _, m := range publicModules {
		t.Run(m.name, func(t *testing.T) {
			dir, args := t.TempDir(), append([]string{"./..."}, strings.Fields(m.flags)...)
			source := decode[struct{ Dir string }](t, measureCommand(t, dir, "go", "mod", "download", "-json", m.module).stdout)
			if err := os.CopyFS(dir, os.DirFS(source.Dir)); err != nil {
				t.Fatal(err)
			}
			simulated := slices.Concat([]string{lab, "go", "test", "--format", "json"}, args)
			// These commands download the dependencies and fill the build cache. They run no test and no TestMain.
			measureCommand(t, dir, slices.Concat([]string{"go", "test", "-vet=off", "-exec", "true"}, args)...)
			measureCommand(t, dir, append(slices.Clip(simulated), "-list", ".")...)

			real := testNatively(t, dir, args...)
			one := measureCommand(t, dir, simulated...)
			many := measureCommand(t, dir, append(simulated, "--seed", "2", "--seeds", seeds)...)
			t.Logf("go test: %s; one seed: %s; %s seeds: %s", real, one, seeds, many)
			t.Logf("failed natively: %q", failedNatively(real.stdout))
			checkModule(t, dir, new(decode[gotest.Results](t, many.stdout)))
		})
	}
}

// testNatively runs go test -json in a network namespace that has only loopback.
func testNatively(t *testing.T, dir string, args ...string) measuredCommand {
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
		if test.Failed == test.Runs && failedNatively(testNatively(t, dir, p.ImportPath, "-run", "^"+test.Name+"$").stdout) == nil {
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
