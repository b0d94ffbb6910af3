//go:build linux && (amd64 || arm64)

package vfs

import (
	"fmt"

	"golang.org/x/sys/unix"

	"faultlab/internal/sites"
)

// This file implements changes to the data of a regular file. Each change is also passed to the crash-consistency model
// and to the file's memory mappings.

// fits returns how many bytes of a write the disk has space for, or an error if it has none.
func (n *inode) fits(offset int64, length int) (int, error) {
	if offset >= maxFileSize {
		return 0, unix.EFBIG
	}
	fs, end := n.fs, min(offset+int64(length), maxFileSize)
	if n.sealedAgainstWrites() || n.sealedAgainstSize(max(end, n.data.size)) {
		return 0, unix.EPERM
	}
	free := maxPages - fs.pages
	for at := offset; at < end; at = roundUp(at + 1) {
		if n.data.has(at / pageSize) {
			continue
		}
		full := fs.faults.Full > 0 && n.durable() && at >= roundUp(n.reserved)
		switch free--; {
		case free >= 0 && !full:
		case at > offset:
			return int(at - offset), nil
		case full:
			return 0, fs.injected(unix.ENOSPC)
		default:
			return 0, fs.exhausted()
		}
	}
	return int(end - offset), nil
}

// exhausted reports that the files have reached the limits of the simulated disk. That is not a fault, or else a program
// could fill its disk to have its crashes excused.
func (fs *FS) exhausted() error {
	fs.machine.Unsupported("more than 1 GiB of data or 100,000 files on one machine")
	return unix.ENOSPC
}

// write stores data. source is the mapping that the data comes from, or nil.
func (n *inode) write(data []byte, offset int64, source *window) {
	if n.isTraced() {
		n.trace().Write(n.path(), data, offset)
	}
	if n.durable() {
		must(n.fs.disk.WillChange(n.number, offset, offset+int64(len(data))))
	}
	for _, w := range n.windows {
		if !w.shared {
			w.storeUnlessCopied(data, offset)
		}
	}
	before, hadRoom := n.data.size, !n.fs.nearlyFull()
	_, _ = n.data.WriteAt(data, offset) // it cannot fail
	if hadRoom && n.fs.nearlyFull() {
		n.fs.machine.Refresh() // no file has Room any more
	}
	for _, w := range n.windows {
		if w.resized(before); w != source && w.shared {
			w.store(data, offset)
		}
	}
	n.modified()
}

func (n *inode) truncate(size int64) {
	before := n.data.size
	if n.isTraced() && size != before {
		n.traceChange(resizeText(before, size))
	}
	if size < before {
		n.collect(0, before)
		n.past = past{}
	}
	if size <= before {
		n.reserved = min(n.reserved, size)
	}
	if n.durable() {
		must(n.fs.disk.Truncate(n.number, size))
	} else {
		must(n.data.Truncate(size))
	}
	n.resized(before)
}

// allocate reserves blocks for the bytes from..to. Unless keepSize is set, it extends the file to include them.
func (n *inode) allocate(from, to int64, keepSize bool) {
	before := n.data.size
	grows := !keepSize && to > before
	if grows && n.isTraced() {
		n.traceChange(resizeText(before, to))
	}
	if n.durable() {
		must(n.fs.disk.Allocate(n.number, from, to, keepSize))
	} else if grows {
		must(n.data.Truncate(to))
	}
	if grows {
		n.resized(before)
	}
}

// resized tells the file's mappings and watchers that a call has set its size.
func (n *inode) resized(before int64) {
	for _, w := range n.windows {
		w.resized(before)
	}
	n.modified()
	n.notify(unix.IN_MODIFY)
}

// punch turns the bytes from..to into a hole.
func (n *inode) punch(from, to int64) {
	n.collect(from, to)
	if n.isTraced() {
		n.traceChange(fmt.Sprintf("zeroed from offset %d to %d", from, to))
	}
	n.past = past{}
	discard := func() error { n.data.discard(from, to); return nil }
	if n.durable() {
		must(n.fs.disk.Punch(n.number, from, to, discard))
	} else {
		must(discard())
	}
	for _, w := range n.windows {
		if w.shared {
			w.zero(from, to)
		}
	}
	n.modified()
	n.notify(unix.IN_MODIFY)
}

func (fs *FS) handleSizes() {
	fs.handleVoid(unix.SYS_TRUNCATE, func(c call) error {
		switch n, err := c.find(cwd, 0, 0); {
		case err != nil:
			return err
		case n.isDir():
			return unix.EISDIR
		case n.is(unix.S_IFREG) && fs.mountOf(n).readOnly:
			return unix.EROFS
		case n.is(unix.S_IFREG) && c.may(n, unix.W_OK) != nil:
			return unix.EACCES
		default:
			return c.resize(n)
		}
	})
	fs.handleVoid(unix.SYS_FTRUNCATE, func(c call) error {
		switch f, err := c.file(0, unix.EINVAL); {
		case err != nil:
			return err
		case !f.writable():
			return unix.EINVAL
		case f.isSink():
			return nil
		default:
			return c.resize(f.node)
		}
	})
	fs.handleVoid(unix.SYS_FALLOCATE, call.fallocate)
}

func (n *inode) resize(size int64) error {
	switch {
	case size < 0 || !n.hasData():
		return unix.EINVAL
	case size > maxFileSize:
		return unix.EFBIG
	case n.sealedAgainstSize(size):
		return unix.EPERM
	}
	if err := n.copyUp(); err != nil {
		return err
	}
	n.truncate(size)
	return nil
}

// resize executes truncate or ftruncate.
func (c call) resize(n *inode) error {
	if err := c.Announce(sites.Truncate, n.lastingPath()); err != nil {
		return err
	}
	return n.resize(int64(c.Args[1]))
}

func (c call) fallocate() error {
	const keepSize, punch, zero = unix.FALLOC_FL_KEEP_SIZE, unix.FALLOC_FL_PUNCH_HOLE, unix.FALLOC_FL_ZERO_RANGE
	mode, from, length := c.Int(1), int64(c.Args[2]), int64(c.Args[3])
	f, err := c.file(0, unix.ESPIPE)
	switch kind := mode &^ keepSize; {
	case err != nil:
		return err
	case from < 0 || length <= 0:
		return unix.EINVAL
	case mode == punch, kind != 0 && kind != punch && kind != zero:
		return unix.EOPNOTSUPP
	case !f.writable():
		return unix.EBADF
	case !f.node.hasData():
		return unix.ENODEV
	case length > maxFileSize-from:
		return unix.EFBIG
	}
	n, to := f.node, from+length
	if mode&(punch|zero) != 0 && n.sealedAgainstWrites() || mode&keepSize == 0 && n.sealedAgainstSize(max(to, n.data.size)) {
		return unix.EPERM
	}
	if err := c.Announce(sites.Truncate, n.lastingPath()); err != nil {
		return err
	}
	if mode&punch == 0 && to > n.reserved {
		start := max(from, n.reserved)
		missing := roundUp(to)/pageSize - start/pageSize - int64(len(n.data.DataPages(start, to)))
		switch {
		case missing > 0 && c.fs.faults.Full > 0 && n.durable():
			return c.fs.injected(unix.ENOSPC)
		case missing > c.fs.freePages():
			return unix.ENOSPC
		}
		n.reserved = to
	}
	if mode&(punch|zero) != 0 && from < n.data.size {
		n.punch(from, min(to, roundUp(n.data.size)))
	}
	if mode&punch == 0 {
		n.allocate(from, to, mode&keepSize != 0)
	}
	return nil
}
