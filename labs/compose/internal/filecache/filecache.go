// Package filecache keeps files in a folder of the user's cache, up to a total size.
package filecache

import (
	"crypto/rand"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A Cache is a folder with one file for each key. A file in it is replaced by a rename and never changed, so several
// processes may use the folder. It only saves time, so its errors are ignored.
type Cache struct {
	dir   string // "" if there is none
	limit int64  // bytes
}

// User returns the user's cache with this name. limit is in bytes.
func User(name string, limit int64) Cache {
	dir, err := os.UserCacheDir()
	if err != nil {
		return Cache{}
	}
	return Cache{dir: filepath.Join(dir, "lab", name), limit: limit}
}

// Fetch calls read with the path of a key's file, which may not exist. It reports whether read has succeeded.
func (c Cache) Fetch(key string, read func(path string) error) bool {
	path := filepath.Join(c.dir, key)
	if c.dir == "" || read(path) != nil {
		return false
	}
	_ = os.Chtimes(path, time.Time{}, time.Now())
	return true
}

// Keep adds the file that write creates at the given path. It then removes the least recently used files that exceed
// the limit, which include the unfinished files of processes that were killed.
func (c Cache) Keep(key string, write func(path string) error) {
	if c.dir == "" || os.MkdirAll(c.dir, 0o777) != nil {
		return
	}
	unfinished := filepath.Join(c.dir, key+"."+rand.Text())
	if write(unfinished) != nil || os.Rename(unfinished, filepath.Join(c.dir, key)) != nil {
		_ = os.Remove(unfinished)
	}
	entries, _ := os.ReadDir(c.dir)
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	var size int64
	for _, f := range files {
		size += f.Size()
		if size > c.limit && f.Name() != key {
			_ = os.Remove(filepath.Join(c.dir, f.Name()))
		}
	}
}
