package image

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
)

// A size is an amount of uncompressed tar data.
type size struct{ bytes, files int64 }

const (
	maxBytes        = 8 << 30   // of an archive, and separately of all layers of one image
	maxFiles        = 2_000_000 // in all layers of one image
	maxArchiveFiles = 10_000    // layers and documents
)

// A meter counts the tar data that is unpacked for one archive or image.
type meter struct {
	limit, used size
	declared    int64 // the sum of the files' sizes, which exceeds used.bytes if files are sparse
}

// check returns an error if the data so far, with that many further bytes, exceeds the limit.
func (m *meter) check(further int64) error {
	if further > m.limit.bytes-m.used.bytes || further > m.limit.bytes-m.declared {
		return fmt.Errorf("it unpacks to more than %d MiB, which is the simulator's limit", m.limit.bytes>>20)
	}
	if m.used.files > m.limit.files {
		return fmt.Errorf("it has more than %d files, which is the simulator's limit", m.limit.files)
	}
	return nil
}

// scan reads a tar stream to its end, and calls visit for each entry. It refuses a file that is too large by its
// header, before it reads the file's data.
func (m *meter) scan(input io.Reader, visit func(*tar.Header, io.Reader) error) error {
	input = &meteredReader{m, input}
	for entries := tar.NewReader(input); ; {
		header, err := entries.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, input) // the padding
			return err
		}
		if err != nil {
			return err
		}
		m.used.files++
		if err := m.check(header.Size); err != nil {
			return err
		}
		m.declared += header.Size
		if err := visit(header, entries); err != nil {
			return err
		}
	}
}

// A meteredReader fails once its meter has exceeded the limit.
type meteredReader struct {
	*meter
	input io.Reader
}

func (r *meteredReader) Read(into []byte) (int, error) {
	if err := r.check(0); err != nil {
		return 0, err
	}
	n, err := r.input.Read(into)
	r.used.bytes += int64(n)
	return n, err
}

// An interruptibleReader fails once its context has ended.
type interruptibleReader struct {
	ctx   context.Context
	input io.Reader
}

func (r interruptibleReader) Read(into []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.input.Read(into)
}
