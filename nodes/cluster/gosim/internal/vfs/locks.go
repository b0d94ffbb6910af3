//go:build linux && (amd64 || arm64)

package vfs

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// maxLocks is the number of locked ranges that a file may have.
const maxLocks = 10_000

// A lock covers the bytes first..last of a file, both included.
type lock struct {
	owner       any // a *kernel.Process for a POSIX lock, otherwise a *file
	kind        int16
	first, last int64
}

// A lockRequest has the layout of C's struct flock. It replaces unix.Flock_t, which does not declare all of the
// padding.
type lockRequest struct {
	Type, Whence int16
	_            int32
	Start, Len   int64
	Pid          int32
	_            int32
}

// A lockTable has locks that can conflict with each other.
type lockTable []lock

// locks holds the file locks of an inode. Locks taken with flock and locks taken with fcntl do not interact.
type locks struct {
	whole, ranges lockTable
	released      kernel.Queue
}

// conflict returns a lock in the table that conflicts with the wanted lock, or nil.
func (t lockTable) conflict(wanted lock) *lock {
	for i, l := range t {
		overlaps := l.first <= wanted.last && wanted.first <= l.last
		if overlaps && l.owner != wanted.owner && (l.kind == unix.F_WRLCK || wanted.kind == unix.F_WRLCK) {
			return &t[i]
		}
	}
	return nil
}

// with returns the table that results from applying next, which locks or unlocks a byte range for one owner. Adjacent
// locks of the same kind are merged.
func (t lockTable) with(next lock) (result lockTable) {
	for _, l := range t {
		switch {
		case l.owner != next.owner || l.last < next.first-1 || next.last < l.first-1:
			result = append(result, l)
		case l.kind == next.kind:
			next.first, next.last = min(l.first, next.first), max(l.last, next.last)
		default:
			if l.first < next.first {
				result = append(result, lock{l.owner, l.kind, l.first, next.first - 1})
			}
			if l.last > next.last {
				result = append(result, lock{l.owner, l.kind, next.last + 1, l.last})
			}
		}
	}
	if next.kind != unix.F_UNLCK {
		result = append(result, next)
	}
	return result
}

// acquire applies the wanted lock to the table. If wait is set, the call blocks while another lock conflicts with it.
func (ls *locks) acquire(c *kernel.Call, table *lockTable, wanted lock, wait bool) error {
	switch {
	case wanted.kind == unix.F_UNLCK || table.conflict(wanted) == nil:
	case wait:
		return c.Block(kernel.NoTimeout, &ls.released)
	default:
		return unix.EAGAIN
	}
	changed := table.with(wanted)
	if len(changed) > maxLocks {
		return unix.ENOLCK
	}
	*table = changed
	ls.released.Notify(0)
	return nil
}

// Flush releases the POSIX locks that a process has on the inode, through any open file.
func (f *file) Flush(p *kernel.Process) { f.node.locks.releaseAll(p) }

// releaseAll releases the locks of one owner.
func (ls *locks) releaseAll(owner any) {
	owned := func(l lock) bool { return l.owner == owner }
	ls.whole, ls.ranges = slices.DeleteFunc(ls.whole, owned), slices.DeleteFunc(ls.ranges, owned)
	ls.released.Notify(0)
}

func (fs *FS) handleLocks() { fs.handleVoid(unix.SYS_FLOCK, call.flock) }

func (c call) flock() error {
	kinds := map[int]int16{unix.LOCK_SH: unix.F_RDLCK, unix.LOCK_EX: unix.F_WRLCK, unix.LOCK_UN: unix.F_UNLCK}
	kind, valid := kinds[c.Int(1)&^unix.LOCK_NB]
	if !valid {
		return unix.EINVAL
	}
	f, err := c.file(0, nil)
	if f == nil { // a pipe or a socket has no other open file that could conflict
		return err
	}
	ls := &f.node.locks
	// Linux converts a lock by releasing it first.
	if i := slices.IndexFunc(ls.whole, func(l lock) bool { return l.owner == f && l.kind != kind }); i >= 0 {
		ls.whole = slices.Delete(ls.whole, i, i+1)
		ls.released.Notify(0)
	}
	return ls.acquire(c.Call, &ls.whole, lock{f, kind, 0, math.MaxInt64}, c.Int(1)&unix.LOCK_NB == 0)
}

// Fcntl handles POSIX locks and open file description locks.
func (f *file) Fcntl(c *kernel.Call) (int64, error) {
	var owner any
	command := c.Int(1)
	switch command {
	case unix.F_GETLK, unix.F_SETLK, unix.F_SETLKW:
		owner = c.Process
	case unix.F_OFD_GETLK, unix.F_OFD_SETLK, unix.F_OFD_SETLKW:
		owner = f
	case unix.F_ADD_SEALS, unix.F_GET_SEALS:
		return f.fcntlSeals(c)
	case unix.F_SET_RW_HINT: // RocksDB tells the disk how long its data will live
		return 0, nil
	case unix.F_GETPIPE_SZ, unix.F_SETPIPE_SZ:
		return 0, unix.EBADF
	default:
		return 0, c.Unsupported(unix.EINVAL, "fcntl command %d", command)
	}
	var request lockRequest
	c.Load(c.Args[2], &request)
	wanted, err := f.parseLock(owner, request)
	if err != nil {
		return 0, err
	}
	ls := &f.node.locks
	switch {
	case command == unix.F_GETLK || command == unix.F_OFD_GETLK:
		if wanted.kind == unix.F_UNLCK {
			return 0, unix.EINVAL
		}
		if request.Type = unix.F_UNLCK; ls.ranges.conflict(wanted) != nil {
			request = ls.ranges.conflict(wanted).describe()
		}
		c.Store(c.Args[2], request)
		return 0, nil
	case wanted.kind == unix.F_RDLCK && !f.readable(), wanted.kind == unix.F_WRLCK && !f.writable():
		return 0, unix.EBADF
	}
	if command == unix.F_SETLKW {
		return 0, f.node.fs.enter(c).waitForLock(ls, wanted)
	}
	return 0, ls.acquire(c, &ls.ranges, wanted, command == unix.F_OFD_SETLKW)
}

// A lockWait is the request of a process for a POSIX lock that another owner has.
type lockWait struct {
	locks  *locks
	wanted lock
}

// waitForLock acquires a POSIX lock. It returns EDEADLK if the holder waits for the caller, directly or through others.
func (c call) waitForLock(ls *locks, wanted lock) error {
	const maxChain = 10 // as in Linux
	c.lockWait = nil
	request := &lockWait{ls, wanted}
	for i, w := 0, request; i < maxChain && w != nil && wanted.kind != unix.F_UNLCK; i++ {
		held := w.locks.ranges.conflict(w.wanted)
		if held == nil {
			break
		}
		holder, _ := held.owner.(*kernel.Process)
		if holder == c.Process {
			return unix.EDEADLK
		}
		if w = nil; c.fs.tasks[holder] != nil {
			w = c.fs.tasks[holder].lockWait
		}
	}
	err := ls.acquire(c.Call, &ls.ranges, wanted, true)
	if _, failed := err.(unix.Errno); err != nil && !failed {
		c.lockWait = request
	}
	return err
}

func (f *file) parseLock(owner any, r lockRequest) (lock, error) {
	origins := map[int16]int64{unix.SEEK_SET: 0, unix.SEEK_CUR: f.offset, unix.SEEK_END: f.node.data.size}
	origin, valid := origins[r.Whence]
	l := lock{owner, r.Type, origin + r.Start, math.MaxInt64}
	switch {
	case !valid || uint16(r.Type) > unix.F_UNLCK || owner == f && r.Pid != 0:
		return l, unix.EINVAL
	case r.Start > math.MaxInt64-origin:
		return l, unix.EOVERFLOW
	case l.first < 0 || r.Len < 0 && l.first+r.Len < 0:
		return l, unix.EINVAL
	case r.Len > 0 && r.Len-1 > math.MaxInt64-l.first:
		return l, unix.EOVERFLOW
	case r.Len > 0:
		l.last = l.first + r.Len - 1
	case r.Len < 0:
		l.first, l.last = l.first+r.Len, l.first-1
	}
	return l, nil
}

// describe returns the lock as F_GETLK reports it.
func (l *lock) describe() lockRequest {
	r := lockRequest{Type: l.kind, Start: l.first, Pid: -1}
	if l.last != math.MaxInt64 {
		r.Len = l.last - l.first + 1
	}
	if p, ok := l.owner.(*kernel.Process); ok {
		r.Pid = int32(p.PID)
	}
	return r
}
