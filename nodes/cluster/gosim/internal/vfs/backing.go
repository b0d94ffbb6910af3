//go:build linux && amd64

package vfs

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A Backing is memory that lab shares with guests. It implements Memory.
type Backing struct {
	Offset uint64
	Data   []byte
}

// View implements Memory.
func (b *Backing) View(size int64) ([]byte, error) {
	if size > int64(len(b.Data)) {
		return nil, unix.ENOMEM
	}
	return b.Data[:size], nil
}

// Used implements Memory.
func (b *Backing) Used(offset int64) (start, end int64) { return offset, int64(len(b.Data)) }

// Free implements Memory.
func (b *Backing) Free() { _ = unix.Munmap(b.Data) }

// Mapped is Map for a caller that never releases the mapping.
func (fs *FS) Mapped(c *kernel.Call, allocate func() *Backing) (Snapshot, *Backing, error) {
	m, err := fs.Map(c, func() (Memory, error) { return allocate(), nil })
	if err != nil {
		return Snapshot{}, nil, err
	}
	if m == nil {
		return Snapshot{}, allocate(), nil
	}
	backing, _ := m.Memory.(*Backing)
	return m.Snapshot, backing, nil
}
