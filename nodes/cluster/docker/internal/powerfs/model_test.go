//go:build linux

package powerfs

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/internal/crashfs/crashtest"
)

// mounted mounts an ext4-like file system for a test.
func mounted(t *testing.T) (*FS, string) {
	m := mountedAs(t, "ext4")
	return m.fs, m.dir
}

// A mount is the crashtest.FS of system calls on a mounted file system.
type mount struct {
	fs  *FS
	dir string
}

func mountedAs(t *testing.T, model string) mount {
	t.Helper()
	back, at := t.TempDir(), t.TempDir()
	f, err := MountModel(back, at, model)
	if err != nil {
		t.Skipf("SKIPPED: no file system can be mounted here, so nothing of powerfs is tried: %v", err)
	}
	close(f.stop) // so that no change ages, however slow the machine is
	t.Cleanup(func() {
		if err := Unmount(at); err != nil {
			t.Error(err)
		}
	})
	return mount{f, at}
}

func (m mount) at(name string) string { return filepath.Join(m.dir, name) }

// with opens, uses and closes a file. It waits for the release, which the kernel sends in the background.
func (m mount) with(name string, flags int, use func(*os.File) error) error {
	f, err := os.OpenFile(m.at(name), flags, 0o666)
	if err != nil {
		return err
	}
	err = errors.Join(use(f), f.Close())
	for d, busy := m.fs.disk, true; busy; time.Sleep(20 * time.Microsecond) {
		d.mu.Lock()
		busy = slices.ContainsFunc(slices.Collect(maps.Values(d.store.open)), func(f *file) bool { return f.writers > 0 })
		d.mu.Unlock()
	}
	return err
}

func (m mount) Write(name string, flags int, text string) error {
	return m.with(name, os.O_WRONLY|os.O_CREATE|flags, func(f *os.File) error { _, err := f.WriteString(text); return err })
}

func (m mount) Truncate(name string, size int64) error {
	return m.with(name, os.O_WRONLY, func(f *os.File) error { return f.Truncate(size) })
}

func (m mount) Sync(name string, fail bool) error {
	m.fs.Ail(Faults{FailSync: fail})
	defer m.fs.Ail(Faults{})
	switch err := m.with(name, os.O_RDONLY, (*os.File).Sync); {
	case !fail:
		return err
	case !errors.Is(err, syscall.EIO):
		return fmt.Errorf("got %v, want EIO", err)
	}
	return nil
}

func (m mount) Mkdir(name string) error       { return os.Mkdir(m.at(name), 0o777) }
func (m mount) Link(from, to string) error    { return os.Link(m.at(from), m.at(to)) }
func (m mount) Rename(from, to string) error  { return syscall.Rename(m.at(from), m.at(to)) }
func (m mount) Remove(name string) error      { return os.Remove(m.at(name)) }
func (m mount) Tree() (crashtest.Tree, error) { return crashtest.ReadDir(m.dir) }

func (m mount) PowerLoss(random *rand.Rand) error {
	_, err := m.fs.Lose(random)
	return err
}

func TestFUSEFollowsDiskModel(t *testing.T) {
	crashtest.CheckRules(t, func(t *testing.T, model string) crashtest.FS { return mountedAs(t, model) })
}

func TestFUSEAgreesWithTheModelInMemory(t *testing.T) {
	for seed := range uint64(10) {
		model := []string{"ext4", "strict"}[seed%2]
		random, fuse, memory := rand.New(rand.NewPCG(seed, 1)), mountedAs(t, model), crashtest.NewMemory(model)
		for round := range 4 {
			for range 30 {
				command := crashtest.Random(random, crashtest.Read(t, memory))
				crashtest.Play(t, memory, command)
				crashtest.Play(t, fuse, command)
			}
			torn := round == 3 // tears depend on inode numbers, so only the names can agree
			for _, fs := range []crashtest.FS{fuse, memory} {
				var draw *rand.Rand
				if torn {
					draw = rand.New(rand.NewPCG(seed, 2))
				}
				if err := fs.PowerLoss(draw); err != nil {
					t.Fatalf("seed %d, round %d: %v", seed, round, err)
				}
			}
			got, want := crashtest.Read(t, fuse), crashtest.Read(t, memory)
			if !slices.Equal(got.Names(), want.Names()) || !torn && !maps.Equal(got, want) {
				t.Fatalf("seed %d, round %d: the files %v differ from the model's %v", seed, round, got.Names(), want.Names())
			}
		}
	}
}

func TestSyncfsMakesEverythingDurable(t *testing.T) {
	m := mountedAs(t, "strict")
	if !m.fs.SeesSyncfs() {
		t.Skip("SKIPPED: this kernel does not forward syncfs, or there is no loop device")
	}
	crashtest.Play(t, m, "mkdir d; append d/a x")
	for range 2 { // the kernel stops forwarding a request that the file system has refused
		crashtest.Play(t, m, "append d/a +")
		if err := m.with(".", os.O_RDONLY, func(f *os.File) error { return unix.Syncfs(int(f.Fd())) }); err != nil {
			t.Fatal(err)
		}
	}
	crashtest.Play(t, m, "append d/a -; mkdir e")
	lose(t, m.fs)
	if got := crashtest.Read(t, m).String(); got != "d/ d/a=x++" {
		t.Errorf("got %q", got)
	}
}

func TestAnUnlinkedFileCanBeWrittenAndSynced(t *testing.T) {
	m := mountedAs(t, "strict")
	err := m.with("a", os.O_RDWR|os.O_CREATE, func(f *os.File) error {
		dir, err := os.Open(m.dir)
		if err != nil {
			return err
		}
		defer dir.Close()
		_, first := f.WriteString("x")
		err = errors.Join(first, m.Remove("a"), f.Sync(), dir.Sync())
		_, second := f.WriteString("y")
		_, stat := f.Stat()
		return errors.Join(err, second, stat, f.Truncate(1), f.Sync())
	})
	if err != nil {
		t.Fatal(err)
	}
	lose(t, m.fs)
	if got := crashtest.Read(t, m); len(got) > 0 {
		t.Errorf("got %q, want no file", got)
	}
}

func TestAnUnknownModelIsRefused(t *testing.T) {
	if _, err := MountModel(t.TempDir(), t.TempDir(), "xfs"); err == nil {
		t.Error("the model xfs was mounted")
	}
}

func TestFUSEReportsFallocateAndFdatasyncToTheModel(t *testing.T) {
	fsync := func(_ mount, fd int) error { return unix.Fsync(fd) }
	syncDir := func(m mount, _ int) error {
		dir, err := os.Open(m.dir)
		if err != nil {
			return err
		}
		return errors.Join(dir.Sync(), dir.Close())
	}
	for _, c := range []struct {
		name, want string
		before     func(fd int) error // precedes the rename of t to a
		after      func(m mount, fd int) error
	}{
		{"fsync", "a=new", unix.Fsync, fsync},
		{"fdatasync", "a=old t=new", unix.Fsync, func(_ mount, fd int) error { return unix.Fdatasync(fd) }},
		{"fallocate", "a=\x00\x00\x00\x00", func(fd int) error { return unix.Fallocate(fd, 0, 0, 4) }, syncDir},
		{"a hole", "a=n\x00w", func(fd int) error {
			return unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 1, 1)
		}, fsync},
	} {
		m := mountedAs(t, "ext4")
		crashtest.Play(t, m, "append-sync a old; append t new")
		err := m.with("t", os.O_RDWR, func(f *os.File) error {
			fd := int(f.Fd())
			return errors.Join(c.before(fd), m.Rename("t", "a"), c.after(m, fd))
		})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		lose(t, m.fs)
		if got := crashtest.Read(t, m).String(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
