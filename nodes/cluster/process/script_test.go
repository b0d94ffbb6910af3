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
func startScript(t *testing.T, name, text string, log *logged, args ...string) (*process.Cluster, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	c, err := process.Start(nodes.Spec{
		System: maelstrom.EchoLab().System, Topology: nodes.Topology{Members: three.Members[:1]}, Observer: log,
		Program: append([]string{path}, args...),
	})
	t.Cleanup(func() { c.Close() })
	return c, err
}

func TestAScriptWithoutAShebangRunsAndEveryLineHasAnID(t *testing.T) {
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
	log := &logged{}
	c, err := startScript(t, "run", script, log, "two words")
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
}

func TestAScriptInAnotherLanguageStillNeedsAShebang(t *testing.T) {
	const python = "print('hello')\n"
	_, err := startScript(t, "node.py", python, &logged{})
	if unrunnable := (*process.Unrunnable)(nil); !errors.As(err, &unrunnable) || !strings.Contains(err.Error(), "#!") {
		t.Errorf("node.py: %v; want a refusal that mentions #!", err)
	}
	c, err := startScript(t, "node", python, &logged{})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Run(0); err == nil || !strings.Contains(err.Error(), "it has no #! line, so /bin/sh ran it") {
		t.Errorf("node: %v; want a verdict that mentions #!", err)
	}
}
