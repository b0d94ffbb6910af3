package grade

import (
	"archive/zip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Limits of a learning platform's export, once it is unpacked.
const (
	maxExportFiles = 200_000
	maxExportBytes = 4 << 30
)

// byHand is the advice shown to the user when [Extract] refuses an export.
const byHand = "unpack the export yourself and give --all the folder"

// Extract unpacks the zip file that a learning platform exported into an empty folder, and returns its submissions as
// [Submissions] does. It leaves out links. It refuses an export with a path that leaves the folder, or over the size limits.
// Submissions from Gradescope are named by their students' email addresses, as in Gradescope's autograder.
func Extract(ctx context.Context, export, to string) ([]Submission, error) {
	root, omitted, err := extract(ctx, export, filepath.Join(to, "1"))
	if err != nil {
		return nil, err
	}
	entries, err := visible(root)
	if err != nil {
		return nil, err
	}
	if len(entries) == 1 && !entries[0].IsDir() && !fromPlatform(entries[0].Name()) {
		if inner := filepath.Join(root, entries[0].Name()); isExport(inner) {
			if root, omitted, err = extract(ctx, inner, filepath.Join(to, "2")); err != nil {
				return nil, fmt.Errorf("%s: %w", entries[0].Name(), err)
			}
		}
	}
	all, err := submissions(root, true)
	for i := range all {
		all[i].Warning = strings.ReplaceAll(all[i].Warning, root, export)
		for _, path := range all[i].Paths {
			if slices.ContainsFunc(omitted, func(o string) bool { return strings.HasPrefix(o, path+string(filepath.Separator)) }) {
				warning := all[i].Student + ": a file was left out, because this file system cannot store its path"
				all[i].Warning = strings.TrimSpace(all[i].Warning + "\n" + warning)
			}
		}
	}
	return all, err
}

// isExport reports whether a file is a zip file whose entries are named as in the export of a learning platform.
func isExport(file string) bool {
	z, err := zip.OpenReader(file)
	if err != nil {
		return false
	}
	defer z.Close()
	return slices.ContainsFunc(z.File, func(f *zip.File) bool {
		return slices.ContainsFunc(strings.Split(entryName(f), "/"), fromPlatform)
	})
}

// extract unpacks a zip file into a new folder, and returns the folder that has the submissions. It omits the
// files whose paths the file system refuses, so that one student's file does not stop the whole class.
func extract(ctx context.Context, export, to string) (root string, omitted []string, err error) {
	z, err := zip.OpenReader(export)
	if errors.Is(err, zip.ErrFormat) {
		return "", nil, errors.New("it is neither a folder nor a complete zip file")
	}
	if err != nil {
		return "", nil, err
	}
	defer z.Close()
	if err := checkExport(z.File); err != nil {
		return "", nil, err
	}
	if err := os.Mkdir(to, 0o755); err != nil {
		return "", nil, err
	}
	for _, f := range z.File {
		if err := ctx.Err(); err != nil {
			return "", nil, err
		}
		name := entryName(f)
		if slices.Contains(strings.Split(name, "/"), "__MACOSX") || !f.Mode().IsRegular() && !f.Mode().IsDir() {
			continue
		}
		target := filepath.Join(to, filepath.FromSlash(name))
		err := extractEntry(f, target, strings.HasSuffix(name, "/"))
		if strings.Contains(name, "/") && (errors.Is(err, syscall.ENAMETOOLONG) || errors.Is(err, syscall.EINVAL)) {
			omitted = append(omitted, target)
			continue
		}
		if errors.Is(err, fs.ErrExist) {
			return "", nil, fmt.Errorf("two entries have the name %q; %s", name, byHand)
		}
		if inner, ok := errors.AsType[*fs.PathError](err); ok {
			err = inner.Err // without the temporary path
		}
		if err != nil {
			return "", nil, fmt.Errorf("unpack %q: %w; %s", name, err, byHand)
		}
	}
	root, err = unwrapped(to)
	return root, omitted, err
}

// checkExport returns why the entries must not be unpacked. It can trust their sizes, because package zip reads no more
// than an entry declares.
func checkExport(files []*zip.File) error {
	if len(files) > maxExportFiles {
		return fmt.Errorf("it has %d entries, and the limit is %d; %s", len(files), maxExportFiles, byHand)
	}
	left := uint64(maxExportBytes)
	for _, f := range files {
		name := entryName(f)
		switch {
		case !filepath.IsLocal(filepath.FromSlash(path.Clean(name))):
			return fmt.Errorf("the path %q leads outside the export; download the export again", name)
		case f.Flags&1 != 0:
			return fmt.Errorf("%q is encrypted; %s", name, byHand)
		case f.UncompressedSize64 > left:
			return fmt.Errorf("it unpacks to more than the limit of %d GiB; %s", maxExportBytes>>30, byHand)
		}
		left -= f.UncompressedSize64
	}
	return nil
}

func extractEntry(f *zip.File, to string, isFolder bool) error {
	if isFolder || f.Mode().IsDir() {
		return os.MkdirAll(to, 0o755)
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	w, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o644|f.Mode()&0o111)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, r)
	return errors.Join(err, w.Close())
}

// entryName returns the name of a zip entry in UTF-8, with forward slashes. A name in another encoding is taken from the
// entry's Unicode Path field if it has one, and is otherwise read as code page 437, the default of the format.
func entryName(f *zip.File) string {
	const unicodePath = 0x7075 // the field has a version byte, the CRC-32 of f.Name, and the name
	name := f.Name
	for extra := f.Extra; len(extra) >= 4; {
		tag, size := binary.LittleEndian.Uint16(extra), int(binary.LittleEndian.Uint16(extra[2:]))
		field := extra[4:min(4+size, len(extra))]
		if tag == unicodePath && len(field) > 5 && binary.LittleEndian.Uint32(field[1:]) == crc32.ChecksumIEEE([]byte(f.Name)) {
			name = string(field[5:])
		}
		extra = extra[4+len(field):]
	}
	if !utf8.ValidString(name) {
		name, _ = charmap.CodePage437.NewDecoder().String(name)
	}
	parts := strings.Split(strings.ReplaceAll(name, `\`, "/"), "/")
	for i, part := range parts {
		parts[i] = shortName(part)
	}
	return strings.Join(parts, "/")
}

// shortName shortens a file name that is too long for Linux, which counts bytes where other systems count characters.
// The result keeps the start and the end of the name, and has a checksum between them.
func shortName(name string) string {
	const maxBytes, head, tail = 255, 180, 40
	if len(name) <= maxBytes {
		return name
	}
	short := fmt.Sprintf("%s~%08x~%s", name[:head], crc32.ChecksumIEEE([]byte(name)), name[len(name)-tail:])
	return strings.ToValidUTF8(short, "")
}

// unwrapped returns the folder that holds the submissions. It descends into the only subfolder of root if that
// subfolder holds the submissions of a whole class, and not one student's files.
func unwrapped(root string) (string, error) {
	entries, err := visible(root)
	if err != nil || len(entries) != 1 || !entries[0].IsDir() || fromPlatform(entries[0].Name()) {
		return root, err
	}
	inner := filepath.Join(root, entries[0].Name())
	if entries, err = visible(inner); err != nil {
		return "", err
	}
	isExported := func(e fs.DirEntry) bool { return fromPlatform(e.Name()) }
	isLoose := func(e fs.DirEntry) bool { return !e.IsDir() && !archived(e.Name()) }
	switch {
	case slices.ContainsFunc(entries, isExported):
		return inner, nil
	case len(entries) == 0 || slices.ContainsFunc(entries, isLoose):
		return root, nil
	}
	return unwrapped(inner)
}

// visible returns the entries of a folder, without hidden files and the metadata of macOS.
func visible(folder string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(folder)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return strings.HasPrefix(e.Name(), ".") || e.Name() == "__MACOSX"
	}), err
}
