package grade

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// This file finds the code in an unpacked submission.

// ErrReview means that a submission gets no grade, because a person must decide how to build it.
var ErrReview = errors.New("no grade: the submission needs a review")

// maxArchives is the number of archives inside a submission in which the grader looks for code.
const maxArchives = 8

// handoutFile is the name of the assignment in a handout.
const handoutFile = "assignment.yaml"

// copySuffix matches the end that a browser or a file manager gives the name of a second copy: main (1).go.
var copySuffix = regexp.MustCompile(`(?i)(?: ?\(\d+\)|(?: -)? copy| \d+)+(\.\w+)$`)

// source matches the names of files that may hold a student's code. It omits data, which a program opens by name.
var source = regexp.MustCompile(`(?i)\.(go|py|java|rs|c|cc|cpp|js|ts|rb|mod|sum|toml)$`)

// entryFiles returns the patterns of which the folder with the code matches at least one.
func (a *Assignment) entryFiles() (patterns []string) {
	if a.Hunt != nil {
		return []string{"plan.yaml", "plan.yml", "plan.json", "requests.jsonl"}
	}
	for _, b := range a.Build {
		patterns = append(patterns, b.When)
	}
	return patterns
}

func (a *Assignment) hasEntry(folder string) bool {
	return slices.ContainsFunc(a.entryFiles(), func(pattern string) bool { return contains(folder, pattern) })
}

// isGenerated reports whether a file or folder is hidden, or holds dependencies or the metadata of macOS.
func isGenerated(name string) bool {
	return name[0] == '.' || slices.Contains([]string{"__MACOSX", "vendor", "site-packages", "node_modules"}, name)
}

// codeFolders returns the outermost folders that have an entry file. It unpacks archives on the way, and skips a
// damaged one, which [Assignment.Reviewer] reports.
func (a *Assignment) codeFolders(c *copier, folder string) (found []string, err error) {
	if err := a.restoreNames(folder); err != nil || a.hasEntry(folder) {
		return []string{folder}, err
	}
	entries, err := visible(folder)
	for _, e := range entries {
		inner, searched := filepath.Join(folder, e.Name()), e.IsDir() && !isGenerated(e.Name())
		if !e.IsDir() && archived(inner) && c.archives < maxArchives {
			unpacked, damage := c.expand(inner)
			inner, searched = unpacked, damage == nil
		}
		if searched {
			more, err := a.codeFolders(c, inner)
			if err != nil {
				return nil, err
			}
			found = append(found, more...)
		}
	}
	return found, err
}

// restoreNames gives files such as main (1).go their original names, unless different files claim one name. It never
// adds a second entry file, which could select another build.
func (a *Assignment) restoreNames(folder string) error {
	entries, err := visible(folder)
	wanted, chosen := a.entryFiles(), a.hasEntry(folder)
	versions := map[string][]string{}
	for _, e := range entries {
		name := copySuffix.ReplaceAllString(e.Name(), "$1")
		bare := resubmitted.ReplaceAllString(strings.TrimSuffix(name, ".txt"), "$1")
		if i := slices.IndexFunc(wanted, func(w string) bool { return strings.EqualFold(w, bare) }); i >= 0 && !chosen {
			name = wanted[i]
		}
		isEntry := slices.Contains(wanted, name)
		if isEntry && chosen && !contains(folder, name) || slices.Contains(wanted, e.Name()) {
			name = e.Name()
		}
		if isEntry || source.MatchString(name) {
			versions[name] = append(versions[name], filepath.Join(folder, e.Name()))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		files, original := versions[name], filepath.Join(folder, name)
		if slices.ContainsFunc(files, func(file string) bool { return !sameText(file, files[0]) }) {
			continue
		}
		for _, file := range files {
			err = errors.Join(err, os.Rename(file, original))
		}
	}
	return err
}

// sameText reports whether two paths are files that differ at most in their line ends.
func sameText(first, second string) bool {
	x, err1 := os.ReadFile(first)
	y, err2 := os.ReadFile(second)
	unix := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")) }
	return cmp.Or(err1, err2) == nil && bytes.Equal(unix(x), unix(y))
}

// ownFiles returns the paths, relative to a folder, of its files that are not generated and for which keep is true.
func ownFiles(folder string, keep func(name string) bool) (names []string) {
	filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		switch name, _ := filepath.Rel(folder, path); {
		case err != nil || name == ".":
		case isGenerated(d.Name()) && d.IsDir():
			return fs.SkipDir
		case !isGenerated(d.Name()) && !d.IsDir() && keep(name):
			names = append(names, name)
		}
		return nil
	})
	return names
}

// locate returns the folder with the code, or root if there is none. Folders with the same code count as one, and the
// handout of another assignment counts only if it is alone.
func (a *Assignment) locate(c *copier, root string) (string, error) {
	found, err := a.codeFolders(c, root)
	if err != nil || len(found) == 0 {
		return root, err
	}
	if own := slices.DeleteFunc(slices.Clone(found), a.isOtherHandout); len(own) > 0 {
		found = own
	}
	for _, other := range found[1:] {
		differs := func(name string) bool {
			return a.isWork(name) && !sameText(filepath.Join(found[0], name), filepath.Join(other, name))
		}
		if len(ownFiles(found[0], differs))+len(ownFiles(other, differs)) > 0 {
			return "", needsReview("several folders have code:", root, found)
		}
	}
	return found[0], nil
}

func (a *Assignment) isOtherHandout(folder string) bool {
	const maxBytes = 1 << 16
	var other struct{ Name string }
	text, err := os.ReadFile(filepath.Join(folder, handoutFile))
	return err == nil && len(text) < maxBytes && yaml.Unmarshal(text, &other) == nil && other.Name != a.Name
}

// isWork reports whether a file is source code, of the same kind as an entry file, or an archive.
func (a *Assignment) isWork(name string) bool {
	ext := strings.ToLower(filepath.Ext(name))
	sameKind := func(pattern string) bool { return filepath.Ext(pattern) == ext }
	if filepath.Base(name) == handoutFile {
		return false
	}
	return source.MatchString(name) || archived(name) || slices.ContainsFunc(a.entryFiles(), sameKind) ||
		slices.Contains([]string{".rar", ".7z", ".xz", ".bz2", ".gz", ".zst"}, ext)
}

// Reviewer returns a function that returns [ErrReview] for a grade that may be of the wrong files. That is a grade of 0
// if the submission has code that the build does not use, and any loss of points if a file has two versions. The
// folders are those of [Assignment.Unpack]. Call Reviewer before the build changes them.
func (a *Assignment) Reviewer(to, root string) func(*Grade) error {
	var versions, unused []string
	b, _ := a.Choose(root)
	found := a.hasEntry(root)
	for _, name := range ownFiles(to, a.isWork) {
		path, base := filepath.Join(to, name), filepath.Base(name)
		atTop := filepath.Dir(path) == filepath.Clean(root)
		original := copySuffix.ReplaceAllString(base, "$1")
		isEntry := slices.Contains(a.entryFiles(), original)
		isUsed := source.MatchString(base) && b != nil && b.takes(original)
		isCopy := atTop && original != base && (isEntry || isUsed)
		switch inside, _ := filepath.Rel(root, path); {
		case found && !atTop && sameText(path, filepath.Join(root, base)):
		case !found || !filepath.IsLocal(inside):
			unused = append(unused, path)
		case isCopy && (isEntry || contains(root, escaped(original))):
			versions = append(versions, path)
		case isCopy: // part 1.go and part 2.go need not be versions of one file
			unused = append(unused, path)
		case b == nil || !slices.Contains(a.entryFiles(), base) || !source.MatchString(base):
		case atTop && base != b.When && !slices.Contains(b.Kit, base), !atTop && base == b.When:
			unused = append(unused, path)
		}
	}
	return func(g *Grade) error {
		switch {
		case len(versions) > 0 && g.Points < float64(g.Most):
			return needsReview("it loses points, and has other versions of its files:", to, versions)
		case len(unused) > 0 && g.Points == 0:
			return needsReview(strings.TrimSpace(g.Note+"\nit earns no points, but these files may hold the work:"), to, unused)
		}
		return nil
	}
}

// needsReview returns an [ErrReview] that lists paths below root.
func needsReview(why, root string, paths []string) error {
	for i, path := range paths {
		if i == maxNamedFiles {
			why += "\n- ..."
			break
		}
		name, _ := filepath.Rel(root, path)
		why += "\n- " + strings.ReplaceAll(filepath.ToSlash(name), unpackedSuffix, "")
	}
	return fmt.Errorf("%w\n%s\nkeep one version of the code, with the handout's file names, and grade again", ErrReview, why)
}
