package grade

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/labs"
)

// This file combines the student's files with those that the grader supplies.

// maxNamedFiles is the number of ignored files that a notice names.
const maxNamedFiles = 5

// checkFileNames validates the fields Files and Kit.
func (b *Build) checkFileNames() error {
	for _, pattern := range b.Files {
		if _, err := path.Match(pattern, ""); err != nil || !fs.ValidPath(pattern) || pattern == "." {
			return fmt.Errorf("files: %s: use a name or a pattern inside the submission, such as main.go or *.go", pattern)
		}
	}
	for _, name := range b.Kit {
		if !fs.ValidPath(name) || !filepath.IsLocal(name) {
			return fmt.Errorf("kit: %s: use the name of a file in the assignment's folder, such as go.mod", name)
		}
	}
	return nil
}

// readKit reads the files of Kit from the assignment's folder.
func (b *Build) readKit(folder string) error {
	for _, name := range b.Kit {
		text, err := labs.ReadFile(filepath.Join(folder, filepath.FromSlash(name)))
		if err != nil {
			return err
		}
		if b.Supplied == nil {
			b.Supplied = map[string][]byte{}
		}
		b.Supplied[name] = text
	}
	return nil
}

// Assemble removes the files that the build does not take from the submission in root, and adds the kit. The notice
// names the removed files that the student may have expected to count.
func (b *Build) Assemble(root string) (notice string, err error) {
	r, err := os.OpenRoot(root)
	if err != nil {
		return "", err
	}
	defer r.Close()
	var ignored []string
	err = fs.WalkDir(r.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || b.takes(name) {
			return err
		}
		if b.isOwnCode(r, name) {
			ignored = append(ignored, name)
		}
		return r.Remove(name)
	})
	if err != nil {
		return "", err
	}
	for _, name := range slices.Sorted(maps.Keys(b.Supplied)) {
		if err := b.supply(r, name); err != nil {
			return "", err
		}
	}
	if len(ignored) == 0 {
		return "", nil
	}
	if len(ignored) > maxNamedFiles {
		ignored = append(ignored[:maxNamedFiles], "...")
	}
	return fmt.Sprintf("the grader takes only %s from the submission, and ignored its %s",
		strings.Join(b.Files, ", "), strings.Join(ignored, ", ")), nil
}

// takes reports whether Files matches a file of the submission, or one of its folders.
func (b *Build) takes(name string) bool {
	for ; name != "."; name = path.Dir(name) {
		for _, pattern := range b.Files {
			if matches, _ := path.Match(pattern, name); matches {
				return true
			}
		}
	}
	return len(b.Files) == 0
}

// isOwnCode reports whether a file has the extension of one of Files, and is no unchanged copy from the kit.
func (b *Build) isOwnCode(r *os.Root, name string) bool {
	sameKind := func(pattern string) bool { return path.Ext(pattern) == path.Ext(name) }
	if path.Dir(name) != "." || strings.HasPrefix(name, ".") || !slices.ContainsFunc(b.Files, sameKind) {
		return false
	}
	supplied, inKit := b.Supplied[name]
	if !inKit {
		return true
	}
	text, _ := r.ReadFile(name)
	return !slices.EqualFunc(bytes.Fields(text), bytes.Fields(supplied), bytes.Equal)
}

// supply writes a file of the kit, unless the student's version is used.
func (b *Build) supply(r *os.Root, name string) error {
	if info, err := r.Stat(name); err == nil && !info.IsDir() {
		return nil
	}
	text, mode := b.Supplied[name], fs.FileMode(0o644)
	if bytes.HasPrefix(text, []byte("#!")) {
		mode = 0o755
	}
	return errors.Join(r.RemoveAll(name), r.MkdirAll(path.Dir(name), 0o755), r.WriteFile(name, text, mode))
}
