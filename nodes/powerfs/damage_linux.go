package powerfs

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A way is one to spoil a file of that size at a place that holds something.
type way struct {
	name string
	do   func(f *os.File, at, size int64, draw *rand.Rand) (did string, err error)
}

var ways = []way{
	{"bit-flip", func(f *os.File, at, _ int64, draw *rand.Rand) (string, error) {
		b := make([]byte, 1)
		if _, err := f.ReadAt(b, at); err != nil {
			return "", err
		}
		bit := draw.IntN(8)
		b[0] ^= 1 << bit
		_, err := f.WriteAt(b, at)
		return fmt.Sprintf("bit %d of byte %d has flipped", bit, at), err
	}},
	{"torn", func(f *os.File, at, size int64, _ *rand.Rand) (string, error) {
		from := at / sector * sector
		to := min(size, (at/page+1)*page)
		_, err := f.WriteAt(make([]byte, to-from), from)
		return fmt.Sprintf("bytes %d to %d are zeros, as of a write that was cut short", from, to), err
	}},
	{"truncate", func(f *os.File, at, size int64, _ *rand.Rand) (string, error) {
		return fmt.Sprintf("it ends at %d and not at %d", at, size), f.Truncate(at)
	}},
	{"misdirect", func(f *os.File, at, size int64, draw *rand.Rand) (string, error) {
		to, from := at/page*page, draw.Int64N((size+page-1)/page)*page
		if from == to {
			from = (to + page) % ((size + page - 1) / page * page)
		}
		if from == to {
			return "", errOther
		}
		text := make([]byte, min(page, size-from))
		if _, err := f.ReadAt(text, from); err != nil {
			return "", err
		}
		_, err := f.WriteAt(text[:min(int64(len(text)), size-to)], to)
		return fmt.Sprintf("what was meant for byte %d was written at %d", from, to), err
	}},
}

var errOther = errors.New("it has one page alone")

const places = 64 // that are tried, since a file may have been given room that it does not use

// damage spoils something below a folder, in a way that the seed draws, and says what it did. It skips the files that
// were last modified before since.
func damage(dir, kind string, seed uint64, since time.Time) (did string, err error) {
	k := slices.IndexFunc(ways, func(w way) bool { return w.name == kind })
	if k < 0 {
		return "", fmt.Errorf("powerfs: files of others cannot suffer %q", kind)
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
		if used(f, at) {
			did, err = ways[k].do(f, at, all[i].size, draw)
		} else {
			err = errOther
		}
		if bad := f.Close(); err == nil {
			err = bad
		}
		if err == nil {
			name, _ := filepath.Rel(dir, all[i].path)
			return name + ": " + did, nil
		}
		if !errors.Is(err, errOther) {
			return "", fmt.Errorf("powerfs: %s: %w", kind, err)
		}
	}
	return "", ErrNothingStored
}

// used says whether there is anything but zeros around a byte.
func used(f *os.File, at int64) bool {
	around := make([]byte, sector)
	n, _ := f.ReadAt(around, at/sector*sector)
	return slices.ContainsFunc(around[:n], func(b byte) bool { return b != 0 })
}
