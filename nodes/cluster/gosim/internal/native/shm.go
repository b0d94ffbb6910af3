//go:build linux && (amd64 || arm64)

package native

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A segment is System V shared memory.
type segment struct {
	ipcHeader
	memory *block
	size   uint64

	creator, lastUser  int   // process IDs
	attached, detached int64 // in seconds of Unix time
}

// segmentRemoved is the bit SHM_DEST of the mode. Such a segment exists until its last mapping is gone.
const segmentRemoved = 0o1000

// A segmentStatus is a struct shmid64_ds.
type segmentStatus struct {
	Permissions                 ipcPermissions
	Size                        uint64
	Attached, Detached, Changed int64
	Creator, LastUser           int32
	Mappings                    uint64
	_                           [2]uint64
}

func (t *thread) shmget(c *kernel.Call) (int64, error) {
	const hugePages = 0o4000
	size := c.Args[1]
	return t.segments.get(c, func(s *segment) bool { return size <= s.size }, func() (*segment, error) {
		if size == 0 || size > blockSize {
			return nil, unix.EINVAL
		}
		if c.Int(2)&hugePages != 0 {
			return nil, unix.ENOMEM
		}
		memory, err := t.store.allocate()
		return &segment{memory: memory, size: size, creator: t.PID}, err
	})
}

func (t *thread) shmat(c *kernel.Call) (int64, error) {
	const readOnly, round, remap, executable = 0o10000, 0o20000, 0o40000, 0o100000
	t.collectSegments()
	s, err := t.segments.find(c)
	if err != nil {
		return 0, err
	}
	address, flags := c.Args[1], c.Int(2)
	if flags&round != 0 {
		address -= address % pageSize
	}
	if address%pageSize != 0 || address == 0 && flags&remap != 0 {
		return 0, unix.EINVAL
	}
	if flags&executable != 0 {
		return 0, c.Unsupported(unix.EINVAL, "SHM_EXEC")
	}
	protection, access := uint64(readWrite), uint32(ipcRead|ipcWrite)
	if flags&readOnly != 0 {
		protection, access = unix.PROT_READ, ipcRead
	}
	if err := s.permits(c, access); err != nil {
		return 0, err
	}
	mapFlags := uint64(unix.MAP_SHARED)
	if flags&remap != 0 {
		mapFlags |= unix.MAP_FIXED
	} else if address != 0 {
		mapFlags |= unix.MAP_FIXED_NOREPLACE
	}
	result, err := t.mapSegment(s, address, protection, mapFlags)
	if err == unix.EEXIST {
		return 0, unix.EINVAL
	}
	if err == nil {
		s.lastUser, s.attached = t.PID, unixSeconds(c)
	}
	return result, err
}

func (t *thread) shmdt(c *kernel.Call) (int64, error) {
	s := t.unmapSegment(c.Args[0])
	if s == nil {
		return 0, unix.EINVAL
	}
	s.lastUser, s.detached = t.PID, unixSeconds(c)
	t.collectSegments()
	return 0, nil
}

func (t *thread) shmctl(c *kernel.Call) (int64, error) {
	const lock, unlock = 11, 12
	command := c.Int(1)
	if !slices.Contains([]int{unix.IPC_STAT, unix.IPC_SET, unix.IPC_RMID, lock, unlock}, command) {
		return 0, c.Unsupported(unix.EINVAL, "shmctl command %d", command)
	}
	t.collectSegments()
	s, err := t.segments.find(c)
	if err != nil {
		return 0, err
	}
	switch command {
	case unix.IPC_STAT:
		if err = s.permits(c, ipcRead); err == nil {
			c.Store(c.Args[2], segmentStatus{
				Permissions: s.ipcPermissions, Size: s.size, Attached: s.attached, Detached: s.detached, Changed: s.changed,
				Creator: int32(s.creator), LastUser: int32(s.lastUser), Mappings: uint64(t.countMappings(s)),
			})
		}
	case unix.IPC_SET:
		err = s.setPermissions(c, c.Args[2])
	case unix.IPC_RMID:
		if err = s.checkOwner(c); err == nil {
			s.Key = unix.IPC_PRIVATE
			s.Mode |= segmentRemoved
			t.collectSegments()
		}
	default: // the machine has no swap
		err = s.checkOwner(c)
	}
	return 0, err
}

// collectSegments frees the removed segments that have no mappings.
func (g *container) collectSegments() {
	for _, s := range slices.Clone(g.segments.objects) {
		if s.Mode&segmentRemoved != 0 && g.countMappings(s) == 0 {
			g.segments.remove(s)
			s.memory.Free()
		}
	}
}

func (t *thread) mapSegment(s *segment, hint, protection, flags uint64) (int64, error) {
	size := roundUp(s.size)
	start, err := t.space.place(hint, size, flags)
	if err != nil {
		return 0, err
	}
	from := s.memory.source(fmt.Sprintf("/SYSV%08x (deleted)", uint32(s.Key)))
	from.size, from.object = size, s
	if protection&unix.PROT_WRITE == 0 {
		from.allowStores = func() error { return unix.EACCES }
	}
	t.space.add(region{start: start, end: start + size, protection: protection, source: from, shared: true})
	t.space.apply(t.tracee)
	return int64(start), nil
}

// segment returns the segment that the region maps, or nil.
func (r region) segment() *segment {
	if r.source == nil {
		return nil
	}
	s, _ := r.source.object.(*segment)
	return s
}

// unmapSegment removes the mapping that starts at an address, and returns its segment or nil.
func (t *thread) unmapSegment(address uint64) *segment {
	first, _ := t.space.at(address)
	if first.segment() == nil || first.start != address || first.offset != 0 {
		return nil
	}
	parts, _ := t.space.overlapping(address, address+first.source.size)
	for _, r := range parts {
		if r.source == first.source {
			t.space.remove(r.start, r.end)
		}
	}
	t.space.apply(t.tracee)
	return first.segment()
}

func (g *container) countMappings(s *segment) (count int) {
	for _, p := range g.processes {
		if p.space == nil {
			continue
		}
		for _, r := range p.space.regions {
			if r.segment() == s {
				count++
			}
		}
	}
	return count
}
