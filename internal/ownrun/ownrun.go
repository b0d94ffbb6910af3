// Package ownrun tells the run folders that this user's lab has saved from those that were received. The owner of the
// files proves nothing, because whoever unpacks an archive owns them. So each saved folder gets a mark outside the folder,
// in the user's cache.
package ownrun

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// A Folder is a run folder.
type Folder struct {
	Dir string
	// File is the file in Dir that names the programs, or "" if that file still changes. A mark does not hold for another
	// content.
	File string
	// Alias is the absolute path by which the lab that saved the folder knew it, as in a container. "" stands for the
	// folder's real path.
	Alias string
}

// Mark records that this user saved the folder. It ignores errors: without the mark, lab only requires consent.
func (f Folder) Mark() {
	if path, err := f.markPath(); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = os.WriteFile(path, nil, 0o600)
	}
}

// IsMarked reports whether this user's lab saved the folder. A folder that was moved or copied does not count.
func (f Folder) IsMarked() bool {
	path, err := f.markPath()
	if err == nil {
		_, err = os.Stat(path)
	}
	return err == nil
}

// markPath returns the path of an empty file that is named after the folder's path and the content of its File.
func (f Folder) markPath() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir, err := filepath.Abs(f.Dir)
	if err != nil {
		return "", err
	}
	dir, err = filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	io.WriteString(h, cmp.Or(f.Alias, dir)+"\x00")
	if f.File != "" {
		content, err := os.ReadFile(filepath.Join(dir, f.File))
		if err != nil {
			return "", err
		}
		h.Write(content)
	}
	return filepath.Join(cache, "faultlab", "runs", fmt.Sprintf("%x", h.Sum(nil))), nil
}

// Run returns the Folder of a finished run.
func Run(dir string) Folder { return Folder{Dir: dir, File: "run.json"} }
