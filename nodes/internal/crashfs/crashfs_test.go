package crashfs_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/crashfs/crashtest"
)

var models = []string{"ext4", "strict"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestModelFollowsDiskRules(t *testing.T) {
	crashtest.CheckRules(t, func(_ *testing.T, model string) crashtest.FS { return crashtest.NewMemory(model) })
}

// outcomes returns the sorted descriptions of the trees that random power losses leave after a script.
func outcomes(t *testing.T, model, script string, describe func(crashtest.Tree) string) string {
	seen := map[string]bool{}
	for seed := range uint64(300) {
		m := crashtest.NewMemory(model)
		crashtest.Play(t, m, script)
		must(t, m.PowerLoss(rand.New(rand.NewPCG(seed, 1))))
		seen[describe(crashtest.Read(t, m))] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(seen)), " | ")
}

func TestPowerLossLeavesEveryOutcomeThatTheModeAllows(t *testing.T) {
	old, added := strings.Repeat("o", 1000), strings.Repeat("n", 3000)
	names := func(tree crashtest.Tree) string { return strings.Join(tree.Names(), "") }
	tail := func(tree crashtest.Tree) string {
		tail, intact := strings.CutPrefix(tree["a"], old)
		switch rest := strings.TrimLeft(tail, "n"); {
		case !intact:
			return "synced data is lost"
		case rest == "":
			return "prefix"
		case strings.Trim(rest, "\x00") == "":
			return "zeros"
		case strings.HasSuffix(rest, "nnnnnnnn"):
			return "data behind garbage"
		}
		return "garbage"
	}
	sectors := func(tree crashtest.Tree) string {
		var letters []byte
		for sector := range slices.Chunk([]byte(tree["a"]), crashfs.SectorSize) {
			letters = append(letters, slices.Compact(sector)...)
		}
		return string(letters)
	}
	replaced := func(tree crashtest.Tree) string {
		if a := tree["a"]; a == old || a == "nn" {
			return a[:1]
		}
		return "torn"
	}
	zeros := func(tree crashtest.Tree) string { return fmt.Sprint(strings.Trim(tree["a"], "\x00") == old) }
	grown := func(tree crashtest.Tree) string { return fmt.Sprint(names(tree), len(tree["a"]) > len(old)) }
	for _, c := range []struct {
		name, script string
		describe     func(crashtest.Tree) string
		ext4, strict string
	}{
		{"append", "append a " + added, tail, "prefix | zeros", "data behind garbage | garbage | prefix | zeros"},
		{"extension", "truncate a 9000", zeros, "true", "true"},
		{"overwrite", "overwrite a " + added[:1000], sectors, "nn | no | on | oo", "nn | no | on | oo"},
		{"entries", "mkdir b; remove a", names, "a | ab/ | b/", " | a | ab/ | b/"},
		{"renames", "rename a b; rename b c", names, "a | b | c", "a | b | c"},
		{"replace-by-rename", "append t nn; rename t a", replaced, "n | o | torn", "n | o | torn"},
		{"replace-by-truncate", "replace a nn", replaced, "n | o | torn", "n | o | torn"},
		{"size after entry", "mkdir b; append a nn", grown, "ab/false | ab/true | afalse", "ab/false | ab/true | afalse | atrue"},
	} {
		for i, want := range []string{c.ext4, c.strict} {
			got := outcomes(t, models[i], "append a "+old+"; fsync a; fsync .;"+c.script, c.describe)
			if got != want {
				t.Errorf("%s, %s: got %q, want %q", c.name, models[i], got, want)
			}
		}
	}
}

func TestOnlyExt4WritesOldChangesBack(t *testing.T) {
	for _, c := range []struct {
		model string
		after time.Duration
		want  string
	}{
		{"ext4", 4 * time.Second, ""}, {"ext4", 5 * time.Second, "a="}, {"ext4", 29 * time.Second, "a="},
		{"ext4", 30 * time.Second, "a=x"}, {"strict", 100 * time.Second, ""},
	} {
		m := crashtest.NewMemory(c.model)
		crashtest.Play(t, m, "append a x")
		for now := time.Second; now <= c.after; now += time.Second {
			must(t, m.M.Advance(now))
		}
		must(t, m.PowerLoss(nil))
		if got := crashtest.Read(t, m).String(); got != c.want {
			t.Errorf("%s after %s: got %q, want %q", c.model, c.after, got, c.want)
		}
	}
}

func TestExt4WritesAReplacementBackSoonButNotLaterWrites(t *testing.T) {
	for _, script := range []string{"append t new; rename t a", "replace a new"} {
		m := crashtest.NewMemory("ext4")
		crashtest.Play(t, m, "append-sync a old;"+script)
		must(t, m.M.Advance(crashfs.WriteBackTime))
		crashtest.Play(t, m, "append a +; fsync .")
		must(t, m.PowerLoss(nil))
		if got := crashtest.Read(t, m).String(); got != "a=new" {
			t.Errorf("after %s: got %q, want a=new", script, got)
		}
	}
}

func TestTruncationKeepsDurableDataWhereAPowerLossUndidAHole(t *testing.T) {
	for _, model := range models {
		m := crashtest.NewMemory(model)
		crashtest.Play(t, m, "append-sync a old; fsync .; truncate a 0; truncate a 9")
		must(t, m.PowerLoss(nil))
		crashtest.Play(t, m, "append a +; truncate a 3; fsync .")
		must(t, m.PowerLoss(nil))
		if got := crashtest.Read(t, m).String(); got != "a=old" {
			t.Errorf("%s: got %q, want a=old", model, got)
		}
	}
}

func TestAProgramThatNeverSyncsUsesBoundedMemory(t *testing.T) {
	for _, c := range []struct{ size, rounds int }{{1, 5000}, {1 << 20, 70}} {
		m, text := crashtest.NewMemory("strict"), strings.Repeat("x", c.size)
		for range c.rounds {
			must(t, m.Write("t", 0, text))
			must(t, m.Rename("t", "a"))
		}
		if m.M.Node(crashfs.Root+1) != nil {
			t.Errorf("the first of %d replaced files of %d bytes is still in memory", c.rounds, c.size)
		}
	}
}

// The oracle of this test knows only what POSIX promises, and that ext4 keeps a prefix of the changes to entries.
func TestRandomPowerLossesKeepWhatWasSynced(t *testing.T) {
	for seed := range uint64(80) {
		random, model := rand.New(rand.NewPCG(seed, 2)), models[seed%2]
		m := crashtest.NewMemory(model)
		for range 3 {
			tree := crashtest.Read(t, m)
			history := [][]string{tree.Names()}
			synced := map[*crashfs.Node]string{} // the state at a node's last fsync, if it has not changed since
			failed := map[*crashfs.Node]bool{}
			for range 25 {
				command := crashtest.Random(random, tree)
				before := states(m)
				crashtest.Play(t, m, command)
				for n, state := range states(m) {
					if state != before[n] {
						delete(synced, n)
					}
				}
				switch w := strings.Fields(command + " - -"); w[0] {
				case "failed-fsync":
					failed[m.M.Lookup(w[1])] = true
				case "fsync":
					synced[m.M.Lookup(w[1])] = before[m.M.Lookup(w[1])]
				case "replace": // even with equal contents
					delete(synced, m.M.Lookup(w[1]))
				}
				tree = crashtest.Read(t, m)
				history = append(history, tree.Names())
				for n := range synced {
					if n.Links == 0 && n.Dir {
						delete(synced, n)
					}
				}
			}
			copied := reloaded(t, m, model)
			must(t, m.PowerLoss(rand.New(rand.NewPCG(seed, 3))))
			must(t, copied.PowerLoss(rand.New(rand.NewPCG(seed, 3))))
			tree = crashtest.Read(t, m)
			if !maps.Equal(tree, crashtest.Read(t, copied)) {
				t.Fatalf("seed %d: the same power loss leaves other files in a snapshot", seed)
			}
			if model == "ext4" && !slices.ContainsFunc(history, func(h []string) bool { return slices.Equal(h, tree.Names()) }) {
				t.Fatalf("seed %d: the names %v never existed together", seed, tree.Names())
			}
			used := int64(0)
			for n, state := range states(m) {
				used += int64(len(n.Data))
				if want, ok := synced[n]; ok && !failed[n] && state != want {
					t.Fatalf("seed %d: synced inode %d changed from %.80s to %.80s", seed, n.Inode, want, state)
				}
			}
			if used != m.M.Used() {
				t.Fatalf("seed %d: Used returns %d, want %d", seed, m.M.Used(), used)
			}
		}
	}
}

// states returns the entries or the data of each node.
func states(m crashtest.Memory) map[*crashfs.Node]string {
	all := map[*crashfs.Node]string{}
	for _, n := range m.M.All() {
		if all[n] = string(n.Data); n.Dir {
			all[n] = fmt.Sprint(n.Entries)
		}
	}
	return all
}

func reloaded(t *testing.T, m crashtest.Memory, model string) crashtest.Memory {
	snapshot, err := m.M.Snapshot()
	must(t, err)
	mode, err := crashfs.ParseMode(model)
	must(t, err)
	loaded, err := crashfs.LoadMemory(mode, snapshot)
	must(t, err)
	return crashtest.Memory{M: loaded}
}
