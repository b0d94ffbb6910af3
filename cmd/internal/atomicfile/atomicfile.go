// Package atomicfile replaces files by renaming, so that a reader never sees half a file, even if the writer is killed.
// It does not sync.
package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Write replaces a file with the output of fill. The new file has mode 0644. After an error the old file is unchanged.
func Write(path string, fill func(io.Writer) error) error { return write(path, 0o644, fill) }

// Replace is like [Write] for content in memory, except that an existing file keeps its mode.
func Replace(path string, content []byte) error {
	mode := fs.FileMode(0o644)
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode().Perm()
	}
	return write(path, mode, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

func write(path string, mode fs.FileMode, fill func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".unfinished-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after a successful rename
	if err := errors.Join(fill(f), f.Chmod(mode), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
