//go:build linux

package powerfs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
)

func TestAHookSeesEachFsyncAndRenameWithItsPath(t *testing.T) {
	f, dir := mounted(t)
	var mu sync.Mutex
	var seen []string
	f.Intercept(func(_ <-chan struct{}, op Op, path string) bool {
		mu.Lock()
		defer mu.Unlock()
		seen = append(seen, string(op)+" "+path)
		return true
	})
	m := mount{f, dir}
	err := errors.Join(
		m.Mkdir("wal"), m.Write("wal/tmp", os.O_CREATE|syscall.O_DSYNC, "x"), m.Rename("wal/tmp", "wal/1"),
		m.with("wal/1", os.O_RDWR, (*os.File).Sync), m.with("wal", os.O_RDONLY, (*os.File).Sync),
	)
	f.Intercept(nil)
	write(t, filepath.Join(dir, "unseen"), "x")
	mu.Lock()
	defer mu.Unlock()
	want := []string{"fsync wal/tmp", "rename wal/1", "fsync wal/1", "fsync wal"}
	if err != nil || !slices.Equal(seen, want) {
		t.Errorf("saw %q (%v); want %q", seen, err, want)
	}
}

func TestAnFsyncThatAHookRejectsMakesNothingDurable(t *testing.T) {
	f, dir := mounted(t)
	path := filepath.Join(dir, "a")
	write(t, path, "old")
	f.Intercept(func(<-chan struct{}, Op, string) bool { return false })
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	file.WriteString("new")
	if err := syscall.Fsync(int(file.Fd())); err != syscall.EINTR { // File.Sync would try again
		t.Errorf("fsync returned %v; want EINTR", err)
	}
	file.Close()
	reads(t, path, "new")
	lose(t, f)
	reads(t, path, "old")
}
