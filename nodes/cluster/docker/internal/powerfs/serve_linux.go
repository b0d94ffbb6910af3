package powerfs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// This file connects the file system to the kernel. It replaces the server of go-fuse for the sake of syncfs and sync:
// Linux forwards those calls only to a FUSE file system that is mounted on a block device, and go-fuse cannot serve them.

const (
	maxTransfer = 1 << 20 // the largest read or write, in bytes
	bufferSize  = maxTransfer + 4096
	idleMax     = 16 // goroutines that wait for a request

	opSyncfs = 50 // FUSE_SYNCFS

	// pollProbe is a file that go-fuse provides in the root of every mount. go-fuse answers a poll of this file with
	// ENOSYS.
	pollProbe = ".go-fuse-epoll-hack"
)

// A connection serves the requests of one mount.
type connection struct {
	fd       int // of /dev/fuse
	protocol *fuse.ProtocolServer
	syncfs   func() syscall.Errno

	workers sync.WaitGroup
	idle    atomic.Int32

	probing    atomic.Bool // a syncfs request is the one of probe
	seesSyncfs atomic.Bool
}

// connect mounts a file system and serves it until it is unmounted.
func connect(at string, root fuse.RawFileSystem, syncfs func() syscall.Errno) (*connection, error) {
	fd, err := mountOnLoopDevice(at)
	if err != nil {
		fd, err = mountFUSE("powerfs", at, "fuse.powerfs")
	}
	if err != nil {
		return nil, err
	}
	// Without ExplicitDataCacheControl, a read drops a file's cached pages whenever its modification time has changed. That
	// races with writes, and can leave old data in the cache. Files change only through this mount, so the cache stays valid.
	options := &fuse.MountOptions{DisableXAttrs: true, MaxWrite: maxTransfer, MaxBackground: 12, ExplicitDataCacheControl: true}
	c := &connection{fd: fd, protocol: fuse.NewProtocolServer(root, options), syncfs: syncfs}
	c.addWorker()
	go func() {
		c.workers.Wait()
		unix.Close(fd)
	}()
	if err := c.probe(at); err != nil {
		return nil, errors.Join(err, Unmount(at))
	}
	return c, nil
}

// mountFUSE mounts a FUSE file system, and returns the descriptor on which its requests arrive.
func mountFUSE(source, at, fsType string) (int, error) {
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, fmt.Errorf("open /dev/fuse: %w", err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d,max_read=%d,allow_other,default_permissions",
		fd, unix.S_IFDIR, os.Geteuid(), os.Getegid(), maxTransfer)
	if err := unix.Mount(source, at, fsType, unix.MS_NOSUID|unix.MS_NODEV, options); err != nil {
		unix.Close(fd)
		return 0, err
	}
	return fd, nil
}

// mountOnLoopDevice is mountFUSE on an empty loop device, which the kernel frees at the unmount.
func mountOnLoopDevice(at string) (int, error) {
	control, err := openDevice("/dev/loop-control", unix.S_IFCHR, unix.Mkdev(10, 237))
	if err != nil {
		return 0, err
	}
	defer control.Close()
	backing, err := unix.MemfdCreate("powerfs", unix.MFD_CLOEXEC)
	if err != nil {
		return 0, err
	}
	defer unix.Close(backing)
	config := &unix.LoopConfig{Fd: uint32(backing), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	for range 100 {
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return 0, err
		}
		// With the module parameter max_part the minor number is not the device's number.
		major, minor := uint32(7), uint32(number)
		if text, err := os.ReadFile(fmt.Sprintf("/sys/block/loop%d/dev", number)); err == nil {
			fmt.Sscanf(string(text), "%d:%d", &major, &minor)
		}
		device, err := openDevice(fmt.Sprintf("/dev/loop%d", number), unix.S_IFBLK, unix.Mkdev(major, minor))
		if err != nil {
			return 0, err
		}
		fd := 0
		if err = unix.IoctlLoopConfigure(int(device.Fd()), config); err == nil {
			fd, err = mountFUSE(device.Name(), at, "fuseblk.powerfs")
		}
		if device.Close(); err != unix.EBUSY { // EBUSY: another process took the device first
			return fd, err
		}
	}
	return 0, unix.EBUSY
}

// openDevice opens a device. It creates the device file if that is missing, as it is in a container.
func openDevice(path string, kind uint32, number uint64) (*os.File, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		unix.Mknod(path, kind|0o600, int(number)) // if this fails, so does the open
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}

// probe finds out whether the kernel forwards syncfs. It also makes the kernel stop forwarding poll requests. Go's
// runtime polls each file that it opens, and could deadlock if this process had to answer its own poll.
func (c *connection) probe(at string) error {
	fd, err := unix.Open(filepath.Join(at, pollProbe), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	c.probing.Store(true)
	unix.Syncfs(fd)
	c.probing.Store(false)
	return nil
}

func (c *connection) addWorker() {
	c.idle.Add(1)
	c.workers.Go(c.work)
}

// work serves requests. It keeps another worker waiting meanwhile, because a request may be slow.
func (c *connection) work() {
	in, out := make([]byte, bufferSize), make([]byte, bufferSize)
	for {
		n, err := unix.Read(c.fd, in)
		switch {
		case err == unix.EINTR || err == unix.EAGAIN || err == unix.ENOENT: // ENOENT: the request was interrupted
			continue
		case err != nil: // ENODEV after the unmount
			return
		}
		if c.idle.Add(-1) == 0 {
			c.addWorker()
		}
		if reply := c.serve(in[:n], out); len(reply) > 0 {
			unix.Write(c.fd, reply) // fails only if nothing waits for the reply
		}
		if c.idle.Add(1) > idleMax {
			if c.idle.Add(-1) == 0 {
				c.addWorker()
			}
			return
		}
	}
}

// serve returns the reply to a request, in out. The reply is empty if the request takes none.
//
// A request starts with its length (4 bytes), opcode (4) and id (8); a reply with its length, negated error and that id.
func (c *connection) serve(request, out []byte) []byte {
	var status syscall.Errno
	switch {
	case binary.NativeEndian.Uint32(request[4:]) != opSyncfs:
		n, code := c.protocol.HandleRequest([][]byte{request}, [][]byte{out})
		if code.Ok() {
			return out[:n]
		}
		status = syscall.Errno(code)
	case c.probing.Load():
		c.seesSyncfs.Store(true)
	default:
		status = c.syncfs()
	}
	reply := binary.NativeEndian.AppendUint32(out[:0], 16)
	reply = binary.NativeEndian.AppendUint32(reply, uint32(-int32(status)))
	return append(reply, request[8:16]...)
}
