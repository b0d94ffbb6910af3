package powerfs

import (
	"context"
	"path"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"

	"faultlab/nodes/internal/crashfs"
)

// Intercept makes the file system call hook for every fsync and rename from now on. A nil hook ends that.
func (f *FS) Intercept(hook Hook) { f.disk.hook.Store(&hook) }

// intercept passes a file operation to the hook, and reports whether the operation may proceed. The operation applies
// to the given inode or, if name is not empty, to that entry in the inode's folder.
func (d *disk) intercept(ctx context.Context, op Op, at *fs.Inode, name string) bool {
	hook := d.hook.Load()
	if hook == nil || *hook == nil {
		return true
	}
	return (*hook)(ctx.Done(), op, path.Join(at.Path(at.Root()), name))
}

// fsync serves the fsync of a file or folder.
func (d *disk) fsync(ctx context.Context, at *fs.Inode, ino crashfs.Inode, kind crashfs.SyncKind) syscall.Errno {
	if !d.intercept(ctx, Fsync, at, "") {
		return syscall.EINTR
	}
	return d.sync(ino, kind)
}
