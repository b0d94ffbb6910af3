package rootfs

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
)

// A Host selects files of this machine for a root. All paths are absolute.
//
// The root has no special files, and by default root owns every file. Symbolic links keep their text. The simulated machine
// resolves them, so they lead only to files that the root has.
type Host struct {
	// Public lists trees of which the root has only the files that every user may read.
	Public []string
	// Given lists trees that the root has completely.
	Given []string
	// Moved is like Given, but maps a path in the root to the path of its tree on this machine.
	Moved map[string]string
	// PublicOnly limits the trees of Given and Moved like those of Public.
	PublicOnly bool
	// Hidden lists files and directories that are left out of all trees, under each of their names. A tree that is itself
	// inside a hidden directory stays.
	Hidden []string
	// Files are further regular files, by their path in the root.
	Files map[string]File
	// Owner is the user and the group of all files but the root directory and those in /etc.
	Owner uint32
	// FixedTimes hides the modification times of regular files too.
	FixedTimes bool
}

// A File is a regular file in memory.
type File struct {
	Data       []byte
	Executable bool
}

// fixedTime is the modification time of the files whose real time would make a run depend on a checkout or on the
// installation of an unrelated package.
const fixedTime = 1_000_000_000

// A place is a path of the root that a [Host] names, or a directory on the way to such a path.
type place struct {
	source string // the real file or tree; "" if there is none
	public bool   // only what every user may read
	file   *File
	owner  uint32 // 0 means that of the parent
	below  map[string]*place
}

// Open returns the root directory. The directories and files of this machine are read on first use.
func (h Host) Open() *Entry {
	root := &place{}
	for _, name := range h.Public {
		root.show(name, true)
	}
	for _, name := range h.Given {
		root.show(name, h.PublicOnly)
	}
	for target, source := range h.Moved {
		tree := root.at(target)
		tree.source, tree.public = source, h.PublicOnly
	}
	for name, file := range h.Files {
		root.at(name).file = &file
	}
	v := view{fixedTimes: h.FixedTimes}
	for _, name := range h.Hidden {
		if info, err := os.Stat(name); err == nil {
			v.hidden = append(v.hidden, info)
		}
	}
	for name, top := range root.below {
		if name != "etc" {
			top.owner = h.Owner
		}
	}
	return v.entry("/", root)
}

// at returns the place of a path below p, and creates it if necessary.
func (p *place) at(name string) *place {
	for part := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '/' }) {
		if p.below == nil {
			p.below = map[string]*place{}
		}
		if p.below[part] == nil {
			p.below[part] = &place{}
		}
		p = p.below[part]
	}
	return p
}

// show adds a real tree to the root p, with the symbolic links that lead to it.
func (p *place) show(name string, public bool) {
	dir, rest := "/", strings.Split(name, "/")
	for links := 0; len(rest) > 0; {
		next := path.Join(dir, rest[0])
		rest = rest[1:]
		target, err := os.Readlink(next)
		if err != nil {
			dir = next
			continue
		}
		if links++; links > maxLinks {
			return
		}
		p.at(next).source = next
		if path.IsAbs(target) {
			dir = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	if _, err := os.Lstat(dir); err == nil {
		tree := p.at(dir)
		tree.source, tree.public = dir, public
	}
}

// A view turns places into entries.
type view struct {
	hidden     []fs.FileInfo
	fixedTimes bool
}

// entry returns the entry of a place, or nil if the root does not have it.
func (v view) entry(name string, p *place) *Entry {
	e := &Entry{Name: name, ModTime: fixedTime, UID: p.owner, GID: p.owner}
	if p.file != nil {
		e.Mode, e.Size = Regular|permissions(p.file.Executable), int64(len(p.file.Data))
		e.data = func() ([]byte, error) { return p.file.Data, nil }
		return e
	}
	switch info := v.visible(p); {
	case info == nil && p.below == nil:
		return nil
	case info == nil:
		p = &place{below: p.below, owner: p.owner}
	case info.Mode().IsRegular():
		e.Mode, e.Size = Regular|permissions(info.Mode()&0o100 != 0), info.Size()
		if !v.fixedTimes { // Python compares the time with the time in its compiled files
			e.ModTime = info.ModTime().Unix()
		}
		e.data = sync.OnceValues(func() ([]byte, error) { return mapFile(p.source) })
		return e
	case !info.IsDir():
		target, err := os.Readlink(p.source)
		if err != nil {
			return nil
		}
		e.Mode, e.Target = Symlink|0o777, target
		return e
	}
	e.Mode = Directory | 0o755
	e.children = sync.OnceValue(func() []*Entry { return v.children(p) })
	return e
}

// visible returns the real file of a place, or nil if it has none that the root may have.
func (v view) visible(p *place) fs.FileInfo {
	info, err := os.Lstat(p.source)
	if err != nil || info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 {
		return nil
	}
	needed := fs.FileMode(0o004)
	if info.IsDir() {
		needed = 0o005
	}
	if p.public && info.Mode()&needed != needed {
		return nil
	}
	if slices.ContainsFunc(v.hidden, func(hidden fs.FileInfo) bool { return os.SameFile(hidden, info) }) {
		return nil
	}
	return info
}

func (v view) children(dir *place) (children []*Entry) {
	places := map[string]*place{}
	maps.Copy(places, dir.below)
	real, _ := os.ReadDir(dir.source) // an unreadable directory is empty
	for _, item := range real {
		inherited := &place{source: path.Join(dir.source, item.Name()), public: dir.public}
		if named := places[item.Name()]; named != nil {
			if named.source != "" || named.file != nil {
				continue
			}
			inherited.below = named.below
		}
		places[item.Name()] = inherited
	}
	for _, name := range slices.Sorted(maps.Keys(places)) {
		p := *places[name]
		p.owner = cmp.Or(p.owner, dir.owner)
		if child := v.entry(name, &p); child != nil {
			children = append(children, child)
		}
	}
	return children
}

func permissions(executable bool) uint32 {
	if executable {
		return 0o755
	}
	return 0o644
}
