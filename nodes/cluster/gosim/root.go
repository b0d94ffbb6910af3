package gosim

import "faultlab/nodes/cluster/gosim/internal/rootfs"

// A Root is a read-only tree of files below the disk of a machine. A machine that changes a file changes its own copy.
// Machines and clusters may share a Root, which also shares its caches.
type Root struct{ dir *rootfs.Entry }

// ArchiveRoot returns the files of a container image. The layers are uncompressed tar files, from the lowest to the
// highest. They must not change afterwards.
func ArchiveRoot(layers ...string) (*Root, error) {
	dir, err := rootfs.OpenLayers(layers)
	if err != nil {
		return nil, err
	}
	return &Root{dir}, nil
}

// HostRoot returns the programs and libraries that are installed on this machine, and these further absolute paths.
func HostRoot(paths ...string) *Root {
	system := []string{"/bin", "/sbin", "/lib", "/lib64", "/usr", "/etc/alternatives", "/etc/ld.so.cache"}
	return &Root{rootfs.OpenHost(append(system, paths...))}
}
