// Package crashtest checks that every file system built on package crashfs follows the same rules. Only tests import
// it.
package crashtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/nodes/internal/crashfs"
)

// An FS is a file system under test. Each method opens its file, and closes it again.
type FS interface {
	// Write opens a file with O_WRONLY, O_CREATE and the given flags of package os, and writes to it once.
	Write(name string, flags int, text string) error
	Truncate(name string, size int64) error
	// Sync calls fsync on a file or directory. If fail is set, the fsync must fail and Sync returns nil.
	Sync(name string, fail bool) error
	Mkdir(name string) error
	Link(from, to string) error
	Rename(from, to string) error
	Remove(name string) error
	// PowerLoss is crashfs.Disk.PowerLoss.
	PowerLoss(random *rand.Rand) error
	Tree() (Tree, error)
}

// A Tree maps the path of each file to its contents. A directory's path ends with a slash.
type Tree map[string]string

// String returns the tree in the form "dir/ dir/file=text".
func (t Tree) String() string {
	names := t.Names()
	for i, name := range names {
		if !strings.HasSuffix(name, "/") {
			names[i] += "=" + t[name]
		}
	}
	return strings.Join(names, " ")
}

// Names returns the sorted paths.
func (t Tree) Names() []string { return slices.Sorted(maps.Keys(t)) }

// Read returns the tree of a file system.
func Read(t testing.TB, fs FS) Tree {
	t.Helper()
	tree, err := fs.Tree()
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// Play runs a script, whose commands are separated by semicolons:
//
//	append NAME TEXT      overwrite NAME TEXT    replace NAME TEXT (O_TRUNC)    append-sync NAME TEXT (O_SYNC)
//	truncate NAME SIZE    fsync NAME             failed-fsync NAME
//	mkdir NAME            link FROM TO           rename FROM TO                 remove NAME
func Play(t testing.TB, fs FS, script string) {
	t.Helper()
	flags := map[string]int{"append": os.O_APPEND, "replace": os.O_TRUNC, "append-sync": os.O_APPEND | os.O_SYNC}
	for command := range strings.SplitSeq(script, ";") {
		var err error
		switch w := append(strings.Fields(command), "", ""); w[0] {
		case "":
		case "append", "overwrite", "replace", "append-sync":
			err = fs.Write(w[1], flags[w[0]], w[2])
		case "truncate":
			size, _ := strconv.ParseInt(w[2], 10, 64)
			err = fs.Truncate(w[1], size)
		case "fsync", "failed-fsync":
			err = fs.Sync(w[1], w[0] == "failed-fsync")
		case "mkdir":
			err = fs.Mkdir(w[1])
		case "link":
			err = fs.Link(w[1], w[2])
		case "rename":
			err = fs.Rename(w[1], w[2])
		case "remove":
			err = fs.Remove(w[1])
		default:
			err = fmt.Errorf("unknown command %q", w[0])
		}
		if err != nil {
			t.Fatalf("%.60s: %v", command, err)
		}
	}
}

// Random returns a random command for [Play] that is valid for the tree. The command may be empty.
func Random(random *rand.Rand, tree Tree) string {
	dirs := []string{"./"}
	for _, name := range tree.Names() {
		if strings.HasSuffix(name, "/") {
			dirs = append(dirs, name)
		}
	}
	pick := func() (name string, isFile, isDir, isFull bool) {
		name = path.Clean(dirs[random.IntN(len(dirs))] + string("abc"[random.IntN(3)]))
		_, isFile = tree[name]
		_, isDir = tree[name+"/"]
		isFull = slices.ContainsFunc(tree.Names(), func(n string) bool { return n != name+"/" && strings.HasPrefix(n, name+"/") })
		return name, isFile, isDir, isFull
	}
	name, isFile, isDir, isFull := pick()
	to, toFile, toDir, toFull := pick()
	exists, movable := isFile || isDir, isFile && !toDir || isDir && !toFile && !toFull && !strings.HasPrefix(to, name+"/")
	text := strings.Repeat(string(rune('a'+random.IntN(26))), 1+random.IntN(2*crashfs.PageSize))
	switch n := random.IntN(24); {
	case !exists && n < 6 && len(dirs) < 5:
		return "mkdir " + name
	case !exists:
		return "append " + name + " " + text
	case n < 7 && movable && name != to:
		return "rename " + name + " " + to
	case n < 9 && isFile && !toFile && !toDir:
		return "link " + name + " " + to
	case n < 12 && !isFull:
		return "remove " + name
	case n < 14:
		return "fsync " + name
	case n < 15:
		return "fsync " + path.Dir(name)
	case isDir:
		return ""
	case n < 16:
		return "failed-fsync " + name
	case n < 18:
		return fmt.Sprint("truncate ", name, " ", random.IntN(3*crashfs.PageSize))
	}
	return []string{"append", "overwrite", "replace"}[random.IntN(3)] + " " + name + " " + text
}
