package launch

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/rootfs"
	"faultlab/nodes/internal/installed"
)

// This file selects the program's own files. A program does not get its whole folder, which may hold secrets, and whose
// saved runs and logs would make each run differ from the one before.

// Limits on the program's own files.
const (
	maxBytes = 1 << 30
	maxFiles = 100_000
)

// isSource reports whether a file has code that an interpreter may load.
func isSource(name string) bool {
	return path.Base(name) == "package.json" || slices.Contains([]string{
		".py", ".pyz", ".js", ".mjs", ".cjs", ".ts", ".node", ".java", ".class", ".jar", ".clj", ".rb", ".pl", ".pm",
		".php", ".lua", ".tcl", ".ex", ".exs", ".beam", ".sh", ".so",
	}, path.Ext(name))
}

// addFile adds a file that the command names, and returns its path on the simulated machine. The first such file
// determines the program's folder.
func (p *Plan) addFile(file string) (string, error) {
	if p.isUntrusted(file) && !installed.Within(installed.Real(file), installed.Real(p.untrusted)) {
		return "", fmt.Errorf("%s is a link that leaves its folder", file)
	}
	file = installed.Real(file)
	if p.folder == "" {
		p.folder = filepath.Dir(file)
	}
	name := fmt.Sprintf("/args/%d/%s", len(p.Args), filepath.Base(file))
	if inside, err := filepath.Rel(p.folder, file); err == nil && filepath.IsLocal(inside) {
		name = path.Join(Folder, filepath.ToSlash(inside))
	}
	return name, p.read(os.DirFS(filepath.Dir(file)), filepath.Base(file), name)
}

// addArgument is like addFile. If the file is the first one, it is an interpreter's script, and so may mention others.
func (p *Plan) addArgument(file string) (string, error) {
	first := p.folder == ""
	name, err := p.addFile(file)
	if err != nil || !first {
		return name, err
	}
	return name, p.addMentioned(p.Host.Files[name].Data, path.Ext(name) == ".sh")
}

// read copies a regular file to a path of the simulated machine. It ignores any other kind of file.
func (p *Plan) read(from fs.FS, name, to string) error {
	if _, done := p.Host.Files[to]; done {
		return nil
	}
	info, err := fs.Stat(from, name)
	if err != nil || !info.Mode().IsRegular() { // also a link that leaves the folder
		return nil
	}
	if p.bytes += info.Size(); p.bytes > maxBytes || len(p.Host.Files) >= maxFiles {
		return fmt.Errorf("the program's files exceed the limit of %d MiB or %d files; give the program a folder of its own",
			maxBytes>>20, maxFiles)
	}
	file, err := from.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	data := make([]byte, info.Size())
	if _, err := io.ReadFull(file, data); err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	p.Host.Files[to] = rootfs.File{Data: data, Executable: info.Mode()&0o100 != 0}
	return nil
}

// addSources adds the source files in the program's folder, and everything in node_modules.
func (p *Plan) addSources() error {
	if p.folder == "" || p.holdsHidden() {
		return nil
	}
	root, err := os.OpenRoot(p.folder)
	if err != nil {
		return err
	}
	defer root.Close()
	files, shared := root.FS(), isShared(p.folder)
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		module := strings.Contains("/"+name+"/", "/node_modules/")
		switch {
		case err != nil || name == ".": // an unreadable folder is empty
		case entry.IsDir():
			if !module && (shared || isForeign(files, name)) {
				return fs.SkipDir
			}
		case module || isSource(name) && entry.Name()[0] != '.':
			return p.read(files, name, path.Join(Folder, name))
		}
		return nil
	})
}

// holdsHidden reports whether a hidden path lies below the program's folder, as it does for a teacher's script beside the
// key. The other files of such a folder may be private too.
func (p *Plan) holdsHidden() bool {
	return slices.ContainsFunc(p.Host.Hidden, func(hidden string) bool {
		return hidden != p.folder && installed.Within(hidden, p.folder)
	})
}

// isShared reports whether the subfolders of a real folder belong to many programs.
func isShared(folder string) bool {
	home, _ := os.UserHomeDir()
	return slices.ContainsFunc([]string{"/", "/tmp", home}, func(shared string) bool {
		return shared != "" && installed.Real(shared) == folder
	})
}

// isForeign reports whether a subfolder is hidden, a virtual environment or a saved run.
func isForeign(files fs.FS, dir string) bool {
	return path.Base(dir)[0] == '.' || slices.ContainsFunc([]string{venvFile, "run.json"}, func(marker string) bool {
		_, err := fs.Stat(files, path.Join(dir, marker))
		return err == nil
	})
}

// addMentioned adds the files of the program's folder that a script names, as in "config.json" or "$DIR/target/node".
// For a shell script, it also adds the interpreters that the script names.
func (p *Plan) addMentioned(script []byte, shell bool) error {
	if bytes.IndexByte(script, 0) >= 0 { // an archive or compiled code
		return nil
	}
	root, err := os.OpenRoot(p.folder)
	if err != nil {
		return err
	}
	defer root.Close()
	words := strings.FieldsFunc(string(script), func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`(){}[]<>;:,=|&$", r) })
	slices.Sort(words)
	private := p.holdsHidden()
	for _, word := range slices.Compact(words) {
		if shell && p.addWrapped(word) {
			continue
		}
		if private || len(word) > 1024 || !strings.ContainsAny(word, "./") {
			continue
		}
		for name, more := word, true; more; _, name, more = strings.Cut(name, "/") {
			if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
				continue
			}
			if err := p.read(root.FS(), name, path.Join(Folder, name)); err != nil {
				return err
			}
		}
	}
	return nil
}
