package store

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

func openStore(t *testing.T) Store {
	t.Helper()
	t.Chdir(t.TempDir())
	s := Store{Dir: "store"}
	if err := s.Open("queue"); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestResultsOfTheSameSecondGetTheirOwnFoldersAndTheLastIsFound(t *testing.T) {
	s := openStore(t)
	if _, err := s.Find(nil); !errors.As(err, new(*usage.Error)) {
		t.Errorf("in an empty store: %v", err)
	}
	previous := ""
	for range 2 {
		dir, err := s.SaveSet(&labs.Set{Lab: "queue", Seed: 3, Seeds: 6})
		if err != nil || dir == previous || !strings.Contains(dir, "-3-to-8") {
			t.Fatalf("saved in %q after %q: %v", dir, previous, err)
		}
		if err := s.SetLatest(dir); err != nil {
			t.Fatal(err)
		}
		if found, err := s.Find(nil); found != dir {
			t.Errorf("found %q, want %q: %v", found, dir, err)
		}
		previous = dir
	}
}

func TestCoveredSeedsAndProbesAccumulate(t *testing.T) {
	s := openStore(t)
	for i, reached := range [][]string{{"a"}, {"a", "b"}} {
		c, err := s.Covered("queue")
		if err != nil || c.Next != uint64(1+5*i) {
			t.Fatalf("set %d starts at seed %d: %v", i, c.Next, err)
		}
		set := &labs.Set{Lab: "queue", Seed: c.Next, Runs: make([]labs.Line, 5), Reached: reached}
		if added, err := s.AddCovered(c, set); err != nil || !slices.Equal(added, reached[i:]) {
			t.Errorf("set %d added the probes %v: %v", i, added, err)
		}
	}
}
