package guest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero/experimental/sys"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/crashfs/crashtest"
)

// wasiFS is the crashtest.FS of the calls that wazero makes.
type wasiFS struct {
	mount
	mode crashfs.Mode
}

func failure(errno sys.Errno) error {
	if errno == 0 {
		return nil
	}
	return errno
}

func (w wasiFS) with(name string, flags sys.Oflag, use func(sys.File) sys.Errno) error {
	f, errno := w.OpenFile(name, flags, 0o666)
	if errno != 0 {
		return errno
	}
	defer f.Close()
	return failure(use(f))
}

func (w wasiFS) Write(name string, flags int, text string) error {
	ours := sys.O_WRONLY | sys.O_CREAT
	for theirs, flag := range map[int]sys.Oflag{os.O_APPEND: sys.O_APPEND, os.O_TRUNC: sys.O_TRUNC, os.O_SYNC: sys.O_SYNC} {
		if flags&theirs != 0 {
			ours |= flag
		}
	}
	return w.with(name, ours, func(f sys.File) sys.Errno { _, errno := f.Write([]byte(text)); return errno })
}

func (w wasiFS) Truncate(name string, size int64) error {
	return w.with(name, sys.O_WRONLY, func(f sys.File) sys.Errno { return f.Truncate(size) })
}

func (w wasiFS) Sync(name string, fail bool) error {
	if !fail {
		return w.with(name, sys.O_RDONLY, sys.File.Sync)
	}
	disk := w.folder.disk.(*fakeDisk)
	disk.failing = true
	err := w.with(name, sys.O_RDONLY, sys.File.Sync)
	if disk.failing = false; !errors.Is(err, sys.EIO) {
		return fmt.Errorf("got %v, want EIO", err)
	}
	return nil
}

func (w wasiFS) Mkdir(name string) error      { return failure(w.mount.Mkdir(name, 0o777)) }
func (w wasiFS) Link(from, to string) error   { return failure(w.mount.Link(from, to)) }
func (w wasiFS) Rename(from, to string) error { return failure(w.mount.Rename(from, to)) }

func (w wasiFS) Remove(name string) error {
	if w.folder.Lookup(name).Dir {
		return failure(w.Rmdir(name))
	}
	return failure(w.Unlink(name))
}

// PowerLoss replays the log first, as a boot does.
func (w wasiFS) PowerLoss(random *rand.Rand) error {
	disk := w.folder.disk.(*fakeDisk)
	w.folder.Memory = replay(w.mode, disk.snapshot, disk.records).Memory
	_, err := w.folder.PowerLoss(random)
	return err
}

func (w wasiFS) Tree() (crashtest.Tree, error) { return crashtest.Memory{M: w.folder.Memory}.Tree() }

// A fakeDisk is one log in memory.
type fakeDisk struct {
	simulatedDisk
	snapshot []byte
	records  [][]byte
	failing  bool
}

func (d *fakeDisk) Log(string) nodes.Log           { return d }
func (d *fakeDisk) Sync()                          {}
func (d *fakeDisk) FailsFsync() bool               { return d.failing }
func (d *fakeDisk) Append(record []byte) uint64    { d.records = append(d.records, record); return 0 }
func (d *fakeDisk) Snapshot(_ uint64, data []byte) { d.snapshot, d.records = data, nil }

func (d *fakeDisk) Read() ([]byte, uint64, [][]byte, error) { return d.snapshot, 1, d.records, nil }

func newWASIFS(t *testing.T, model string) wasiFS {
	mode, err := crashfs.ParseMode(model)
	if err != nil {
		t.Fatal(err)
	}
	f := replay(mode, nil, nil)
	f.disk = &fakeDisk{}
	on(t, 1, nil, func(env nodes.Env) { f.env = env }) // for its clock
	return wasiFS{mount{folder: f}, mode}
}

func TestWASIFollowsDiskModel(t *testing.T) {
	crashtest.CheckRules(t, func(t *testing.T, model string) crashtest.FS { return newWASIFS(t, model) })
}

func TestASnapshotOfTheLogMakesNothingDurable(t *testing.T) {
	w := newWASIFS(t, "strict")
	crashtest.Play(t, w, "append-sync a old; fsync .; append-sync b x;"+strings.Repeat("overwrite a "+strings.Repeat("n", 1<<16)+";", 20))
	if err := w.PowerLoss(nil); err != nil || w.folder.disk.(*fakeDisk).snapshot == nil {
		t.Fatalf("no snapshot was taken, or the power loss failed: %v", err)
	}
	if got := w.folder.held(); got != "a=old" {
		t.Errorf("got %.40q, want a=old", got)
	}
}

func TestAnUnlinkedFileCanBeWrittenAndSynced(t *testing.T) {
	w := newWASIFS(t, "strict")
	f, _ := w.OpenFile("a", sys.O_RDWR|sys.O_CREAT, 0o666)
	for _, script := range []string{"remove a", "fsync ."} {
		crashtest.Play(t, w, script)
		if _, errno := f.Write([]byte("x")); errno != 0 || f.Sync() != 0 {
			t.Fatalf("after %s: the write (%v) or the fsync failed", script, errno)
		}
	}
	buf := make([]byte, 3)
	if n, _ := f.Pread(buf, 0); string(buf[:n]) != "xx" {
		t.Errorf("read %q, want xx", buf[:n])
	}
}

func unplugged(c *sim.Cluster, id nodes.ID) { c.PowerLoss(context.Background(), []nodes.ID{id}) }

// What a node finds after a power loss is on its disk, so a second power loss may not change it.
func TestPowerLossTearsAnUnsyncedAppendOnce(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(60) {
		var found []string
		look := func(env nodes.Env) { found = append(found, openFolder(env, crashfs.Ext4, seed, nil).held()) }
		on(t, seed, unplugged, func(env nodes.Env) {
			w := wasiFS{mount: mount{folder: openFolder(env, crashfs.Ext4, seed, nil)}}
			crashtest.Play(t, w, "append-sync log synced; append log ++")
		}, look, look)
		if seen[found[0]] = true; found[0] != found[1] {
			t.Errorf("seed %d: the node found %q, and after the next power loss %q", seed, found[0], found[1])
		}
	}
	want := []string{"log=synced", "log=synced\x00\x00", "log=synced++"}
	if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFdatasyncDoesNotCommitARename(t *testing.T) {
	w := newWASIFS(t, "ext4")
	crashtest.Play(t, w, "append-sync a old; append-sync t tmp; rename t a; overwrite a new")
	if err := errors.Join(w.with("a", sys.O_RDWR, sys.File.Datasync), w.PowerLoss(nil)); err != nil {
		t.Fatal(err)
	}
	if got := crashtest.Read(t, w).String(); got != "a=old t=new" {
		t.Errorf("got %q, want the new data under the old name", got)
	}
}
