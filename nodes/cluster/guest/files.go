package guest

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero/experimental/sys"
	stat "github.com/tetratelabs/wazero/sys"

	"faultlab/nodes/internal/crashfs"
)

// folderMax is the limit on the total size of a node's files, in bytes.
const folderMax = 64 << 20

// A mount exposes a node's file system to wazero. It validates each file operation, and converts it to [change]
// records.
type mount struct {
	sys.UnimplementedFS
	folder *folder
}

// clean returns a path in the form that Lookup takes.
func clean(name string) string { return path.Clean(strings.TrimPrefix(name, "/")) }

// entry returns the directory entry of a clean path, which need not exist.
func (m mount) entry(name string) (crashfs.Entry, sys.Errno) {
	switch dir := m.folder.Lookup(path.Dir(name)); {
	case dir == nil || name == "..":
		return crashfs.Entry{}, sys.ENOENT
	case !dir.Dir:
		return crashfs.Entry{}, sys.ENOTDIR
	default:
		return crashfs.Entry{Dir: dir.Inode, Name: path.Base(name)}, 0
	}
}

// at applies the change c to the directory entry at the given path, which must already be cleaned.
func (m mount) at(name string, c change) (errno sys.Errno) {
	if c.entry, errno = m.entry(name); errno == 0 {
		m.folder.do(c)
	}
	return errno
}

func (m mount) OpenFile(name string, flag sys.Oflag, _ fs.FileMode) (sys.File, sys.Errno) {
	name = clean(name)
	x := m.folder.Lookup(name)
	writes := flag&(sys.O_RDWR|sys.O_WRONLY) != 0
	if x == nil && flag&sys.O_CREAT == 0 || x != nil && flag&(sys.O_WRONLY|sys.O_TRUNC) == 0 {
		m.folder.trace.recordUse(name, x)
	}
	switch {
	case x == nil && flag&sys.O_CREAT == 0:
		return nil, sys.ENOENT
	case x == nil:
		if errno := m.at(name, change{kind: makeFile}); errno != 0 {
			return nil, errno
		}
		x = m.folder.Lookup(name)
	case flag&sys.O_CREAT != 0 && flag&sys.O_EXCL != 0:
		return nil, sys.EEXIST
	case x.Dir && writes:
		return nil, sys.EISDIR
	case !x.Dir && flag&sys.O_DIRECTORY != 0:
		return nil, sys.ENOTDIR
	case flag&sys.O_TRUNC != 0 && writes && (len(x.Data) > 0 || m.folder.mode == crashfs.Ext4):
		m.folder.do(change{kind: truncate, inode: x.Inode})
	}
	return &handle{
		in: m.folder, file: x, writes: writes, add: flag&sys.O_APPEND != 0, syncs: flag & (sys.O_SYNC | sys.O_DSYNC),
	}, 0
}

func status(x *crashfs.Node) stat.Stat_t {
	mode := fs.FileMode(0o666)
	if x.Dir {
		mode = fs.ModeDir | 0o777
	}
	return stat.Stat_t{
		Ino: stat.Inode(x.Inode), Mode: mode, Nlink: uint64(x.Links), Size: int64(len(x.Data)),
		Atim: x.Modified, Mtim: x.Modified, Ctim: x.Modified,
	}
}

func (m mount) Stat(name string) (stat.Stat_t, sys.Errno) {
	if x := m.folder.Lookup(clean(name)); x != nil {
		return status(x), 0
	}
	m.folder.trace.recordUse(clean(name), nil)
	return stat.Stat_t{}, sys.ENOENT
}

func (m mount) Lstat(name string) (stat.Stat_t, sys.Errno) { return m.Stat(name) }

func (m mount) Mkdir(name string, _ fs.FileMode) sys.Errno {
	name = clean(name)
	if m.folder.Lookup(name) != nil {
		return sys.EEXIST
	}
	return m.at(name, change{kind: makeFolder})
}

func (m mount) Link(from, to string) sys.Errno {
	from, to = clean(from), clean(to)
	switch x := m.folder.Lookup(from); {
	case x == nil:
		return sys.ENOENT
	case m.folder.Lookup(to) != nil:
		return sys.EEXIST
	case x.Dir:
		return sys.EPERM
	default:
		return m.at(to, change{kind: link, inode: x.Inode})
	}
}

func (m mount) Rename(from, to string) sys.Errno {
	from, to = clean(from), clean(to)
	x, old := m.folder.Lookup(from), m.folder.Lookup(to)
	switch {
	case x == nil:
		return sys.ENOENT
	case x == old:
		return 0
	case from == ".", to == ".", strings.HasPrefix(to, from+"/"):
		return sys.EINVAL
	case old != nil && old.Dir && !x.Dir:
		return sys.EISDIR
	case old != nil && !old.Dir && x.Dir:
		return sys.ENOTDIR
	case old != nil && len(old.Entries) > 0:
		return sys.ENOTEMPTY
	}
	target, errno := m.entry(to)
	if errno != 0 {
		return errno
	}
	return m.at(from, change{kind: rename, to: target})
}

func (m mount) Unlink(name string) sys.Errno {
	name = clean(name)
	switch x := m.folder.Lookup(name); {
	case x == nil:
		return sys.ENOENT
	case x.Dir:
		return sys.EISDIR
	}
	return m.at(name, change{kind: remove})
}

func (m mount) Rmdir(name string) sys.Errno {
	name = clean(name)
	switch x := m.folder.Lookup(name); {
	case x == nil:
		return sys.ENOENT
	case !x.Dir:
		return sys.ENOTDIR
	case name == ".":
		return sys.EINVAL
	case len(x.Entries) > 0:
		return sys.ENOTEMPTY
	}
	return m.at(name, change{kind: remove})
}

func (m mount) Chmod(name string, _ fs.FileMode) sys.Errno { return m.known(name) }

func (m mount) Utimens(name string, _, _ int64) sys.Errno { return m.known(name) }

func (m mount) known(name string) sys.Errno {
	if m.folder.Lookup(clean(name)) == nil {
		return sys.ENOENT
	}
	return 0
}

// A handle is an open file or folder.
type handle struct {
	sys.UnimplementedFile
	in     *folder
	file   *crashfs.Node
	at     int64     // the offset of the next read or write; for a folder, the number of entries returned
	writes bool      // opened for writing
	add    bool      // O_APPEND
	syncs  sys.Oflag // O_SYNC, O_DSYNC or neither
}

func (h *handle) IsDir() (bool, sys.Errno)       { return h.file.Dir, 0 }
func (h *handle) IsAppend() bool                 { return h.add }
func (h *handle) SetAppend(on bool) sys.Errno    { h.add = on; return 0 }
func (h *handle) Ino() (stat.Inode, sys.Errno)   { return stat.Inode(h.file.Inode), 0 }
func (h *handle) Dev() (uint64, sys.Errno)       { return 1, 0 }
func (h *handle) Stat() (stat.Stat_t, sys.Errno) { return status(h.file), 0 }
func (h *handle) Utimens(int64, int64) sys.Errno { return 0 }
func (h *handle) Datasync() sys.Errno            { return h.sync(true) }
func (h *handle) Sync() sys.Errno                { return h.sync(false) }

// deleted reports whether the file's removal is durable. Such a file exists only for the handles that are open.
func (h *handle) deleted() bool { return h.in.Node(h.file.Inode) == nil }

func (h *handle) Close() sys.Errno {
	if h.writes && !h.in.ended && h.in.FlushesOnClose(h.file.Inode) {
		h.in.do(change{kind: closeFile, inode: h.file.Inode})
	}
	return 0
}

// sync is fsync, or fdatasync if dataOnly is set. It returns at once, and the program's later messages wait for the
// disk.
func (h *handle) sync(dataOnly bool) sys.Errno {
	if h.in.disk.FailsFsync() {
		h.in.do(change{kind: failedFsync, inode: h.file.Inode})
		h.in.syncFailed = true
		return sys.EIO
	}
	c := change{kind: fsync, inode: h.file.Inode}
	if dataOnly {
		c.number = 1
	}
	h.in.do(c)
	h.in.disk.Sync()
	return 0
}

func (h *handle) Read(buf []byte) (int, sys.Errno) {
	n, errno := h.Pread(buf, h.at)
	h.at += int64(n)
	return n, errno
}

func (h *handle) Pread(buf []byte, at int64) (int, sys.Errno) {
	switch {
	case h.file.Dir:
		return 0, sys.EISDIR
	case at < 0:
		return 0, sys.EINVAL
	}
	n, _ := h.file.ReadAt(buf, at) // the only error is io.EOF
	return n, 0
}

// place is an alias of int64. It keeps go vet from expecting Seek to have the signature of io.Seeker.
type place = int64

func (h *handle) Seek(offset place, whence int) (int64, sys.Errno) {
	switch whence {
	case 1:
		offset += h.at
	case 2:
		offset += int64(len(h.file.Data))
	}
	if offset < 0 || whence < 0 || whence > 2 {
		return 0, sys.EINVAL
	}
	h.at = offset
	return offset, 0
}

func (h *handle) Readdir(n int) (all []sys.Dirent, errno sys.Errno) {
	if !h.file.Dir || h.file.Links == 0 {
		return nil, sys.EBADF
	}
	names := slices.Sorted(maps.Keys(h.file.Entries))
	names = names[min(h.at, int64(len(names))):]
	if n > 0 {
		names = names[:min(n, len(names))]
	}
	for _, name := range names {
		st := status(h.in.Node(h.file.Entries[name]))
		all = append(all, sys.Dirent{Ino: st.Ino, Name: name, Type: st.Mode.Type()})
	}
	h.at += int64(len(all))
	return all, 0
}

func (h *handle) Write(buf []byte) (int, sys.Errno) {
	at := h.at
	if h.add {
		at = int64(len(h.file.Data))
	}
	n, errno := h.Pwrite(buf, at)
	h.at = at + int64(n)
	return n, errno
}

// resizable returns the error for a change that leaves the file with at least offset+length bytes, or 0.
func (h *handle) resizable(offset int64, length int) sys.Errno {
	switch growth := offset + int64(length-len(h.file.Data)); {
	case h.file.Dir:
		return sys.EISDIR
	case offset < 0:
		return sys.EINVAL
	case offset > folderMax-int64(length), growth > 0 && h.in.Used()+growth > folderMax:
		return sys.EIO
	}
	return 0
}

func (h *handle) Pwrite(buf []byte, at int64) (int, sys.Errno) {
	if errno := h.resizable(at, len(buf)); errno != 0 || len(buf) == 0 {
		return 0, errno
	}
	if h.in.do(change{kind: write, inode: h.file.Inode, number: uint64(at), data: buf}); h.deleted() {
		h.file.WriteAt(buf, at)
	}
	if h.syncs != 0 {
		if errno := h.sync(h.syncs == sys.O_DSYNC); errno != 0 {
			return 0, errno
		}
	}
	return len(buf), 0
}

func (h *handle) Truncate(size int64) sys.Errno {
	if errno := h.resizable(size, 0); errno != 0 {
		return errno
	}
	if h.in.do(change{kind: truncate, inode: h.file.Inode, number: uint64(size)}); h.deleted() {
		h.file.Truncate(size)
	}
	return 0
}
