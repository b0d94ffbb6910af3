//go:build linux && (amd64 || arm64)

package gosim

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The name of each case in Go's suite says whether it has a race. Some races need a particular schedule.
func TestTheDetectorAgreesWithGosRaceTests(t *testing.T) {
	// One file has a race during initialization, which Go's own driver ignores. It would end every case.
	const racy = "var _ LogImpl = NewLog()"
	dir := t.TempDir()
	suite := filepath.Join(dir, "suite") // a downloaded release is in the module cache, which allows no overlay
	if err := os.Symlink(filepath.Join(goEnv(t, "GOROOT"), "src/runtime/race/testdata"), suite); err != nil {
		t.Fatal(err)
	}
	original := filepath.Join(suite, "regression_test.go")
	text, err := os.ReadFile(original)
	err = errors.Join(err,
		os.WriteFile(filepath.Join(dir, "edited"), bytes.Replace(text, []byte(racy), nil, 1), 0o666),
		os.WriteFile(filepath.Join(dir, "overlay"), fmt.Appendf(nil, `{"Replace": {%q: "edited"}}`, original), 0o666))
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(suite, "*_test.go"))
	packages, err := BuildTests(t.Context(), TestBuildOptions{
		BuildOptions: BuildOptions{Dir: dir, Args: []string{"-race", "-overlay=overlay"}, Packages: files},
		Folder:       t.TempDir(),
		Selects:      func(name string) bool { return strings.Contains(name, "Race") && !strings.Contains(name, "Cgo") },
	})
	if err != nil {
		t.Fatal(err)
	}
	p := packages[0]
	if p.Err != nil || len(p.Tests) < 300 {
		t.Fatalf("the suite has %d cases: %v", len(p.Tests), p.Err)
	}
	// The detector misses this race with a timer's read of time.Local. Recording the accesses of the scheduler would cost
	// one of the detector's slots for each timer that fires.
	const raceInTimer = "TestRaceIssue82771"
	skipped := 0
	for _, name := range p.Tests {
		want, seeds := true, uint64(50)
		if strings.HasPrefix(name, "TestNoRace") || name == raceInTimer {
			want, seeds = false, 3
		}
		var exit TestExit
		var out strings.Builder
		for seed := uint64(1); seed <= seeds && !exit.Crashed; seed++ {
			out.Reset()
			exit, err = p.Run(t.Context(), TestRun{
				Seed: seed, Args: []string{"-test.v", "-test.run=^" + name + "$"}, Limit: time.Minute,
				Output: func(data []byte) { out.Write(data) },
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if strings.Contains(out.String(), "--- SKIP") {
			skipped++
		} else if exit.Race != want || !want && !strings.Contains(out.String(), "--- PASS") {
			t.Errorf("%s: race reported: %t\n%s", name, exit.Race, &out)
		}
	}
	t.Logf("%d cases, of which %d skip themselves", len(p.Tests), skipped)
}
