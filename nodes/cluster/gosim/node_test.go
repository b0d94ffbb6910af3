//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

type (
	Hello   struct{}
	HelloOK struct{}
)

// A testNode is a cluster of one node, n1.
type testNode struct {
	*NodeCluster
	observed *eventCounter
	replies  int
}

type eventCounter struct {
	*testCluster
	events int
}

func (c *eventCounter) Event(time.Duration, nodes.ID, any) { c.events++ }

func startNode(t *testing.T, scenario string) *testNode {
	t.Helper()
	return startTracedNode(t, scenario, nil)
}

func startTracedNode(t *testing.T, scenario string, tracer nodes.Tracer) *testNode {
	t.Helper()
	observed := &eventCounter{testCluster: &testCluster{t: t, logs: map[nodes.ID][]string{}}}
	c, err := StartNodes(nodes.Spec{
		System:   nodes.System{Name: "test", Bodies: []any{Hello{}, HelloOK{}}},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
		Program:  []string{program(t, "build").Path, scenario}, Observer: observed, Tracer: tracer,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { observed.must(c.Close()) })
	return &testNode{NodeCluster: c, observed: observed}
}

// request sends one request per second, and returns the first error of Run.
func (c *testNode) request(seconds int) error {
	for range seconds {
		c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Hour, func(any, bool) { c.replies++ })
		if err := c.Run(c.Now() + time.Second); err != nil {
			return err
		}
	}
	return nil
}

func TestANodeThatCrashesOrViolatesTheProtocolIsBroken(t *testing.T) {
	for scenario, want := range map[string]string{
		"silent":         "did not answer init within 10s",
		"writes garbage": `broke the protocol: it wrote a line that is not a message; it wrote "hello"`,
		"floods":         "flooded: it wrote 50001 lines",
		"exits": "status 3; a node is expected to run until it is killed; " +
			"its last lines on standard error: I have had enough",
		"panics":        "assignment to entry in nil map",
		"reads no more": "stopped reading: for 5s",
	} {
		c := startNode(t, scenario)
		broken, ok := errors.AsType[*nodes.Broken](c.request(12))
		if !ok || !strings.Contains(broken.What, want) || broken.Excused() || c.Running("n1") {
			t.Errorf("%s: got %v, want %q and no process", scenario, broken, want)
		}
	}
}

func TestAPausedNodeHasNoDeadlinesAndLosesNoMessage(t *testing.T) {
	c := startNode(t, "answers")
	for range 2 { // before init, and after it
		c.observed.must(c.Pause(t.Context(), "n1"))
		before := c.replies
		c.observed.must(c.request(20))
		paused := c.replies - before
		c.observed.must(c.Resume(t.Context(), "n1"))
		c.observed.must(c.request(1))
		if paused != 0 || c.replies != before+21 {
			t.Fatalf("%d replies during the pause, and %d of 21 in all", paused, c.replies-before)
		}
	}
}

func TestASlowedNodeHasNoDeadlines(t *testing.T) {
	c := startNode(t, "saves")
	c.observed.must(c.request(1))
	heal, err := c.Damage(t.Context(), "n1", nodes.Damage{Form: nodes.SlowFsync, Delay: 20 * time.Second})
	c.observed.must(err)
	c.observed.must(c.request(10))
	c.observed.must(heal(t.Context())) // the first fsync still takes 10 s
	c.observed.must(c.request(15))
	if c.replies != 26 {
		t.Errorf("%d of 26 replies", c.replies)
	}
}

func TestAStalledNodeHasNoDeadlines(t *testing.T) {
	c := startNode(t, "saves")
	c.observed.must(c.request(1))
	release, err := c.StallCall("n1")
	c.observed.must(err)
	c.observed.must(c.request(10))
	held := release()
	c.observed.must(c.request(1))
	if !held || c.replies != 12 {
		t.Errorf("a call was held: %t; %d of 12 replies", held, c.replies)
	}
}

func TestAFaultCanKillANodeAtAStep(t *testing.T) {
	for _, step := range []any{nodes.Appended, nodes.Syncing, HelloOK{}} {
		c := startNode(t, "saves")
		c.Watch(func(from, _ nodes.ID, what any) {
			if what == step {
				c.observed.must(c.Kill(t.Context(), from))
			}
		})
		c.observed.must(c.request(2))
		if _, isWrite := step.(nodes.Write); c.Running("n1") || isWrite && c.replies > 0 {
			t.Fatalf("%v: the node was not killed in time", step)
		}
		c.Watch(nil)
		c.observed.must(c.Boot(t.Context(), "n1"))
		c.observed.must(c.request(2))
		dir := t.TempDir()
		c.observed.must(c.SaveDisks(dir))
		if state, err := os.ReadFile(filepath.Join(dir, "n1/disk/data/state")); string(state) != "xxx" {
			t.Errorf("%v: the folder has %q (%v), want the writes of both processes", step, state, err)
		}
	}
}

func TestUnsupportedCallOfNodeIsLoggedAndReported(t *testing.T) {
	c := startNode(t, "calls ptrace")
	c.observed.must(c.request(1))
	c.observed.expect("n1", "ptrace")
	if got := fmt.Sprint(c.observed.events, c.replies); got != "1 1" {
		t.Errorf("events and replies: %s", got)
	}
}

func TestTheHomeOfANodeIsItsWorkingDirectory(t *testing.T) {
	c := startNode(t, "finds its home")
	c.observed.must(c.request(1))
	c.observed.expect("n1", nodeFolder+" <nil>")
}
