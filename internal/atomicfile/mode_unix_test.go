//go:build unix

package atomicfile

import (
	"io/fs"
	"os"
	"syscall"
	"testing"
)

func TestNewFilesRespectTheUmaskAndOldFilesKeepTheirMode(t *testing.T) {
	t.Chdir(t.TempDir())
	defer syscall.Umask(syscall.Umask(0))
	for name, mode := range map[string]fs.FileMode{"private": 0o600, "shared": 0o664, "program": 0o700} {
		if err := os.WriteFile(name, nil, mode); err != nil {
			t.Fatal(err)
		}
	}
	syscall.Umask(0o027)
	for name, want := range map[string]fs.FileMode{"private": 0o600, "shared": 0o664, "program": 0o700, "new": 0o640} {
		if err := Replace(name, []byte("new")); err != nil {
			t.Fatal(err)
		}
		if info, _ := os.Stat(name); info.Mode() != want || info.Size() != 3 {
			t.Errorf("%s: mode %v, want %v; size %d", name, info.Mode(), want, info.Size())
		}
	}
	folder, err := Folder(".")
	if err != nil {
		t.Fatal(err)
	}
	if info, _ := os.Stat(folder); info.Mode().Perm() != 0o750 {
		t.Errorf("a folder has mode %v", info.Mode())
	}
}
