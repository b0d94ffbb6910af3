package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

func directoryCases() []func() {
	return []func(){
		makeAndRemove, renameRules, renameFlags, listing, listingWhileChanged, removedDirectory, workingDirectory,
		watching,
	}
}

// tree describes all files below a directory.
func tree(root string) (string, error) {
	var words []string
	err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == root:
		case entry.IsDir():
			words = append(words, name+"/")
		case entry.Type() == fs.ModeSymlink:
			words = append(words, name+"->"+get(os.Readlink(name)))
		default:
			words = append(words, name+"="+describe(os.ReadFile(name)))
		}
		return err
	})
	return strings.Join(words, " "), err
}

// nextNames makes one call of getdents64. The names do not include . and ..
func nextNames(fd, size int) (names []string, more bool) {
	b := make([]byte, size)
	n := get(unix.Getdents(fd, b))
	_, _, names = unix.ParseDirent(b[:n], -1, nil)
	return names, n > 0
}

// notEmpty returns the class of the errors for a directory that is not empty.
func notEmpty(err error) any { return oneOf(err, unix.ENOTEMPTY, unix.EEXIST) }

func makeAndRemove() {
	create("f", "")
	for _, name := range []string{"d", "d", "d/e/", "f", "f/", "f/x", "absent/x", "", ".", "d/..", "empty//"} {
		showAs(name)(unix.Mkdir(name, 0o755))
	}
	for _, name := range []string{"d", "d/", ".", "f/", "absent", "absent/", ""} {
		showAs(name)(unix.Unlink(name))
	}
	for _, name := range []string{"d", "f", "absent", "", "empty/.", "d/e/..", "empty/", "d/e", "d"} {
		showAs(name)(notEmpty(unix.Rmdir(name)))
	}
	show(unix.Unlinkat(unix.AT_FDCWD, "f", 1))
	show(tree("."))
}

func renameRules() {
	for i, names := range [][2]string{
		{"f", "new"}, {"f", "g"}, {"f", "f"}, {"f", "hard"}, {"f", "empty"}, {"f", "full/new"}, {"f", "new/"}, {"f/", "new"},
		{"f", "absent/x"}, {"f", "g/x"}, {"f", "link"}, {"f", ""}, {"f", "."}, {"absent", "f"}, {"absent", "absent"},
		{"link", "new"}, {"link", "g"}, {"link/", "new"}, {"full", "new"}, {"full/", "new/"}, {"full", "empty"},
		{"full", "full"}, {"full", "f"}, {"full", "link"}, {"empty", "full"}, {"full", "full/new"}, {"full", "full/sub"},
		{"full", "link/sub/x"}, {"full/sub", "full"}, {"full/x", "full"}, {"full/sub", "empty/sub"},
		{"full/.", "new"}, {"full/sub/..", "new"},
	} {
		must(os.MkdirAll(fmt.Sprint(i, "/full/sub"), 0o755))
		must(os.Chdir(fmt.Sprint(i)))
		must(os.Mkdir("empty", 0o755))
		for _, name := range []string{"f", "g", "full/x"} {
			must(os.WriteFile(name, []byte(name), 0o644))
		}
		must(os.Link("f", "hard"))
		must(os.Symlink("full", "link"))
		showAs(names)(notEmpty(unix.Rename(names[0], names[1])))
		showAs(names)(tree("."))
		must(os.Chdir(".."))
	}
}

func renameFlags() {
	create("f", "f")
	create("g", "g")
	must(os.MkdirAll("d/e", 0o755))
	for _, r := range []struct {
		from, to string
		flags    uint
	}{
		{"f", "g", unix.RENAME_NOREPLACE}, {"f", "f", unix.RENAME_NOREPLACE}, {"f", "h", unix.RENAME_NOREPLACE},
		{"g", "h", unix.RENAME_EXCHANGE}, {"g", "absent", unix.RENAME_EXCHANGE}, {"d", "d/e", unix.RENAME_EXCHANGE},
		{"g", "d", unix.RENAME_EXCHANGE}, {"d", "h", unix.RENAME_EXCHANGE | unix.RENAME_NOREPLACE}, {"d", "x", 64},
	} {
		showAs(r)(unix.Renameat2(unix.AT_FDCWD, r.from, unix.AT_FDCWD, r.to, r.flags))
		showAs(r)(tree("."))
	}
}

func listing() {
	file := create("f", "")
	must(os.Mkdir("d", 0o755))
	must(os.Symlink("f", "link"))
	for _, entry := range get(os.ReadDir(".")) {
		show(entry.Name(), entry.Type())
	}
	dir := get(open(".", unix.O_DIRECTORY))
	show(unix.Getdents(dir, make([]byte, 8)))
	show(unix.Getdents(dir, make([]byte, 4096))) // with . and ..
	show(unix.Getdents(dir, make([]byte, 4096)))
	show(unix.Getdents(file, make([]byte, 4096)))
	create("later", "")
	show(unix.Seek(dir, 0, io.SeekStart))
	names, _ := nextNames(dir, 4096)
	show(slices.Sorted(slices.Values(names)))
}

// listingWhileChanged checks that a listing has each file that exists throughout exactly once.
func listingWhileChanged() {
	for i := range 100 {
		must(os.WriteFile(fmt.Sprint("stays", i), nil, 0o644))
		must(os.WriteFile(fmt.Sprint("goes", i), nil, 0o644))
	}
	dir, seen := get(open(".", unix.O_DIRECTORY)), map[string]int{}
	for i := 0; ; i++ {
		names, more := nextNames(dir, 200)
		if !more {
			break
		}
		for _, name := range names {
			if strings.HasPrefix(name, "stays") {
				seen[name]++
			} else if strings.HasPrefix(name, "goes") {
				_ = os.Remove(name) // it may have been removed below
			}
		}
		if i < 20 {
			_ = os.Remove(fmt.Sprint("goes", 5*i))
			must(os.WriteFile(fmt.Sprint("comes", i), nil, 0o644))
		}
	}
	show(len(seen), slices.Max(slices.Collect(maps.Values(seen))))
	show(filepath.Glob("goes*"))
}

func removedDirectory() {
	must(os.Mkdir("d", 0o755))
	dir := get(open("d", unix.O_DIRECTORY))
	must(os.Chdir("d"))
	show(unix.Rmdir("../d"))
	show(errorOf(unix.Openat(dir, "f", unix.O_CREAT, 0o644)))
	show(unix.Mkdir("e", 0o755))
	show(unix.Symlink("x", "link"))
	show(unix.Getdents(dir, make([]byte, 4096)))
	show(fstat(dir))
	show(errorOf(unix.Getwd()))
}

func workingDirectory() {
	start := get(unix.Getwd())
	here := func() string { return strings.TrimPrefix(get(unix.Getwd()), start) }
	file := create("f", "")
	must(os.MkdirAll("a/b", 0o755))
	must(os.Symlink("a/b", "link"))
	top := get(open(".", unix.O_DIRECTORY))
	show(unix.Chdir("f"))
	show(unix.Chdir("absent"))
	show(unix.Fchdir(file))
	show(unix.Chdir("link"))
	show(here())
	show(unix.Getcwd(make([]byte, 2)))
	must(os.Rename(path.Join(start, "a/b"), path.Join(start, "moved")))
	show(here())
	show(stat("../f"))
	show(unix.Fchdir(top))
	show(here() == "")
}

// watching reads the events of inotify after each change.
func watching() {
	const changes = unix.IN_CREATE | unix.IN_DELETE | unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_MOVE | unix.IN_CLOSE_WRITE
	fd := get(unix.InotifyInit1(unix.IN_NONBLOCK))
	next := func() (all []string) {
		b, _ := read(fd, page)
		for len(b) > 0 {
			var e unix.InotifyEvent
			b = b[get(binary.Decode(b, binary.LittleEndian, &e)):]
			all = append(all, fmt.Sprintf("%d %#x %q", e.Wd, e.Mask, unix.ByteSliceToString(b[:e.Len])))
			b = b[e.Len:]
		}
		return all
	}
	show(unix.InotifyAddWatch(fd, "absent", changes))
	show(unix.InotifyAddWatch(fd, ".", changes))
	show(events(fd))
	file := get(open("f", unix.O_CREAT|unix.O_WRONLY))
	show(events(fd), next())
	show(errorOf(write(file, "x")), next())
	show(unix.Close(file), next())
	show(unix.Chmod("f", 0o600), next())
	show(unix.Rename("f", "g"), next())
	show(unix.Mkdir("d", 0o755), next())
	show(unix.Unlink("g"), next())
	show(unix.InotifyRmWatch(fd, 1))
	show(next())
	file = get(open("h", unix.O_CREAT|unix.O_RDONLY)) // a file is deleted only when it is closed
	show(unix.InotifyAddWatch(fd, "h", unix.IN_ATTRIB|unix.IN_DELETE_SELF))
	show(unix.Unlink("h"), next())
	show(unix.Close(file), next())
}
