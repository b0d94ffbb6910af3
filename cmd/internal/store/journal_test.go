package store

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDiscardedJournalLeavesNoTrace(t *testing.T) {
	for _, c := range []struct{ before, meanwhile, want string }{{"", "", ""}, {"a", "", "a"}, {"a", "b", "b"}} {
		s := Store{Dir: t.TempDir()}
		save := func(name string) {
			if name == "" {
				return
			}
			if err := s.SetLatest(filepath.Join(s.Dir, name)); err != nil {
				t.Fatal(err)
			}
		}
		save(c.before)
		j := s.Journal("lab", 1, func(string) {})
		if err := os.MkdirAll(j.Path, 0o777); err != nil {
			t.Fatal(err)
		}
		j.Created(j.Path)
		if got := s.latestTarget(); got != j.Path {
			t.Errorf("%+v: during the run, the last run is %q", c, got)
		}
		save(c.meanwhile)
		j.Discard()
		if _, err := os.Stat(j.Path); err == nil {
			t.Errorf("%+v: the folder remains", c)
		}
		if got, _ := os.Readlink(filepath.Join(s.Dir, latest)); got != c.want {
			t.Errorf("%+v: the last run is %q", c, got)
		}
	}
}
