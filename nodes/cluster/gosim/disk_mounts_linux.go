//go:build amd64 || arm64

package gosim

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/vfs"
)

// Limits on the host files that one cluster copies into its simulated machines.
const (
	maxSourceBytes = 256 << 20
	maxSourceFiles = 20_000
)

// sources caches the host files and directories that a cluster has read for its mounts. The zero value is ready for
// use.
type sources struct {
	trees        map[source]*vfs.Tree
	bytes, files int64
}

// A source is a real file or directory.
type source struct {
	name   string
	public bool // all users may read the copy
}

// mounts returns the initial files of a machine.
func (m *machine) mounts() (mounts []vfs.Mount, err error) {
	configuration := m.link.files()
	for i, mount := range slices.Concat(configuration, m.service.Mounts) {
		tree := &vfs.Tree{Mode: unix.S_IFDIR | 0o755, UID: mount.UID, GID: mount.GID}
		if mount.Content != nil {
			tree.Mode, tree.Data = unix.S_IFREG|0o644, mount.Content
			if mount.ReadOnly {
				tree.Mode &^= 0o222
			}
			if mount.Executable {
				tree.Mode |= 0o111
			}
		} else if mount.Source != "" {
			public := m.service.Root != nil && !mount.KeepPrivate
			if tree, err = m.cluster.sources.get(source{mount.Source, public}); err != nil {
				return nil, fmt.Errorf("mount %s: %w", mount.Target, err)
			}
		}
		copied := mount.Source != "" || mount.EmptySource
		mounts = append(mounts, vfs.Mount{
			Target: mount.Target, Tree: tree, ReadOnly: mount.ReadOnly, Volatile: mount.Volatile,
			Plain:  mount.Plain || i < len(configuration),
			Seeded: mount.Content == nil && !copied && !mount.NoCopy, Owned: copied,
			Mode: mount.Mode, NoExec: mount.Volatile && !mount.Executable, Volume: mount.Volume,
		})
	}
	return mounts, nil
}

// get returns the copy of a real file or directory, which is read only once.
func (s *sources) get(from source) (*vfs.Tree, error) {
	if tree := s.trees[from]; tree != nil {
		return tree, nil
	}
	name := from.name
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	tree, err := s.read(name, info)
	if err != nil {
		return nil, err
	}
	if tree == nil {
		return nil, fmt.Errorf("%s is not a regular file or a directory", name)
	}
	if from.public {
		makePublic(tree)
	}
	if s.trees == nil {
		s.trees = map[source]*vfs.Tree{}
	}
	s.trees[from] = tree
	return tree, nil
}

// makePublic lets all users read and execute the files that their owner may read and execute.
func makePublic(tree *vfs.Tree) {
	owner := tree.Mode & 0o500
	tree.Mode |= owner>>3 | owner>>6
	for _, child := range tree.Children {
		makePublic(child)
	}
}

// mountOwner returns the owner of the copies of real files, which is the user of the service.
func (m *machine) mountOwner(files *vfs.FS) (uid, gid uint32) {
	// The start of the program reports an unknown user.
	user, _ := findAccount(m.service.Program.User, files.ReadText("/etc/passwd"), files.ReadText("/etc/group"))
	return user.uid, user.gid
}

// read copies a file, a directory or a symbolic link, which it does not follow. It returns nil for any other type.
func (s *sources) read(name string, info fs.FileInfo) (*vfs.Tree, error) {
	if s.files++; s.files > maxSourceFiles {
		return nil, fmt.Errorf("the mounts have more than %d files; mount less", maxSourceFiles)
	}
	tree := &vfs.Tree{Name: info.Name(), Mode: portableMode(info.Mode())}
	switch info.Mode().Type() {
	case 0:
		tree.Mode |= unix.S_IFREG
		return tree, s.readData(name, tree)
	case fs.ModeSymlink:
		target, err := os.Readlink(name)
		tree.Mode, tree.Data = unix.S_IFLNK|0o777, []byte(target)
		return tree, err
	case fs.ModeDir:
		tree.Mode |= unix.S_IFDIR
		return tree, s.readEntries(name, tree)
	}
	return nil, nil
}

func (s *sources) readData(name string, tree *vfs.Tree) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	tree.Data, err = io.ReadAll(io.LimitReader(f, maxSourceBytes-s.bytes+1))
	if s.bytes += int64(len(tree.Data)); s.bytes > maxSourceBytes {
		return fmt.Errorf("the mounts have more than %d MiB; mount less", maxSourceBytes>>20)
	}
	return err
}

func (s *sources) readEntries(name string, tree *vfs.Tree) error {
	entries, err := os.ReadDir(name)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return err
		}
		child, err := s.read(filepath.Join(name, entry.Name()), info)
		if err != nil {
			return err
		}
		if child != nil {
			tree.Children = append(tree.Children, child)
		}
	}
	return nil
}

// portableMode keeps only whether a file is executable and whether it is private. The other bits vary between
// checkouts.
func portableMode(real fs.FileMode) uint32 {
	mode := uint32(0o644)
	if real&0o100 != 0 {
		mode = 0o755
	}
	if real&0o077 == 0 {
		mode &= 0o700
	}
	return mode
}
