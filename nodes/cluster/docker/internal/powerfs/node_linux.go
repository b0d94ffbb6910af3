package powerfs

import (
	"context"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"faultlab/nodes/internal/crashfs"
)

// A node is a file or folder of the file system. It records its changes in the disk's model.
type node struct {
	fs.LoopbackNode
	disk *disk
}

// WrapChild wraps each child inode in the type [node].
func (n *node) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &node{LoopbackNode: fs.LoopbackNode{RootData: n.RootData}, disk: n.disk}
}

func (n *node) path(names ...string) string {
	return filepath.Join(append([]string{n.RootData.Path, n.Path(n.Root())}, names...)...)
}

// changes calls the given function with the disk's lock held.
func (n *node) changes(do func(d *disk) error) syscall.Errno {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	return errno(do(n.disk))
}

// makes is like [node.changes], for an operation that creates an inode. It records the new entry in the crash model.
func (n *node) makes(name string, do func() syscall.Errno) syscall.Errno {
	return n.changes(func(d *disk) error {
		if e := do(); e != 0 {
			return e
		}
		return d.made(n.path(name), false)
	})
}

// Mkdir makes a folder.
func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (ch *fs.Inode, e syscall.Errno) {
	e = n.makes(name, func() (e syscall.Errno) { ch, e = n.LoopbackNode.Mkdir(ctx, name, mode, out); return e })
	return ch, e
}

// Mknod makes a socket, a pipe or a file.
func (n *node) Mknod(ctx context.Context, name string, mode, dev uint32, out *fuse.EntryOut) (ch *fs.Inode, e syscall.Errno) {
	e = n.makes(name, func() (e syscall.Errno) { ch, e = n.LoopbackNode.Mknod(ctx, name, mode, dev, out); return e })
	return ch, e
}

// Symlink makes a symbolic link.
func (n *node) Symlink(ctx context.Context, target, name string, out *fuse.EntryOut) (ch *fs.Inode, e syscall.Errno) {
	e = n.makes(name, func() (e syscall.Errno) { ch, e = n.LoopbackNode.Symlink(ctx, target, name, out); return e })
	return ch, e
}

// Link creates a hard link.
func (n *node) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (ch *fs.Inode, e syscall.Errno) {
	e = n.changes(func(d *disk) error {
		if ch, e = n.LoopbackNode.Link(ctx, target, name, out); e != 0 {
			return e
		}
		return d.made(n.path(name), true)
	})
	return ch, e
}

// Unlink removes a file.
func (n *node) Unlink(_ context.Context, name string) syscall.Errno {
	return n.changes(func(d *disk) error { return d.remove(n.path(name)) })
}

// Rmdir removes an empty folder.
func (n *node) Rmdir(_ context.Context, name string) syscall.Errno {
	return n.changes(func(d *disk) error { return d.remove(n.path(name)) })
}

// Rename renames a file or folder.
func (n *node) Rename(ctx context.Context, name string, to fs.InodeEmbedder, newName string, flags uint32) syscall.Errno {
	parent, ok := to.(*node)
	if !ok {
		return syscall.EXDEV
	}
	e := n.changes(func(d *disk) error { return d.rename(n.path(name), parent.path(newName), flags) })
	if e == 0 {
		n.disk.intercept(ctx, Rename, &parent.Inode, newName)
	}
	return e
}

// Create makes a file and opens it.
func (n *node) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut) (ch *fs.Inode, h fs.FileHandle, _ uint32, e syscall.Errno) {
	e = n.changes(func(d *disk) error {
		path := n.path(name)
		_, missing := os.Lstat(path)
		found, first, _, e := n.LoopbackNode.Create(ctx, name, flags&^(syscall.O_ACCMODE|syscall.O_TRUNC)|syscall.O_RDWR, mode, out)
		if e != 0 {
			return e
		}
		first.(fs.FileReleaser).Release(ctx)
		if missing != nil {
			flags &^= syscall.O_TRUNC // Linux does not truncate a new file
			if err := d.made(path, false); err != nil {
				return err
			}
		}
		opened, err := d.handle(found, path, flags)
		ch, h = found, opened
		return err
	})
	return ch, h, 0, e
}

// Open opens a file. It never opens the stored file write-only, because the model reads data before overwriting it.
func (n *node) Open(_ context.Context, flags uint32) (h fs.FileHandle, _ uint32, e syscall.Errno) {
	e = n.changes(func(d *disk) error {
		opened, err := d.handle(&n.Inode, n.path(), flags)
		h = opened
		return err
	})
	return h, fuse.FOPEN_KEEP_CACHE, e
}

func (d *disk) handle(at *fs.Inode, path string, flags uint32) (*handle, error) {
	mode := os.O_RDONLY
	if flags&syscall.O_ACCMODE != syscall.O_RDONLY || flags&syscall.O_TRUNC != 0 {
		mode = os.O_RDWR
	}
	fd, err := os.OpenFile(path, mode|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	st, err := stat(fd)
	h := &handle{
		LoopbackFile: fs.NewLoopbackFileFromOS(fd), disk: d, at: at, ino: crashfs.Inode(st.Ino),
		always: flags&(syscall.O_SYNC|syscall.O_DSYNC) != 0, dataOnly: flags&syscall.O_SYNC != syscall.O_SYNC,
	}
	if err == nil && mode == os.O_RDWR {
		h.file, err = d.store.addWriter(h.ino, fd)
	}
	if err == nil && flags&syscall.O_TRUNC != 0 {
		if err = h.resize(0); err != nil {
			h.file.writers--
		}
	}
	if err != nil {
		fd.Close()
		return nil, err
	}
	d.handles[h] = true
	d.written = d.written || mode == os.O_RDWR // writes to a mapping may arrive much later
	return h, nil
}

// Setattr changes a file's size, mode, owner or times. All but the size are durable immediately.
func (n *node) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	size, sized := in.GetSize()
	if !sized {
		if _, parent := n.Parent(); f == nil && parent == nil && !n.IsRoot() {
			return n.setattrUnlinked(ctx, in, out)
		}
		return n.LoopbackNode.Setattr(ctx, f, in, out)
	}
	h, mine := f.(*handle)
	if !mine || h.file == nil {
		opened, _, e := n.Open(ctx, syscall.O_RDWR)
		if e != 0 {
			return e
		}
		h = opened.(*handle)
		defer h.Release(ctx)
	}
	if e := n.changes(func(*disk) error { return h.resize(int64(size)) }); e != 0 {
		return e
	}
	return n.LoopbackNode.Setattr(ctx, h, in, out)
}

// setattrUnlinked serves fchmod, fchown and futimens of a file without a name. The kernel sends no handle with them.
func (n *node) setattrUnlinked(ctx context.Context, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	for h := range n.disk.handles {
		if h.ino == crashfs.Inode(n.StableAttr().Ino) {
			return h.LoopbackFile.Setattr(ctx, in, out)
		}
	}
	return syscall.ENOENT
}

// OpendirHandle opens a folder.
func (n *node) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	t, err := targetAt(n.path())
	if err != nil {
		return nil, 0, errno(err)
	}
	all, e := fs.NewLoopbackDirStream(n.path())
	if e != 0 {
		return nil, 0, e
	}
	return &listing{all, n.disk, &n.Inode, t.Inode}, 0, 0
}

// A listing is an open folder.
type listing struct {
	fs.DirStream
	disk *disk
	at   *fs.Inode
	ino  crashfs.Inode
}

// Readdirent returns the next name, nil at the end.
func (l *listing) Readdirent(context.Context) (*fuse.DirEntry, syscall.Errno) {
	if !l.HasNext() {
		return nil, 0
	}
	e, no := l.Next()
	return &e, no
}

// Seekdir seeks to the offset of an earlier entry.
func (l *listing) Seekdir(ctx context.Context, off uint64) syscall.Errno {
	return l.DirStream.(fs.FileSeekdirer).Seekdir(ctx, off)
}

// Releasedir closes the folder.
func (l *listing) Releasedir(context.Context, uint32) { l.Close() }

// Fsyncdir makes the folder durable.
func (l *listing) Fsyncdir(ctx context.Context, _ uint32) syscall.Errno {
	return l.disk.fsync(ctx, l.at, l.ino, crashfs.SyncDir)
}

// Statfs reports the free space, which is zero while the disk is full.
func (n *node) Statfs(ctx context.Context, out *fuse.StatfsOut) syscall.Errno {
	e := n.LoopbackNode.Statfs(ctx, out)
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	if n.disk.faults.Full {
		out.Bfree, out.Bavail = 0, 0
	}
	return e
}

// CopyFileRange returns ENOSYS, so that the kernel falls back to reads and writes.
func (n *node) CopyFileRange(context.Context, fs.FileHandle, uint64, *fs.Inode, fs.FileHandle, uint64, uint64, uint64) (uint32, syscall.Errno) {
	return 0, syscall.ENOSYS
}

// Tmpfile refuses O_TMPFILE, whose files would bypass the model. Programs then create a file and unlink it.
func (n *node) Tmpfile(context.Context, uint32, uint32, *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	return nil, nil, 0, syscall.ENOSYS
}

// Statx makes the kernel use Getattr instead, which also works for a file that is open and unlinked.
func (n *node) Statx(context.Context, fs.FileHandle, uint32, uint32, *fuse.StatxOut) syscall.Errno {
	return syscall.ENOSYS
}

// A handle is an open file.
type handle struct {
	*fs.LoopbackFile
	disk     *disk
	at       *fs.Inode
	file     *file // nil if it is open read-only
	ino      crashfs.Inode
	always   bool // each write is synced
	dataOnly bool // those syncs are like fdatasync
}

// PassthroughFd disables passthrough, with which the kernel would bypass the model.
func (h *handle) PassthroughFd() (int, bool) { return 0, false }

// Write writes data, and syncs it if the file was opened with O_SYNC or O_DSYNC.
func (h *handle) Write(ctx context.Context, data []byte, off int64) (uint32, syscall.Errno) {
	n, err := h.write(data, off)
	if err == nil && h.always {
		if e := h.disk.fsync(ctx, h.at, h.ino, crashfs.KindOfSync(false, h.dataOnly)); e != 0 {
			return 0, e
		}
	}
	return uint32(n), errno(err)
}

func (h *handle) write(data []byte, off int64) (int, error) {
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	if err := h.writable(off + int64(len(data))); err != nil {
		return 0, err
	}
	return h.disk.model.Write(h.ino, data, off)
}

// current reports whether the handle was opened for writing, after the last power loss.
func (h *handle) current() bool { return h.file != nil && h.disk.store.open[h.ino] == h.file }

// writable returns the error, if any, for a change that leaves the file with at least size bytes.
func (h *handle) writable(size int64) error {
	if !h.current() {
		return syscall.EBADF
	}
	if !h.disk.faults.Full {
		return nil
	}
	if old, err := h.file.Size(); err != nil || size > old {
		return syscall.ENOSPC
	}
	return nil
}

func (h *handle) resize(size int64) error {
	if err := h.writable(size); err != nil {
		return err
	}
	return h.disk.model.Truncate(h.ino, size)
}

// Allocate preallocates space for a file, or zeroes a range of it.
func (h *handle) Allocate(ctx context.Context, off, size uint64, mode uint32) syscall.Errno {
	if mode&(unix.FALLOC_FL_COLLAPSE_RANGE|unix.FALLOC_FL_INSERT_RANGE) != 0 {
		return syscall.EOPNOTSUPP
	}
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	if err := h.writable(int64(off + size)); err != nil {
		return errno(err)
	}
	from, to, keepSize := int64(off), int64(off+size), mode&unix.FALLOC_FL_KEEP_SIZE != 0
	allocate := func(mode uint32) error { // the model sets the size
		if e := h.LoopbackFile.Allocate(ctx, off, size, mode|unix.FALLOC_FL_KEEP_SIZE); e != 0 {
			return e
		}
		return nil
	}
	var err error
	if mode&(unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_ZERO_RANGE) != 0 {
		err = h.disk.model.Punch(h.ino, from, to, func() error { return allocate(mode) })
	} else {
		err = allocate(mode)
	}
	if err == nil && mode&unix.FALLOC_FL_PUNCH_HOLE == 0 {
		err = h.disk.model.Allocate(h.ino, from, to, keepSize)
	}
	return errno(err)
}

// Fsync serves fsync and fdatasync.
func (h *handle) Fsync(ctx context.Context, flags uint32) syscall.Errno {
	const fdatasync = 1 // FUSE_FSYNC_FDATASYNC
	kind := crashfs.KindOfSync(false, flags&fdatasync != 0)
	if h.always { // the kernel sends this after each write, which the hook has seen already
		return h.disk.sync(h.ino, kind)
	}
	return h.disk.fsync(ctx, h.at, h.ino, kind)
}

// Flush returns ENOSYS, so that the kernel stops sending flush requests.
func (h *handle) Flush(context.Context) syscall.Errno { return syscall.ENOSYS }

// Release closes the file.
func (h *handle) Release(ctx context.Context) syscall.Errno {
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	delete(h.disk.handles, h)
	if h.current() {
		if h.file.writers--; h.file.writers == 0 { // not for the handle that Setattr opens to serve O_TRUNC
			h.disk.model.Closed(h.ino) // the kernel ignores the error of a release
		}
		h.disk.store.closeIfIdle(h.ino)
	}
	return h.LoopbackFile.Release(ctx)
}
