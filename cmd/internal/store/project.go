package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/internal/atomicfile"
)

// This file keeps saved runs apart from the files of the user's project.

// The results directory if --store is not given; see [Default].
const (
	UsualDir    = "store"
	fallbackDir = "lab-store"
)

// ignoreRules is the .gitignore of a results directory. It matches only names that lab makes, because the directory may
// have the user's files, now or later.
const ignoreRules = `# lab wrote this file. It keeps saved runs out of commits.
/.gitignore
/` + latest + `
!/` + latest + `/
/.nats/
.unfinished-*
/*/[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z-*
/*/` + coveredFile + `
`

// Default returns the results directory in the working directory. It is "store", unless the user's project has a file or
// a folder of source code with that name. A folder in which an earlier version has saved runs stays in use.
func Default() string {
	info, err := os.Stat(UsualDir)
	if err != nil {
		return UsualDir
	}
	if hasLatest(UsualDir) && !hasLatest(fallbackDir) {
		return UsualDir
	}
	if !info.IsDir() || hasSource(UsualDir) {
		return fallbackDir
	}
	return UsualDir
}

// hasLatest reports whether a folder records a last run. A subfolder with the name of that link belongs to the user.
func hasLatest(dir string) bool {
	info, err := os.Lstat(filepath.Join(dir, latest))
	return err == nil && !info.IsDir()
}

// hasSource reports whether a folder or one of its direct subfolders has source code. Run folders are deeper.
func hasSource(dir string) bool {
	extensions := strings.Fields(".go .py .rs .c .cc .cpp .h .java .kt .scala .clj .js .jsx .ts .tsx .rb .ex .erl .cs .zig")
	top, _ := fs.Glob(os.DirFS(dir), "*.*") // the patterns are valid
	below, _ := fs.Glob(os.DirFS(dir), "*/*.*")
	return slices.ContainsFunc(append(top, below...), func(name string) bool {
		return slices.Contains(extensions, strings.ToLower(filepath.Ext(name)))
	})
}

// ignore gives the results directory a .gitignore, unless it has one. It leaves the working directory and the root of a
// repository alone, whose .gitignore belongs to the user.
func (s Store) ignore() error {
	path := filepath.Join(s.Dir, ".gitignore")
	for _, name := range []string{path, filepath.Join(s.Dir, ".git")} {
		if _, err := os.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
			return nil
		}
	}
	dir, _ := os.Stat(s.Dir) // SameFile is false after an error
	if working, _ := os.Stat("."); os.SameFile(dir, working) {
		return nil
	}
	return atomicfile.Replace(path, []byte(ignoreRules))
}
