//go:build linux && (amd64 || arm64)

package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs/maelstrom"
	"faultlab/nodes/cluster/process"
)

func TestBuildMakesSimulatorNode(t *testing.T) {
	source, err := filepath.Abs("../../../labs/maelstrom/start/go")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	t.Chdir(dir)
	typed := func(want int, text, command string) string {
		t.Helper()
		status, out, errs := labOf(t, t.Context(), maelstrom.EchoLab(), terminal.Screen{Width: 200}, strings.Fields(command)...)
		if status != want || !strings.Contains(out+errs, text) {
			t.Fatalf("lab %s: status %d, want %d and %q\n%s%s", command, status, want, text, out, errs)
		}
		return out
	}
	node := filepath.Join(dir, "node")
	typed(Held, "", "build -C "+source+" -ldflags=-w -o "+node)
	typed(Usage, "-msan needs cgo", "build -msan")
	typed(Usage, "go build failed", "build -C "+source+" ./missing")

	const run = "run echo --bin ./node --time 10s --rate 20 "
	typed(Unknown, ": upgrade", run+"--nemesis upgrade:bin=node") // echo promises nothing under upgrades
	out := typed(Held, "simulated", run+"--nemesis kill")
	typed(Held, "", "replay "+regexp.MustCompile(`run folder: (\S+)`).FindStringSubmatch(out)[1])
	typed(Usage, "lab build made it for the simulator", run+"--on process")
	typed(Usage, "is an ordinary Go binary", run+"--nemesis upgrade:bin="+os.Args[0])

	for _, cell := range []*process.Cell{nil, {}} {
		if p, why, err := chooseRuntime([]string{node}, cell); err != nil || why != "" || p.On != "sim" {
			t.Errorf("grading in the cell %v: on %q, %q, %v", cell, p.On, why, err)
		}
	}

	t.Setenv("PATH", dir)
	typed(Cannot, "there is no go command", "build")
}
