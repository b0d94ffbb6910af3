//go:build unix

package rawio

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func pipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.Close()
		w.Close()
	})
	return r, w
}

func TestAWriteLargerThanThePipeArrivesWhole(t *testing.T) {
	r, w := pipe(t)
	want := bytes.Repeat([]byte("0123456"), 100_000)
	go func() {
		defer w.Close()
		if n, err := Writer(w).Write(want); n != len(want) || err != nil {
			t.Errorf("wrote %d bytes: %v", n, err)
		}
	}()
	if got, err := io.ReadAll(Reader(r)); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(want), err)
	}
}

func TestDeadlinesAndAClosedEndAreErrors(t *testing.T) {
	r, w := pipe(t)
	r.SetReadDeadline(time.Now().Add(time.Millisecond))
	if _, err := Reader(r).Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a read after the deadline: %v", err)
	}
	r.Close()
	if _, err := Writer(w).Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("a write without a reader: %v", err)
	}
}

func TestFileCallsWriteAndReportErrors(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	n, err := WriteAt(f, []byte("ab"), 2)
	if got, _ := os.ReadFile(f.Name()); n != 2 || errors.Join(err, Sync(f)) != nil || string(got) != "\x00\x00ab" {
		t.Errorf("wrote %d bytes, and the file has %q: %v", n, got, err)
	}
	if Reader(f) != io.Reader(f) {
		t.Error("a blocking file is read with raw calls")
	}
	f.Close()
	if _, err := WriteAt(f, []byte("c"), 0); err == nil || Sync(f) == nil {
		t.Error("a closed file was written or synced")
	}
}

// The kernel rejects an fsync of a pipe, so this error shows that Sync makes that call.
func TestSyncCallsFsync(t *testing.T) {
	_, w := pipe(t)
	want := errors.Unwrap(w.Sync())
	if err := Sync(w); want == nil || !errors.Is(err, want) {
		t.Errorf("got the error %v, want %v", err, want)
	}
}
