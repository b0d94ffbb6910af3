package powerfs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"faultlab/nodes/internal/crashfs"
)

const places = 64 // offsets to try, because a file may have unused preallocated space

// damage corrupts a file below dir at an offset that the seed chooses, and describes the damage. It skips files that
// were last modified before the given time. Each byte is equally likely, unless byFile is true.
func damage(dir, kind string, seed uint64, since time.Time, byFile bool) (did string, err error) {
	corruption := crashfs.CorruptionNamed(kind)
	if corruption == nil {
		return "", fmt.Errorf("powerfs: the disk fault %q is not supported", kind)
	}
	var names []string
	var sizes []int64
	sum := int64(0)
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		info, err := e.Info()
		if err == nil && info.Size() > 0 && !info.ModTime().Before(since) {
			name, _ := filepath.Rel(dir, path)
			names, sizes = append(names, name), append(sizes, info.Size())
			sum += info.Size()
		}
		return err
	})
	if err != nil {
		return "", fmt.Errorf("powerfs: %w", err)
	}
	visit := func(name string, use func(crashfs.Contents) error) error {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
		if err != nil {
			return err
		}
		return cmp.Or(use(&file{File: f}), f.Close())
	}
	draw := rand.New(rand.NewPCG(seed, 0xd15c))
	err = crashfs.ErrUnsuitable
	if byFile {
		did, err = corruption.ApplyToOneOf(names, visit, draw)
	}
	for n := 0; !byFile && n < places && sum > 0 && errors.Is(err, crashfs.ErrUnsuitable); n++ {
		at := draw.Int64N(sum)
		i := 0
		for at >= sizes[i] {
			at -= sizes[i]
			i++
		}
		err = visit(names[i], func(f crashfs.Contents) (err error) {
			did, err = corruption.Apply(f, at, draw)
			return err
		})
		did = names[i] + ": " + did
	}
	switch {
	case errors.Is(err, crashfs.ErrUnsuitable):
		return "", ErrNothingStored
	case err != nil:
		return "", fmt.Errorf("powerfs: %s: %w", kind, err)
	}
	return did, nil
}
