package cli

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/maelstrom"
	"faultlab/nodes/cluster/gosim"
)

func TestAnOversizedMetadataFileIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "large.json")
	if err := errors.Join(os.WriteFile(path, nil, 0o666), os.Truncate(path, 17<<20)); err != nil {
		t.Fatal(err)
	}
	if _, err := studentOf(path); err == nil || !strings.Contains(err.Error(), "limit of 16 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestTheCommandThatRepeatsAGradedRunNamesItsDiskModel(t *testing.T) {
	m := grader{app: &app{name: "lab"}, lab: labs.Lab{Name: "lin-kv"}}
	o := labs.Options{Nemesis: []string{"power-loss"}, On: "sim", Seed: 1, DiskModel: "strict"}
	if command := m.repeatCommand(&grade.Build{Program: []string{"node.wasm"}}, o, 1); !strings.Contains(command, "--disk-model strict") {
		t.Errorf("the command is %q", command)
	}
}

func TestAChangedKitChangesTheRulesOfAClass(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "format: 1\nname: a\nlab: echo\ntasks: [{nemesis: none, points: {E1: 1}}]\nbuild: [{program: [x], kit: [k]}]"
	hashes := map[string]bool{}
	for _, kit := range []string{"old", "new", "old"} {
		unwritten := errors.Join(os.WriteFile("a.yaml", []byte(text), 0o666), os.WriteFile("k", []byte(kit), 0o666))
		a, err := grade.Read("a.yaml")
		if err != nil {
			t.Fatal(unwritten, err)
		}
		hash, err := (&grader{assignment: a}).rulesHash()
		if err != nil {
			t.Fatal(err)
		}
		hashes[string(hash)] = true
	}
	if len(hashes) != 2 {
		t.Errorf("two kits have %d hashes", len(hashes))
	}
}

func TestAScriptIsSimulatedWhateverItsName(t *testing.T) {
	if err := gosim.OrdinaryAvailable(); err != nil {
		t.Skip("NOT tried: ", err)
	}
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "node.wasm"), []byte("#!/bin/sh\n"), 0o777); err != nil {
		t.Fatal(err)
	}
	m := grader{trust: true}
	p, why, err := m.build(t.Context(), &grade.Build{Program: []string{"node.wasm"}}, root, root, root)
	if p.On != onSim || p.Real {
		t.Errorf("got %+v, the reason %q and the error %v", p, why, err)
	}
}

func TestGradeIsPrintedIfItsRunCannotBeSaved(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the node is a shell script")
	}
	t.Chdir(t.TempDir())
	const assignment = `{format: 1, name: a, lab: echo, build: [{program: [sh, node.sh]}], nodes: 1, time: 1s,
  seeds: {public: [1]}, tasks: [{nemesis: none, points: {E1: 5}}]}`
	err := errors.Join(
		os.MkdirAll("runs/latest/folder", 0o777), // lab cannot replace it with a link
		os.Mkdir("s", 0o777), os.WriteFile("s/node.sh", []byte("exit 3"), 0o666),
		os.WriteFile("a.yaml", []byte(assignment), 0o666))
	if err != nil {
		t.Fatal(err)
	}
	args := strings.Fields("grade a.yaml --submission s --trust --store runs")
	status, out, errs := labOf(t, t.Context(), maelstrom.EchoLab(), terminal.Screen{Width: 200}, args...)
	if status != Usage || !strings.Contains(out, "0 of 5") || !strings.Contains(errs, "cannot write to the store") {
		t.Errorf("exit status %d\n%s%s", status, out, errs)
	}
}
