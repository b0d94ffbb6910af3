package grade

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// A Submission is the work of one student: a folder, an archive, or some files.
type Submission struct {
	Student string
	Paths   []string
	Warning string // from Submissions: why a teacher should check whose work this is, with the paths
	ID      string // from Submissions: the learning platform's id of the student, or ""
	Late    bool   // from Submissions: Canvas marked a file as late
	// Unmatched is set by Submissions if an export lacks the student of these files, or the files of this student.
	// It says which.
	Unmatched string

	expected []string // file names that the assignment mentions
	folders  []string // the folders at the top of a submission that the assignment mentions
}

// Unpack is like [Submission.unpack], but uses the assignment's build rules. It does not rename files that a rule
// mentions. If no rule matches at the top, it searches the submission's folders and archives. The error is
// [ErrReview] if several of them have different code.
func (a *Assignment) Unpack(s Submission, to string) (root, why string, err error) {
	for _, b := range a.Build {
		for _, word := range slices.Concat[[]string]([]string{b.When}, b.Run, b.Program, b.Files) {
			s.expected = append(s.expected, filepath.Base(word))
		}
		for _, name := range b.Files {
			top, _, _ := strings.Cut(name, "/")
			s.folders = append(s.folders, top)
		}
	}
	c := &copier{takesRuns: a.Hunt != nil}
	if root, why, err = s.unpack(c, to); why != "" || err != nil {
		return root, why, err
	}
	root, err = a.locate(c, root)
	return root, "", err
}

// resubmitted matches the suffix that Canvas adds to a file name that the student has used before: main-1.go.
var resubmitted = regexp.MustCompile(`-\d{1,2}(\.[^.]*)?$`)

// fileName returns the name that the student gave a file. Canvas's suffix stays if the assignment mentions the name with
// the suffix, or if two files would otherwise have the same name.
func (s Submission) fileName(path string) string {
	o := originOf(path)
	if o.upload == "" || slices.Contains(s.expected, o.file) {
		return cmp.Or(o.file, filepath.Base(path))
	}
	original := resubmitted.ReplaceAllString(o.file, "$1")
	for _, other := range s.Paths {
		if name := originOf(other).file; name != o.file && resubmitted.ReplaceAllString(name, "$1") == original {
			return o.file
		}
	}
	return cmp.Or(original, o.file)
}

// extension returns the extension of a file name. It treats .tar.gz as one extension.
func extension(name string) string {
	if strings.HasSuffix(strings.ToLower(name), ".tar.gz") {
		return name[len(name)-len(".tar.gz"):]
	}
	return filepath.Ext(name)
}

func archived(name string) bool {
	return slices.Contains([]string{".zip", ".tar", ".tgz", ".tar.gz"}, strings.ToLower(extension(name)))
}

// Limits on the size of a submission.
const (
	maxFiles = 20_000
	maxBytes = 512 << 20
)

var errLarge = fmt.Errorf("the submission exceeds the limit of %d MiB or %d files", maxBytes>>20, maxFiles)

// A copier copies regular files, and never links.
type copier struct {
	to        *os.Root
	files     int
	bytes     int64
	archives  int
	takesRuns bool // a run folder may hold the work, as in a hunt

	source  string            // the path that is being copied
	written map[string]copied // by the folded name of each file in to
}

// A copied records one copied file: its name in the submission, and where it was copied from.
type copied struct{ name, source string }

// unpack copies a submission into an empty destination folder, and returns the folder that holds its files. It unpacks
// a lone archive and descends into a lone subfolder. Links are left out. If the submission itself is invalid, the
// result why gives the reason. It is an error if two of the submission's paths contain different files with the same
// name.
func (s Submission) unpack(c *copier, to string) (root, why string, err error) {
	r, err := os.OpenRoot(to)
	if err != nil {
		return "", "", err
	}
	defer r.Close()
	c.to, c.written = r, map[string]copied{}
	for _, path := range s.Paths {
		info, err := os.Stat(path)
		if err != nil {
			return "", "", err
		}
		if c.source = path; info.IsDir() {
			err = c.folder(path)
		} else {
			err = c.file(path, s.fileName(path))
		}
		if errors.Is(err, errLarge) {
			return to, err.Error(), nil
		}
		if err != nil {
			return "", "", err
		}
	}
	root = to
	for depth := 0; depth < 8; depth++ {
		entries, err := visible(root)
		if err != nil {
			return "", "", err
		}
		if len(entries) == 0 {
			return root, "the submission is empty", nil
		}
		if len(entries) > 1 {
			break
		}
		only := filepath.Join(root, entries[0].Name())
		if entries[0].IsDir() && !slices.Contains(s.folders, entries[0].Name()) {
			root = only
			continue
		}
		if !archived(only) {
			break
		}
		root, err = c.expand(only)
		if err != nil && root != "" {
			return "", fmt.Sprintf("%s could not be unpacked: %v", entries[0].Name(), err), nil
		}
		if err != nil {
			return "", "", err
		}
	}
	return root, "", nil
}

// unpackedSuffix follows the name of an archive in the name of the folder with its files.
const unpackedSuffix = " unpacked"

// expand replaces an archive with a folder of its files. The result is "" if that folder cannot be created.
func (c *copier) expand(archive string) (folder string, err error) {
	c.archives++
	folder = archive + unpackedSuffix
	if err := os.Mkdir(folder, 0o755); err != nil {
		return "", err
	}
	sub, err := os.OpenRoot(folder)
	if err != nil {
		return "", err
	}
	defer sub.Close()
	c.to, c.source, c.written = sub, filepath.Base(archive), map[string]copied{}
	if err := c.unpack(archive); err != nil {
		return folder, err
	}
	return folder, os.Remove(archive)
}

// ProgramsFolder is the name of the folder in a store that has the programs of graded runs.
const ProgramsFolder = ".graded-programs"

// runFolder matches the names of run folders.
var runFolder = regexp.MustCompile(`^\d{8}T\d{6}Z-\d`)

// isSaved reports whether lab has saved a folder of this name. A student's store is usually inside the submission.
func (c *copier) isSaved(name string) bool {
	return name == ProgramsFolder || !c.takesRuns && runFolder.MatchString(name)
}

// folder copies the files of a folder. It skips saved runs, and the destination, which is inside the folder if TMPDIR is.
func (c *copier) folder(from string) error {
	destination, err := c.to.Stat(".")
	if err != nil {
		return err
	}
	isDestination := func(d fs.DirEntry) bool {
		info, err := d.Info()
		return err == nil && os.SameFile(info, destination)
	}
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(from, path)
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == ".git" || isDestination(d) || name != "." && c.isSaved(d.Name())):
			return fs.SkipDir
		case d.IsDir():
			return c.to.MkdirAll(name, 0o755)
		case !d.Type().IsRegular():
			return nil
		}
		return c.file(path, name)
	})
}

func (c *copier) file(from, name string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return c.write(name, info.Mode(), f)
}

// write creates a file and its parent folders.
func (c *copier) write(name string, mode fs.FileMode, from io.Reader) error {
	if c.files++; c.files > maxFiles {
		return errLarge
	}
	if err := c.to.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	this, key := copied{name, c.source}, strings.ToLower(norm.NFC.String(name))
	flags := os.O_CREATE | os.O_WRONLY | os.O_EXCL
	if c.written[key] == this { // in one archive, a later entry replaces an earlier one
		flags = os.O_WRONLY | os.O_TRUNC
	}
	f, err := c.to.OpenFile(name, flags, 0o644|mode&0o111)
	if errors.Is(err, fs.ErrExist) {
		return c.duplicate(c.written[key], this, from)
	}
	if err != nil {
		return err
	}
	c.written[key] = this
	n, err := io.Copy(f, io.LimitReader(from, maxBytes-c.bytes+1))
	if c.bytes += n; c.bytes > maxBytes {
		err = errLarge
	}
	return errors.Join(err, f.Close())
}

// duplicate returns an error unless the second file of a name, read from r, has the same content as the first. The
// names may differ if the file system ignores case. Hidden files such as .DS_Store may differ; the first one is kept.
func (c *copier) duplicate(first, second copied, r io.Reader) error {
	if strings.HasPrefix(filepath.Base(second.name), ".") {
		return nil
	}
	had, err := c.to.ReadFile(second.name)
	if err == nil {
		var text []byte
		if text, err = io.ReadAll(io.LimitReader(r, int64(len(had))+1)); err != nil || bytes.Equal(had, text) {
			return err
		}
	}
	return fmt.Errorf("%s of %s would overwrite %s of %s", second.name, second.source,
		cmp.Or(first.name, "a folder"), cmp.Or(first.source, "the submission"))
}

// unpack extracts all regular files of an archive.
func (c *copier) unpack(path string) error {
	if strings.EqualFold(filepath.Ext(path), ".zip") {
		z, err := zip.OpenReader(path)
		if err != nil {
			return err
		}
		defer z.Close()
		for _, f := range z.File {
			name := entryName(f)
			if strings.HasSuffix(name, "/") || !f.Mode().IsRegular() || strings.HasPrefix(name, "__MACOSX/") {
				continue
			}
			r, err := f.Open()
			if err == nil {
				err = errors.Join(c.take(name, f.Mode(), r), r.Close())
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	var from io.Reader = f
	if !strings.EqualFold(filepath.Ext(path), ".tar") {
		if from, err = gzip.NewReader(f); err != nil {
			return err
		}
	}
	from = io.LimitReader(from, 2*maxBytes) // entries that are skipped count against no other limit
	for t := tar.NewReader(from); ; {
		h, err := t.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil && h.Typeflag == tar.TypeReg {
			err = c.take(h.Name, h.FileInfo().Mode(), t)
		}
		if err != nil {
			return err
		}
	}
}

func (c *copier) take(name string, mode fs.FileMode, from io.Reader) error {
	name = filepath.Clean(filepath.FromSlash(strings.TrimLeft(name, "/")))
	if !filepath.IsLocal(name) {
		return fmt.Errorf("the path %s leads outside the archive", name)
	}
	return c.write(name, mode, from)
}
