//go:build linux && (amd64 || arm64)

package gosim

import (
	"archive/tar"
	"bytes"
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/nodes"
)

// sampleImage returns a small image, with these further files.
func sampleImage(t *testing.T, further ...string) *Root {
	t.Helper()
	type entry struct {
		name, data string
		mode       int64
		owner      int
	}
	entries := []entry{
		{name: "etc/passwd", data: "root:x:0:0::/root:/bin/sh\ndb:x:70:70::/data:/bin/sh\n"},
		{name: "etc/hostname", data: "builder"}, {name: "etc/hosts", data: "builder"},
		{name: "tmp/", mode: 0o750},
		{name: "app/conf", data: "original"}, {name: "app/lib/one", data: "1"}, {name: "app/lib/two", data: "2"},
		{name: "app/empty/", mode: 0o755},
		{name: "data/", mode: 0o700, owner: 70}, {name: "data/seed", data: "from-image", mode: 0o600, owner: 70},
	}
	for _, name := range further {
		entries = append(entries, entry{name: name})
	}
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	for _, e := range entries {
		h := &tar.Header{Name: e.name, Mode: cmp.Or(e.mode, 0o644), Uid: e.owner, Gid: e.owner, Size: int64(len(e.data))}
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		_, _ = w.Write([]byte(e.data)) // Close reports the error
	}
	name := filepath.Join(t.TempDir(), "layer.tar")
	if err := cmp.Or(w.Close(), os.WriteFile(name, layer.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
	root, err := ArchiveRoot(name)
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func newRootTest(t *testing.T, model string, root *Root, mounts ...Mount) diskTest {
	t.Helper()
	s := Service{Program: program(t, "files"), Root: root, Mounts: mounts}
	return startDiskTest(t, nodes.Spec{Seed: 1, DiskModel: model}, s)
}

func TestImageOverridesGeneratedFilesExceptHostsAndHostname(t *testing.T) {
	d := newRootTest(t, "", sampleImage(t))
	d.play(`size /etc/passwd -> 52; stat /tmp -> 40750 0:0; stat /var/tmp -> 41777 0:0; cat /etc/hostname -> "a\n"
		cat /etc/group -> "root:x:0:\nnogroup:x:65534:\n"; stat /data/seed -> 100600 70:70`)
	if hosts := d.result("cat /etc/hosts"); !strings.Contains(hosts, "localhost") {
		t.Errorf("/etc/hosts is %s", hosts)
	}
}

func TestChangesToImageFilesFollowThePowerLossModel(t *testing.T) {
	const notEmpty = " -> directory not empty"
	const changes = `remove /app/lib` + notEmpty + `; rename /app/empty /app/lib` + notEmpty + `
		rename /app/lib /app/moved; remove /app/moved/one; link /app/moved/two /app/two; resize /app/two 0
		remove /app/empty; open f /app/conf; write f OR`
	const changed = `ls /app -> [conf moved two]; ls /app/moved -> [two]; cat /app/moved/two -> ""
		cat /app/conf -> "ORiginal"`
	const original = `ls /app -> [conf empty lib]; ls /app/lib -> [one two]; cat /app/lib/one -> "1"
		cat /app/lib/two -> "2"; cat /app/conf -> "original"`
	root := sampleImage(t)
	for _, model := range []string{"ext4", "strict"} {
		d := newRootTest(t, model, root)
		d.play(changes)
		d.play(changed)
		d.loseAll()
		d.play(original)

		d.must(d.Wipe(t.Context(), "a"))
		d.play(changes)
		d.machine.disk.sync()
		d.loseAll()
		d.play(changed)
		d.must(d.Wipe(t.Context(), "a"))
		d.play(original)
	}
}

func TestFullDiskAllowsOverwritingAnImageFile(t *testing.T) {
	d := newRootTest(t, "", sampleImage(t))
	d.damage(nodes.Damage{Form: nodes.Full})
	d.play(`open f /app/conf; write f OR; pwrite f 4096 x -> no space left on device; cat /app/conf -> "ORiginal"`)
}

func TestOnlyChangedImageFilesAreSavedOrCorrupted(t *testing.T) {
	d := newRootTest(t, "", sampleImage(t), Mount{Target: "/data"})
	d.play(`cat /app/conf -> "original"; open f /app/lib/one; fsync f; chmod /app/lib/two 0600; open g /data/seed`)
	corrupt := func(want string) {
		t.Helper()
		d.must(d.Kill(t.Context(), "a"))
		for seed := range uint64(10) {
			d.logs["a"] = nil
			d.damage(nodes.Damage{Form: nodes.BitFlip, Seed: seed})
			d.expect("a", want)
		}
	}
	corrupt("no data that could be corrupted")
	d.play("create /app/conf changed")
	corrupt("bit-flip: /app/conf: ")
	d.play("create /data/log written")
	corrupt("bit-flip: /data/log: ")

	dir := t.TempDir()
	d.must(d.SaveDisks(dir))
	var saved []string
	d.must(fs.WalkDir(os.DirFS(dir), "a/disk", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			saved = append(saved, name)
		}
		return err
	}))
	if want := []string{"a/disk/app/conf", "a/disk/data/log"}; !slices.Equal(saved, want) {
		t.Errorf("saved %v, want %v", saved, want)
	}
}

func TestInodeNumbersDoNotDependOnUnusedFilesOfTheRoot(t *testing.T) {
	number := func(root *Root) string { return newRootTest(t, "", root).result("inode /app/lib/two") }
	if few, many := number(sampleImage(t)), number(sampleImage(t, "app/a", "app/lib/b", "etc/c")); few != many {
		t.Errorf("the inode numbers are %s and %s", few, many)
	}
}

func TestVolumeStartsWithTheImageUnlessAJobHasFilledIt(t *testing.T) {
	d := newRootTest(t, "", sampleImage(t), Mount{Target: "/data"}, Mount{Target: "/job"},
		Mount{Target: "/run", Volatile: true}, Mount{Target: "/scratch", Volatile: true})
	d.play(`stat /data -> 40700 70:70; cat /data/seed -> "from-image"; stat /run -> 40755 0:0
		rename /data/seed /app/seed -> invalid cross-device link; stat /scratch -> 41777 0:0`)
	handOver := func(from, to string) {
		d.must(d.Kill(t.Context(), "a"))
		d.must(d.CopyTree("a", from, "a", to))
		d.loseAll()
	}
	handOver("/job", "/data")
	d.play(`stat /data -> 40700 70:70; ls /data -> [seed]; create /job/key k; chown /job/key 5 6; chown /job 7 8`)
	d.machine.disk.sync()
	handOver("/job", "/data")
	d.play(`stat /data -> 40755 7:8; ls /data -> [key]; stat /data/key -> 100644 5:6`)
	handOver("/app", "/job")
	d.play(`cat /job/lib/two -> "2"`)
}

func TestBindMountBelongsToTheServiceWhateverTheUmask(t *testing.T) {
	for _, umask := range []fs.FileMode{0o002, 0o077} {
		source := t.TempDir()
		for name, mode := range map[string]fs.FileMode{"run.sh": 0o777, "conf": 0o666} {
			name = filepath.Join(source, name)
			if err := cmp.Or(os.WriteFile(name, nil, 0o600), os.Chmod(name, mode&^umask)); err != nil {
				t.Fatal(err)
			}
		}
		s := Service{Program: program(t, "files"), Root: sampleImage(t), Mounts: []Mount{{Target: "/mnt", Source: source}}}
		s.Program.User = "db"
		startDiskTest(t, nodes.Spec{}, s).play(`stat /mnt -> 40755 70:70; stat /mnt/run.sh -> 100755 70:70
			stat /mnt/conf -> 100644 70:70`)
	}
}
