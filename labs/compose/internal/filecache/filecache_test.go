package filecache

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func (c Cache) text(key string) (text string) {
	c.Fetch(key, func(path string) error {
		data, err := os.ReadFile(path)
		text = string(data)
		return err
	})
	return text
}

func TestTheCacheDropsTheLeastRecentlyUsedFiles(t *testing.T) {
	c := Cache{dir: filepath.Join(t.TempDir(), "cache"), limit: 10}
	for i, key := range []string{"a", "b", "c"} {
		c.Keep(key, func(path string) error { return os.WriteFile(path, []byte(key+"1234"), 0o666) })
		if err := os.Chtimes(filepath.Join(c.dir, key), time.Time{}, time.Unix(int64(1+i), 0)); err != nil {
			t.Fatal(err)
		}
		c.text("a")
	}
	for key, want := range map[string]string{"a": "a1234", "b": "", "c": "c1234"} {
		if got := c.text(key); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}

func TestAnUnfinishedFileIsNeverFetched(t *testing.T) {
	c := Cache{dir: t.TempDir(), limit: 10}
	c.Keep("a", func(path string) error {
		err := os.WriteFile(path, []byte("half"), 0o666)
		if got := c.text("a"); got != "" {
			t.Errorf("fetched %q during the write", got)
		}
		return errors.Join(err, errors.New("interrupted"))
	})
	if left, _ := os.ReadDir(c.dir); len(left) > 0 {
		t.Errorf("the failed write has left %v", left)
	}
}
