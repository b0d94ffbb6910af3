// Package conviction lets a test of a known bug repeat one stored failing run instead of searching for it.
//
// A file has one line for each bug: its name, a tab, and a description of the run, such as a seed. A stored run is only a
// hint. The test executes and judges the run, and searches again if the run no longer shows the bug.
package conviction

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"faultlab/internal/binomial"
)

// With this variable set, Find writes the run that shows a bug to the tracked file.
const renewVariable = "LAB_RENEW_CONVICTIONS"

// files serializes the parallel tests of a package that share a file.
var files sync.Mutex

// Find reports whether some run shows the named bug. It first passes stored runs to repeat, which reports whether a run
// shows the bug: the result of this checkout's last search, and then the run in the file. If neither shows the bug, Find
// calls search, which returns a run that does, or false.
func Find(t testing.TB, path, bug string, repeat func(run string) bool, search func() (run string, found bool)) bool {
	t.Helper()
	runs, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	cache := cacheFile(path, bug)
	cached, _ := os.ReadFile(cache) // usually missing
	run, found := "", false
	for _, run = range slices.Compact([]string{string(cached), runs[bug]}) {
		found = run != "" && repeat(run)
		if found {
			break
		}
	}
	if !found {
		run, found = search()
		if !found {
			return false
		}
		t.Logf("searched for %s, because %s has no run that shows it; found %q", bug, path, run)
		if cache != "" && os.MkdirAll(filepath.Dir(cache), 0o755) == nil {
			_ = os.WriteFile(cache, []byte(run), 0o644) // a read-only checkout searches again
		}
	}
	if os.Getenv(renewVariable) != "" && run != runs[bug] {
		if err := Store(path, bug, run); err != nil {
			t.Fatal(err)
		}
	}
	return true
}

// cacheFile returns the untracked file for the result of the last search for a bug, or "" outside a git checkout. Each
// bug has its own file, because the tests of several packages run at once.
func cacheFile(path, bug string) string {
	out, err := exec.Command("git", "rev-parse", "--absolute-git-dir", "--show-prefix").Output()
	if err != nil {
		return ""
	}
	gitDir, prefix, _ := strings.Cut(strings.TrimSuffix(string(out), "\n"), "\n")
	return filepath.Join(gitDir, "long-suites", "convictions", url.QueryEscape(filepath.Join(prefix, path, bug)))
}

// Attempts returns the number of runs within which a plan must show its bug, if the plan was written for that bug. In real
// time a seed does not repeat a run, so no run can be stored. Such a plan must hit in at least half of its runs.
func Attempts() int {
	const (
		lowestRate       = 0.5
		falseAlarms      = 0.01 // per rotation
		plansPerRotation = 20   // at most
	)
	return binomial.Runs(lowestRate, falseAlarms/plansPerRotation)
}

// Read returns the entries of a file by bug. A missing file has no entries.
func Read(path string) (map[string]string, error) {
	files.Lock()
	defer files.Unlock()
	return read(path)
}

func read(path string) (map[string]string, error) {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	runs := map[string]string{}
	for line := range strings.Lines(string(content)) {
		bug, run, ok := strings.Cut(strings.TrimRight(line, "\r\n"), "\t")
		if !ok {
			return nil, fmt.Errorf("read %s: the line %q has no tab", path, line)
		}
		runs[bug] = run
	}
	return runs, nil
}

// Store replaces the entry of a bug in a file.
func Store(path, bug, run string) error {
	files.Lock()
	defer files.Unlock()
	runs, err := read(path)
	if err != nil {
		return err
	}
	runs[bug] = run
	var content []byte
	for _, name := range slices.Sorted(maps.Keys(runs)) {
		content = fmt.Appendf(content, "%s\t%s\n", name, runs[name])
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}
