package powerfs

import (
	"errors"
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

func TestTheModeAndOwnerOfAnUnlinkedFileCanBeChanged(t *testing.T) {
	_, dir := mounted(t)
	path := filepath.Join(dir, "temporary")
	if err := os.WriteFile(path, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var st unix.Stat_t
	err = errors.Join(os.Remove(path), file.Chmod(0o640), file.Chown(12, 34), unix.Fstat(int(file.Fd()), &st))
	if err != nil || st.Mode&0o777 != 0o640 || st.Uid != 12 || st.Gid != 34 {
		t.Errorf("mode %o, owner %d:%d, error %v", st.Mode, st.Uid, st.Gid, err)
	}
}
