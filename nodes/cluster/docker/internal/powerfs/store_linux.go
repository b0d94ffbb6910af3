package powerfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"faultlab/nodes/internal/crashfs"
)

// A store keeps the files that programs see in a backing folder on the host. It implements crashfs.Store.
type store struct {
	files string // the folder that programs see
	gone  string // the files and folders whose removal is not durable, named by inode
	model *crashfs.Disk
	open  map[crashfs.Inode]*file // the files that are dirty or open for writing
}

func newStore(back string) (*store, error) {
	s := &store{files: filepath.Join(back, "files"), gone: filepath.Join(back, "gone"), open: map[crashfs.Inode]*file{}}
	return s, errors.Join(os.MkdirAll(s.files, 0o777), os.MkdirAll(s.gone, 0o777), removeEntries(s.gone))
}

// A file is the store's own descriptor of a regular file.
type file struct {
	*os.File
	writers int // the handles that may write
}

// Size implements crashfs.Contents.
func (f *file) Size() (int64, error) {
	st, err := stat(f.File)
	return st.Size, err
}

func stat(fd *os.File) (st syscall.Stat_t, err error) {
	err = syscall.Fstat(int(fd.Fd()), &st)
	return st, err
}

// pathOf returns a path to an open file or folder that stays valid when it is renamed.
func pathOf(fd *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", fd.Fd()) }

// addWriter registers a handle that may write to the file.
func (s *store) addWriter(ino crashfs.Inode, fd *os.File) (*file, error) {
	if s.open[ino] == nil {
		own, err := os.OpenFile(pathOf(fd), os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		s.open[ino] = &file{File: own}
	}
	s.open[ino].writers++
	return s.open[ino], nil
}

// closeIfIdle closes a file without writers if it is clean or deleted.
func (s *store) closeIfIdle(ino crashfs.Inode) {
	f := s.open[ino]
	if f == nil || f.writers > 0 {
		return
	}
	if s.model.Dirty(ino) {
		if st, err := stat(f.File); err != nil || st.Nlink > 0 {
			return
		}
		s.model.Forget(ino)
	}
	f.Close()
	delete(s.open, ino)
}

// Contents implements crashfs.Store.
func (s *store) Contents(ino crashfs.Inode) crashfs.Contents { return s.open[ino] }

func (s *store) gonePath(ino crashfs.Inode) string { return filepath.Join(s.gone, fmt.Sprint(ino)) }

// keep creates a hard link to a file in the folder s.gone, so that a power loss can undo the file's removal.
func (s *store) keep(path string, ino crashfs.Inode) error {
	if err := os.Link(path, s.gonePath(ino)); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// setAside moves a file or folder into s.gone, the folder for removals that are not yet durable.
func (s *store) setAside(path string, t crashfs.Target) error {
	if t.Dir {
		return os.Rename(path, s.gonePath(t.Inode))
	}
	if err := s.keep(path, t.Inode); err != nil {
		return err
	}
	return os.Remove(path)
}

// Release implements crashfs.Store.
func (s *store) Release(ino crashfs.Inode) error {
	defer s.closeIfIdle(ino)
	return os.Remove(s.gonePath(ino))
}

// Restore implements crashfs.Store. It first removes all the given entries, which moves every inode that it needs into
// the folder s.gone.
func (s *store) Restore(links []crashfs.Link) error {
	for _, f := range s.open {
		f.Close()
	}
	clear(s.open)
	paths, err := pathsByInode(s.files, s.gone)
	if err != nil {
		return err
	}
	dirs := map[crashfs.Inode]*os.File{} // open, because their paths change below
	for _, l := range links {
		if dirs[l.Dir] == nil {
			if dirs[l.Dir], err = os.Open(paths[l.Dir]); err != nil {
				return err
			}
			defer dirs[l.Dir].Close()
		}
	}
	for _, l := range links {
		path := filepath.Join(pathOf(dirs[l.Dir]), l.Name)
		t, err := targetAt(path)
		if err == nil && t.Inode != 0 {
			err = s.setAside(path, t)
		}
		if err != nil {
			return err
		}
	}
	for _, l := range links {
		if l.Inode == 0 {
			continue
		}
		t, err := targetAt(s.gonePath(l.Inode))
		put := os.Link
		if t.Dir {
			put = os.Rename
		}
		if err == nil {
			err = put(s.gonePath(l.Inode), filepath.Join(pathOf(dirs[l.Dir]), l.Name))
		}
		if err != nil {
			return err
		}
	}
	return removeEntries(s.gone)
}

// targetAt returns the file or folder at a path, or the zero Target if there is none.
func targetAt(path string) (crashfs.Target, error) {
	var st syscall.Stat_t
	if err := syscall.Lstat(path, &st); err != nil && err != syscall.ENOENT {
		return crashfs.Target{}, err
	}
	return crashfs.Target{Inode: crashfs.Inode(st.Ino), Dir: st.Mode&syscall.S_IFMT == syscall.S_IFDIR, Size: st.Size}, nil
}

// pathsByInode returns a path for each inode below the given folders.
func pathsByInode(roots ...string) (map[crashfs.Inode]string, error) {
	paths := map[crashfs.Inode]string{}
	for _, root := range roots {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			t, err := targetAt(path)
			paths[t.Inode] = path
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return paths, nil
}

// removeEntries empties a folder.
func removeEntries(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if err == nil {
			err = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
	return err
}
