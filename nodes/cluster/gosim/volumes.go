package gosim

import (
	"fmt"
	"io"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/host"
)

// This file carries the volumes of the services from one cluster to another. Runs do not use it: a copy has no hard
// links, no times and no files outside the volumes, so it cannot replace a first start.

// Volumes has the contents of the volumes of each service. The name of each top directory is the target of its mount.
// Clusters share the data, so it must not change.
type Volumes map[nodes.ID][]File

// A File is a regular file, a symbolic link or a directory.
type File struct {
	Name           string
	Mode, UID, GID uint32 // Mode is st_mode
	Data           []byte // of a regular file, or the target of a link
	Children       []File
}

// IsVolume reports whether the mount is a durable, writable directory that is not the copy of a real one.
func (m Mount) IsVolume() bool {
	return m.Source == "" && m.Content == nil && !m.ReadOnly && !m.Volatile
}

// Volumes returns a copy of the volumes of all services. It also works after Close. The error wraps syscall.ENOSPC if the
// files have more than limit bytes.
func (c *Cluster) Volumes(limit int64) (Volumes, error) {
	all := Volumes{}
	for _, m := range c.machines[:len(c.services)] {
		var copied []string // see Mount.Volume
		for _, mount := range m.service.Mounts {
			if !mount.IsVolume() || mount.Volume != "" && slices.Contains(copied, mount.Volume) {
				continue
			}
			top, err := m.disk.export(mount.Target, limit)
			if err != nil {
				return nil, fmt.Errorf("gosim: copy %s:%s: %w", m.member.ID, mount.Target, err)
			}
			limit -= top.size()
			copied = append(copied, mount.Volume)
			all[m.member.ID] = append(all[m.member.ID], top)
		}
	}
	return all, nil
}

func (f File) size() int64 {
	size := int64(len(f.Data))
	for _, child := range f.Children {
		size += child.size()
	}
	return size
}

// RestoreVolumes fills the volumes of services that have not booted yet. The files are durable. Disk faults treat them
// like files that the services wrote, and [Cluster.Wipe] removes them.
func (c *Cluster) RestoreVolumes(all Volumes) error {
	for _, m := range c.machines[:len(c.services)] {
		for _, top := range all[m.member.ID] {
			if err := m.disk.restore(top); err != nil {
				return fmt.Errorf("gosim: restore %s:%s: %w", m.member.ID, top.Name, err)
			}
		}
	}
	return nil
}

// HashInputs writes to h what the services find when they boot, apart from their roots: their programs, limits and
// mounted files, the date, and the model of the CPU.
func (c *Cluster) HashInputs(h io.Writer) error {
	fmt.Fprintln(h, c.options.Date.Unix(), host.CPUModel())
	for _, m := range c.machines[:len(c.services)] {
		m.service.Hash(h)
		fmt.Fprintln(h, m.service.Program.Ulimits)
		if err := m.disk.hashMounts(h); err != nil {
			return fmt.Errorf("gosim: hash the mounts of %s: %w", m.member.ID, err)
		}
	}
	return nil
}

// OrdinaryCalls returns the number of system calls that ordinary executables have made. It is a deterministic measure
// of their cost.
func (c *Cluster) OrdinaryCalls() int64 { return c.ordinaryCalls }
