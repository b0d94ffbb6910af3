package crashfs_test

import (
	"testing"

	"faultlab/nodes/internal/crashfs"
)

func TestOverlappingFsyncsEachCoverOnlyEarlierChanges(t *testing.T) {
	for _, mode := range []crashfs.Mode{crashfs.Ext4, crashfs.Strict} {
		for finished, want := range []string{"a", "ab", "abc"} {
			m := crashfs.NewMemory(mode)
			must(t, m.Create(crashfs.Entry{Dir: crashfs.Root, Name: "log"}, false))
			must(t, m.SyncAll())
			file := m.Lookup("log").Inode
			dir := m.BeginSync(crashfs.Root, crashfs.SyncDir)
			var pending []crashfs.PendingSync
			for i, b := range []byte("abcd") {
				_, err := m.Write(file, []byte{b}, int64(i))
				must(t, err)
				pending = append(pending, m.BeginSync(file, crashfs.Fsync))
			}
			must(t, m.Create(crashfs.Entry{Dir: crashfs.Root, Name: "late"}, false))
			must(t, m.FinishSync(dir))
			must(t, m.FinishSync(pending[finished]))
			_, err := m.PowerLoss(nil)
			must(t, err)
			if got := string(m.Lookup("log").Data); got != want || m.Lookup("late") != nil {
				t.Errorf("mode %d: got %q, want %q; the later file: %v", mode, got, want, m.Lookup("late"))
			}
		}
	}
}
