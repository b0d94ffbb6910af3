// Package goprogram finds the Go programs that a compose file names, and builds them for the simulator.
package goprogram

import (
	"errors"
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"faultlab/labs/compose/internal/file"
	"faultlab/nodes/cluster/gosim"
)

// A Source identifies a Go program: either a main package, or a binary produced by "lab build".
type Source struct {
	Label string // for messages: the text that names it
	// Name is the file name that go build would give the program. It does not depend on where the project is.
	Name       string
	ImportPath string   // "" unless the text is an import path
	Race       string   // the value of -race in the simulator; "" means false
	Flags      []string // of go build

	binary   string // "" for a package
	dir      string // the working directory of go build
	packages []string
	text     []byte // of the only file of a program that lab supplies
}

// Origin returns the working directory and the package arguments of go build. For a binary, it returns only its path.
func (s Source) Origin() (path string, packages []string) {
	if s.binary != "" {
		return s.binary, nil
	}
	return filepath.Clean(s.dir), s.packages
}

// SamePackage reports whether two sources name the same package. A package and one of its files count as the same.
func (s Source) SamePackage(other Source) bool {
	a, _ := s.Origin()
	b, _ := other.Origin()
	return s.ImportPath == other.ImportPath && (a == b || s.ImportPath != "")
}

// FromText returns a program that consists of one file, and imports only the standard library.
func FromText(label string, text []byte) Source {
	return Source{Label: label, Name: "main", packages: []string{"main.go"}, text: text}
}

// Find returns the program that a path or an import path names. dir is the base of a path, and selects the module.
func Find(dir, text string) (Source, error) {
	at := absolute(dir, text)
	info, err := os.Stat(at)
	switch first, _, _ := strings.Cut(text, "/"); {
	case err == nil && info.IsDir():
		return inFolder(dir, at, text)
	case err == nil && filepath.Ext(at) == ".go":
		folder, name := filepath.Split(at)
		return Source{Label: text, Name: strings.TrimSuffix(name, ".go"), dir: folder, packages: []string{name}}, nil
	case err == nil:
		if err := gosim.Check(at); err != nil {
			return Source{}, fmt.Errorf("%s: %w", text, errors.Unwrap(err))
		}
		return Source{Label: text, Name: filepath.Base(at), binary: at}, nil
	case !errors.Is(err, fs.ErrNotExist):
		return Source{}, fmt.Errorf("cannot read %s: %w", text, errors.Unwrap(err))
	case file.IsPath(text) || !strings.Contains(first, ".") && !provided(dir, text):
		return Source{}, fmt.Errorf("there is no file or folder %s; name a main package, or a binary from lab build", text)
	}
	name, _, versioned := strings.Cut(text, "@")
	if err := module.CheckImportPath(name); err != nil {
		return Source{}, fmt.Errorf("%q is neither a path nor the import path of a Go package", text)
	}
	if root, _ := enclosingModule(dir); root == "" && !versioned {
		return Source{}, fmt.Errorf("no go.mod selects a version: write %s@VERSION", text)
	}
	return Source{Label: text, Name: commandName(name), ImportPath: name, dir: dir, packages: []string{text}}, nil
}

// Exists reports whether text names a Go program, as opposed to a container image.
func Exists(dir, text string) bool {
	at := absolute(dir, text)
	if file.IsPath(text) || strings.Contains(text, "@v") {
		return true
	}
	return gosim.IsProgram(at) || len(mainFiles(at)) > 0 || provided(dir, text)
}

// MainPackages returns the folders at or below root that have a main package, in lexical order.
func MainPackages(root string) (folders []string) {
	_ = filepath.WalkDir(root, func(at string, entry fs.DirEntry, err error) error { // what cannot be read is skipped
		if err != nil || !entry.IsDir() {
			return nil
		}
		name := entry.Name()
		ignored := name[0] == '.' || name[0] == '_' || slices.Contains([]string{"testdata", "vendor", "node_modules"}, name)
		if ignored && at != root {
			return filepath.SkipDir
		}
		if len(mainFiles(at)) > 0 {
			folders = append(folders, at)
		}
		return nil
	})
	return folders
}

// inFolder returns the main package in a folder. It is built in its own module, or from its files if it has none.
func inFolder(base, folder, text string) (Source, error) {
	files := mainFiles(folder)
	if len(files) == 0 {
		advice := ""
		if below := MainPackages(folder); len(below) > 0 {
			advice = ": did you mean " + Relative(base, below[0]) + "?"
		}
		return Source{}, fmt.Errorf("the folder %s has no main package%s", text, advice)
	}
	s := Source{Label: text, Name: filepath.Base(folder), dir: folder, packages: []string{"."}}
	switch root, mod := enclosingModule(folder); {
	case root == "":
		if s.packages = files; folder == base {
			s.Name = "main"
		}
	case mod.Module != nil:
		s.Name = commandName(path.Join(mod.Module.Mod.Path, Relative(root, folder)))
	}
	return s, nil
}

// mainFiles returns the Go files of a folder for the simulator, or nil unless they are of package main.
func mainFiles(folder string) []string {
	target := build.Default
	target.GOOS, target.GOARCH = "linux", gosim.Arch
	p, _ := target.ImportDir(folder, 0) // go build reports the errors of the source
	if p.Name != "main" {
		return nil
	}
	return slices.Concat(p.GoFiles, p.CgoFiles)
}

// commandName returns the last element of an import path that is not a major version.
func commandName(importPath string) string {
	if prefix, _, ok := module.SplitPathVersion(importPath); ok {
		importPath = prefix
	}
	return path.Base(importPath)
}

// enclosingModule returns the folder and the go.mod of the module that contains dir. The folder is "" if there is none.
func enclosingModule(dir string) (string, *modfile.File) {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil && filepath.Dir(dir) != dir {
		return enclosingModule(filepath.Dir(dir))
	}
	if err != nil {
		return "", &modfile.File{}
	}
	if mod, err := modfile.ParseLax("go.mod", text, nil); err == nil {
		return dir, mod
	}
	return dir, &modfile.File{} // go build reports the error
}

// provided reports whether an import path is in the module of dir, or in a module that it requires.
func provided(dir, importPath string) bool {
	_, mod := enclosingModule(dir)
	inside := func(m module.Version) bool { return strings.HasPrefix(importPath+"/", m.Path+"/") }
	required := slices.ContainsFunc(mod.Require, func(r *modfile.Require) bool { return inside(r.Mod) })
	return module.CheckImportPath(importPath) == nil && (required || mod.Module != nil && inside(mod.Module.Mod))
}

// Relative returns a folder as a package path from base, such as ./cmd/server.
func Relative(base, folder string) string {
	relative, err := filepath.Rel(base, folder)
	if err != nil {
		return folder
	}
	if relative = filepath.ToSlash(relative); file.IsPath(relative) {
		return relative
	}
	return "./" + relative
}

func absolute(dir, text string) string {
	if filepath.IsAbs(text) {
		return filepath.Clean(text)
	}
	return filepath.Join(dir, text)
}
