package goprogram

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTheCacheDropsTheLeastRecentlyUsedBinaries(t *testing.T) {
	c, dir := cache{dir: filepath.Join(t.TempDir(), "cache"), limit: 10}, t.TempDir()
	for i, key := range []string{"a", "b", "a", "c"} {
		from := filepath.Join(dir, "built")
		if err := os.WriteFile(from, []byte(key+"1234"), 0o666); err != nil {
			t.Fatal(err)
		}
		c.keep(key, from)
		if err := os.Chtimes(filepath.Join(c.dir, key), time.Time{}, time.Unix(int64(1+i), 0)); err != nil {
			t.Fatal(err)
		}
	}
	for key, want := range map[string]string{"a": "a1234", "b": "", "c": "c1234"} {
		c.fetch(key, filepath.Join(dir, key))
		if got, _ := os.ReadFile(filepath.Join(dir, key)); string(got) != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}
