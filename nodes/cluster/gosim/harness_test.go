//go:build linux && (amd64 || arm64)

package gosim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/nodes"
)

// built has the programs that the tests have built, in a folder that TestMain removes.
var built struct {
	dir      string
	programs sync.Map // of func() error, by name
}

func TestMain(m *testing.M) {
	var err error
	if built.dir, err = os.MkdirTemp("", "gosim-test-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(built.dir)
	m.Run()
}

// buildOnce returns the path of a program, which it builds on first use. On a machine without compilers, LAB_PROGRAMS
// names a folder that has all programs; see .ci/arm64.
func buildOnce(t testing.TB, name string, build func(path string) error) string {
	t.Helper()
	if dir := os.Getenv("LAB_PROGRAMS"); dir != "" {
		return filepath.Join(dir, name)
	}
	path := filepath.Join(built.dir, name)
	once, _ := built.programs.LoadOrStore(name, sync.OnceValue(func() error { return build(path) }))
	if err := once.(func() error)(); errors.Is(err, exec.ErrNotFound) {
		t.Skip("*** SKIPPED: ", err)
	} else if err != nil {
		t.Fatal(err)
	}
	return path
}

// compile runs a compiler, and returns an error with its output if it fails.
func compile(compiler *exec.Cmd) error {
	if output, err := compiler.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", compiler.Args[0], err, output)
	}
	return nil
}

// program builds testdata/programs/NAME once, and returns it with these arguments.
func program(t testing.TB, name string, args ...string) Program {
	t.Helper()
	path := buildOnce(t, name, func(path string) error {
		return Build(context.Background(), BuildOptions{
			Args: []string{"-ldflags=-w", "-o", path}, Packages: []string{"./testdata/programs/" + name},
		})
	})
	return Program{Path: path, Args: append([]string{name}, args...)}
}

// A testCluster is a cluster with the record of what its programs did.
type testCluster struct {
	*Cluster
	t      testing.TB
	logs   map[nodes.ID][]string
	merged []string // all lines, with their times and machines
	events []any
	exits  map[nodes.ID][]Exit
}

func (c *testCluster) Event(_ time.Duration, _ nodes.ID, event any) {
	c.events = append(c.events, event)
}
func (*testCluster) Reached(nodes.ID, string) {}

func (c *testCluster) Log(at time.Duration, id nodes.ID, line string) {
	c.logs[id] = append(c.logs[id], line)
	c.merged = append(c.merged, fmt.Sprint(at, " ", id, " ", line))
}

// start boots a cluster of services.
func start(t testing.TB, seed uint64, services ...Service) *testCluster {
	t.Helper()
	return startWith(t, nodes.Spec{Seed: seed}, Options{}, services...)
}

func startWith(t testing.TB, spec nodes.Spec, o Options, services ...Service) *testCluster {
	t.Helper()
	c := &testCluster{t: t, logs: map[nodes.ID][]string{}, exits: map[nodes.ID][]Exit{}}
	spec.Observer = c
	for _, s := range services {
		spec.Topology.Members = append(spec.Topology.Members, nodes.Member{ID: s.ID, Region: "here", Zone: string(s.ID)})
	}
	o.Exited = func(id nodes.ID, e Exit) { c.exits[id] = append(c.exits[id], e) }
	var err error
	if c.Cluster, err = Start(spec, services, o); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.must(c.Close()) })
	for _, s := range services {
		c.must(c.Boot(t.Context(), s.ID))
	}
	return c
}

func (c *testCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%v\n%s", err, strings.Join(c.merged, "\n"))
	}
}

// runFor advances virtual time, and fails the test if a program crashes.
func (c *testCluster) runFor(d time.Duration) {
	c.t.Helper()
	c.must(c.Run(c.Now() + d))
}

// output returns the log of a machine.
func (c *testCluster) output(id nodes.ID) string { return strings.Join(c.logs[id], "\n") }

// expect fails the test unless the log of a machine contains the text.
func (c *testCluster) expect(id nodes.ID, text string) {
	c.t.Helper()
	if !strings.Contains(c.output(id), text) {
		c.t.Fatalf("the log of %s does not contain %q:\n%s", id, text, strings.Join(c.merged, "\n"))
	}
}
