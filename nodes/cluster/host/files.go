package host

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// This file defines the names in a data folder:
//
//	member          which node the folder belongs to, and how often that was booted
//	lock            held by the process that uses the folder
//	synced          the marks
//	STEM.GEN.log    a generation of a log
//	saved/          what Save keeps
//
// Files that end in .tmp are incomplete, and are deleted.

const (
	logSuffix = ".log"
	tmpSuffix = ".tmp"
	stemMax   = 200
)

// Saved is the subfolder of a data folder in which Save keeps its copy.
const Saved = "saved"

// stemOf converts the name of a log to a file name. Bytes other than letters, digits, '-' and '_' are escaped. A long name is
// truncated, and made unique by its hash.
func stemOf(name string) string {
	if name == "" {
		return "%"
	}
	var b strings.Builder
	for _, c := range []byte(name) {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '_':
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	if stem := b.String(); len(stem) <= stemMax {
		return stem
	}
	sum := sha256.Sum256([]byte(name))
	return b.String()[:stemMax-2*len(sum)] + "~" + hex.EncodeToString(sum[:])
}

func logName(dir, stem string, gen uint64) string {
	return filepath.Join(dir, stem+"."+strconv.FormatUint(gen, 10)+logSuffix)
}

// generations returns the generation numbers of each log's files in a folder, in ascending order. The map key is the
// log's file name stem (see [stemOf]). Incomplete files are deleted.
func generations(dir string) (map[string][]uint64, error) {
	found, unwhole, err := listed(dir)
	for _, name := range unwhole {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	return found, err
}

// listed is like [generations], but returns the names of incomplete files instead of deleting them.
func listed(dir string) (found map[string][]uint64, unwhole []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	found = map[string][]uint64{}
	for _, e := range entries {
		name := e.Name()
		if strings.HasSuffix(name, tmpSuffix) {
			unwhole = append(unwhole, name)
			continue
		}
		base, isLog := strings.CutSuffix(name, logSuffix)
		stem, number, ok := strings.Cut(base, ".")
		gen, err := strconv.ParseUint(number, 10, 64)
		if isLog && ok && err == nil && gen > 0 {
			found[stem] = append(found[stem], gen)
		}
	}
	for _, gens := range found {
		slices.Sort(gens)
	}
	return found, unwhole, nil
}

// makeDir is os.MkdirAll that makes each new folder durable.
func makeDir(dir string) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return os.MkdirAll(dir, 0o777)
	}
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	return syncDir(parent)
}

// syncDir makes the names in a folder durable. On Windows that is neither possible nor necessary.
func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	err = d.Sync()
	if e := d.Close(); err == nil {
		err = e
	}
	if err != nil && os.PathSeparator == '\\' {
		return nil
	}
	return err
}
