//go:build linux && (amd64 || arm64)

package vfs

import (
	"bytes"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/host"
)

const (
	// Each window holds a copy of its part of the file, so these limits bound lab's memory.
	maxWindows  = 4096 // of a process
	maxOverlaps = 8    // windows on one part of a file

	// collectEvery is the interval at which a program's writes to mapped memory are copied to the file, even if the
	// program makes no system call.
	collectEvery = 5 * time.Second
)

// A window is the memory behind one mapping of a file, and holds a copy of the file's data. Writes to the file are
// copied to the window immediately. The program's stores (its writes to the memory) are found by comparing the pages in
// use with the file.
//
// Each mapping by a program from lab build has its own window. Ordinary executables share the file's cache.
type window struct {
	view     []byte // lab's mapping of the memory
	node     *inode
	from, to int64 // the range of the file
	shared   bool
	stores   bool // the mapping is shared, and is or was writable
	regions  int  // that the program has not unmapped; for a cache, the number of mappings

	memory Memory // of a cache

	// These fields are nil for a cache.
	real *host.Window
	task *task
	file *file // may have been closed
}

// newWindow maps a range of a file. The program cannot access the memory yet.
func (c call) newWindow(f *file, from, length int64, shared bool) (*window, error) {
	n := f.node
	if err := n.copyUp(); err != nil {
		return nil, err
	}
	if len(c.windows) >= maxWindows || len(n.overlapping(from, from+length)) >= maxOverlaps {
		return nil, c.Unsupported(unix.ENOMEM, "more than %d mapped files, or %d mappings of one page",
			maxWindows, maxOverlaps)
	}
	real, err := c.Process.Real.Map(length, unix.PROT_NONE)
	if err != nil {
		return nil, err
	}
	w := &window{view: real.Data, real: real, task: c.task, file: f, node: n, from: from, to: from + length, shared: shared}
	w.load(w.from, w.to)
	w.attach()
	c.windows = append(c.windows, w)
	return w, nil
}

// attach makes the window receive the writes to its file.
func (w *window) attach() {
	n := w.node
	n.users++
	n.windows = append(n.windows, w)
	n.fs.machine.Refresh()
}

func (n *inode) overlapping(from, to int64) []*window {
	return slices.DeleteFunc(slices.Clone(n.windows), func(w *window) bool { return w.to <= from || to <= w.from })
}

// close copies the program's changes from the mapped memory to the file, and detaches the window from the file.
func (w *window) close() {
	w.collect(w.from, w.to)
	same := func(other *window) bool { return other == w }
	w.node.windows = slices.DeleteFunc(w.node.windows, same)
	if w.task != nil {
		w.task.windows = slices.DeleteFunc(w.task.windows, same)
	}
	w.stores = false
	w.node.release()
	w.node.fs.machine.Refresh()
}

// allowStores records that the program may write to a shared mapping from now on.
func (w *window) allowStores() {
	if w.stores || !w.shared {
		return
	}
	w.stores = true
	fs := w.node.fs
	fs.machine.Refresh()
	if w.task == nil && !w.node.durable() { // shared memory is not written back
		return
	}
	var periodically func()
	periodically = func() {
		if w.stores {
			fs.advance()
			w.collect(w.from, w.to)
			fs.machine.After(collectEvery, periodically)
		}
	}
	fs.machine.After(collectEvery, periodically)
}

// storesToFiles reports whether the process can change a file through mapped memory, without a system call. Its write
// calls must then not be deferred. Otherwise a kill could keep a store to memory but lose an earlier write call.
func (t *task) storesToFiles() bool {
	return slices.ContainsFunc(t.windows, func(w *window) bool { return w.stores })
}

// bytes returns the window's memory for a range of the file.
func (w *window) bytes(from, to int64) []byte {
	from, to = max(from, w.from), min(to, w.to)
	if from >= to {
		return nil
	}
	return w.view[from-w.from : to-w.from]
}

// load copies the file's data to memory that holds zeros. The range consists of whole pages.
func (w *window) load(from, to int64) {
	w.node.collect(from, to)
	w.copyPages(from, to)
}

// copyPages is like load, but ignores the stores in other windows.
func (w *window) copyPages(from, to int64) {
	for _, n := range w.node.data.DataPages(from, to) {
		w.store(w.node.data.pages[n].data, n*pageSize)
	}
}

// store copies data that was written to the file into the mapped memory.
func (w *window) store(data []byte, offset int64) {
	if into := w.bytes(offset, offset+int64(len(data))); into != nil {
		copy(into, data[max(w.from-offset, 0):])
	}
}

// storeUnlessCopied copies a file write into a private mapping, before the file itself changes. As on Linux, the
// mapping shows changes to the file, except in pages that the program has modified.
func (w *window) storeUnlessCopied(data []byte, offset int64) {
	for end := min(offset+int64(len(data)), w.to); offset < end; {
		next := roundToMemoryPage(offset + 1)
		part := data[:min(int64(len(data)), next-offset)]
		if w.agreesWithFile(next-int64(memoryPage), next) {
			w.store(part, offset)
		}
		data, offset = data[len(part):], offset+int64(len(part))
	}
}

// agreesWithFile reports whether the window has the file's data in a range of whole pages.
func (w *window) agreesWithFile(from, to int64) bool {
	for at := from; at < to; at += pageSize {
		if !bytes.Equal(w.bytes(at, at+pageSize), w.node.data.page(at/pageSize)) {
			return false
		}
	}
	return true
}

// zero clears a range, and frees its whole pages.
func (w *window) zero(from, to int64) {
	first, last := min(roundToMemoryPage(from), to), max(to&^int64(memoryPage-1), from)
	clear(w.bytes(from, first))
	clear(w.bytes(last, to))
	if whole := w.bytes(first, last); whole != nil && unix.Madvise(whole, unix.MADV_REMOVE) != nil {
		for start, end := range w.used(first, last) {
			clear(w.bytes(start, end))
		}
	}
}

// used yields the ranges of the file, within from..to, whose pages in the window may differ from zeros.
func (w *window) used(from, to int64) func(yield func(from, to int64) bool) {
	return func(yield func(from, to int64) bool) {
		for at, end := max(from, w.from), min(to, w.to); at < end; {
			start, stop := w.nextUsed(at - w.from)
			if at = w.from + stop; w.from+start >= end || !yield(w.from+start, min(at, end)) {
				return
			}
		}
	}
}

// nextUsed is [Memory.Used] for any window.
func (w *window) nextUsed(offset int64) (start, end int64) {
	if w.task == nil {
		return w.memory.Used(offset)
	}
	return w.task.process.Real.Used(w.real, offset)
}

// resized adjusts the window to the file's size. As on Linux, an access to a page beyond the end is a fault,
// except in a cache.
func (w *window) resized(before int64) {
	size := w.node.data.size
	if size < before {
		w.zero(size, roundToMemoryPage(before))
	} else if size > before && w.stores {
		w.zero(before, roundToMemoryPage(before)) // stores beyond the end of the file do not count
	}
	if w.task == nil {
		return
	}
	from := min(max(roundToMemoryPage(min(size, before)), w.from), w.to)
	to := max(min(roundToMemoryPage(max(size, before)), w.to), from)
	for _, r := range w.task.overlapping(w.address(from), w.address(to)) {
		// This fails only if the real process has ended, which is reported the next time that the process is due to
		// run.
		_ = w.task.apply(r, max(r.start, w.address(from)), min(r.end, w.address(to)))
	}
}

// address returns the address in the program of an offset in the file.
func (w *window) address(offset int64) uint64 { return w.real.Address + uint64(offset-w.from) }

// offset is the inverse of address.
func (w *window) offset(address uint64) int64 { return w.from + int64(address-w.real.Address) }

// collect updates a range of the file with the changes that programs have made through memory mappings.
func (n *inode) collect(from, to int64) {
	for _, w := range n.windows {
		w.collect(from, to)
	}
}

func (w *window) collect(from, to int64) {
	if !w.stores {
		return
	}
	n := w.node
	for start, end := range w.used(from&^(pageSize-1), min(roundUp(min(to, maxFileSize)), n.data.size)) {
		for at := start; at < end; at += pageSize {
			current, stored := w.bytes(at, min(at+pageSize, end)), n.data.page(at/pageSize)
			if bytes.Equal(current, stored[:len(current)]) {
				continue
			}
			if n.fs.pages >= maxPages && !n.data.has(at/pageSize) {
				_ = n.fs.exhausted()
				n.syncErrors++ // the next fsync or msync reports the lost page
				return
			}
			first, last := 0, len(current)-1 // a hostile program can undo its change meanwhile
			for first < last && current[first] == stored[first] {
				first++
			}
			for last > first && current[last] == stored[last] {
				last--
			}
			n.write(current[first:last+1], at+int64(first), w)
		}
	}
}
