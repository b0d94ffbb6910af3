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

// intercept passes a call to the hook, and returns whether the call may proceed. The call concerns the file or folder at,
// or its entry name if that is not empty.
func (d *disk) intercept(ctx context.Context, op Op, at *fs.Inode, name string) bool {
	hook := d.hook.Load()
	if hook == nil || *hook == nil {
		return true
	}
	return (*hook)(ctx.Done(), op, path.Join(at.Path(at.Root()), name))
}

// fsync serves the fsync of a file or folder.
func (d *disk) fsync(ctx context.Context, at *fs.Inode, ino crashfs.Inode) syscall.Errno {
	if !d.intercept(ctx, Fsync, at, "") {
		return syscall.EINTR
	}
	return d.sync(ino)
}
