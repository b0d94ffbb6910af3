// Package debian builds a root file system from the Debian packages that are installed on this machine.
//
// The file system has the packages' own files, and the files that their installation generated. It has none of the
// machine's data: directories under /var are empty, and there are no login accounts and no passwords.
package debian

import (
	"archive/tar"
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A Tree is the list of files of a root file system.
type Tree struct {
	// Omitted has one sentence for each file of a package that was left out, with the reason.
	Omitted []string

	root     string
	db       *database
	packages []*pkg
	entries  map[string]*entry // by absolute path, in which no directory is a symbolic link
	dirs     map[string]string // the results of addDir
}

// An entry is a directory, a symbolic link or a regular file.
type entry struct {
	header tar.Header
	source string      // the file on this machine that has the content
	info   fs.FileInfo // of source
	text   string      // the content, if there is no source
}

// Collect returns the file system of the named packages, their dependencies and Debian's essential packages.
// The packages are installed under root, which is "/" except in tests.
func Collect(root string, names []string) (*Tree, error) {
	db, err := openDatabase(root)
	if err != nil {
		return nil, err
	}
	t := &Tree{root: root, db: db, entries: map[string]*entry{}, dirs: map[string]string{"/": "/"}}
	if t.packages, err = db.closure(names); err != nil {
		return nil, err
	}
	diversions := db.diversions()
	for _, p := range t.packages {
		t.addPackage(p, diversions)
	}
	t.addAlternatives()
	t.addRuntimeDirs(t.addAccounts())
	t.addGenerated()
	return t, nil
}

// addPackage adds the files that a package shipped.
func (t *Tree) addPackage(p *pkg, diversions map[string]diversion) {
	for _, name := range t.db.paths(p) {
		if isDocumentation(name) {
			continue
		}
		source := name
		if d, ok := diversions[name]; ok && d.by != p.name {
			source = d.to
			if slices.ContainsFunc(t.packages, func(p *pkg) bool { return p.name == d.by }) {
				name = d.to
			}
		}
		info, err := os.Lstat(t.host(source))
		if errors.Is(err, fs.ErrNotExist) {
			continue // dpkg can be configured to skip files
		}
		if err == nil && info.Mode().IsRegular() {
			err = t.checkShipped(p, source, info)
		}
		if err != nil {
			if cause, ok := errors.AsType[*fs.PathError](err); ok {
				err = cause.Err
			}
			t.Omitted = append(t.Omitted, fmt.Sprintf("%s is left out: %v", name, err))
			continue
		}
		t.add(name, source, info)
	}
}

// checkShipped returns an error if a file of a package cannot be read, or may hold a secret or data of this machine.
func (t *Tree) checkShipped(p *pkg, name string, info fs.FileInfo) error {
	data := strings.HasPrefix(name, "/var/")
	if isPublic(info) && !data && !isMachineFile(name) {
		return nil
	}
	text, err := os.ReadFile(t.host(name))
	if err != nil {
		return err
	}
	sum := fmt.Sprintf("%x", md5.Sum(text))
	if sum == p.conffiles[name] || strings.Contains(t.db.info(p, "md5sums"), sum+"  "+name[1:]+"\n") {
		return nil
	}
	return errors.New("it was changed on this machine, and may be private")
}

// isPublic reports whether every user may read a file.
func isPublic(info fs.FileInfo) bool { return info.Mode()&0o004 != 0 }

// isDocumentation reports whether a path is a manual or a translation. Copyright files are kept.
func isDocumentation(name string) bool {
	for _, dir := range []string{"doc", "man", "info", "locale", "lintian"} {
		if strings.HasPrefix(name, "/usr/share/"+dir+"/") {
			return path.Base(name) != "copyright"
		}
	}
	return false
}

// host returns the path of a file on this machine.
func (t *Tree) host(name string) string { return filepath.Join(t.root, name) }

// add adds this machine's file at the path source to the tree, under the given name. It does not add the content of a
// directory.
func (t *Tree) add(name, source string, info fs.FileInfo) {
	if info.IsDir() {
		t.addDir(name)
		return
	}
	link, _ := os.Readlink(t.host(source))
	if header, err := tar.FileInfoHeader(info, link); err == nil && (info.Mode().IsRegular() || link != "") {
		t.put(name, &entry{header: *header, source: t.host(source), info: info})
	}
}

// put adds an entry and its parent directories, unless the path already has an entry.
func (t *Tree) put(name string, e *entry) {
	name = path.Join(t.addDir(path.Dir(name)), path.Base(name))
	if t.entries[name] != nil {
		return
	}
	e.header.Name, e.header.Uname, e.header.Gname = name[1:], "", ""
	// Truncate the modification time, which the tar writer would round: Python compares its whole seconds with the time
	// in cached bytecode.
	e.header.ModTime = e.header.ModTime.Truncate(time.Second)
	if e.header.Typeflag != tar.TypeReg || e.source == "" {
		e.header.ModTime = time.Unix(0, 0)
	}
	t.entries[name] = e
}

// addDir adds a directory as it is on this machine, without its content. It follows and adds symbolic links, such as
// /bin to /usr/bin, and returns the resolved path.
func (t *Tree) addDir(name string) string {
	if resolved, ok := t.dirs[name]; ok {
		return resolved
	}
	resolved := path.Join(t.addDir(path.Dir(name)), path.Base(name))
	t.dirs[name] = resolved // this also ends a cycle of links
	header := &tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}
	link, _ := os.Readlink(t.host(resolved))
	if info, err := os.Lstat(t.host(resolved)); err == nil && (info.IsDir() || link != "") {
		header, _ = tar.FileInfoHeader(info, link)
	}
	t.put(resolved, &entry{header: *header})
	if link != "" {
		if !path.IsAbs(link) {
			link = path.Join(path.Dir(resolved), link)
		}
		t.dirs[name] = t.addDir(path.Clean(link))
	}
	return t.dirs[name]
}

// has reports whether the tree has a path.
func (t *Tree) has(name string) bool {
	dir, ok := t.dirs[path.Dir(name)]
	return ok && t.entries[path.Join(dir, path.Base(name))] != nil
}

func (t *Tree) putText(name, text string) {
	t.put(name, &entry{header: tar.Header{Typeflag: tar.TypeReg, Mode: 0o644, Size: int64(len(text))}, text: text})
}

func (t *Tree) putLink(name, target string) {
	t.put(name, &entry{header: tar.Header{Typeflag: tar.TypeSymlink, Mode: 0o777, Linkname: target}})
}

// Digest identifies the tree without reading its files. It changes with a file's size or modification time.
func (t *Tree) Digest() string {
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(t.entries)) {
		e := t.entries[name]
		h := e.header
		fmt.Fprintln(sum, name, h.Typeflag, h.Mode, h.Uid, h.Gid, h.Size, h.Linkname, e.text)
		if h.Typeflag == tar.TypeReg && e.info != nil {
			fmt.Fprintln(sum, e.info.ModTime().UnixNano())
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

// WriteTar writes the tree as a tar archive.
func (t *Tree) WriteTar(w io.Writer) error {
	archive := tar.NewWriter(w)
	written := map[int64][]*entry{} // by size, to find hard links
	for _, name := range slices.Sorted(maps.Keys(t.entries)) {
		e := t.entries[name]
		header := e.header
		if header.Typeflag == tar.TypeReg && e.info != nil {
			same := written[header.Size]
			if i := slices.IndexFunc(same, func(other *entry) bool { return os.SameFile(e.info, other.info) }); i >= 0 {
				header.Typeflag, header.Linkname, header.Size = tar.TypeLink, same[i].header.Name, 0
			} else {
				written[header.Size] = append(same, e)
			}
		}
		err := archive.WriteHeader(&header)
		if err == nil && header.Size > 0 {
			err = e.writeContent(archive)
		}
		if err != nil {
			return fmt.Errorf("pack %s: %w", name, err)
		}
	}
	return archive.Close()
}

func (e *entry) writeContent(w io.Writer) error {
	if e.source == "" {
		_, err := io.WriteString(w, e.text)
		return err
	}
	f, err := os.Open(e.source)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.CopyN(w, f, e.header.Size)
	return err
}
