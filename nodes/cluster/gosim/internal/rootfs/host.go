package rootfs

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
)

// OpenHost returns a root directory that has only these absolute paths of the host, with everything below them.
// Directories and files are read on first use.
func OpenHost(paths []string) *Entry {
	return hostEntry("/", paths)
}

func hostEntry(name string, paths []string) *Entry {
	inside := func(dir, name string) bool { return strings.HasPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/") }
	if !slices.ContainsFunc(paths, func(p string) bool { return inside(p, name) || inside(name, p) }) {
		return nil
	}
	info, err := os.Lstat(name)
	if err != nil {
		return nil
	}
	e := &Entry{Name: info.Name(), Mode: uint32(info.Mode().Perm()), ModTime: info.ModTime().Unix()}
	switch info.Mode().Type() {
	case 0:
		e.Mode, e.Size = e.Mode|Regular, info.Size()
		e.data = sync.OnceValues(func() ([]byte, error) { return mapFile(name) })
	case fs.ModeSymlink:
		e.Mode |= Symlink
		e.Target, _ = os.Readlink(name)
	case fs.ModeDir:
		e.Mode |= Directory
		e.children = sync.OnceValue(func() (children []*Entry) {
			list, _ := os.ReadDir(name) // an unreadable directory is empty
			for _, item := range list {
				if child := hostEntry(path.Join(name, item.Name()), paths); child != nil {
					children = append(children, child)
				}
			}
			return children
		})
	default:
		return nil
	}
	return e
}
