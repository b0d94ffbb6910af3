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
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/text"
	"faultlab/labs"
)

// This file combines the student's files with those that the grader supplies.

// maxNamedFiles is the number of ignored files that a notice names.
const maxNamedFiles = 5

// moduleVersion matches a module with an exact version, which is the same for the student and the teacher.
var moduleVersion = regexp.MustCompile(`^\w[^@\s]*@v\d+\.\d+\.\d+\S*$`)

// checkFileNames validates the fields Modules, Files and Kit.
func (b *Build) checkFileNames() error {
	for _, module := range b.Modules {
		if !moduleVersion.MatchString(module) {
			return fmt.Errorf("modules: %s: use a path and an exact version, such as golang.org/x/sync@v0.10.0", module)
		}
	}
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
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s is missing beside the assignment; as a student, restore it from the handout; "+
				"as a teacher, restore it, or write the course again into a new folder with lab course new", name)
		}
		if err != nil {
			return err
		}
		if b.supplied == nil {
			b.supplied = map[string][]byte{}
		}
		b.supplied[name] = text
	}
	return nil
}

// Assemble removes the files that the build does not take from the submission in root, and adds the kit. The notice
// names the removed files that the student may have expected to count. root comes from Unpack, so it has no links.
func (b *Build) Assemble(root string) (notice string, err error) {
	var ignored []string
	err = filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name, err := filepath.Rel(root, file)
		if err != nil {
			return err
		}
		if b.takes(filepath.ToSlash(name)) {
			return removeByteOrderMark(file)
		}
		if name == d.Name() && b.isOwnCode(file) {
			ignored = append(ignored, name)
		}
		return os.Remove(file)
	})
	if err != nil {
		return "", err
	}
	for _, name := range slices.Sorted(maps.Keys(b.supplied)) {
		if err := supply(filepath.Join(root, filepath.FromSlash(name)), b.supplied[name]); err != nil {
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

// removeByteOrderMark removes the mark from the source files of tools that refuse it, such as go's cover tool.
func removeByteOrderMark(file string) error {
	if !slices.Contains([]string{".go", ".mod", ".java"}, filepath.Ext(file)) {
		return nil
	}
	source, err := os.ReadFile(file)
	if decoded := text.Decode(source); !bytes.Equal(decoded, source) {
		return os.WriteFile(file, decoded, 0o644)
	}
	return err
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
func (b *Build) isOwnCode(file string) bool {
	name := filepath.Base(file)
	sameKind := func(pattern string) bool { return path.Ext(pattern) == path.Ext(name) }
	if strings.HasPrefix(name, ".") || !slices.ContainsFunc(b.Files, sameKind) {
		return false
	}
	supplied, inKit := b.supplied[name]
	if !inKit {
		return true
	}
	text, _ := os.ReadFile(file)
	return !slices.EqualFunc(bytes.Fields(text), bytes.Fields(supplied), bytes.Equal)
}

// supply writes a file of the kit, unless the student's version is used.
func supply(file string, text []byte) error {
	if info, err := os.Stat(file); err == nil && !info.IsDir() {
		return nil
	}
	mode := fs.FileMode(0o644)
	if bytes.HasPrefix(text, []byte("#!")) {
		mode = 0o755
	}
	return errors.Join(os.RemoveAll(file), os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, mode))
}
