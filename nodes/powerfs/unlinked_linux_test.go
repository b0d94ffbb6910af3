package powerfs

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestAnUnlinkedFileCanBeResizedAndInspected(t *testing.T) {
	_, dir := mounted(t)
	file, err := os.Create(filepath.Join(dir, "temporary"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil {
		t.Fatal(err)
	}
	if err := file.Truncate(7); err != nil {
		t.Error(err)
	}
	var st unix.Statx_t
	err = unix.Statx(int(file.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &st)
	if err != nil || st.Size != 7 {
		t.Errorf("statx returns %v and size %d", err, st.Size)
	}
	if _, err := unix.Open(dir, unix.O_TMPFILE|unix.O_RDWR, 0o600); err != unix.EOPNOTSUPP {
		t.Errorf("O_TMPFILE returns %v, want EOPNOTSUPP", err)
	}
}
