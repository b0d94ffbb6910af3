package cli

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"faultlab/labs/maelstrom"
)

func TestReplayAsksBeforeItExecutesProgramsOfAReceivedFolder(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the node is a shell script, and the cache is XDG_CACHE_HOME")
	}
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	program, executed := filepath.Join(dir, "node"), filepath.Join(dir, "executed")
	if err := os.WriteFile(program, []byte("#!/bin/sh\n: > '"+executed+"'\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	run := func(keyboard io.Reader, args ...string) (status int, stderr string) {
		var e bytes.Buffer
		a := &app{labs: maelstrom.Labs(), name: "lab", out: io.Discard, err: &e, keyboard: keyboard}
		return a.run(t.Context(), args), e.String()
	}
	if status, stderr := run(nil, "run", "echo", "--bin", program, "--nodes", "1"); status != Failed {
		t.Fatal(status, stderr)
	}
	own := last(t)
	if err := os.CopyFS("received", os.DirFS(own)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, args     string
		keyboard       io.Reader
		asks, executes bool
	}{
		{"own folder", "replay " + own, strings.NewReader(""), false, true},
		{"own folder in a script", "replay " + own, nil, false, true},
		{"script", "replay received", nil, false, false},
		{"quiet script", "replay received --quiet", nil, false, false},
		{"host access", "replay received --allow-host-access", nil, false, false},
		{"shrink", "shrink received", nil, false, false},
		{"flag", "replay received --trust", nil, false, true},
		{"yes", "replay received", strings.NewReader(" Yes\r\n"), true, true},
		{"no", "replay received", strings.NewReader("\n"), true, false},
		{"end of input", "replay received", strings.NewReader(""), true, false},
	} {
		os.Remove(executed)
		status, stderr := run(c.keyboard, strings.Fields(c.args)...)
		_, err := os.Stat(executed)
		if (err == nil) != c.executes || (status == Usage) == c.executes {
			t.Errorf("%s: status %d, executed: %t, want %t", c.name, status, err == nil, c.executes)
		}
		if strings.Contains(stderr, "[y/N]") != c.asks || !strings.Contains(stderr, "nodes: ./node") {
			t.Errorf("%s: printed %q", c.name, stderr)
		}
	}
}
