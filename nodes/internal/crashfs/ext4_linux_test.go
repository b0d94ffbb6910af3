package crashfs

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"faultlab/internal/rotation"
)

// This file compares the model with the kernel's ext4. A copy of a mounted image is the disk after a power loss.

// A call is one operation on a file in the root directory. It opens the file and closes it again.
type call struct {
	op, name, to string
	from, length int64
	fill         byte
}

func (c call) String() string {
	return fmt.Sprintf("%s %s %s %d+%d %q", c.op, c.name, c.to, c.from, c.length, c.fill)
}

func (c call) data() []byte { return bytes.Repeat([]byte{c.fill}, int(c.length)) }

// randomCalls returns a valid sequence of calls.
func randomCalls(seed uint64, count int) (calls []call) {
	ops := strings.Fields(`append append append write write write replace truncate truncate allocate allocate reserve
		punch fsync fdatasync fdatasync fdatasync rename rename rename link unlink syncdir commit commit wait wait`)
	random, m := rand.New(rand.NewPCG(seed, 4)), NewMemory(Ext4)
	number := func() int64 {
		return []int64{random.Int64N(40), random.Int64N(2 * PageSize), random.Int64N(3) * PageSize}[random.IntN(3)]
	}
	for len(calls) < count {
		c := call{op: ops[random.IntN(len(ops))], from: number(), length: max(1, number()), fill: 'A' + byte(len(calls))}
		c.name, c.to = string("abc"[random.IntN(3)]), string("abc"[random.IntN(3)])
		switch n := m.Lookup(c.name); {
		case n == nil:
			c.op = "create"
		case c.op == "append" && len(n.Data) < 3*PageSize:
			c.op, c.from = "write", int64(len(n.Data))
		case c.op == "append", c.op == "rename" && m.Lookup(c.to) == n, c.op == "link" && m.Lookup(c.to) != nil:
			continue
		}
		if err := c.onModel(m); err != nil {
			panic(err)
		}
		calls = append(calls, c)
	}
	return calls
}

func (c call) onModel(m *Memory) (err error) {
	at, to := Entry{Root, c.name}, Entry{Root, c.to}
	if c.op == "create" {
		return m.Create(at, false)
	}
	n := m.Lookup(c.name)
	switch c.op {
	case "write":
		_, err = m.Write(n.Inode, c.data(), c.from)
	case "replace":
		if err = m.Truncate(n.Inode, 0); err == nil {
			_, err = m.Write(n.Inode, c.data(), 0)
		}
	case "truncate":
		err = m.Truncate(n.Inode, c.from)
	case "allocate", "reserve":
		err = m.Allocate(n.Inode, c.from, c.from+c.length, c.op == "reserve")
	case "punch":
		err = m.Punch(n.Inode, c.from, c.from+c.length, func() error {
			size := int64(len(n.Data))
			clear(n.Data[min(c.from, size):min(c.from+c.length, size)])
			return nil
		})
	case "fsync", "fdatasync":
		err = m.Sync(n.Inode, c.op == "fdatasync")
	case "rename":
		return m.Rename(at, to)
	case "link":
		return m.Link(to, n.Inode)
	case "unlink":
		return m.Unlink(at)
	case "syncdir":
		return m.Sync(Root, false)
	case "wait":
		return m.Advance(m.state.Now + WriteBackTime)
	case "commit": // stands for ext4's timer or another program's fsync, of which the model knows nothing
	}
	return errors.Join(err, m.Closed(n.Inode))
}

func (c call) onKernel(dir string) error {
	name, to, flags := filepath.Join(dir, c.name), filepath.Join(dir, c.to), os.O_RDWR
	switch c.op {
	case "rename":
		return os.Rename(name, to)
	case "link":
		return os.Link(name, to)
	case "unlink":
		return os.Remove(name)
	case "syncdir", "commit":
		name, flags = dir, os.O_RDONLY
	case "create":
		flags |= os.O_CREATE
	case "replace":
		flags, c.from = flags|os.O_TRUNC, 0
	}
	f, err := os.OpenFile(name, flags, 0o666)
	if err != nil {
		return err
	}
	switch c.op {
	case "write", "replace":
		_, err = f.WriteAt(c.data(), c.from)
	case "truncate":
		err = f.Truncate(c.from)
	case "allocate":
		err = unix.Fallocate(int(f.Fd()), 0, c.from, c.length)
	case "reserve":
		err = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, c.from, c.length)
	case "punch":
		err = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE|unix.FALLOC_FL_PUNCH_HOLE, c.from, c.length)
	case "fsync", "syncdir", "commit":
		err = f.Sync()
	case "fdatasync":
		err = unix.Fdatasync(int(f.Fd()))
	}
	return errors.Join(err, f.Close())
}

// An ext4Image is a mounted image file, and a place to mount its copy.
type ext4Image struct {
	t                            *testing.T
	file, dir, copyFile, copyDir string
}

func command(args ...string) error {
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", args[0], err, out)
	}
	return nil
}

func mountExt4(t *testing.T) ext4Image {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can mount an image, so the disk model is not compared with ext4")
	}
	files := t.TempDir()
	x := ext4Image{t, filepath.Join(files, "disk"), t.TempDir(), filepath.Join(files, "copy"), t.TempDir()}
	err := command("mkfs.ext4", "-q", "-b", "4096", "-I", "256", "-E", "lazy_itable_init=0", x.file, "32M")
	if err == nil { // without the timer, nothing writes to the image while it is copied
		err = command("mount", "-o", "loop,commit=600", x.file, x.dir)
	}
	if err != nil {
		t.Skipf("SKIPPED: no ext4 image can be mounted, so the disk model is not compared with ext4: %v", err)
	}
	t.Cleanup(func() { x.must(unix.Unmount(x.dir, unix.MNT_DETACH)) })
	return x
}

func (x ext4Image) must(err error) {
	x.t.Helper()
	if err != nil {
		x.t.Fatal(err)
	}
}

// eachFile opens each regular file in a directory.
func (x ext4Image) eachFile(dir string, use func(*os.File) error) {
	entries, err := os.ReadDir(dir)
	x.must(err)
	for _, e := range entries {
		if e.Type().IsRegular() {
			f, err := os.Open(filepath.Join(dir, e.Name()))
			x.must(err)
			x.must(errors.Join(use(f), f.Close()))
		}
	}
}

// empty durably removes all files.
func (x ext4Image) empty() {
	x.eachFile(x.dir, func(f *os.File) error { return os.Remove(f.Name()) })
	x.must(call{op: "syncdir"}.onKernel(x.dir))
}

// play makes a call. The call "wait" waits for the write-back that earlier calls have started.
func (x ext4Image) play(c call) {
	if c.op != "wait" {
		x.must(c.onKernel(x.dir))
		return
	}
	x.eachFile(x.dir, func(f *os.File) error {
		return unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE)
	})
}

// afterPowerLoss returns the files that ext4 recovers from the present state of the image.
func (x ext4Image) afterPowerLoss() map[string][]byte {
	x.play(call{op: "wait"}) // so that the image does not change during the copy
	x.must(command("cp", "--sparse=always", x.file, x.copyFile))
	x.must(command("mount", "-o", "loop", x.copyFile, x.copyDir))
	defer func() { x.must(errors.Join(unix.Unmount(x.copyDir, unix.MNT_DETACH), os.Remove(x.copyFile))) }()
	files := map[string][]byte{}
	x.eachFile(x.copyDir, func(f *os.File) (err error) {
		files[filepath.Base(f.Name())], err = os.ReadFile(f.Name())
		return err
	})
	return files
}

func modelAfter(t *testing.T, calls []call) *Memory {
	m := NewMemory(Ext4)
	for _, c := range calls {
		if err := c.onModel(m); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

// modelCanLeave reports whether a power loss after the calls can leave the files. Like Disk.PowerLoss, it commits a
// prefix of the journal and then tears each file independently. It tries each prefix, and many tears of each file.
func modelCanLeave(t *testing.T, calls []call, files map[string][]byte) bool {
	random := rand.New(rand.NewPCG(1, 1))
	for _, tears := range []int{50, 2000, 100000} {
		for prefix := 0; ; prefix++ {
			m := modelAfter(t, calls)
			if prefix > len(m.state.Journal) {
				break
			}
			if err := m.commit(slices.Concat(
				slices.Repeat([]bool{true}, prefix), make([]bool, len(m.state.Journal)-prefix))); err != nil {
				t.Fatal(err)
			}
			for _, l := range m.durableLinks() {
				m.set(l.Entry, l.Inode)
			}
			entries := m.nodes[Root].Entries
			sameNames := maps.EqualFunc(entries, files, func(Inode, []byte) bool { return true })
			if sameNames && !slices.ContainsFunc(slices.Sorted(maps.Keys(files)), func(name string) bool {
				return !canTear(t, m, entries[name], files[name], tears, random)
			}) {
				return true
			}
		}
	}
	return false
}

func canTear(t *testing.T, m *Memory, ino Inode, want []byte, tears int, random *rand.Rand) bool {
	n := m.nodes[ino]
	if !m.Dirty(ino) {
		return bytes.Equal(n.Data, want)
	}
	defer func(data []byte) { n.Data = data }(n.Data)
	for data := n.Data; tears > 0; tears-- {
		n.Data = slices.Clone(data)
		if _, err := m.loseData(ino, random); err != nil {
			t.Fatal(err)
		}
		if bytes.Equal(n.Data, want) {
			return true
		}
	}
	return false
}

// describe returns the files with each run of equal bytes as the byte and its count. A zero byte is "0".
func describe(files map[string][]byte) (text string) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		text += " " + name + ":"
		for data := files[name]; len(data) > 0; {
			rest := bytes.TrimLeft(data, string(data[:1]))
			text += fmt.Sprintf(" %c*%d", max(data[0], '0'), len(data)-len(rest))
			data = rest
		}
	}
	return strings.TrimSpace(text)
}

// mismatch plays the calls with a power loss after every fourth, and describes the first state that the model cannot
// produce. It returns "" if there is none.
func (x ext4Image) mismatch(calls []call) string {
	x.empty()
	script := ""
	for i, c := range calls {
		x.play(c)
		if script += c.String() + "\n"; i%4 != 3 || i < 4 {
			continue
		}
		if files := x.afterPowerLoss(); !modelCanLeave(x.t, calls[:i+1], files) {
			return "after\n" + script + "ext4 leaves files that the model cannot produce: " + describe(files)
		}
	}
	return ""
}

// exactCases lists calls with every state that a power loss may then leave. A call is "OP NAME TO", "OP NAME FROM
// LENGTH" or "OP NAME". The nth call of a script writes the nth letter, and the durable file "a" holds one "O".
var exactCases = []struct{ name, script, want string }{
	{"a size from ftruncate is journaled", "create b; truncate b 9000 0; rename b c; syncdir a", "a: O*1 c: 0*9000"},
	{"a size from fallocate is journaled", "create b; allocate b 0 9000; rename b c; syncdir a", "a: O*1 c: 0*9000"},
	{"a truncation to the same size writes the last page", "write a 1 16; truncate a 17 0; syncdir a", "a: O*1 A*16"},
	{"an append does not tear inside a sector", "write a 1 16", "a: O*1 | a: O*1 0*16 | a: O*1 A*16"},
	{
		"an append tears between sectors", "create b; syncdir a; write b 0 600",
		"a: O*1 b: | a: O*1 b: 0*600 | a: O*1 b: C*512 0*88 | a: O*1 b: C*600",
	},
	{
		"an overwrite and an append to one sector are not mixed", "write a 1 1; write a 0 1",
		"a: B*1 | a: B*1 A*1 | a: O*1 | a: O*1 0*1 | a: O*1 A*1",
	},
	{
		"fdatasync does not commit a rename", "create b; write b 0 1; fsync b; rename b a; write a 0 1; fdatasync a",
		"a: E*1 | a: O*1 b: E*1",
	},
	{
		"fdatasync does not commit a truncation to the same size", "rename a b; truncate b 1 0; fdatasync b",
		"a: O*1 | b: O*1",
	},
	{"fdatasync commits a truncation to another size", "rename a b; truncate b 2 0; fdatasync b", "b: O*1 0*1"},
	{"fsync commits a rename", "create b; write b 0 1; fsync b; rename b a; write a 0 1; fsync a", "a: E*1"},
	{"fdatasync commits a new file", "create b; fdatasync b", "a: O*1 b:"},
	{
		"fdatasync commits everything to use a preallocated block",
		"create b; allocate b 0 1; fsync b; rename b a; write a 0 1; fdatasync a", "a: E*1",
	},
	{"a rename flushes delayed blocks", "create b; write b 0 1; rename b a; wait a; syncdir a", "a: B*1"},
	{"a commit does not wait for that flush", "create b; write b 0 1; rename b a; syncdir a", "a: 0*1 | a: B*1"},
	{
		"a rename does not flush preallocated blocks", "create b; allocate b 0 1; write b 0 1; rename b a; wait a; syncdir a",
		"a: 0*1 | a: C*1",
	},
	{"a truncation flushes nothing", "create b; write b 0 9; truncate b 5 0; syncdir a", "a: O*1 b: 0*5 | a: O*1 b: B*5"},
}

func parseCalls(script string) []call {
	calls := []call{{op: "create", name: "a"}, {op: "write", name: "a", length: 1, fill: 'O'}, {op: "fsync", name: "a"}}
	for i, text := range strings.Split(script, ";") {
		w := append(strings.Fields(text), "", "")
		c := call{op: w[0], name: w[1], fill: 'A' + byte(i)}
		if _, err := fmt.Sscan(w[2]+" "+w[3], &c.from, &c.length); err != nil {
			c.to = w[2]
		}
		calls = append(calls, c)
	}
	return calls
}

func TestTheModelLeavesExactlyTheListedStates(t *testing.T) {
	for _, c := range exactCases {
		seen := map[string]bool{}
		for seed := range uint64(300) {
			m := modelAfter(t, parseCalls(c.script))
			if _, err := m.PowerLoss(rand.New(rand.NewPCG(seed, 1))); err != nil {
				t.Fatal(err)
			}
			files := map[string][]byte{}
			for name, ino := range m.nodes[Root].Entries {
				files[name] = m.nodes[ino].Data
			}
			seen[describe(files)] = true
		}
		if got := strings.Join(slices.Sorted(maps.Keys(seen)), " | "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestExt4LeavesOneOfTheListedStates(t *testing.T) {
	x := mountExt4(t)
	for _, c := range exactCases {
		x.empty()
		for _, call := range parseCalls(c.script) {
			x.play(call)
		}
		if got := describe(x.afterPowerLoss()); !slices.Contains(strings.Split(c.want, " | "), got) {
			t.Errorf("%s: got %q, want one of %q", c.name, got, c.want)
		}
	}
}

// LAB_EXT4_SEEDS sets the number of call sequences.
func TestTheModelCanProduceEveryStateThatExt4Leaves(t *testing.T) {
	seeds := 3
	if text := os.Getenv("LAB_EXT4_SEEDS"); text != "" {
		var err error
		if seeds, err = strconv.Atoi(text); err != nil || seeds < 1 {
			t.Fatalf("LAB_EXT4_SEEDS is %q, want a positive number", text)
		}
	}
	x := mountExt4(t)
	for seed := range uint64(seeds) {
		seed += rotation.FirstSeed(seeds) - 1
		calls := randomCalls(seed, 32)
		// A sync call elsewhere on the machine can change the image while it is copied, so a mismatch must repeat.
		if first := x.mismatch(calls); first != "" {
			if again := x.mismatch(calls); again != "" {
				t.Errorf("seed %d: %s", seed, again)
			} else {
				t.Logf("seed %d: only in the first of two attempts: %s", seed, first)
			}
		}
	}
}
