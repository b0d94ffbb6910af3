package powerfs

import (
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
// were last modified before the given time.
func damage(dir, kind string, seed uint64, since time.Time) (did string, err error) {
	corruption := crashfs.CorruptionNamed(kind)
	if corruption == nil {
		return "", fmt.Errorf("powerfs: the disk fault %q is not supported", kind)
	}
	type found struct {
		path string
		size int64
	}
	var all []found
	sum := int64(0)
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		info, err := e.Info()
		if err == nil && info.Size() > 0 && !info.ModTime().Before(since) {
			all, sum = append(all, found{path, info.Size()}), sum+info.Size()
		}
		return err
	})
	if err != nil {
		return "", fmt.Errorf("powerfs: %w", err)
	}
	draw := rand.New(rand.NewPCG(seed, 0xd15c))
	for range places {
		if sum == 0 {
			break
		}
		at := draw.Int64N(sum)
		i := 0
		for at >= all[i].size {
			at -= all[i].size
			i++
		}
		f, err := os.OpenFile(all[i].path, os.O_RDWR, 0)
		if err != nil {
			return "", fmt.Errorf("powerfs: %w", err)
		}
		did, err = corruption.Apply(&file{File: f}, at, draw)
		if bad := f.Close(); err == nil {
			err = bad
		}
		if err == nil {
			name, _ := filepath.Rel(dir, all[i].path)
			return name + ": " + did, nil
		}
		if !errors.Is(err, crashfs.ErrUnsuitable) {
			return "", fmt.Errorf("powerfs: %s: %w", kind, err)
		}
	}
	return "", ErrNothingStored
}
