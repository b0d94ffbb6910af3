package course

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// unfinished is the prefix of the temporary folder into which a course is written first.
const unfinished = ".unfinished-"

// ErrNotEmpty means that the folder for the course already has files.
var ErrNotEmpty = errors.New("the folder is not empty; name a new or an empty one")

// New writes the course into a new or empty folder. It writes all files or none. If the process is killed, the next call
// removes the temporary files.
func (o Options) New(dir string) (err error) {
	files, err := o.Files()
	if err != nil {
		return err
	}
	there, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err := os.MkdirAll(dir, 0o777); err != nil {
			return err
		}
		defer func() {
			if err != nil {
				os.Remove(dir)
			}
		}()
	case err != nil:
		return err
	}
	for _, d := range there {
		if !strings.HasPrefix(d.Name(), unfinished) {
			return ErrNotEmpty
		}
	}
	for _, d := range there {
		if err := os.RemoveAll(filepath.Join(dir, d.Name())); err != nil {
			return err
		}
	}
	tmp, err := os.MkdirTemp(dir, unfinished)
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	for name, text := range files {
		to := filepath.Join(tmp, filepath.FromSlash(name))
		mode := fs.FileMode(0o666)
		if bytes.HasPrefix(text, []byte("#!")) {
			mode = 0o777
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o777), os.WriteFile(to, text, mode)); err != nil {
			return err
		}
	}
	parts, err := os.ReadDir(tmp)
	if err != nil {
		return err
	}
	for i, d := range parts {
		if err := os.Rename(filepath.Join(tmp, d.Name()), filepath.Join(dir, d.Name())); err != nil {
			for _, moved := range parts[:i] {
				os.RemoveAll(filepath.Join(dir, moved.Name()))
			}
			return fmt.Errorf("move the course's files into the folder: %w", err)
		}
	}
	return nil
}
