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
