package file

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"faultlab/internal/text"
)

// maxFileMiB is the limit of a compose file or an env file.
const maxFileMiB = 1

// A position is a line of a file. Line 0 stands for the whole file.
type position struct {
	path string
	line int
}

func (p position) String() string {
	if p.line == 0 {
		return shortPath(p.path)
	}
	return fmt.Sprintf("%s:%d", shortPath(p.path), p.line)
}

func (p position) errorf(format string, args ...any) error {
	return fmt.Errorf("%s: %w", p, fmt.Errorf(format, args...))
}

// shortPath returns the path relative to the working directory, if the file is inside that directory.
func shortPath(path string) string {
	if dir, err := os.Getwd(); err == nil {
		if rel, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(rel) {
			return rel
		}
	}
	return path
}

// ReadText returns the text of a file as UTF-8 with LF line ends.
func ReadText(path string) (string, error) {
	whole := position{path: path}
	// Opening a named pipe would block, so the type is checked first.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && path != os.DevNull {
		return "", whole.errorf("not a regular file")
	}
	f, err := os.Open(path)
	if err != nil {
		return "", whole.errorf("%w", errors.Unwrap(err))
	}
	defer f.Close()
	data, err := text.Read(whole.String(), f, maxFileMiB)
	return string(data), err
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// absolute resolves a path that a file in dir names.
func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}
