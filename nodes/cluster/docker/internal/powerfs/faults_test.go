//go:build linux

package powerfs

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/internal/crashfs"
)

// write makes a file whose text is on the disk.
func write(t *testing.T, path, text string) {
	t.Helper()
	f, err := os.Create(path)
	if err == nil {
		_, err = f.WriteString(text)
	}
	if err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// overwrite writes text at the begin of a file, and returns what its fsync said.
func overwrite(t *testing.T, path, text string) error {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	return f.Sync()
}

func reads(t *testing.T, path, want string) {
	t.Helper()
	if text, err := os.ReadFile(path); err != nil || string(text) != want {
		t.Errorf("%s holds %q (%v), and %q was expected", filepath.Base(path), text, err, want)
	}
}

func lose(t *testing.T, f *FS) {
	t.Helper()
	if _, err := f.Lose(nil); err != nil {
		t.Fatal(err)
	}
}

func TestLaterFsyncDoesNotRepairFailedFsync(t *testing.T) {
	f, dir := mounted(t)
	path := filepath.Join(dir, "x")
	write(t, path, "old and long")
	f.Ail(Faults{FailSync: true})
	if err := overwrite(t, path, "new"); !errors.Is(err, syscall.EIO) {
		t.Errorf("the fsync said %v", err)
	}
	f.Ail(Faults{})
	h, err := os.Open(path)
	if err != nil || h.Sync() != nil || h.Close() != nil {
		t.Fatal("the next fsync failed too")
	}
	reads(t, path, "new and long")
	lose(t, f)
	reads(t, path, "old and long")
	if err := overwrite(t, path, "new"); err != nil {
		t.Fatal(err)
	}
	lose(t, f)
	reads(t, path, "new and long")
}

func TestLyingDiskLosesSyncedData(t *testing.T) {
	f, dir := mounted(t)
	path := filepath.Join(dir, "x")
	write(t, path, "old")
	f.Ail(Faults{Forgets: true})
	if err := overwrite(t, path, "new"); err != nil {
		t.Fatal(err)
	}
	lose(t, f)
	reads(t, path, "old")
}

func TestFullDiskAllowsOverwriteButNotGrowth(t *testing.T) {
	f, dir := mounted(t)
	path := filepath.Join(dir, "x")
	write(t, path, "1234")
	f.Ail(Faults{Full: true})
	if err := overwrite(t, path, "abcd"); err != nil {
		t.Error(err)
	}
	for _, grows := range []func(f *os.File) error{
		func(f *os.File) error { _, err := f.WriteAt([]byte("more"), 2); return err },
		func(f *os.File) error { return f.Truncate(100) },
		func(f *os.File) error { return unix.Fallocate(int(f.Fd()), 0, 0, 100) },
	} {
		h, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := grows(h); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("it grew: %v", err)
		}
		h.Close()
	}
	var room unix.Statfs_t
	if err := unix.Statfs(dir, &room); err != nil || room.Bavail != 0 {
		t.Errorf("%d blocks are free (%v)", room.Bavail, err)
	}
	f.Ail(Faults{})
	if err := overwrite(t, path, "12345678"); err != nil {
		t.Error(err)
	}
}

func TestSlowDiskDelaysFsync(t *testing.T) {
	f, dir := mounted(t)
	f.Ail(Faults{Slow: 50 * time.Millisecond})
	began := time.Now()
	write(t, filepath.Join(dir, "x"), "text")
	if took := time.Since(began); took < 50*time.Millisecond {
		t.Errorf("it took %s", took)
	}
}

func TestOldDirtyDataIsWrittenBack(t *testing.T) {
	f, dir := mounted(t)
	later := time.Duration(0)
	make := func(name string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(name), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	pass := func(d time.Duration) {
		later += d
		if err := f.disk.advance(later); err != nil {
			t.Fatal(err)
		}
	}
	make("oldest")
	pass(crashfs.DataAge - crashfs.JournalAge)
	make("old")
	pass(crashfs.JournalAge)
	make("new")
	lose(t, f)
	reads(t, filepath.Join(dir, "oldest"), "oldest")
	reads(t, filepath.Join(dir, "old"), "") // a journal has its name sooner than a disk its data
	if _, err := os.Stat(filepath.Join(dir, "new")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a name of no age was kept: %v", err)
	}
}

func TestWritesOfAFileOpenedForSyncAreSynced(t *testing.T) {
	f, dir := mounted(t)
	path := filepath.Join(dir, "x")
	h, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := h.WriteString("kept"); err != nil {
		t.Fatal(err)
	}
	h.Close()
	lose(t, f)
	reads(t, path, "kept")
}

func TestPowerLossUndoesLinksExchangesAndFIFOs(t *testing.T) {
	f, dir := mounted(t)
	at := func(name string) string { return filepath.Join(dir, name) }
	write(t, at("x"), "x")
	write(t, at("y"), "y")
	if err := errors.Join(
		unix.Renameat2(unix.AT_FDCWD, at("x"), unix.AT_FDCWD, at("y"), unix.RENAME_EXCHANGE),
		os.Link(at("x"), at("hard")), os.Symlink("x", at("soft")), os.Remove(at("x")), unix.Mkfifo(at("pipe"), 0o666),
	); err != nil {
		t.Fatal(err)
	}
	reads(t, at("y"), "x")
	reads(t, at("hard"), "y")
	if err := unix.Renameat2(unix.AT_FDCWD, at("hard"), unix.AT_FDCWD, at("y"), unix.RENAME_NOREPLACE); !errors.Is(err, syscall.EEXIST) {
		t.Errorf("what was there was replaced: %v", err)
	}
	lose(t, f)
	reads(t, at("x"), "x")
	reads(t, at("y"), "y")
	if all, err := os.ReadDir(dir); err != nil || len(all) != 2 {
		t.Errorf("there is %v (%v)", all, err)
	}
}

func TestCorruptionChangesSyncedData(t *testing.T) {
	f, dir := mounted(t)
	text := strings.Repeat("0123456789abcdef", 1000)
	for i := range crashfs.PageSize / 16 {
		text = text[:i*16] + "page one" + text[i*16+8:]
	}
	for _, kind := range []string{"bit-flip", "torn", "truncate", "misdirect"} {
		if err := f.Wipe(); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Damage(kind, 1); err == nil {
			t.Errorf("%s: an empty disk was spoilt", kind)
		}
		write(t, filepath.Join(dir, "x"), text)
		did, err := f.Damage(kind, 3)
		if err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		if is, err := os.ReadFile(filepath.Join(dir, "x")); err != nil || string(is) == text || did == "" {
			t.Errorf("%s: nothing has changed (%q, %v)", kind, did, err)
		}
	}
	if _, err := f.Damage("melt", 1); err == nil {
		t.Error("it melted")
	}
}
