//go:build linux && (amd64 || arm64)

package gosim

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"faultlab/nodes"
)

// A diskTest runs scripts of testdata/programs/files on the service "a".
type diskTest struct {
	*testCluster
	machine *machine
}

func newDiskTest(t *testing.T, seed uint64, model string, mounts ...Mount) diskTest {
	t.Helper()
	return startDiskTest(t, nodes.Spec{Seed: seed, DiskModel: model}, Service{Program: program(t, "files"), Mounts: mounts})
}

func startDiskTest(t *testing.T, spec nodes.Spec, s Service) diskTest {
	t.Helper()
	s.ID, s.Program.Dir = "a", "/work"
	c := startWith(t, spec, Options{}, s)
	c.runFor(time.Second)
	c.must(c.Kill(t.Context(), "a"))
	c.services["a"].disk.sync()
	return diskTest{c, c.services["a"]}
}

// boot restarts the program with the commands of a script, which are separated by semicolons or line ends.
func (d diskTest) boot(script string) (lines []string) {
	d.must(d.Kill(d.t.Context(), "a"))
	args := []string{"files"}
	for line := range strings.FieldsFuncSeq(script, func(r rune) bool { return r == ';' || r == '\n' }) {
		if line = strings.TrimSpace(line); line != "" {
			command, _, _ := strings.Cut(line, " ->")
			args, lines = append(args, command), append(lines, strings.TrimPrefix(line, "go "))
		}
	}
	d.machine.service.Program.Args, d.logs["a"] = args, nil
	d.must(d.Boot(d.t.Context(), "a"))
	return lines
}

// play runs a script for a second. Each command must have the result after its arrow, or else "ok".
func (d diskTest) play(script string) {
	d.t.Helper()
	lines := d.boot(script)
	d.runFor(time.Second)
	d.check(lines)
}

func (d diskTest) check(lines []string) {
	d.t.Helper()
	got := slices.Clone(d.logs["a"])
	for _, line := range lines {
		if !strings.Contains(line, " ->") {
			line += " -> ok"
		}
		i := slices.Index(got, line)
		if i < 0 {
			d.t.Fatalf("the log lacks %q:\n%s", line, d.output("a"))
		}
		got = slices.Delete(got, i, i+1)
	}
	if len(got) > 0 {
		d.t.Fatalf("the log has the further lines %q", got)
	}
}

// result runs one command, and returns its result.
func (d diskTest) result(command string) string {
	d.boot(command)
	d.runFor(time.Second)
	return strings.TrimPrefix(d.output("a"), command+" -> ")
}

// loseAll is a power loss in which no unsynced change survives.
func (d diskTest) loseAll() {
	d.must(d.Kill(d.t.Context(), "a"))
	d.machine.disk.(*fileSystem).PowerLoss(nil)
}

func (d diskTest) damage(damage nodes.Damage) (heal func(context.Context) error) {
	d.t.Helper()
	heal, err := d.Damage(d.t.Context(), "a", damage)
	d.must(err)
	return heal
}

// await runs until the program has logged a line.
func (d diskTest) await(line string) {
	d.t.Helper()
	for deadline := d.Now() + time.Second; !slices.Contains(d.logs["a"], line) && d.Now() < deadline; {
		d.runFor(20 * time.Microsecond)
	}
	d.expect("a", line)
}

const missing = "no such file or directory"

func TestAKillKeepsUnsyncedFilesAndAPowerLossKeepsOnlySyncedOnes(t *testing.T) {
	for model, unnamed := range map[string]string{"ext4": `"two"`, "strict": missing} {
		d := newDiskTest(t, 1, model)
		d.play(`open f a; write f one; fsync f; open d . read; fsync d; write f more
			open g b sync; write g two; create c three; rename a moved`)
		d.play(`cat moved -> "onemore"; cat c -> "three"`)
		d.loseAll()
		d.play(`cat a -> "one"; cat b -> ` + unnamed + `; cat c -> ` + missing + `; cat moved -> ` + missing)
	}
}

func TestRelianceOnExt4NeedsAMissingFsync(t *testing.T) {
	const (
		synced  = "open f log; write f one; fsync f; "
		syncDir = "open d . read; fsync d; "
	)
	const unnamed, unsynced = " got its name without a later fsync of its directory", " was replaced by a file that had no fsync"
	busy := synced + strings.Repeat("fsync f; ", 8)
	for _, c := range []struct {
		model, script string
		losesPower    bool
		want          string
	}{
		{script: synced + syncDir},
		{script: "create debug text"},
		{script: synced + "remove log"},
		{script: synced + "create state old; rename log state; " + syncDir},
		{script: synced, model: "strict"},
		{script: synced, losesPower: true}, // the program may have been about to sync the directory
		{script: synced, want: "/work/log" + unnamed},
		{script: busy, losesPower: true, want: "/work/log" + unnamed},
		{script: synced + syncDir + "rename log state", want: "/work/state" + unnamed},
		{script: "mkdir wal; open f wal/1; fsync f; open d wal read; fsync d", want: "/work/wal" + unnamed},
		{script: "create state old; create new text; rename new state; " + syncDir, want: "/work/state" + unsynced},
	} {
		d := newDiskTest(t, 1, c.model)
		d.play(c.script)
		d.runFor(time.Second)
		if c.losesPower {
			d.loseAll()
		}
		if got := d.RelianceOnExt4(); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestAPowerLossKeepsASeededPartOfAnAppendAndLogsTheLoss(t *testing.T) {
	outcome := func(seed uint64) string {
		d := newDiskTest(t, seed, "")
		d.play("open f log; write f old; fsync f; write f x*9000")
		whole := d.result("cat log")
		d.must(d.PowerLoss(t.Context(), []nodes.ID{"a"}))
		logged := strings.Contains(d.output("a"), "power loss: /work/log: ")
		got := d.result("cat log")
		if logged != (got != whole) {
			t.Errorf("seed %d: the file is %.40s; a loss was logged: %v", seed, got, logged)
		}
		return got
	}
	seen := map[string]bool{}
	for seed := range uint64(12) {
		got := outcome(seed)
		if seen[got] = true; !strings.HasPrefix(got, `"old`) || got != outcome(seed) {
			t.Fatalf("seed %d lost synced data or is not deterministic: %.40s", seed, got)
		}
	}
	if len(seen) < 3 || !seen[`"old"`] {
		t.Errorf("%d different outcomes; the loss of the whole append is among them: %v", len(seen), seen[`"old"`])
	}
}

func TestFallocateAndFdatasyncFollowExt4(t *testing.T) {
	for script, want := range map[string]string{
		"write g new; fsync g; rename t a; pwrite g 0 ack; fsync g":     `"ack"`,
		"write g new; fsync g; rename t a; pwrite g 0 ack; fdatasync g": `"old"`,
		"write g new; rename t a; sleep 20ms; fsync d":                  `"new"`,
		"fallocate g 0 0 2; write g n; rename t a; sleep 20ms; fsync d": `"\x00\x00"`,
	} {
		d := newDiskTest(t, 1, "ext4")
		lines := d.boot("open d . read; open f a; write f old; fsync f; open g t; " + script)
		d.runFor(time.Second)
		d.check(lines)
		d.loseAll()
		d.play("cat a -> " + want)
	}
}

func TestOldChangesBecomeDurableOnlyOnExt4(t *testing.T) {
	for model, want := range map[string]string{"ext4": `"data"`, "strict": missing} {
		d := newDiskTest(t, 1, model)
		d.play("open f a; truncate f 4; mmap f m 4 write; store m 0 data")
		d.runFor(40 * time.Second)
		d.loseAll()
		d.play("cat a -> " + want)
	}
}

func TestDurableStartKeepsOnlyTheFilesOfTheFirstStartUnderStrict(t *testing.T) {
	for durable, want := range map[bool]string{true: `"data"`, false: missing} {
		d := newDiskTest(t, 1, "strict")
		d.options.DurableStart = durable
		d.play("open f a; truncate f 4; mmap f m 4 write; store m 0 data")
		d.play("cat a -> \"data\"")
		d.Begin()
		d.play("open f b")
		d.loseAll()
		d.play("cat a -> " + want + "; cat b -> " + missing)
	}
}

func TestAnFsyncCoversOnlyEarlierWritesAndOnlyOnceItReturns(t *testing.T) {
	for _, model := range []string{"ext4", "strict"} {
		for wait, want := range map[time.Duration]string{50 * time.Millisecond: `"0"`, time.Second: `"01"`} {
			d := newDiskTest(t, 1, model)
			d.play("open f a; write f 0; fsync f; open d . read; fsync d")
			d.damage(nodes.Damage{Form: nodes.SlowFsync, Delay: 100 * time.Millisecond})
			d.boot("open f a; pwrite f 1 1; go fsync f; sleep 10ms; pwrite f 2 2")
			d.runFor(wait)
			d.expect("a", "pwrite f 2 2 -> ok")
			if returned := strings.Contains(d.output("a"), "fsync f -> ok"); returned != (wait == time.Second) {
				t.Fatalf("after %s, the slow fsync has returned: %v", wait, returned)
			}
			d.loseAll()
			d.play("cat a -> " + want)
		}
	}
}

func TestAFailedFsyncDropsTheDirtyPages(t *testing.T) {
	d := newDiskTest(t, 1, "")
	d.play("open f a; write f old; fsync f")
	heal := d.damage(nodes.Damage{Form: nodes.FailedFsync})
	if d.machine.diskFaulted {
		t.Fatal("the machine counts as faulted before any call has failed")
	}
	const failed = " -> input/output error"
	lines := d.boot("open f a; open g a; write f new; fsync f" + failed + `; sleep 100ms; fsync f
		fsync g` + failed + `; fsync g; cat a -> "new"`)
	d.await("fsync f" + failed)
	d.must(heal(t.Context()))
	d.runFor(time.Second)
	d.check(lines)
	d.loseAll()
	d.play(`cat a -> "old"`)
	if !d.machine.diskFaulted {
		t.Error("the machine does not count as faulted")
	}
}

func TestAFullDiskRefusesOnlyNewBlocksUntilEveryFaultIsHealed(t *testing.T) {
	const full = " -> no space left on device"
	d := newDiskTest(t, 1, "")
	lines := d.boot(`open f a; write f old; open g wal; fallocate g 0 0 64000000; sleep 100ms
		write f x*5000` + full + `; size a -> 4096; pwrite f 0 new; pwrite g 1000000 record
		fallocate f 0 0 9000` + full + `; mkdir d` + full + `; create /dev/shm/x y`)
	d.runFor(50 * time.Millisecond)
	first, second := d.damage(nodes.Damage{Form: nodes.Full}), d.damage(nodes.Damage{Form: nodes.Full})
	d.runFor(time.Second)
	d.check(lines)
	d.must(first(t.Context()))
	d.must(first(t.Context()))
	d.play("create b x" + full)
	d.must(second(t.Context()))
	d.play("create b x")
}

func TestDiskReturnsENOSPCAtSizeLimit(t *testing.T) {
	// The pages of this mount count, but are never touched, so the test needs little memory.
	nearlyAll := make([]byte, 1<<30-16<<20)
	d := newDiskTest(t, 1, "", Mount{Target: "/big", Content: nearlyAll})
	d.boot("open f a; fill f; close f; remove a; open d . read; fsync d; create b x*100000")
	d.runFor(time.Second)
	d.expect("a", "fill f -> no space left on device")
	d.expect("a", "does not support more than 1 GiB")
	d.expect("a", "create b x*100000 -> ok")
}

func TestAStoreThatTheSizeLimitLosesIsNotADiskFault(t *testing.T) {
	d := newDiskTest(t, 1, "", Mount{Target: "/big", Content: make([]byte, 1<<30-16<<20)})
	d.boot("open m mapped; truncate m 4096; mmap m w 4096 write; open f a; fill f; store w 0 x; fsync m")
	d.runFor(time.Second)
	d.expect("a", "fsync m -> input/output error")
	if d.machine.diskFaulted {
		t.Error("the machine counts as faulted")
	}
}

func TestIdleFileRefusesWritesAfterAnotherFillsTheDisk(t *testing.T) {
	d := newDiskTest(t, 1, "", Mount{Target: "/big", Content: make([]byte, 1<<30-16<<20)})
	d.boot("open idle a; write idle x; open f b; fill f; pwrite idle 4096 x")
	d.runFor(time.Second)
	d.expect("a", "pwrite idle 4096 x -> no space left on device")
}

func TestEachCorruptionChangesOnlyDataThatTheProgramWrote(t *testing.T) {
	for _, form := range []nodes.DamageForm{nodes.BitFlip, nodes.Torn, nodes.Truncate, nodes.Misdirect, nodes.Rollback} {
		d := newDiskTest(t, 1, "", Mount{Target: "/config", Content: []byte("settings")})
		d.damage(nodes.Damage{Form: form})
		if d.expect("a", "no data that could be corrupted"); d.machine.diskFaulted {
			t.Fatalf("%s: an undamaged machine counts as faulted", form)
		}
		d.boot("open f a; write f a*4096; fsync f; sleep 6s; write f b*4096; fsync f")
		d.runFor(7 * time.Second)
		if _, err := d.Damage(t.Context(), "a", nodes.Damage{Form: form}); err == nil {
			t.Fatalf("%s damaged a running service", form)
		}
		before := d.result("cat a")
		d.must(d.Kill(t.Context(), "a"))
		d.damage(nodes.Damage{Form: form, Seed: 7})
		d.expect("a", string(form)+": /work/a: ")
		d.loseAll()
		after := d.result("cat a")
		if after == before || !d.machine.diskFaulted || form == nodes.Rollback && after != before[:4097]+`"` {
			t.Errorf("%s: the file has %d quoted bytes, and had %d", form, len(after), len(before))
		}
		d.play(`cat /config -> "settings"`)
	}
}

func TestCorruptionByClassHitsSmallFiles(t *testing.T) {
	for _, damage := range []nodes.Damage{{}, {ByClass: true}, {ByFile: true}} {
		byClass := damage.ByClass || damage.ByFile
		d := newDiskTest(t, 1, "")
		d.play("create meta m*100; create log-1 x*200000; create log-2 x*200000; create log-3 x*200000")
		d.must(d.Kill(t.Context(), "a"))
		for seed := range uint64(100) {
			damage.Form, damage.Seed = nodes.BitFlip, seed
			d.damage(damage)
		}
		hits := strings.Count(d.output("a"), "bit-flip: /work/meta: ")
		if byClass && (hits < 35 || hits > 65) || !byClass && hits > 5 {
			t.Errorf("%+v: %d of 100 faults hit the small file", damage, hits)
		}
	}
}

func TestFileLocksConflictAndAreReleasedOnClose(t *testing.T) {
	const busy = " -> resource temporarily unavailable"
	d := newDiskTest(t, 1, "")
	d.play(`open f a; open g a; open h a
		flock f shared; flock g shared; flock h exclusive` + busy + `
		lock f ofd 0 100; lock g ofd 99 5` + busy + `; lock g ofd 100 5; lock h posix 0 1` + busy + `
		unlock f ofd 40 10; lock h posix 40 10; lock g ofd 39 1` + busy + `; lock g ofd 45 1` + busy + `
		lock g posix 41 2; close f; lock g ofd 0 0`)
	d.play(`open f a; open g a; flock f exclusive; go flock g wait; sleep 10ms; close f`)
	if log := d.output("a"); strings.Index(log, "flock g wait") < strings.Index(log, "sleep 10ms") {
		t.Errorf("flock did not wait:\n%s", log)
	}
}

// requireSmallPages skips a test whose script has the boundaries of pages. The conformance program covers other sizes.
func requireSmallPages(t *testing.T) {
	if os.Getpagesize() != 4096 {
		t.Skip("this test needs pages of 4 KiB")
	}
}

func TestAReadOnlyMappingFollowsItsFile(t *testing.T) {
	requireSmallPages(t)
	newDiskTest(t, 1, "").play(`open f db; write f first; mmap f m 0x280000000 read; load m 0 5 -> "first"
		load m 8192 1 -> fault; pwrite f 8190 across; load m 8190 6 -> "across"; store m 0 x -> fault
		truncate f 2; load m 0 3 -> "fi\x00"; load m 4096 1 -> fault; truncate f 9000; load m 8190 1 -> "\x00"
		remove db; close f; load m 0 2 -> "fi"; munmap m`)
}

func TestStoresToASharedMappingReachTheFile(t *testing.T) {
	for _, model := range []string{"ext4", "strict"} {
		d := newDiskTest(t, 1, model)
		d.play(`open f log; open d . read; fsync d; truncate f 0x80000000; mmap f m 0x80000000 write
			store m 0x70000000 far; pread f 0x70000000 3 -> "far"; pwrite f 1 b; store m 0 a; msync m
			load m 0 2 -> "ab"; store m 0 A`)
		d.play(`open f log; pread f 0 2 -> "Ab"`)
		d.loseAll()
		d.play(`open f log; pread f 0 2 -> "ab"; pread f 0x70000000 3 -> "far"; truncate f 4096
			mmap f m 4096 write; store m 2 c; truncate f 8192; mremap m 8192; store m 5000 d; load m 0 3 -> "abc"
			munmap m; pread f 5000 1 -> "d"`)
		d.must(d.PowerLoss(t.Context(), []nodes.ID{"a"}))
		d.play(`open f log; pread f 0 2 -> "ab"`)
	}
}

func TestPrivateMappingsKeepTheirStores(t *testing.T) {
	requireSmallPages(t)
	newDiskTest(t, 1, "").play(`anonymous m 8192; store m 4090 private; mremap m 0x100000; load m 4090 7 -> "private"
		protect m; store m 0 x -> fault; munmap m; load m 0 1 -> fault
		open f a; write f o*8192; mmap f p 8192 private; store p 0 mine; pwrite f 4095 NN
		load p 4095 2 -> "oN"; munmap p; pread f 0 2 -> "oo"`)
}

func TestMountsAreCopiesThatAWipeRestores(t *testing.T) {
	source := t.TempDir()
	if err := os.WriteFile(filepath.Join(source, "seed"), []byte("initial"), 0o644); err != nil {
		t.Fatal(err)
	}
	d := newDiskTest(t, 1, "",
		Mount{Target: "/data", Source: source}, Mount{Target: "/ro", Source: source, ReadOnly: true},
		Mount{Target: "/scratch/kept"}, Mount{Target: "/scratch", Volatile: true})
	d.play(`open f /data/seed; write f IN; cat /ro/seed -> "initial"; create /ro/seed x -> read-only file system
		create /tmp/t x; rename /tmp/t /data/t -> invalid cross-device link; remove /data -> device or resource busy
		create /scratch/gone x; create /scratch/kept/k x`)
	d.play(`cat /data/seed -> "INitial"; cat /tmp/t -> "x"; ls /scratch -> [kept]; ls /scratch/kept -> [k]`)
	d.must(d.Wipe(t.Context(), "a"))
	d.play(`cat /data/seed -> "initial"; ls /tmp -> []; ls /scratch/kept -> []`)
	if data, _ := os.ReadFile(filepath.Join(source, "seed")); string(data) != "initial" {
		t.Errorf("the real file holds %q", data)
	}
}

func TestAMountThatCannotBeCopiedIsRefused(t *testing.T) {
	for _, mount := range []Mount{
		{Target: "/data", Source: filepath.Join(t.TempDir(), "absent")},
		{Target: "/data", Source: os.DevNull},
		{Target: "relative"},
		{Target: "/etc/passwd/below"},
	} {
		spec := nodes.Spec{Topology: nodes.Topology{Members: []nodes.Member{{ID: "a", Region: "here", Zone: "a"}}}}
		c, err := Start(spec, []Service{{ID: "a", Program: program(t, "files"), Mounts: []Mount{mount}}}, Options{})
		if err == nil {
			_ = c.Close()
		}
		if err == nil || !strings.Contains(err.Error(), mount.Target) {
			t.Errorf("%+v: %v", mount, err)
		}
	}
}

func TestACopiedTreeIsDurable(t *testing.T) {
	d := newDiskTest(t, 1, "strict")
	d.play("mkdir from; mkdir from/sub; create from/sub/key secret")
	d.must(d.Kill(t.Context(), "a"))
	d.must(d.CopyTree("a", "/work/from", "a", "/to"))
	d.loseAll()
	d.play(`cat /to/sub/key -> "secret"`)
}

func TestMachineProvidesEtcProcSysAndDevFiles(t *testing.T) {
	d := newDiskTest(t, 1, "")
	d.play(`cat /etc/hostname -> "a\n"; cat /proc/sys/net/core/somaxconn -> "4096\n"; cat /dev/null -> ""
		readlink /proc/self/exe -> /usr/local/bin/files; readlink /proc/self/cwd -> /work; ls /proc/self/fd -> [0 1 2 3]
		cat /sys/fs/cgroup/cpu.max -> "max 100000\n"; create /dev/full x -> no space left on device
		go watch /tmp -> 0x100 new; sleep 10ms; create /tmp/new x`)
	if fields := strings.Fields(d.result("cat /proc/self/stat")); len(fields) != 52 {
		t.Errorf("/proc/self/stat has %d fields", len(fields))
	}
	d.result("cat /proc/self/mountinfo")
	d.expect("a", " / /sys/fs/cgroup ro,noatime - cgroup2 ")
	d.result("create /dev/stdout x*3")
	d.expect("a", "xxx")
	bootID := d.result("cat /proc/sys/kernel/random/boot_id")
	d.play("cat /proc/sys/kernel/random/boot_id -> " + bootID)
	if d.loseAll(); d.result("cat /proc/sys/kernel/random/boot_id") == bootID {
		t.Error("the boot ID survived a power loss")
	}
}

func TestSavedDisksAreSparseAndBounded(t *testing.T) {
	d := newDiskTest(t, 1, "")
	d.play("open f wal; fallocate f 0 0 64000000; write f record; open g huge; truncate g 0x80000000; write g x\n" +
		"open h far; pwrite h 0x70000000 x; create odd\x01name x; symlink /etc link; create link/new x")
	d.must(d.Close())
	dir := t.TempDir()
	d.must(d.SaveDisks(dir))
	sizes := map[string]int64{}
	d.must(filepath.Walk(dir, func(name string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			sizes[strings.TrimPrefix(name, dir+"/a/")] = info.Size()
			if blocks := info.Sys().(*syscall.Stat_t).Blocks; blocks > 4096 {
				t.Errorf("%s takes %d blocks", name, blocks)
			}
		}
		return err
	}))
	want := map[string]int64{
		"disk/work/wal": 64000000, "disk/work/huge": 4096, "disk/work/odd%01name": 1, "disk/etc/new": 1,
		"disk-omitted.txt": 50,
	}
	if !maps.Equal(sizes, want) {
		t.Errorf("saved %v, want %v", sizes, want)
	}
}
