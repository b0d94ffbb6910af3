package goprogram

import (
	"crypto/rand"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

const cacheLimit = 1 << 30 // bytes

// A cache is a folder with the latest binary of each package. A file in it is replaced by a rename and never changed, so
// several processes may use the folder. It only saves time, so its errors are ignored.
type cache struct {
	dir   string // "" if there is none
	limit int64  // bytes
}

func userCache() cache {
	dir, err := os.UserCacheDir()
	if err != nil {
		return cache{}
	}
	return cache{dir: filepath.Join(dir, "lab", "programs"), limit: cacheLimit}
}

// fetch copies a binary out of the cache, if it is there.
func (c cache) fetch(key, to string) {
	if c.dir != "" && copyProgram(to, filepath.Join(c.dir, key)) != nil {
		_ = os.Remove(to)
	}
}

// keep copies a binary into the cache, and removes the least recently used ones that exceed the limit.
func (c cache) keep(key, from string) {
	if c.dir == "" || os.MkdirAll(c.dir, 0o777) != nil {
		return
	}
	unfinished := filepath.Join(c.dir, key+"."+rand.Text())
	if copyProgram(unfinished, from) != nil || os.Rename(unfinished, filepath.Join(c.dir, key)) != nil {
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
		if size += f.Size(); size > c.limit && f.Name() != key {
			_ = os.Remove(filepath.Join(c.dir, f.Name()))
		}
	}
}
