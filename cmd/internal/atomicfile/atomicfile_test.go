package atomicfile

import (
	"errors"
	"io"
	"os"
	"testing"
)

func TestAFailedWriteLeavesOnlyTheOldFile(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := Replace("file", []byte("old")); err != nil {
		t.Fatal(err)
	}
	err := Write("file", func(w io.Writer) error {
		io.WriteString(w, "half")
		return io.ErrShortWrite
	})
	text, _ := os.ReadFile("file")
	files, _ := os.ReadDir(".")
	if !errors.Is(err, io.ErrShortWrite) || string(text) != "old" || len(files) != 1 {
		t.Errorf("error %v, content %q, files %v", err, text, files)
	}
}

func TestReplaceKeepsTheMode(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("file", nil, 0o700); err != nil {
		t.Fatal(err)
	}
	before, _ := os.Stat("file")
	if err := Replace("file", []byte("new")); err != nil {
		t.Fatal(err)
	}
	if after, _ := os.Stat("file"); after.Mode() != before.Mode() || after.Size() != 3 {
		t.Errorf("mode %v, size %d", after.Mode(), after.Size())
	}
}
