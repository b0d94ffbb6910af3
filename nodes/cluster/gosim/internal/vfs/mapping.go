//go:build linux && (amd64 || arm64)

package vfs

import (
	"math"
	"os"
	"slices"
	"sort"

	"golang.org/x/sys/unix"
)

const (
	// Anonymous mappings use this reserved address range, so that a program sees the same addresses in each run.
	anonymousBase, anonymousEnd = 0x6800_0000_0000, 0x7800_0000_0000
	addressSpace                = 1 << 47

	maxRegions = 30_000 // well below vm.max_map_count of the real machine
	anyAccess  = unix.PROT_READ | unix.PROT_WRITE | unix.PROT_EXEC
)

// memoryPage is the unit of mappings. Linux enforces their protection, so it is the page size of the real machine: 4, 16
// or 64 KiB. The pages of files always have 4 KiB.
var memoryPage = uint64(os.Getpagesize())

// roundToMemoryPage rounds a size up to a multiple of memoryPage.
func roundToMemoryPage[T int64 | uint64](size T) T {
	return (size + T(memoryPage) - 1) &^ (T(memoryPage) - 1)
}

// A region is a range of addresses that the program has mapped, with one protection.
type region struct {
	start, end uint64
	protection uint64
	shared     bool
	window     *window // nil for anonymous memory
}

func (fs *FS) handleMappings() {
	fs.handle(unix.SYS_MMAP, call.mmap)
	fs.handle(unix.SYS_MREMAP, call.mremap)
	fs.handleVoid(unix.SYS_MUNMAP, onRange(call.munmap))
	fs.handleVoid(unix.SYS_MPROTECT, onRange(call.mprotect))
	fs.handleVoid(unix.SYS_MADVISE, onRange(call.madvise))
	fs.handleVoid(unix.SYS_MSYNC, onRange(call.msync))
	fs.handleVoid(unix.SYS_MINCORE, onRange(call.mincore))
	// The machine has no swap, so all memory is locked already.
	for _, number := range []int{
		unix.SYS_MLOCK, unix.SYS_MLOCK2, unix.SYS_MUNLOCK, unix.SYS_MLOCKALL, unix.SYS_MUNLOCKALL,
	} {
		fs.handleVoid(number, func(call) error { return nil })
	}
}

// onRange returns the handler of a call whose first arguments are the address of a page and a length.
func onRange(h func(c call, start, end uint64) error) func(call) error {
	return func(c call) error {
		start, length := c.Args[0], c.Args[1]
		if start%memoryPage != 0 || start > addressSpace || length > addressSpace-start {
			return unix.EINVAL
		}
		return h(c, start, start+roundToMemoryPage(length))
	}
}

// indexes returns the index range of the task's regions that overlap the addresses start..end.
func (t *task) indexes(start, end uint64) (first, limit int) {
	first = sort.Search(len(t.regions), func(i int) bool { return t.regions[i].end > start })
	for limit = first; start < end && limit < len(t.regions) && t.regions[limit].start < end; {
		limit++
	}
	return first, limit
}

func (t *task) overlapping(start, end uint64) []*region {
	first, limit := t.indexes(start, end)
	return t.regions[first:limit]
}

// isolate splits the regions at start and at end, and returns those in between.
func (t *task) isolate(start, end uint64) ([]*region, error) {
	for _, at := range []uint64{start, end} {
		i, limit := t.indexes(at, at+1)
		if i == limit || t.regions[i].start == at {
			continue
		}
		if len(t.regions) >= maxRegions {
			return nil, unix.ENOMEM
		}
		upper := *t.regions[i]
		t.regions[i].end, upper.start = at, at
		t.insert(&upper)
	}
	return slices.Clone(t.overlapping(start, end)), nil
}

func (t *task) insert(r *region) {
	i, _ := t.indexes(r.start, r.end)
	t.regions = slices.Insert(t.regions, i, r)
	if r.window != nil {
		r.window.regions++
	}
}

// covers reports whether the program has mapped all of start..end.
func (t *task) covers(start, end uint64) bool {
	missing := end - start
	for _, r := range t.overlapping(start, end) {
		missing -= min(r.end, end) - max(r.start, start)
	}
	return missing == 0
}

// ofRuntime reports whether a range lies among the addresses of the program's executable and heap.
func ofRuntime(end uint64) bool { return end <= 1<<46 }

// apply sets the region's memory protection on the addresses start..end in the real process. Pages beyond the end of a
// mapped file are made inaccessible.
func (t *task) apply(r *region, start, end uint64) error {
	limit := end
	if w := r.window; w != nil {
		limit = min(max(w.address(min(max(roundToMemoryPage(w.node.data.size), w.from), w.to)), start), end)
	}
	for _, part := range []region{{start: start, end: limit, protection: r.protection}, {start: limit, end: end}} {
		if part.start < part.end {
			_, err := t.process.Real.Syscall(unix.SYS_MPROTECT, part.start, part.end-part.start, part.protection)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (c call) mmap() (int64, error) {
	address, length, protection, flags, offset := c.Args[0], c.Args[1], c.Args[2]&anyAccess, c.Int(3), int64(c.Args[5])
	kind, fixed := flags&unix.MAP_TYPE, flags&(unix.MAP_FIXED|unix.MAP_FIXED_NOREPLACE) != 0
	shared := kind != unix.MAP_PRIVATE
	var f *file
	if flags&unix.MAP_ANONYMOUS == 0 {
		var err error
		if f, err = c.file(4, unix.ENODEV); err != nil {
			return 0, err
		}
	}
	switch {
	case length == 0 || uint64(offset)%memoryPage != 0 || kind == 0 || kind > unix.MAP_SHARED_VALIDATE:
		return 0, unix.EINVAL
	case length > anonymousEnd-anonymousBase || len(c.regions) >= maxRegions || flags&unix.MAP_HUGETLB != 0:
		return 0, unix.ENOMEM
	case fixed && address%memoryPage != 0:
		return 0, unix.EINVAL
	}
	r := &region{end: roundToMemoryPage(length), protection: protection, shared: shared}
	if f == nil || f.device == (zeros{}) {
		if fixed {
			return c.mapFixed(r, address, flags&unix.MAP_FIXED_NOREPLACE == 0)
		}
		return c.mapAnonymous(r)
	}
	writable := shared && protection&unix.PROT_WRITE != 0
	if err := f.checkMapping(offset, int64(r.end), writable); err != nil {
		return 0, err
	}
	if fixed {
		return 0, c.Unsupported(unix.EINVAL, "mmap of a file with MAP_FIXED")
	}
	for _, other := range f.node.overlapping(offset, offset+int64(r.end)) {
		if shared && other.shared && (writable || other.stores) {
			c.fs.machine.Unsupported("two shared mappings of one page if one is writable; they agree only after msync")
		}
	}
	return c.mapFile(r, f, offset)
}

// checkMapping returns the error of an attempt to map a range of the file. stores is set for a shared, writable mapping.
func (f *file) checkMapping(offset, length int64, stores bool) error {
	switch {
	case offset < 0 || offset > math.MaxInt64-length:
		return unix.EOVERFLOW
	case !f.readable() || stores && !f.writable():
		return unix.EACCES
	case !f.node.hasData():
		return unix.ENODEV
	case stores && f.node.sealedAgainstWrites():
		return unix.EPERM
	}
	return nil
}

// mapAnonymous maps r as anonymous memory, at an address above all other regions. The caller passes r with a start of
// 0.
func (c call) mapAnonymous(r *region) (int64, error) {
	address := uint64(anonymousBase)
	if len(c.regions) > 0 {
		address = max(address, c.regions[len(c.regions)-1].end)
	}
	if r.end > anonymousEnd-address {
		return 0, unix.ENOMEM
	}
	return c.mapFixed(r, address, false)
}

// mapFixed maps anonymous memory at an address. The memory is private, which makes no difference without fork.
func (c call) mapFixed(r *region, address uint64, replace bool) (int64, error) {
	if address < anonymousBase || address > anonymousEnd-r.end {
		return 0, c.Unsupported(unix.ENOMEM, "mmap with MAP_FIXED outside an earlier anonymous mapping")
	}
	r.start, r.end = address, address+r.end
	if !replace && len(c.overlapping(r.start, r.end)) > 0 {
		return 0, unix.EEXIST
	}
	if err := c.munmap(r.start, r.end); err != nil {
		return 0, err
	}
	const flags = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_NORESERVE | unix.MAP_FIXED_NOREPLACE
	_, err := c.Process.Real.Syscall(unix.SYS_MMAP, r.start, r.end-r.start, r.protection, flags, math.MaxUint64, 0)
	if err == unix.ENOMEM { // Linux would overcommit
		return 0, c.Unsupported(unix.ENOMEM, "anonymous mappings beyond twice mem_limit")
	}
	if err != nil {
		return 0, err
	}
	c.insert(r)
	return int64(address), nil
}

// mapFile maps r to the file f at the given offset. The caller passes r with a start of 0.
func (c call) mapFile(r *region, f *file, offset int64) (int64, error) {
	w, err := c.newWindow(f, offset, int64(r.end), r.shared)
	if err != nil {
		return 0, err
	}
	r.start, r.end, r.window = w.address(w.from), w.address(w.to), w
	if c.insert(r); r.protection&unix.PROT_WRITE != 0 {
		w.allowStores()
	}
	return int64(r.start), c.apply(r, r.start, r.end)
}

func (c call) munmap(start, end uint64) error {
	switch {
	case start == end:
		return unix.EINVAL
	case ofRuntime(end):
		return c.Unsupported(unix.EINVAL, "munmap of memory that mmap did not return")
	}
	regions, err := c.isolate(start, end)
	if err != nil {
		return err
	}
	first, limit := c.indexes(start, end)
	c.regions = slices.Delete(c.regions, first, limit)
	for _, r := range regions {
		if w := r.window; w != nil {
			c.Path = w.node.path()
			if w.regions--; w.regions == 0 {
				w.close()
				if err := c.Process.Real.Unmap(w.real); err != nil {
					return err
				}
				continue
			}
		}
		if _, err := c.Process.Real.Syscall(unix.SYS_MUNMAP, r.start, r.end-r.start); err != nil {
			return err
		}
	}
	return nil
}

func (c call) mprotect(start, end uint64) error {
	protection := c.Args[2]
	switch {
	case protection&^anyAccess != 0:
		return unix.EINVAL
	case ofRuntime(end):
		return c.apply(&region{protection: protection}, start, end)
	case !c.covers(start, end):
		return unix.ENOMEM
	}
	regions, err := c.isolate(start, end)
	for _, r := range regions {
		if w := r.window; w != nil && w.shared && protection&unix.PROT_WRITE != 0 {
			if !w.file.writable() || w.node.seals&unix.F_SEAL_WRITE != 0 {
				return unix.EACCES
			}
			w.allowStores()
		}
		r.protection = protection
		if err := c.apply(r, r.start, r.end); err != nil {
			return err
		}
	}
	return err
}

func (c call) madvise(start, end uint64) error {
	switch c.Int(2) {
	case unix.MADV_DONTNEED:
	case unix.MADV_NORMAL, unix.MADV_RANDOM, unix.MADV_SEQUENTIAL, unix.MADV_WILLNEED, unix.MADV_FREE,
		unix.MADV_DONTFORK, unix.MADV_DOFORK, unix.MADV_MERGEABLE, unix.MADV_UNMERGEABLE, unix.MADV_HUGEPAGE,
		unix.MADV_NOHUGEPAGE, unix.MADV_DONTDUMP, unix.MADV_DODUMP, unix.MADV_WIPEONFORK, unix.MADV_KEEPONFORK,
		unix.MADV_COLD, unix.MADV_PAGEOUT, unix.MADV_POPULATE_READ, unix.MADV_POPULATE_WRITE:
		return c.checkMapped(start, end)
	default:
		return unix.EINVAL
	}
	regions := c.overlapping(start, end)
	if ofRuntime(end) {
		regions = []*region{{start: start, end: end}}
	}
	for _, r := range regions {
		switch from, to, w := max(r.start, start), min(r.end, end), r.window; {
		case r.shared:
		case w != nil:
			w.zero(w.offset(from), w.offset(to))
			w.load(w.offset(from), w.offset(to))
		default:
			if _, err := c.Process.Real.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_DONTNEED); err != nil {
				return err
			}
		}
	}
	return c.checkMapped(start, end)
}

func (c call) checkMapped(start, end uint64) error {
	if !ofRuntime(end) && !c.covers(start, end) {
		return unix.ENOMEM
	}
	return nil
}

// mincore reports all pages as resident, so that the result does not depend on the real machine.
func (c call) mincore(start, end uint64) error {
	if err := c.checkMapped(start, end); err != nil {
		return err
	}
	resident := slices.Repeat([]byte{1}, pageSize)
	for done, pages := uint64(0), (end-start)/memoryPage; done < pages; done += pageSize {
		c.CopyOut(c.Args[2]+done, resident[:min(pages-done, pageSize)])
	}
	return nil
}

func (c call) msync(start, end uint64) error {
	const both = unix.MS_ASYNC | unix.MS_SYNC
	pending, blocked := c.State.(*pendingSync)
	if flags := c.Int(2); !blocked {
		if flags&^(both|unix.MS_INVALIDATE) != 0 || flags&both == both {
			return unix.EINVAL
		}
		if err := c.checkMapped(start, end); err != nil {
			return err
		}
		var files []*file
		for _, r := range c.overlapping(start, end) {
			if w := r.window; w != nil && w.shared {
				if err := c.announceMsync(w.file); err != nil {
					return err
				}
				files = c.collectForMsync(files, w.file, w.offset(max(r.start, start)), w.offset(min(r.end, end)))
			}
		}
		pending = c.beginSync(0, true, files...)
	}
	_, err := c.await(pending)
	return err
}

// collectForMsync turns the stores to a range of a file into writes. It adds the file to the list if the call must also
// make them durable.
func (c call) collectForMsync(files []*file, f *file, from, to int64) []*file {
	c.Path = f.node.path()
	f.node.collect(from, to)
	if c.Int(2)&unix.MS_SYNC == 0 || !f.writable() {
		return files
	}
	return slices.Compact(append(files, f))
}

// mremap shrinks a mapping in place, and grows it by moving it.
func (c call) mremap() (int64, error) {
	start, length, wanted, flags := c.Args[0], roundToMemoryPage(c.Args[1]), roundToMemoryPage(c.Args[2]), c.Int(3)
	switch {
	case start%memoryPage != 0 || wanted == 0 || max(start, length, wanted) > addressSpace:
		return 0, unix.EINVAL
	case flags&^unix.MREMAP_MAYMOVE != 0 || length == 0:
		return 0, c.Unsupported(unix.EINVAL, "mremap to a fixed address or as a copy")
	case !c.covers(start, start+length):
		return 0, unix.EFAULT
	case wanted == length:
		return int64(start), nil
	case wanted < length:
		return int64(start), c.munmap(start+wanted, start+length)
	case len(c.overlapping(start, start+length)) > 1:
		return 0, unix.EFAULT
	case flags == 0:
		return 0, unix.ENOMEM
	}
	old := c.overlapping(start, start+length)[0]
	r, w := &region{end: wanted, protection: old.protection, shared: old.shared}, old.window
	var err error
	if w == nil {
		err = c.moveAnonymous(r, old, start, length)
	} else if _, err = c.mapFile(r, w.file, w.offset(start)); err == nil && !w.shared {
		for from, to := range w.used(w.offset(start), w.offset(start+length)) {
			r.window.store(w.bytes(from, to), from)
		}
	}
	if err != nil {
		return 0, err
	}
	return int64(r.start), c.munmap(start, start+length)
}

// moveAnonymous maps the region r, and copies a part of an old region to it.
func (c call) moveAnonymous(r, old *region, start, length uint64) error {
	r.protection = unix.PROT_READ | unix.PROT_WRITE
	if _, err := c.mapAnonymous(r); err != nil {
		return err
	}
	if err := c.apply(r, start, start+length); err != nil { // makes the old memory readable
		return err
	}
	chunk := make([]byte, 64*pageSize)
	for done := uint64(0); done < length; done += uint64(len(chunk)) {
		part := chunk[:min(uint64(len(chunk)), length-done)]
		if c.CopyIn(start+done, part); slices.Max(part) != 0 {
			c.CopyOut(r.start+done, part)
		}
	}
	r.protection = old.protection
	return c.apply(r, r.start, r.end)
}
