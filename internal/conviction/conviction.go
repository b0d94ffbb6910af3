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
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"faultlab/internal/binomial"
)

// With this variable set, Find stores the runs that its searches find.
const renewVariable = "LAB_RENEW_CONVICTIONS"

// files serializes the parallel tests of a package that share a file.
var files sync.Mutex

// Find reports whether some run shows the named bug. It first passes the run that is stored in the file to repeat, which
// reports whether that run shows the bug. Otherwise it calls search, which returns a run that does, or false.
func Find(t testing.TB, path, bug string, repeat func(run string) bool, search func() (run string, found bool)) bool {
	t.Helper()
	runs, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if run, stored := runs[bug]; stored && repeat(run) {
		return true
	}
	run, found := search()
	if !found {
		return false
	}
	if os.Getenv(renewVariable) == "" {
		t.Logf("searched for %s, because %s has no run that shows it; %s=1 stores %q", bug, path, renewVariable, run)
	} else if err := Store(path, bug, run); err != nil {
		t.Fatal(err)
	}
	return true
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
