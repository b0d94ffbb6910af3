//go:build linux && (amd64 || arm64)

package native

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/vfs"
)

// fileSource returns the source for an mmap call with a descriptor, or nil if that stands for anonymous memory.
func (t *thread) fileSource(c *kernel.Call) (*source, error) {
	m, err := t.fs.Map(c, func() (vfs.Memory, error) { return t.store.allocate() })
	if m == nil {
		return nil, err
	}
	var from *source
	if m.Memory != nil {
		from = m.Memory.(*block).source(m.Path())
		from.release = m.Release
	} else {
		from = t.copyOf(m.Snapshot)
		m.Snapshot.Data = from.data // and not one more copy
		releaseCopy := from.release
		from.release = func() {
			releaseCopy()
			m.Release()
		}
	}
	from.file = m
	from.allowStores = m.AllowStores
	from.extend = func(end uint64) error { return m.Extend(int64(end)) }
	return from, nil
}

func (t *thread) msync(c *kernel.Call) (int64, error) {
	if c.Blocked() { // another thread may have unmapped the pages since
		return 0, t.fs.Msync(c, nil)
	}
	const both = unix.MS_ASYNC | unix.MS_SYNC
	if flags := c.Int(2); flags&^(both|unix.MS_INVALIDATE) != 0 || flags&both == both {
		return 0, unix.EINVAL
	}
	parts, err := t.mappedPages(c)
	if err != nil {
		return 0, err
	}
	var ranges []vfs.MappedRange
	for _, r := range parts {
		if r.source != nil && r.source.file != nil {
			from := int64(r.offset)
			ranges = append(ranges, vfs.MappedRange{Mapping: r.source.file, From: from, To: from + int64(r.end-r.start)})
		}
	}
	return 0, t.fs.Msync(c, ranges)
}

// ConstantPage returns the address of a page that is readable in every process.
func (*process) ConstantPage() uint64 { return vdsoAddress }
