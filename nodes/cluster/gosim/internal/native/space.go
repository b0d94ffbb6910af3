//go:build linux && (amd64 || arm64)

package native

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/vfs"
)

// A space is lab's record of an address space. lab chooses each address from this record, and then makes the real
// process follow. So no address depends on the real machine.
type space struct {
	regions []region // sorted and disjoint
	users   int      // processes; vfork shares a space

	heapStart, heapEnd uint64 // for brk

	pending []realCall // that the real process must execute to agree with the regions
	dropped []*source  // that the real process maps until then
}

// A region is a range of pages with the same properties.
type region struct {
	start, end uint64
	protection uint64
	source     *source // nil for private, anonymous memory
	offset     uint64  // in the source
	shared     bool
	dontFork   bool
	wipeOnFork bool
}

// A source is a file or shared memory that is mapped.
type source struct {
	name           string
	fd, base, size uint64 // the range of a real file; an access beyond it raises SIGBUS
	data           []byte // of a copy, before any patch
	object         any    // identifies the memory for futexes
	regions        int    // in all spaces

	file *vfs.Mapping // nil unless mmap has mapped a file

	// These functions may be nil.
	release     func()                 // the last region is gone
	allowStores func() error           // a shared region is about to become writable
	extend      func(end uint64) error // a region is about to grow to this offset
}

func roundUp(n uint64) uint64 { return (n + pageSize - 1) &^ (pageSize - 1) }

// inGuest reports whether a guest may map a range.
func inGuest(start, length uint64) bool {
	return start >= lowestAddress && start <= guestTop && length <= guestTop-start
}

func (s *source) hold() {
	if s != nil {
		s.regions++
	}
}

func (s *source) drop() {
	if s == nil {
		return
	}
	if s.regions--; s.regions == 0 && s.release != nil {
		s.release()
	}
}

// continues reports whether r could be a part of the region before it.
func (r region) continues(before region) bool {
	joined := before
	joined.start, joined.end = before.end, r.end
	if joined.source != nil {
		joined.offset += before.end - before.start
	}
	return r == joined
}

// part returns the pages of r that are in a range.
func (r region) part(start, end uint64) region {
	if start > r.start && r.source != nil {
		r.offset += start - r.start
	}
	r.start, r.end = max(r.start, start), min(r.end, end)
	return r
}

// search returns the index of the first region that ends after an address.
func (s *space) search(address uint64) int {
	return sort.Search(len(s.regions), func(i int) bool { return s.regions[i].end > address })
}

// at returns the region that has an address.
func (s *space) at(address uint64) (region, bool) {
	if i := s.search(address); i < len(s.regions) && s.regions[i].start <= address {
		return s.regions[i], true
	}
	return region{}, false
}

// overlapping returns the parts of the regions that are in a range, and whether they cover it.
func (s *space) overlapping(start, end uint64) (parts []region, covered bool) {
	var total uint64
	for i := s.search(start); i < len(s.regions) && s.regions[i].start < end; i++ {
		r := s.regions[i].part(start, end)
		parts = append(parts, r)
		total += r.end - r.start
	}
	return parts, total == end-start
}

// isFree reports whether a guest may map a range, and has mapped none of it.
func (s *space) isFree(start, length uint64) bool {
	i := s.search(start)
	return inGuest(start, length) && (i == len(s.regions) || s.regions[i].start >= start+length)
}

// findFree returns the highest free range that ends at or below top.
func (s *space) findFree(length, top uint64) (start uint64, found bool) {
	for i := min(s.search(top), len(s.regions)-1); i >= 0; i-- {
		r := s.regions[i]
		if r.end <= top && top-r.end >= length {
			break
		}
		top = min(top, r.start)
	}
	return top - length, top >= lowestAddress+length
}

// replace records that a range has exactly the given regions, which are sorted.
func (s *space) replace(start, end uint64, with ...region) {
	from, to := s.search(start), s.search(end)
	from, to = max(from-1, 0), min(to+1, len(s.regions)) // the neighbours may merge with the new regions
	old := s.regions[from:to]
	var updated []region
	add := func(r region) {
		switch last := len(updated) - 1; {
		case r.start >= r.end:
		case last >= 0 && r.continues(updated[last]):
			updated[last].end = r.end
		default:
			updated = append(updated, r)
			r.source.hold()
		}
	}
	for _, r := range old {
		add(r.part(0, start))
	}
	for _, r := range with {
		add(r)
	}
	for _, r := range old {
		add(r.part(end, guestTop))
		if r.source != nil {
			s.dropped = append(s.dropped, r.source)
		}
	}
	s.regions = slices.Replace(s.regions, from, to, updated...)
}

// add maps a region, in place of any others in its range.
func (s *space) add(r region) {
	s.replace(r.start, r.end, r)
	s.mapPages(r)
	if r.dontFork { // mremap has extended such a region
		s.pending = append(s.pending, realCall{unix.SYS_MADVISE, r.start, r.end - r.start, unix.MADV_DONTFORK})
	}
	if r.wipeOnFork {
		s.pending = append(s.pending, realCall{unix.SYS_MADVISE, r.start, r.end - r.start, unix.MADV_WIPEONFORK})
	}
}

// mapPages queues the real mmap calls for a region.
func (s *space) mapPages(r region) {
	// Without MAP_NORESERVE, the size of the real machine would decide whether a call succeeds.
	flags := uint64(unix.MAP_FIXED | unix.MAP_NORESERVE | unix.MAP_PRIVATE)
	length, from := r.end-r.start, r.source
	if from == nil {
		s.pending = append(s.pending, realCall{unix.SYS_MMAP, r.start, length, r.protection, flags | unix.MAP_ANONYMOUS})
		return
	}
	if r.shared && from.fd == storeFD {
		flags ^= unix.MAP_PRIVATE | unix.MAP_SHARED
	}
	// The real file continues with data of others. The rest of the region is therefore mapped beyond that file's end.
	inside := min(length, from.size-min(r.offset, from.size))
	mapFile := func(start, length, offset uint64) {
		if length > 0 {
			s.pending = append(s.pending, realCall{unix.SYS_MMAP, start, length, r.protection, flags, from.fd, offset})
		}
	}
	mapFile(r.start, inside, from.base+r.offset)
	mapFile(r.start+inside, length-inside, sparseSize)
}

// remove unmaps a range.
func (s *space) remove(start, end uint64) {
	if i := s.search(start); start < end && i < len(s.regions) && s.regions[i].start < end {
		s.replace(start, end)
		s.pending = append(s.pending, realCall{unix.SYS_MUNMAP, start, end - start})
	}
}

// apply makes the real process of a thread agree with the regions.
func (s *space) apply(t *tracee) {
	if len(s.regions) > maxRegions {
		panic(failure{exhausted("it made more than %d mappings", maxRegions)})
	}
	t.inject(s.pending...)
	s.pending = s.pending[:0]
	s.dropSources()
}

func (s *space) dropSources() {
	for _, from := range s.dropped {
		from.drop()
	}
	s.dropped = nil
}

// fork returns the space of a child process.
func (s *space) fork() *space {
	child := &space{users: 1, heapStart: s.heapStart, heapEnd: s.heapEnd}
	for _, r := range s.regions {
		if !r.dontFork {
			child.regions = append(child.regions, r)
			r.source.hold()
		}
	}
	return child
}

// leave records that a real process with this space has ended.
func (s *space) leave() {
	if s.users--; s.users == 0 {
		s.replace(0, guestTop)
		s.dropSources()
	}
}

// Maps returns the text of /proc/PID/maps.
func (p *process) Maps() string {
	if p.space == nil {
		return ""
	}
	const nameColumn = 73
	var text strings.Builder
	vdso := region{
		start: vdsoAddress, end: labTop, protection: unix.PROT_READ | unix.PROT_EXEC, source: &source{name: "[vdso]"},
	}
	inodes := map[string]int{}
	for _, r := range append(slices.Clip(p.space.regions), vdso) {
		access := []byte("---p")
		for i, letter := range []byte("rwx") {
			if r.protection&(1<<i) != 0 {
				access[i] = letter
			}
		}
		if r.shared {
			access[3] = 's'
		}
		name := p.space.nameOf(r)
		if strings.HasPrefix(name, "/") && inodes[name] == 0 {
			inodes[name] = len(inodes) + 1
		}
		line := fmt.Sprintf("%08x-%08x %s %08x 00:%02x %d ", r.start, r.end, access, r.offset, min(inodes[name], 1), inodes[name])
		if name != "" {
			line = fmt.Sprintf("%-*s%s", nameColumn, line, name)
		}
		text.WriteString(line + "\n")
	}
	return text.String()
}

func (s *space) nameOf(r region) string {
	switch {
	case r.source != nil:
		return r.source.name
	case r.end == stackTop:
		return "[stack]"
	case r.start < s.heapEnd && r.end > s.heapStart:
		return "[heap]"
	}
	return ""
}
