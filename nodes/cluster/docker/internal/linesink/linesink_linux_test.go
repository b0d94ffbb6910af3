package linesink

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// collect opens a sink, calls write with the path of one of its files, and returns the sorted lines.
func collect(t *testing.T, open func(string, func([]byte)) (Sink, error), write func(Sink, string)) (lines []string) {
	t.Helper()
	var mu sync.Mutex
	dir := t.TempDir()
	sink, err := open(dir, func(line []byte) {
		mu.Lock()
		defer mu.Unlock()
		lines = append(lines, string(line))
	})
	if err != nil {
		t.Skipf("*** SKIPPED: this machine cannot open the sink: %v", err)
	}
	write(sink, filepath.Join(dir, "out"))
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	mu.Lock()
	defer mu.Unlock()
	slices.Sort(lines)
	return lines
}

// truncated opens a file as the Go SDK of Antithesis does before 0.8.0: it truncates the file and does not append.
func truncated(t *testing.T, path string) *os.File {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err == nil {
		err = f.Truncate(0)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func TestNoLineIsLostToARestart(t *testing.T) {
	for name, open := range map[string]func(string, func([]byte)) (Sink, error){"fuse": Mount, "poll": Poll} {
		t.Run(name, func(t *testing.T) {
			long := "d" + strings.Repeat("x", 300_000)
			got := collect(t, open, func(sink Sink, path string) {
				first := truncated(t, path)
				fmt.Fprintln(first, "a")
				sink.Flush()
				second := truncated(t, path)
				fmt.Fprintln(second, "b")
				fmt.Fprintln(first, "c")
				fmt.Fprintln(first, long)
				fmt.Fprint(second, "e, without a line end")
			})
			if want := []string{"a", "b", "c", long, "e, without a line end"}; !slices.Equal(got, want) {
				t.Errorf("got %.30q, want %.30q", got, want)
			}
		})
	}
}

func TestOnFUSEProgramsThatOpenOneFileAtOnceDoNotOverwriteEachOther(t *testing.T) {
	got := collect(t, Mount, func(_ Sink, path string) {
		if _, err := os.Stat(path); err == nil { // scripts test for the file to send a signal only once
			t.Error("the file exists before it is created")
		}
		a, b := truncated(t, path), truncated(t, path)
		fmt.Fprint(a, "first ")
		fmt.Fprint(b, "second ")
		truncated(t, path)
		fmt.Fprintln(a, "program")
		fmt.Fprintln(b, "program")
		fmt.Fprint(a, `{"a":{}`)
		fmt.Fprint(a, `}`)
		fmt.Fprint(a, `{"b":1}`)
		if err := a.Sync(); err != nil {
			t.Error(err)
		}
	})
	if want := []string{"first program", "second program", `{"a":{}}`, `{"b":1}`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnFUSEAFileKeepsStdioFromBufferingLines(t *testing.T) {
	collect(t, Mount, func(_ Sink, path string) {
		for _, file := range []string{"new", "existing"} {
			f := truncated(t, path)
			if _, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ); err != nil {
				t.Errorf("TIOCGWINSZ on the %s file: %v", file, err)
			}
			info, err := f.Stat()
			if err != nil {
				t.Error(err)
			} else if size := info.Sys().(*syscall.Stat_t).Blksize; size != 1 {
				t.Errorf("the %s file has the block size %d", file, size)
			}
		}
	})
}
