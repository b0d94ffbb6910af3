// Package atomicfile replaces files by renaming, so that a reader never sees half a file, even if the writer is killed.
// A replaced file keeps its mode, and the umask applies to new files and folders. The package does not sync.
package atomicfile

import (
	"bufio"
	"crypto/rand"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Unfinished starts the name of every temporary file and folder.
const Unfinished = ".unfinished-"

func temporaryName(dir string) string { return filepath.Join(dir, Unfinished+rand.Text()[:12]) }

// A File is a temporary file that replaces another file when it is committed.
type File struct {
	*os.File
	path string
}

// Create starts to replace the file at path. If there is no such file, the mode is perm before the umask. The caller
// must call Commit or Discard.
func Create(path string, perm fs.FileMode) (*File, error) {
	old, err := os.Stat(path)
	replaces := err == nil && old.Mode().IsRegular()
	if replaces {
		perm = old.Mode().Perm()
	}
	temporary, err := os.OpenFile(temporaryName(filepath.Dir(path)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return nil, err
	}
	f := &File{temporary, path}
	if replaces {
		if err := f.Chmod(perm); err != nil { // the umask may have removed bits
			f.Discard()
			return nil, err
		}
	}
	return f, nil
}

// Commit closes the file and gives it its name. After an error the old file is unchanged.
func (f *File) Commit() error {
	defer f.Discard()
	if err := f.Close(); err != nil {
		return err
	}
	return os.Rename(f.Name(), f.path)
}

// Discard removes the temporary file. It does nothing after Commit.
func (f *File) Discard() {
	f.Close()
	os.Remove(f.Name())
}

// Write replaces a file with the output of fill. After an error the old file is unchanged.
func Write(path string, fill func(io.Writer) error) error {
	f, err := Create(path, 0o666)
	if err != nil {
		return err
	}
	defer f.Discard()
	w := bufio.NewWriterSize(f, 1<<16)
	if err := fill(w); err != nil {
		return err
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return f.Commit()
}

// Replace is like [Write] for content in memory.
func Replace(path string, content []byte) error {
	return Write(path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// Folder creates a temporary folder in dir, which the caller fills and then renames or removes.
func Folder(dir string) (string, error) {
	name := temporaryName(dir)
	return name, os.Mkdir(name, 0o777)
}
