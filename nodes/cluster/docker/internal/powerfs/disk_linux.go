package powerfs

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/internal/crashfs"
)

// A disk applies the crash-consistency model and the disk faults to the files of a [store]. One lock guards the whole
// disk, so that the model and the files change together.
type disk struct {
	mu     sync.Mutex
	store  *store
	model  *crashfs.Disk
	faults Faults

	handles map[*handle]bool // the open files
	written bool             // see FS.Written

	hook atomic.Pointer[Hook] // runs without the lock
}

func newDisk(back string, mode crashfs.Mode) (*disk, error) {
	s, err := newStore(back)
	if err != nil {
		return nil, err
	}
	s.model = crashfs.New(mode, s)
	return &disk{store: s, model: s.model, handles: map[*handle]bool{}}, nil
}

// everything is the argument that makes [disk.sync] sync all inodes.
const everything crashfs.Inode = 0

// sync serves the fsync of an inode, or a syncfs.
func (d *disk) sync(ino crashfs.Inode, kind crashfs.SyncKind) syscall.Errno {
	d.mu.Lock()
	slow := d.faults.Slow
	d.mu.Unlock()
	time.Sleep(slow)
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.faults.Forgets:
		return 0
	case d.faults.FailSync && ino == everything:
		for ino := range d.store.open {
			d.model.FailSync(ino) // the caller gets EIO in any case
		}
		return syscall.EIO
	case d.faults.FailSync:
		d.model.FailSync(ino)
		return syscall.EIO
	case ino == everything:
		return errno(d.model.SyncAll())
	}
	defer d.store.closeIfIdle(ino)
	return errno(d.model.Sync(ino, kind))
}

// advance passes the time since the mount to the crash model, and closes the files that the model no longer needs.
func (d *disk) advance(now time.Duration) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	err := d.model.Advance(now)
	for ino := range d.store.open {
		d.store.closeIfIdle(ino)
	}
	return err
}

// settle makes all changes durable, regardless of active faults.
func (d *disk) settle() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.model.SyncAll()
}

// lose applies a power loss, and returns the losses of the files and folders that still exist.
func (d *disk) lose(draw *rand.Rand) ([]Loss, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.handles)
	losses, err := d.model.PowerLoss(draw)
	if err != nil {
		return nil, err
	}
	paths, err := pathsByInode(d.store.files)
	var all []Loss
	for _, l := range losses {
		if name, err := filepath.Rel(d.store.files, paths[l.Inode]); err == nil && paths[l.Inode] != "" {
			all = append(all, Loss{filepath.Join(name, l.Name), l.What})
		}
	}
	return all, err
}

// wipe removes all files.
func (d *disk) wipe() error {
	if _, err := d.lose(nil); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return removeEntries(d.store.files)
}

// errno returns the number of an error, for the kernel.
func errno(err error) syscall.Errno {
	var no syscall.Errno
	if err != nil && !errors.As(err, &no) {
		return syscall.EIO
	}
	return no
}

// A name is a path as package crashfs sees it: a directory entry and its target. The target is zero if the path does
// not exist.
type name struct {
	entry  crashfs.Entry
	target crashfs.Target
}

func lookup(path string) (name, error) {
	dir, err := targetAt(filepath.Dir(path))
	if err != nil {
		return name{}, err
	}
	t, err := targetAt(path)
	return name{crashfs.Entry{Dir: dir.Inode, Name: filepath.Base(path)}, t}, err
}

// made records in the crash model that a path has been created, as a hard link or for a new inode.
func (d *disk) made(path string, link bool) error {
	d.written = true
	n, err := lookup(path)
	if err != nil {
		return err
	}
	if link {
		return d.model.Linked(n.entry, n.target)
	}
	return d.model.Created(n.entry, n.target)
}

// remove removes a file or an empty folder.
func (d *disk) remove(path string) error {
	n, err := lookup(path)
	if err == nil && n.target.Dir {
		err = empty(path)
	}
	if err == nil {
		err = d.store.setAside(path, n.target)
	}
	if err != nil {
		return err
	}
	d.written = true
	return d.model.Unlinked(n.entry, n.target)
}

// empty returns ENOTEMPTY for a folder that has entries.
func empty(folder string) error {
	f, err := os.Open(folder)
	if err != nil {
		return err
	}
	defer f.Close()
	if some, _ := f.Readdirnames(1); len(some) > 0 {
		return syscall.ENOTEMPTY
	}
	return nil
}

// rename serves renameat2.
func (d *disk) rename(from, to string, flags uint32) error {
	d.written = true
	source, err := lookup(from)
	if err != nil {
		return err
	}
	dest, err := lookup(to)
	taken := dest.target.Inode != 0
	switch {
	case err != nil:
		return err
	case flags == unix.RENAME_EXCHANGE:
		if err := unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE); err != nil {
			return err
		}
		return d.model.Exchanged(source.entry, dest.entry, source.target, dest.target)
	case flags&^unix.RENAME_NOREPLACE != 0:
		return syscall.EINVAL
	case taken && flags == unix.RENAME_NOREPLACE:
		return syscall.EEXIST
	case taken && source.target.Inode == dest.target.Inode: // two names of one file
		return nil
	case dest.target.Dir:
		if err = empty(to); err == nil {
			err = d.store.setAside(to, dest.target)
		}
	case taken:
		err = d.store.keep(to, dest.target.Inode) // the name must exist at all times
	}
	if err == nil {
		err = syscall.Rename(from, to)
	}
	if err != nil {
		return err
	}
	return d.model.Renamed(source.entry, dest.entry, source.target, dest.target)
}
