//go:build linux && (amd64 || arm64)

package vfs

import (
	"bytes"
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// Limits of an inotify instance, and of the instances that watch one inode.
const maxQueuedEvents, maxWatches, maxWatchers = 16384, 8192, 128

// An inotify holds the state of one inotify(7) instance.
type inotify struct {
	watches []*watch
	last    int32    // the newest watch descriptor
	events  [][]byte // each a struct inotify_event
	queue   kernel.Queue
}

type watch struct {
	owner *inotify
	node  *inode
	id    int32
	mask  uint32
}

func (fs *FS) handleInotify() {
	fs.handle(abi.SysInotifyInit, func(c call) (int64, error) { return c.Process.Open(&inotify{}, 0) })
	fs.handle(unix.SYS_INOTIFY_INIT1, func(c call) (int64, error) {
		if c.Int(0)&^(unix.IN_NONBLOCK|unix.IN_CLOEXEC) != 0 {
			return 0, unix.EINVAL
		}
		return c.Process.Open(&inotify{}, c.Int(0))
	})
	fs.handle(unix.SYS_INOTIFY_ADD_WATCH, call.addWatch)
	fs.handleVoid(unix.SYS_INOTIFY_RM_WATCH, func(c call) error {
		in, err := c.inotify()
		if err != nil {
			return err
		}
		i := slices.IndexFunc(in.watches, func(w *watch) bool { return int(w.id) == c.Int(1) })
		if i < 0 {
			return unix.EINVAL
		}
		in.watches[i].end()
		return nil
	})
}

func (c call) inotify() (*inotify, error) {
	d, err := c.File(0)
	if err != nil {
		return nil, err
	}
	if in, ok := d.File.(*inotify); ok {
		return in, nil
	}
	return nil, unix.EINVAL
}

func (c call) addWatch() (int64, error) {
	in, err := c.inotify()
	if err != nil {
		return 0, err
	}
	mask := uint32(c.Args[2])
	if mask == 0 {
		return 0, unix.EINVAL
	}
	n, err := c.findPath(cwd, c.String(c.Args[1]), mask&unix.IN_DONT_FOLLOW == 0)
	if err == nil {
		err = c.may(n, unix.R_OK)
	}
	if err != nil {
		return 0, err
	}
	switch i := slices.IndexFunc(n.watches, func(w *watch) bool { return w.owner == in }); {
	case mask&unix.IN_ONLYDIR != 0 && !n.isDir():
		return 0, unix.ENOTDIR
	case i >= 0 && mask&unix.IN_MASK_CREATE != 0:
		return 0, unix.EEXIST
	case i >= 0:
		if mask&unix.IN_MASK_ADD != 0 {
			mask |= n.watches[i].mask
		}
		n.watches[i].mask = mask
		return int64(n.watches[i].id), nil
	case len(in.watches) >= maxWatches || len(n.watches) >= maxWatchers:
		return 0, unix.ENOSPC
	}
	in.last++
	w := &watch{in, n, in.last, mask}
	in.watches, n.watches = append(in.watches, w), append(n.watches, w)
	return int64(w.id), nil
}

// notify reports an event to the watchers of an inode and of its directory.
func (n *inode) notify(event uint32) {
	if n.parent != nil && n.links > 0 {
		location{dir: n.parent, name: n.name}.notify(n, event, 0)
	}
	n.notifySelf(event | n.dirFlag())
}

func (n *inode) notifySelf(event uint32) { n.send(event, 0, "") }

// notify reports an event of an entry to the watchers of its directory.
func (l location) notify(n *inode, event, cookie uint32) {
	l.dir.send(event|n.dirFlag(), cookie, l.name)
}

func (n *inode) dirFlag() uint32 {
	if n.isDir() {
		return unix.IN_ISDIR
	}
	return 0
}

func (n *inode) send(event, cookie uint32, name string) {
	for _, w := range slices.Clone(n.watches) {
		if w.mask&event&unix.IN_ALL_EVENTS != 0 {
			if w.owner.add(w.id, event, cookie, name); w.mask&unix.IN_ONESHOT != 0 {
				w.end()
			}
		}
	}
}

// endWatchesIfDeleted notifies the inode's watchers once it has no name, and is neither open nor mapped.
func (n *inode) endWatchesIfDeleted() {
	if n.links > 0 || n.users > 0 {
		return
	}
	for n.notifySelf(unix.IN_DELETE_SELF); len(n.watches) > 0; {
		n.watches[0].end()
	}
}

func (w *watch) end() {
	same := func(other *watch) bool { return other == w }
	w.owner.watches, w.node.watches = slices.DeleteFunc(w.owner.watches, same), slices.DeleteFunc(w.node.watches, same)
	w.owner.add(w.id, unix.IN_IGNORED, 0, "")
}

// add queues an event, unless it equals the newest one.
func (in *inotify) add(id int32, mask, cookie uint32, name string) {
	if len(in.events) >= maxQueuedEvents {
		id, mask, cookie, name = -1, unix.IN_Q_OVERFLOW, 0, ""
	}
	padded := 0
	if name != "" {
		padded = (len(name)/unix.SizeofInotifyEvent + 1) * unix.SizeofInotifyEvent
	}
	event := make([]byte, unix.SizeofInotifyEvent+padded)
	for i, field := range []uint32{uint32(id), mask, cookie, uint32(padded)} {
		binary.LittleEndian.PutUint32(event[4*i:], field)
	}
	copy(event[unix.SizeofInotifyEvent:], name)
	if len(in.events) == 0 || !bytes.Equal(in.events[len(in.events)-1], event) {
		in.events = append(in.events, event)
		in.queue.Notify(kernel.In)
	}
}

func (in *inotify) Read(_ *kernel.Call, into []byte) (n int, err error) {
	if len(in.events) == 0 {
		return 0, unix.EAGAIN
	}
	for ; len(in.events) > 0 && len(in.events[0]) <= len(into)-n; in.events = in.events[1:] {
		n += copy(into[n:], in.events[0])
	}
	if n == 0 {
		return 0, unix.EINVAL
	}
	return n, nil
}

func (in *inotify) Queue() *kernel.Queue { return &in.queue }

func (in *inotify) Ready() kernel.Events {
	if len(in.events) > 0 {
		return kernel.In
	}
	return 0
}

func (in *inotify) Close() {
	for len(in.watches) > 0 {
		in.watches[0].end()
	}
}
