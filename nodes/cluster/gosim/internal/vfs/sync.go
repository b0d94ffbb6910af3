//go:build linux && (amd64 || arm64)

package vfs

import (
	"maps"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/tracing"
	"faultlab/nodes/internal/crashfs"
)

// An fsync takes between minSync and maxSync. With probability 1/rareSync, it takes up to maxRareSync longer.
const (
	minSync, maxSync = 200 * time.Microsecond, 800 * time.Microsecond
	rareSync         = 50
	maxRareSync      = 5 * time.Millisecond
)

// A pendingSync is the state of a call that waits for the disk.
type pendingSync struct {
	files      []*file
	changes    []crashfs.PendingSync // for each file
	everything bool
	until      time.Duration // the value of Call.Elapsed at the end
	result     int
	traced     []*tracing.Sync
}

func (fs *FS) handleSyncs() {
	fs.handleVoid(unix.SYS_FSYNC, func(c call) error { return c.fsync(false) })
	fs.handleVoid(unix.SYS_FDATASYNC, func(c call) error { return c.fsync(true) })
	fs.handleVoid(unix.SYS_SYNCFS, func(c call) error {
		if n, err := c.descriptor(0); err != nil || !n.durable() {
			return err
		}
		return c.syncAll()
	})
	fs.handleVoid(unix.SYS_SYNC, func(c call) error {
		if err := c.syncAll(); err != unix.EIO { // sync reports no errors
			return err
		}
		return nil
	})
	// These calls only start write-back or reads, so they make nothing durable.
	fs.handleVoid(unix.SYS_SYNC_FILE_RANGE, func(c call) error {
		const known = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
		if f, _ := c.file(0, nil); f != nil && f.device != nil {
			return unix.ESPIPE
		}
		return c.hint(int64(c.Args[1]) >= 0 && int64(c.Args[2]) >= 0 && c.Int(3)&^known == 0)
	})
	fs.handleVoid(unix.SYS_FADVISE64, func(c call) error {
		return c.hint(int64(c.Args[2]) >= 0 && uint32(c.Args[3]) <= unix.FADV_NOREUSE)
	})
	fs.handleVoid(unix.SYS_READAHEAD, func(c call) error { return c.hint(true) })
}

func (c call) hint(valid bool) error {
	_, err := c.file(0, unix.ESPIPE)
	if err == nil && !valid {
		return unix.EINVAL
	}
	return err
}

func (c call) fsync(dataOnly bool) error {
	pending, blocked := c.State.(*pendingSync)
	if !blocked {
		f, err := c.file(0, unix.EINVAL)
		if err != nil {
			return err
		}
		if f.node.open != nil {
			return unix.EINVAL
		}
		f.node.collect(0, maxFileSize)
		pending = c.beginSync(0, dataOnly, f)
	}
	_, err := c.await(pending)
	return err
}

func (c call) syncAll() error {
	pending, blocked := c.State.(*pendingSync)
	if !blocked {
		for _, p := range c.fs.machine.Processes() {
			if t := c.fs.tasks[p]; t != nil {
				for _, w := range t.windows {
					w.collect(0, maxFileSize)
				}
			}
		}
		for _, w := range c.fs.caches {
			w.collect(0, maxFileSize)
		}
		pending = &pendingSync{everything: true, until: c.Elapsed() + c.fs.syncTime()}
		if traced := c.fs.machine.Traced; traced != nil {
			pending.traced = append(pending.traced, traced.Sync("", c.fs.tracedFiles()...))
		}
	}
	_, err := c.await(pending)
	return err
}

func (fs *FS) syncTime() time.Duration {
	d := minSync + time.Duration(fs.Rand.Int64N(int64(maxSync-minSync)))
	if fs.Rand.IntN(rareSync) == 0 {
		d += time.Duration(fs.Rand.Int64N(int64(maxRareSync)))
	}
	return d + fs.faults.Slow
}

// beginSync starts to make the current state of the files durable. result is the value that the system call will
// return. dataOnly is set for the calls that are like fdatasync.
func (c call) beginSync(result int, dataOnly bool, files ...*file) *pendingSync {
	pending := &pendingSync{result: result}
	for _, f := range files {
		if f.node.durable() {
			f.node.syncedAt = c.fs.machine.Loop.Now()
			f.node.syncs++
			changes := c.fs.disk.BeginSync(f.node.number, crashfs.KindOfSync(f.node.isDir(), dataOnly))
			pending.files, pending.changes = append(pending.files, f), append(pending.changes, changes)
			if n := f.node; n.isTraced() {
				pending.traced = append(pending.traced, c.fs.machine.Traced.Sync(n.path(), n.trace()))
			}
		}
	}
	if len(pending.files) > 0 {
		pending.until = c.Elapsed() + c.fs.syncTime()
	}
	return pending
}

// await blocks the call until the disk has finished. Nothing becomes durable before then.
func (c call) await(pending *pendingSync) (result int, err error) {
	if left := pending.until - c.Elapsed(); left > 0 {
		c.State, c.Uninterruptible = pending, true
		return 0, c.Block(left)
	}
	fs, fails := c.fs, c.fs.faults.FailedSync > 0
	for _, s := range pending.traced {
		s.Finish(fails)
	}
	for i, f := range pending.files {
		n := f.node
		if fails {
			n.failSync()
		} else {
			must(fs.disk.FinishSync(pending.changes[i]))
			n.remember()
		}
		// As on Linux, each open file reports a failed write-back once.
		if f.syncErrors != n.syncErrors {
			f.syncErrors, n.unreported = n.syncErrors, false
			err = unix.EIO
			if n.syncFaulted { // otherwise the size limit has lost a store to a mapping
				fs.Faulted()
			}
		}
	}
	switch {
	case pending.everything && fails:
		for _, number := range slices.Sorted(maps.Keys(fs.inodes)) {
			if fs.disk.Dirty(number) {
				fs.inodes[number].failSync()
			}
		}
		err = fs.injected(unix.EIO)
	case pending.everything:
		must(fs.disk.SyncAll())
		fs.reliance.settledAt = fs.machine.Loop.Now()
	}
	if err != nil {
		return 0, err
	}
	return pending.result, nil
}

func (n *inode) failSync() {
	must(n.fs.disk.FailSync(n.number))
	n.syncErrors++
	n.syncFaulted = true
	n.unreported = true
}
