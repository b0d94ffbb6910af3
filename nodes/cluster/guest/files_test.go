package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/tetratelabs/wazero/experimental/sys"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/crashfs/crashtest"
)

// A scripted node does one thing at its start.
type scripted struct{ do func(nodes.Env) }

func (s scripted) Start(env nodes.Env)              { s.do(env) }
func (s scripted) Receive(nodes.Env, nodes.Message) {}
func (s scripted) Wake(nodes.Env, string)           {}

// on has a node do something in each of its lives, and kill or a loss of power between them.
func on(t *testing.T, seed uint64, between func(c *sim.Cluster, id nodes.ID), lives ...func(nodes.Env)) {
	t.Helper()
	next := 0
	c, err := sim.Start(nodes.Spec{
		System: nodes.System{Name: "test", New: func(string) nodes.Node {
			next++
			return scripted{lives[next-1]}
		}},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}}}, Seed: seed,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i := range lives {
		if err := c.Run(time.Duration(i+1) * time.Second); err != nil {
			t.Fatal(err)
		}
		if i < len(lives)-1 {
			between(c, "n1")
			c.Boot(t.Context(), "n1")
		}
	}
}

func struck(c *sim.Cluster, id nodes.ID) { c.Kill(context.Background(), id) }

// held returns the files of a folder as one text.
func (f *folder) held() string {
	tree, _ := crashtest.Memory{M: f.Memory}.Tree()
	return tree.String()
}

// real is held for a folder of the operating system.
func real(t *testing.T, root string) string {
	tree, err := crashtest.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	return tree.String()
}

// A program's files are what those of the operating system are, whatever is done to them, and are so after a kill.
func TestGuestFilesBehaveLikeOSFiles(t *testing.T) {
	for seed := range uint64(20) {
		r, root := rand.New(rand.NewPCG(seed, 1)), t.TempDir()
		var before string
		on(t, seed, struck, func(env nodes.Env) {
			f := openFolder(env, crashfs.Mode(seed%2), seed, nil)
			m := mount{folder: f}
			names := []string{"a", "b", "c", "a/x", "a/y", "b/x", "b/x/z"}
			name := func() string { return names[r.IntN(len(names))] }
			for step := range 400 {
				one, two := name(), name()
				did, errno, err := "", sys.Errno(0), error(nil)
				switch r.IntN(7) {
				case 0:
					did, errno, err = "make folder "+one, m.Mkdir(one, 0o777), os.Mkdir(filepath.Join(root, one), 0o777)
				case 1:
					did = "remove " + one
					if errno = m.Unlink(one); errno == sys.EISDIR {
						errno = m.Rmdir(one)
					}
					err = os.Remove(filepath.Join(root, one))
				case 2:
					if one == two {
						continue
					}
					did, errno, err = "rename "+one+" to "+two, m.Rename(one, two), moved(filepath.Join(root, one), filepath.Join(root, two))
				default:
					var flags sys.Oflag
					theirs := os.O_RDWR
					flags |= sys.O_RDWR
					for _, both := range []struct {
						ours  sys.Oflag
						their int
					}{{sys.O_CREAT, os.O_CREATE}, {sys.O_TRUNC, os.O_TRUNC}, {sys.O_APPEND, os.O_APPEND}, {sys.O_EXCL, os.O_EXCL}} {
						if r.IntN(3) == 0 || both.ours == sys.O_CREAT && r.IntN(2) == 0 {
							flags, theirs = flags|both.ours, theirs|both.their
						}
					}
					if theirs&os.O_EXCL != 0 && theirs&os.O_CREATE == 0 {
						continue // nobody says what that means
					}
					did = fmt.Sprintf("open %s with %x", one, theirs)
					text := bytes.Repeat([]byte{byte('a' + step%26)}, r.IntN(9000))
					at := int64(r.IntN(50))
					var ours sys.File
					if ours, errno = m.OpenFile(one, flags, 0o666); errno == 0 {
						ours.Seek(at, io.SeekStart)
						ours.Write(text)
						ours.Truncate(at * 100)
					}
					var file *os.File
					if file, err = os.OpenFile(filepath.Join(root, one), theirs, 0o666); err == nil {
						file.Seek(at, io.SeekStart)
						file.Write(text)
						file.Truncate(at * 100)
						file.Close()
					}
				}
				if (errno == 0) != (err == nil) {
					t.Fatalf("seed %d, step %d: %s: %v, and the operating system says %v", seed, step, did, errno, err)
				}
				if step%20 == 0 && f.held() != real(t, root) {
					t.Fatalf("seed %d, step %d: %s: the files are\n%.500s\nand should be\n%.500s", seed, step, did, f.held(), real(t, root))
				}
			}
			before = f.held()
		}, func(env nodes.Env) {
			if f := openFolder(env, crashfs.Mode(seed%2), seed, nil); f.held() != before {
				t.Errorf("seed %d: after a kill there is\n%.500s\nand there was\n%.500s", seed, f.held(), before)
			}
		})
	}
}

// moved is the rename of POSIX, which os.Rename is but for folders that are empty.
func moved(from, to string) error {
	if info, err := os.Stat(to); err == nil && info.IsDir() {
		if old, err := os.Stat(from); err != nil || !old.IsDir() {
			return errors.New("it is a folder")
		}
		if entries, _ := os.ReadDir(to); len(entries) > 0 || strings.HasPrefix(to, from+"/") {
			return errors.New("it is not empty")
		}
		os.Remove(to)
	}
	return os.Rename(from, to)
}

func TestPathsAreCleaned(t *testing.T) {
	for given, want := range map[string]string{"": ".", "/": ".", ".": ".", "a/": "a", "./a//b": "a/b", "/a/../b": "b"} {
		if got := clean(given); got != want || path.Clean(got) != got {
			t.Errorf("%q is %q, not %q", given, got, want)
		}
	}
}
