//go:build linux && (amd64 || arm64)

package native

import (
	"fmt"
	"math"

	"golang.org/x/sys/unix"
)

const (
	// sparseSize is the size of the files in memory from which guests map. Only the pages that are in use take memory.
	sparseSize = 1 << 62
	// blockSize is the size of each block of a store.
	blockSize = 1 << 40
	// maxViewed bounds the addresses, in bytes, that one store takes in lab.
	maxViewed = 2 * blockSize
)

// A store has the memory that the processes of one machine share with each other, or with lab.
type store struct {
	fd     int
	next   uint64   // the offset after the last block
	unused []uint64 // the offsets of blocks that have been freed
	viewed int64
	blocks map[*block]struct{}
}

// A block is zeroed, sparse memory of a store.
type block struct {
	store  *store
	offset uint64
	view   []byte
}

// sparseFile returns the descriptor of a new file in memory, of sparseSize bytes.
func sparseFile(name string) (int, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return 0, fmt.Errorf("memfd_create: %w", err)
	}
	if err := unix.Ftruncate(fd, sparseSize); err != nil {
		_ = unix.Close(fd)
		return 0, fmt.Errorf("create a sparse file in memory (see ulimit -f): %w", err)
	}
	return fd, nil
}

// punch frees a range of a sparse file, which then has zeros. Linux always supports that for a file in memory.
func punch(fd int, offset, size uint64) {
	_ = unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, int64(offset), int64(size))
}

func newStore() (*store, error) {
	fd, err := sparseFile("lab-shared")
	if err != nil {
		return nil, err
	}
	return &store{fd: fd, blocks: map[*block]struct{}{}}, nil
}

// allocate returns a new block.
func (s *store) allocate() (*block, error) {
	const maxBlocks = 1 << 12 // each view is a mapping of lab
	if len(s.blocks) >= maxBlocks {
		return nil, exhausted("it mapped more than %d files and shared memory objects", maxBlocks)
	}
	b := &block{store: s, offset: s.next}
	if last := len(s.unused) - 1; last >= 0 {
		b.offset, s.unused = s.unused[last], s.unused[:last]
	} else {
		s.next += blockSize
	}
	s.blocks[b] = struct{}{}
	return b, nil
}

// resident returns the number of bytes that the store takes.
func (s *store) resident() int64 {
	const unit = 512
	var stat unix.Stat_t
	check("measure shared memory", unix.Fstat(s.fd, &stat))
	return stat.Blocks * unit
}

// close frees all blocks.
func (s *store) close() {
	for b := range s.blocks {
		b.Free()
	}
	_ = unix.Close(s.fd)
}

// View returns lab's view of the first size bytes. Earlier views become invalid.
func (b *block) View(size int64) ([]byte, error) {
	if size <= int64(len(b.view)) {
		return b.view[:size], nil
	}
	if size > min(blockSize, maxViewed-b.store.viewed) {
		return nil, exhausted("it mapped more than %d GiB of its disk", maxViewed>>30)
	}
	view, err := unix.Mmap(b.store.fd, int64(b.offset), int(size), readWrite, unix.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	b.unmap()
	b.view = view
	b.store.viewed += size
	return view, nil
}

func (b *block) unmap() {
	if b.view != nil {
		b.store.viewed -= int64(len(b.view))
		_ = unix.Munmap(b.view)
		b.view = nil
	}
}

// Used returns the first range, at or after an offset, whose pages have been accessed. The other pages hold zeros. If
// there is no such range, start and end are math.MaxInt64.
func (b *block) Used(offset int64) (start, end int64) {
	base := int64(b.offset)
	start, err := unix.Seek(b.store.fd, base+offset, unix.SEEK_DATA)
	if err != nil || start >= base+blockSize { // ENXIO
		return math.MaxInt64, math.MaxInt64
	}
	if end, err = unix.Seek(b.store.fd, start, unix.SEEK_HOLE); err != nil {
		return start - base, blockSize
	}
	return start - base, min(end-base, blockSize)
}

// Free returns the block to its store. No guest may have it mapped. Free is idempotent.
func (b *block) Free() {
	s := b.store
	if _, live := s.blocks[b]; !live {
		return
	}
	b.unmap()
	punch(s.fd, b.offset, blockSize)
	delete(s.blocks, b)
	s.unused = append(s.unused, b.offset)
}

// source returns the block as the source of mappings.
func (b *block) source(name string) *source {
	return &source{name: name, fd: storeFD, base: b.offset, size: blockSize, object: b}
}
