package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/nodes"
	"faultlab/nodes/cluster/guest"
)

// A program of somebody else's, compiled to WebAssembly, can be a node of the designs too: one that keeps all data at one
// node keeps the promises about data, and one whose nodes each keep their own does not.
func TestDesignsTakeProgramsInWebAssembly(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds a program in WebAssembly")
	}
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{root + "/labs/maelstrom/start/go/go.mod", root + "/labs/maelstrom/start/go/node.go", "testdata/designs/main.go"} {
		text, err := os.ReadFile(name)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(name)), text, 0o666)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	build := exec.Command("go", "build", "-o", "node.wasm", ".")
	build.Dir, build.Env = dir, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOWORK=off", "GOPROXY=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, tc := range []struct {
		lab           labs.Lab
		program       []string
		holds, broken []string
	}{
		{multimaster.Lab(), []string{"store"}, []string{"O1", "O2", "O3", "O5", "O6", "O7"}, nil},
		{multimaster.Lab(), []string{"store", "alone"}, nil, []string{"O1", "O2"}},
		{queue.Lab(), []string{"queue"}, []string{"Q1", "Q2", "Q3", "Q4", "Q5", "Q6", "Q8"}, nil},
		{queue.Lab(), []string{"queue", "alone"}, nil, []string{"Q2"}},
	} {
		run, err := labs.Do(context.Background(), tc.lab, labs.Options{
			Seed: 1, Time: 5 * time.Second, Nemesis: []string{"kill", "power-loss"}, On: "sim",
			Program: append([]string{filepath.Join(dir, "node.wasm")}, tc.program...),
			Start:   func(s nodes.Spec) (labs.Cluster, error) { return guest.Start(s) },
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range run.Judged {
			if slices.Contains(tc.holds, j.ID) && j.Verdict != history.Pass || slices.Contains(tc.broken, j.ID) && j.Verdict != history.Fail {
				t.Errorf("%s: %s: %s: %s", tc.program, j.ID, j.Verdict, j.Reason)
			}
		}
	}
}
