package file

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	utf16 "golang.org/x/text/encoding/unicode"
)

// maxFileSize is the limit of a compose file or an env file, in bytes.
const maxFileSize = 1 << 20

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
	data, err := readLimited(path)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	if err != nil {
		return "", whole.errorf("%w", err)
	}
	switch {
	case len(data) < 2:
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}), data[0] != 0 && data[1] == 0:
		data, err = utf16.UTF16(utf16.LittleEndian, utf16.UseBOM).NewDecoder().Bytes(data)
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}), data[0] == 0 && data[1] != 0:
		data, err = utf16.UTF16(utf16.BigEndian, utf16.UseBOM).NewDecoder().Bytes(data)
	}
	if err != nil {
		return "", whole.errorf("decode UTF-16: %w", err)
	}
	text := strings.TrimSuffix(strings.TrimLeft(string(data), "\ufeff"), "\x1a")
	text = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n").Replace(text)
	for i, line := range strings.Split(text, "\n") {
		at := position{path, i + 1}
		if !utf8.ValidString(line) {
			return "", at.errorf("the line is not valid UTF-8: save the file as UTF-8")
		}
		for _, r := range line {
			if unicode.IsControl(r) && r != '\t' {
				return "", at.errorf("the line has the control character %U: remove it", r)
			}
		}
	}
	return text, nil
}

func readLimited(path string) ([]byte, error) {
	// Opening a named pipe would block, so the type is checked first.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && path != os.DevNull {
		return nil, errors.New("not a regular file")
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if len(data) > maxFileSize {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", maxFileSize>>20)
	}
	return data, err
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
