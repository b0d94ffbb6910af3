//go:build !linux

package rawio

import (
	"io"
	"os"
)

// Reader returns r.
func Reader(r io.Reader) io.Reader { return r }

// Writer returns w.
func Writer(w io.Writer) io.Writer { return w }

// WriteAt calls f.WriteAt.
func WriteAt(f *os.File, data []byte, offset int64) (int, error) { return f.WriteAt(data, offset) }

// Sync calls f.Sync.
func Sync(f *os.File) error { return f.Sync() }
