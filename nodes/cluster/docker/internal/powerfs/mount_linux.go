package powerfs

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"golang.org/x/sys/unix"

	"faultlab/nodes/internal/crashfs"
)

// A FS is a mounted file system.
type FS struct {
	disk *disk
	at   string
	stop chan struct{}

	mu     sync.Mutex
	conn   *connection
	filled time.Time // when Reset last ended
}

// MountModel mounts a file system on the folder given by "at", and stores its files in the folder given by "back". Both
// folders must exist. The crash-consistency model is "ext4" (the default) or "strict". Mounting needs CAP_SYS_ADMIN and
// /dev/fuse, and uses a free loop device if it can. Any user may use the file system.
func MountModel(back, at, model string) (*FS, error) {
	mode, err := crashfs.ParseMode(model)
	if err != nil {
		return nil, fmt.Errorf("powerfs: %w", err)
	}
	d, err := newDisk(back, mode)
	if err != nil {
		return nil, fmt.Errorf("powerfs: %w", err)
	}
	f := &FS{disk: d, at: at, stop: make(chan struct{})}
	if err := f.mount(); err != nil {
		return nil, err
	}
	go f.age()
	return f, nil
}

func (f *FS) mount() error {
	var st syscall.Stat_t
	if err := syscall.Stat(f.disk.store.files, &st); err != nil {
		return fmt.Errorf("powerfs: %w", err)
	}
	top := &node{LoopbackNode: fs.LoopbackNode{RootData: &fs.LoopbackRoot{Path: f.disk.store.files, Dev: uint64(st.Dev)}}, disk: f.disk}
	top.RootData.RootNode = top
	long := time.Hour // only renewed changes the files from outside, and it remounts
	root := fs.NewNodeFS(top, &fs.Options{NullPermissions: true, EntryTimeout: &long, AttrTimeout: &long})
	conn, err := connect(f.at, root, func() syscall.Errno { return f.disk.sync(everything, crashfs.Fsync) })
	if err != nil {
		return fmt.Errorf("powerfs: mount %s: %w", f.at, err)
	}
	f.conn = conn
	return nil
}

// SeesSyncfs reports whether the kernel forwards syncfs and sync to this file system. If it does not, those calls succeed
// and make nothing durable.
func (f *FS) SeesSyncfs() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.conn.seesSyncfs.Load()
}

// Unmount unmounts the given folder, even if the process that served it is dead. It returns nil if nothing is mounted
// there.
func Unmount(at string) error {
	err := unix.Unmount(at, unix.MNT_DETACH)
	if err == unix.EINVAL || err == unix.ENOENT {
		return nil
	}
	return err
}

// Close unmounts the file system. The stored files remain.
func (f *FS) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	select {
	case <-f.stop:
		return nil
	default:
		close(f.stop)
	}
	return Unmount(f.at)
}

// age advances the crash model's clock every second, so that old changes are written back.
func (f *FS) age() {
	start := time.Now()
	for every := time.NewTicker(time.Second); ; {
		select {
		case <-f.stop:
			every.Stop()
			return
		case <-every.C:
			f.disk.advance(time.Since(start)) // failures are retried at the next tick
		}
	}
}

// renewed unmounts the file system, calls change, and mounts it again, which clears the kernel's caches. No program may be
// using a file.
func (f *FS) renewed(change func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := Unmount(f.at); err != nil {
		return fmt.Errorf("powerfs: %w", err)
	}
	err := change()
	if again := f.mount(); err == nil {
		err = again
	}
	return err
}

// Lose applies a power loss and returns its effects. If draw is nil, all changes that are not durable are lost; otherwise a
// random part of them is. No program may be using a file.
func (f *FS) Lose(draw *rand.Rand) (all []Loss, err error) {
	err = f.renewed(func() (err error) { all, err = f.disk.lose(draw); return err })
	return all, err
}

// Wipe removes all files. No program may be using one.
func (f *FS) Wipe() error { return f.renewed(f.disk.wipe) }

// Reset removes all files and calls fill with the folder that stores them. The files that fill creates are durable, and
// Damage skips them until a program modifies them. No program may be using a file.
func (f *FS) Reset(fill func(dir string) error) error {
	return f.renewed(func() error {
		if err := f.disk.wipe(); err != nil {
			return err
		}
		defer func() { f.filled = time.Now() }()
		return fill(f.Dir())
	})
}

// Dir returns the backing folder that stores the files. The process that serves the file system must read them there,
// and not through the mount. If it were killed while waiting for its own FUSE reply, it would never exit.
func (f *FS) Dir() string { return f.disk.store.files }

// Damage corrupts stored data in a way that the seed chooses, and describes the damage. No program may be using a file.
func (f *FS) Damage(kind string, seed uint64) (did string, err error) {
	err = f.renewed(func() (err error) { did, err = damage(f.disk.store.files, kind, seed, f.filled, false); return err })
	return did, err
}

// DamageByFile is like Damage, but follows the rule of nodes.Damage.ByFile.
func (f *FS) DamageByFile(kind string, seed uint64) (did string, err error) {
	err = f.renewed(func() (err error) { did, err = damage(f.disk.store.files, kind, seed, f.filled, true); return err })
	return did, err
}

// Settle makes all files durable.
func (f *FS) Settle() error { return f.disk.settle() }

// Written reports whether, since the last call, a program has opened a file for writing, or has created, renamed or
// removed a name.
func (f *FS) Written() bool {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	written := f.disk.written
	f.disk.written = false
	return written
}

// Ail replaces the disk's active faults.
func (f *FS) Ail(how Faults) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.disk.faults = how
}
