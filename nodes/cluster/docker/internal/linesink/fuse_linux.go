package linesink

import (
	"context"
	"sync"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// Mount mounts a sink at the folder dir, which needs CAP_SYS_ADMIN and /dev/fuse. Every user may create and
// write files in it, and they stay empty. emit is called for one line at a time.
func Mount(dir string, emit func(line []byte)) (Sink, error) {
	m := &mounted{dir: dir, emit: emit, open: map[*handle]bool{}}
	options := fuse.MountOptions{Name: "linesink", AllowOther: true, DirectMountStrict: true, DisableXAttrs: true}
	if _, err := fs.Mount(dir, m, &fs.Options{MountOptions: options}); err != nil {
		return nil, err
	}
	return m, nil
}

// A mounted implements [Sink] with FUSE. It is also the root node of the FUSE file system.
type mounted struct {
	fs.Inode
	dir  string
	emit func([]byte)

	mu   sync.Mutex // guards open, and the splitters of all handles
	open map[*handle]bool
}

// Flush does nothing, because each line is emitted as soon as it is complete.
func (m *mounted) Flush() {}

func (m *mounted) Close() error {
	m.mu.Lock()
	for h := range m.open {
		h.lines.end()
	}
	m.mu.Unlock()
	return unix.Unmount(m.dir, unix.MNT_DETACH)
}

// Getattr implements fs.NodeGetattrer.
func (m *mounted) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode = 0o777
	return 0
}

// Create implements fs.NodeCreater.
func (m *mounted) Create(ctx context.Context, _ string, flags, _ uint32,
	out *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	f := &file{sink: m}
	h, openFlags, errno := f.Open(ctx, flags)
	out.Mode, out.Blksize = fileMode, blockSize
	return m.NewPersistentInode(ctx, f, fs.StableAttr{Mode: fuse.S_IFREG}), h, openFlags, errno
}

const (
	fileMode = 0o666
	// blockSize is the st_blksize of a file in bytes. The stdio of glibc takes it as the size of its buffer, so a
	// program that never flushes holds back at most the line end, and a SIGKILL loses no line.
	blockSize = 1
)

type file struct {
	fs.Inode
	sink *mounted
}

// Getattr implements fs.NodeGetattrer.
func (f *file) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Blksize = fileMode, blockSize
	return 0
}

// Setattr implements fs.NodeSetattrer. A truncation succeeds without effect.
func (f *file) Setattr(ctx context.Context, h fs.FileHandle, _ *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	return f.Getattr(ctx, h, out)
}

// Open implements fs.NodeOpener.
func (f *file) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	h := &handle{sink: f.sink, lines: splitter{emit: f.sink.emit}}
	f.sink.mu.Lock()
	defer f.sink.mu.Unlock()
	f.sink.open[h] = true
	return h, fuse.FOPEN_DIRECT_IO, 0
}

// A handle is one open file. It has its own line buffer, so the partial writes of two programs do not mix.
type handle struct {
	sink  *mounted
	lines splitter
}

// Write implements fs.FileWriter.
func (h *handle) Write(_ context.Context, data []byte, _ int64) (uint32, syscall.Errno) {
	h.sink.mu.Lock()
	defer h.sink.mu.Unlock()
	h.lines.Write(data)
	return uint32(len(data)), 0
}

// Read implements fs.FileReader.
func (h *handle) Read(context.Context, []byte, int64) (fuse.ReadResult, syscall.Errno) {
	return fuse.ReadResultData(nil), 0
}

// Ioctl implements fs.FileIoctler. The stdio of musl ignores blockSize, but flushes each line of a file on which
// TIOCGWINSZ succeeds.
func (h *handle) Ioctl(_ context.Context, request uint32, _ uint64, _, _ []byte) (int32, syscall.Errno) {
	if request == unix.TIOCGWINSZ {
		return 0, 0
	}
	return 0, syscall.ENOTTY
}

// Fsync implements fs.FileFsyncer.
func (h *handle) Fsync(context.Context, uint32) syscall.Errno { return 0 }

// Release implements fs.FileReleaser.
func (h *handle) Release(context.Context) syscall.Errno {
	h.sink.mu.Lock()
	defer h.sink.mu.Unlock()
	h.lines.end()
	delete(h.sink.open, h)
	return 0
}
