//go:build linux

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestPlansShowMistakesThatNoExemptionMayHide(t *testing.T) {
	if os.Getenv("LAB_BUGBENCH") == "" {
		t.Skip("LAB_BUGBENCH is not set: make test-bugbench")
	}
	bugs, err := designBugs(root)
	must(t, err)
	bugs = append(bugs, bug{edits: []edit{{
		File: "nodes/raftlog/snapshot.go", Old: "w.bytes += bytes",
		New: `if mistake("log-size-not-summed") { w.bytes = 0 }; w.bytes += bytes`,
	}, {
		File: "nodes/replicated/node.go", Old: "if n.nodes[m.From] && n.told(", Imports: []string{"encoding/json", "hash/crc32"},
		New: `if mistake("sheds-load") && !n.nodes[m.From] && len(n.gone) >= 2 {
			if text, _ := json.Marshal(m.Body); crc32.ChecksumIEEE(text)%100 < 30 { return }
		}
		if n.nodes[m.From] && n.told(`,
	}}})
	binary := filepath.Join(t.TempDir(), "lab")
	must(t, buildLab(t.Context(), root, bugs, binary))
	for _, c := range []struct{ mistake, args, violates string }{
		{"commit-waits-for-all-clouds", "settlement --plan testdata/excuses/light-loss.yaml --time 30s", "A8 progress"},
		{"sheds-load", "multi-master --plan testdata/excuses/two-nodes-down.yaml", "A7 makes-progress"},
		{"log-size-not-summed", "queue --nemesis none --time 4m", "Q43 logs-are-compacted"},
	} {
		for mistake, want := range map[string]string{c.mistake: "fail: " + c.violates + " violated", "": "pass"} {
			cmd := exec.CommandContext(t.Context(), binary, append(strings.Fields("run "+c.args+" --seed 1 --store"), t.TempDir())...)
			cmd.Env = append(cmd.Environ(), mistakeVariable+"="+mistake)
			out, err := cmd.CombinedOutput()
			if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), "verdict: "+want) {
				t.Errorf("%s with the mistake %q: want %s, got %v:\n%s", c.args, mistake, want, err, out)
			}
		}
	}
}
