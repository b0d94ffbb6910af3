//go:build linux && (amd64 || arm64)

package vfs

import (
	"debug/elf"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file maps files for ordinary executables, whose addresses package native manages. A mapped file has one window
// that all processes map, as they map the page cache of Linux. So their mappings always agree.

// Memory is sparse, zeroed memory that both lab and ordinary executables can map.
type Memory interface {
	// View returns lab's mapping of the first size bytes. The size never shrinks. Earlier views become invalid.
	View(size int64) ([]byte, error)
	// Used returns the first range, at or after an offset, whose pages may differ from zeros. If there is no such
	// range, start and end are beyond the view.
	Used(offset int64) (start, end int64)
	Free()
}

// A Mapping is the file of an mmap call by an ordinary executable.
type Mapping struct {
	// Memory holds the data at its offsets in the file. All mappings of one file have the same Memory. If it is nil,
	// the process maps a copy of Snapshot.
	Memory   Memory
	Snapshot Snapshot

	file   *file // may have been closed
	shared bool
}

// A MappedRange is a range of offsets in a mapped file.
type MappedRange struct {
	Mapping  *Mapping
	From, To int64
}

// Map checks the file of an mmap call, and returns its mapping. It returns nil for /dev/zero, which
// stands for anonymous memory.
func (fs *FS) Map(k *kernel.Call, allocate func() (Memory, error)) (*Mapping, error) {
	c := fs.enter(k)
	length, protection, offset := int64(roundToMemoryPage(c.Args[1])), c.Args[2], int64(c.Args[5])
	shared := c.Int(3)&unix.MAP_TYPE != unix.MAP_PRIVATE
	stores := shared && protection&unix.PROT_WRITE != 0
	f, err := c.file(4, unix.ENODEV)
	switch {
	case err != nil:
		return nil, err
	case length <= 0 || uint64(offset)%memoryPage != 0:
		return nil, unix.EINVAL
	case f.device == (zeros{}):
		return nil, nil
	case protection&unix.PROT_EXEC != 0 && f.node.noExec:
		return nil, unix.EPERM
	}
	if err := f.checkMapping(offset, length, stores); err != nil {
		return nil, err
	}
	m, n := &Mapping{file: f, shared: shared}, f.node
	if m.needsSnapshot(protection) {
		if m.Snapshot, err = n.snapshot(); err != nil {
			return nil, err
		}
		if shared {
			n.frozen++
		}
		return m, nil
	}
	if err := n.openCache(allocate); err != nil {
		return nil, err
	}
	m.Memory = n.cache.memory
	n.cache.regions++
	if err = m.Extend(offset + length); err == nil && stores {
		err = m.AllowStores()
	}
	if err != nil {
		m.Release()
		return nil, err
	}
	return m, nil
}

// needsSnapshot reports whether the process maps a copy that later changes to the file do not reach. That is so for
// code, which package native patches, and for the files of the root, whose copies all runs share.
func (m *Mapping) needsSnapshot(protection uint64) bool {
	n := m.file.node
	if m.shared {
		return n.origin != nil && n.volume == n.fs.root.volume
	}
	magic := make([]byte, len(elf.ELFMAG))
	_, _ = n.data.ReadAt(magic, 0) // a shorter file does not match
	return n.origin != nil || protection&unix.PROT_EXEC != 0 || string(magic) == elf.ELFMAG
}

// openCache gives the file an empty cache, unless it has one.
func (n *inode) openCache(allocate func() (Memory, error)) error {
	if n.cache != nil {
		return nil
	}
	if err := n.copyUp(); err != nil {
		return err
	}
	memory, err := allocate()
	if err != nil {
		return err
	}
	n.cache = &window{memory: memory, node: n, shared: true}
	n.cache.attach()
	n.fs.caches = append(n.fs.caches, n.cache)
	return nil
}

// Path returns the path of the file.
func (m *Mapping) Path() string { return m.file.node.describe() }

// Release must be called when no process has a region of the mapping any more. When the last mapping of a file ends, its
// stores become writes and its memory is freed.
func (m *Mapping) Release() {
	n := m.file.node
	if m.Memory == nil {
		if m.shared {
			n.frozen--
		}
		return
	}
	w := n.cache
	if w.regions--; w.regions > 0 {
		return
	}
	if n.links == 0 && n.users == 1 && !n.durable() { // no program can read the stores any more
		w.stores = false
	}
	n.fs.advance()
	n.cache = nil
	n.fs.caches = slices.DeleteFunc(n.fs.caches, func(other *window) bool { return other == w })
	w.close()
	m.Memory.Free()
}

// AllowStores must be called before a region of the mapping becomes writable.
func (m *Mapping) AllowStores() error {
	switch {
	case !m.shared:
	case !m.file.writable(), m.file.node.seals&unix.F_SEAL_WRITE != 0:
		return unix.EACCES
	default:
		m.file.node.cache.allowStores()
	}
	return nil
}

// Extend must be called before a region of the mapping grows to end at this offset in the file.
func (m *Mapping) Extend(end int64) error {
	if m.Memory == nil {
		return nil
	}
	w, end := m.file.node.cache, roundToMemoryPage(end)
	if end <= w.to {
		return nil
	}
	view, err := m.Memory.View(end)
	if err != nil {
		return err
	}
	from := w.to
	w.node.collect(from, end)
	w.view, w.to = view, end
	w.copyPages(from, end)
	return nil
}

// Msync executes an msync call whose flags and addresses are valid. The ranges are its parts that map files. If the call
// blocks, Msync must be called again.
func (fs *FS) Msync(k *kernel.Call, ranges []MappedRange) error {
	c := fs.enter(k)
	pending, blocked := c.State.(*pendingSync)
	if !blocked {
		var files []*file
		for _, r := range ranges {
			if !r.Mapping.shared {
				continue
			}
			if err := c.announceMsync(r.Mapping.file); err != nil {
				return err
			}
			files = c.collectForMsync(files, r.Mapping.file, r.From, r.To)
		}
		pending = c.beginSync(0, true, files...)
	}
	_, err := c.await(pending)
	return err
}
