//go:build unix

package process_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
)

// logged records the standard error of nodes.
type logged struct {
	deaf
	lines []string
}

func (l *logged) Log(_ time.Duration, _ nodes.ID, line string) { l.lines = append(l.lines, line) }

// startScript starts one node, n1, that is a script with this file name and text.
func startScript(t *testing.T, name, text string, spec nodes.Spec, args ...string) (*process.Cluster, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	spec.System, spec.Topology = maelstrom.EchoLab().System, nodes.Topology{Members: three.Members[:1]}
	spec.Program = append([]string{path}, args...)
	c, err := process.Start(spec)
	t.Cleanup(func() { c.Close() })
	return c, err
}

func TestRaceScriptWithoutShebangRunsAndEveryLineHasID(t *testing.T) {
	const script = `next() { read -r line; echo "$line" >&2; }
echo "$(basename "$0") $1" >&2
next; echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
next; echo '{"src":"n1","dest":"n1","id":99,"body":{"id":5}}'
next; echo '{"src":"n1","dest":"lin-tso","id":99,"body":{"type":"ts","msg_id":0}}'
next; read -r line
`
	want := []string{
		"run two words",
		`{"id":0,"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}`,
		`{"id":1,"src":"c1","dest":"n1","body":{"type":"generate","msg_id":1}}`,
		`{"id":2,"src":"n1","dest":"n1","body":{"id":5}}`,
		`{"id":3,"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","ts":0,"in_reply_to":0}}`,
	}
	const latency = 100 * time.Millisecond
	log, tapped := &logged{}, map[bool][]string{}
	spec := nodes.Spec{Observer: log, Latency: nodes.Quality{Delay: latency, Spread: nodes.Constant}}
	spec.Tap = func(_ nodes.ID, written bool, line []byte) {
		tapped[written] = append(tapped[written], strings.TrimSpace(string(line)))
	}
	c, err := startScript(t, "run", script, spec, "two words")
	if err != nil {
		t.Fatal(err)
	}
	c.Call(nodes.Member{ID: "c1"}, "n1", maelstrom.Generate{}, time.Second, func(any, bool) {})
	for len(log.lines) < len(want) && c.Now() < time.Minute {
		if err := c.Run(c.Now() + 10*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(log.lines, want) {
		t.Errorf("the node logged\n%s\nwant\n%s", strings.Join(log.lines, "\n"), strings.Join(want, "\n"))
	}
	if !slices.Equal(tapped[false], want[1:]) || len(tapped[true]) != 3 {
		t.Errorf("the tap saw %v; want the lines that the node read, and the 3 that it wrote", tapped)
	}
	if c.Now() < 3*latency {
		t.Errorf("three messages with a latency of %s arrived within %s", latency, c.Now())
	}
}

func TestRaceScriptInAnotherLanguageNeedsShebang(t *testing.T) {
	const python = "print('hello')\n"
	_, err := startScript(t, "node.py", python, nodes.Spec{})
	if unrunnable := (*process.Unrunnable)(nil); !errors.As(err, &unrunnable) || !strings.Contains(err.Error(), "#!") {
		t.Errorf("node.py: %v; want a refusal that mentions #!", err)
	}
	c, err := startScript(t, "node", python, nodes.Spec{})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Run(0); err == nil || !strings.Contains(err.Error(), "it has no #! line, so /bin/sh ran it") {
		t.Errorf("node: %v; want a verdict that mentions #!", err)
	}
}
