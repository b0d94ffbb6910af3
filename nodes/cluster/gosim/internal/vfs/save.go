//go:build linux && (amd64 || arm64)

package vfs

import (
	"errors"
	"net/url"
	"os"
	"path"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	maxSavedBytes = 32 << 20 // of data, for one machine
	maxSavedFiles = 2000
	// maxSavedSize is the largest size of a saved file. A larger one is saved without the hole at its end.
	maxSavedSize = 256 << 20
)

// Save copies the regular files that programs have created or changed on the disk to a real directory, as sparse files.
// It returns the number of files omitted because they exceed the limits for saving or have invalid names.
func (fs *FS) Save(to *os.Root, dir string) (omitted int, err error) {
	bytes, files := int64(0), 0
	fs.root.walk("/", func(name string, n *inode) {
		if err != nil || !n.durable() || !n.touched || !n.hasData() {
			return
		}
		pages, size := n.data.DataPages(0, n.data.size), n.data.size
		if size > maxSavedSize {
			if size = 0; len(pages) > 0 {
				size = min(n.data.size, (pages[len(pages)-1]+1)*pageSize)
			}
		}
		name, valid := savedName(name)
		if !valid || size > maxSavedSize || bytes+n.data.allocated() > maxSavedBytes || files == maxSavedFiles {
			omitted++
			return
		}
		bytes, files = bytes+n.data.allocated(), files+1
		err = n.save(to, path.Join(dir, name), pages, size)
	})
	return omitted, err
}

// savedName escapes, as in a URL, the parts of a path that have a percent sign or unprintable bytes.
func savedName(name string) (_ string, valid bool) {
	const maxDepth = 64
	odd := func(r rune) bool { return r == '%' || !unicode.IsPrint(r) }
	parts := strings.Split(name, "/")
	for i, part := range parts {
		if !utf8.ValidString(part) || strings.ContainsFunc(part, odd) {
			parts[i] = url.PathEscape(part)
		}
		if len(parts[i]) > maxName {
			return "", false
		}
	}
	return strings.Join(parts, "/"), len(parts) <= maxDepth
}

func (n *inode) save(to *os.Root, name string, pages []int64, size int64) error {
	if err := to.MkdirAll(path.Dir(name), 0o777); err != nil {
		return err
	}
	f, err := to.Create(name)
	if err != nil {
		return err
	}
	for _, number := range pages {
		if err == nil {
			_, err = f.WriteAt(n.data.pages[number].data, number*pageSize)
		}
	}
	return errors.Join(err, f.Truncate(size), f.Close())
}
