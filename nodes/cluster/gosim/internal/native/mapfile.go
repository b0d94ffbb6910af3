//go:build linux && amd64

package native

import (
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
		releaseCopy := from.release
		from.release = func() {
			releaseCopy()
			m.Release()
		}
	}
	from.allowStores = m.AllowStores
	from.extend = func(end uint64) error { return m.Extend(int64(end)) }
	return from, nil
}
