//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
)

// This file tests cmd/node as a --bin node of the designs, under their own workloads and guarantees.

// nodeKnobs make snapshots frequent, and large enough to be written in the background. The ledger gets the retention
// period of a run, in place of the day that it has outside of runs.
func nodeKnobs(design string) string {
	knobs := "--set=raft-snapshot-entries=20,transfer-bytes=512"
	if design == "settlement" {
		knobs += ",retention-period=20s"
	}
	return knobs
}

// buildNode compiles cmd/node with the build command of a program, which is go or lab.
func (p *project) buildNode(program string, flags ...string) {
	p.Helper()
	build := p.command(program, slices.Concat([]string{"build"}, flags, []string{"-o", filepath.Join(p.dir, "node.bin"), "."})...)
	build.Dir, build.Env = "../../cmd/node", append(build.Env, "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		p.Fatalf("build cmd/node: %v\n%s", err, out)
	}
}

// startNodes starts a simulated run of a design on the program that buildNode made.
func (p *project) startNodes(design string, args []string, nodeArgs ...string) *process {
	p.Helper()
	program := []string{"--on=sim", "--bin=./node.bin", "--", design, "--stdio", "--data=.", nodeKnobs(design)}
	return p.start(slices.Concat([]string{"run", design}, args, program, nodeArgs)...)
}

// nodeSet is like [project.set] for [project.startNodes].
func (p *project) nodeSet(design string, args []string, statuses []int, nodeArgs ...string) (set labs.Set) {
	p.Helper()
	p.startNodes(design, append(slices.Clip(args), "--format=json=set.json"), nodeArgs...).expectOneOf(statuses...)
	p.must(json.Unmarshal([]byte(p.read("set.json")), &set))
	return set
}

// An ordinary build runs more slowly than one from lab build, but its packages are already compiled.
func TestNodeProgramPassesAsTheQueue(t *testing.T) {
	p := newFolder(t)
	p.buildNode("go", "-trimpath", "-buildvcs=false", "-ldflags=-s -w")
	p.startNodes("queue", []string{"--nemesis=power-loss", "--time=3s", "--calm=4s", "--rate=10"}).expect(passed)
	answered := map[string]bool{}
	for line := range strings.Lines(p.read("store/latest/history.jsonl")) {
		var op struct {
			Client string
			Out    json.RawMessage
		}
		p.must(json.Unmarshal([]byte(line), &op))
		client, _, _ := strings.Cut(op.Client, ".")
		answered[client] = answered[client] || op.Out != nil
	}
	for _, client := range []string{"c1", "c2", "c3"} {
		if !answered[client] {
			t.Errorf("the client %s, which has the name of a node, got no reply", client)
		}
	}
}

// newNodeProject returns a folder with cmd/node from lab build, and the number of seeds of a set.
func newNodeProject(t *testing.T) (p *project, seeds int) {
	t.Helper()
	seeds = serverSeeds(t)
	p = newFolder(t)
	p.buildNode(filepath.Join(bin, "lab"))
	return p, seeds
}

// expectNodesToPass checks that n seeds pass under the faults. No set of [freshSeeds] may have a violation.
func (p *project) expectNodesToPass(design string, n int, faults string) {
	p.Helper()
	var set labs.Set
	for _, first := range freshSeeds(n) {
		set = p.nodeSet(design, withSeedsFrom(first, n, "--nemesis="+faults, "--time=20s"), []int{passed, unknown})
		if set.Verdict == history.Pass || set.Doubted > 0 {
			break
		}
	}
	if set.Verdict != history.Pass {
		p.Errorf("%d seeds of %s from seed %d did not pass: %s", n, faults, set.Seed, set.Reason)
	}
}

func TestServersNodeProgramPassesAndRepeats(t *testing.T) {
	for turn, design := range composedDesigns {
		t.Run(design.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, len(composedDesigns))
			p, seeds := newNodeProject(t)
			p.expectNodesToPass(design.name, seeds, "all")
			p.expectNodesToPass(design.name, seeds, "kill,power-loss,wipe") // a few seeds of all may leave the disks alone

			again, _ := newNodeProject(t)
			args := withSeedsFrom(rotation.FirstSeed(2), 2, "--nemesis=wipe,power-loss", "--time=10s", "--keep=all")
			projects := [2]*project{p, again}
			var sets [2]labs.Set
			for i, p := range projects {
				sets[i] = p.nodeSet(design.name, args, []int{passed, unknown})
			}
			expectSameBytes(t, projects, sets, 3)
		})
	}
}

func TestServersNodeProgramRejoinsAfterTwoWipes(t *testing.T) {
	for design, node := range map[string]string{"multi-master": "c2", "queue": "c2", "settlement": "l2"} {
		t.Run(design, func(t *testing.T) {
			p, _ := newNodeProject(t)
			p.write("plan.yaml", strings.ReplaceAll(`format: 1
faults:
  - {kind: wipe, at: 1s, for: 500ms, nodes: [NODE]}
  - {kind: power-loss, at: 1600ms, for: 500ms, nodes: [NODE]}
  - {kind: wipe, at: 13s, for: 500ms, nodes: [NODE]}
`, "NODE", node))
			p.startNodes(design, []string{"--plan=plan.yaml", "--time=16s"}).expect(passed)
			_, afterFirst, _ := strings.Cut(p.logs(node), "a voter again")
			p.contains(afterFirst, "rejoining as a learner")
			p.contains(afterFirst[max(0, strings.LastIndex(afterFirst, "rejoining")):], "a voter again")
		})
	}
}

func TestServersNodeProgramFailsWithABug(t *testing.T) {
	for turn, design := range composedDesigns {
		t.Run(design.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, len(composedDesigns))
			p, _ := newNodeProject(t)
			args := withSeeds(50, "--nemesis="+design.faults, "--time=10s", "--fail-fast")
			set := p.nodeSet(design.name, args, []int{failed}, "--bug="+design.bug)
			if !slices.ContainsFunc(set.Guarantees, func(c labs.Count) bool { return c.Fail > 0 }) {
				t.Errorf("no guarantee is violated: %s", set.Reason)
			}
		})
	}
}
