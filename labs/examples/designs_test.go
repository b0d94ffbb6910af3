//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"faultlab/internal/rotation"
	"faultlab/labs"
)

// This file tests the compose files in the folder docker, which run the designs' real nodes.

// composedDesigns has a known bug of each design, and the faults under which it violates a guarantee.
var composedDesigns = []struct{ name, bug, faults, guarantee string }{
	{"multi-master", "read-local-no-quorum", "partition", "C1"},
	{"queue", "ack-before-quorum", "partition:a1,partition:a2,partition:a3", "W1"},
	{"settlement", "balance-from-replica", "partition", "C1"},
}

// source returns the absolute path and the text of a file of the repository.
func (p *project) source(name string) (path, text string) {
	p.Helper()
	path, err := filepath.Abs(filepath.Join("../..", name))
	p.must(err)
	content, err := os.ReadFile(path)
	p.must(err)
	return path, string(content)
}

// useDesign copies a design's compose file into the project, which becomes the build context.
func (p *project) useDesign(name string) {
	p.Helper()
	path, text := p.source("docker/" + name + "/compose.yaml")
	p.write("compose.yaml", strings.NewReplacer(" ../..,", " .,", " ../", " "+filepath.Dir(path)+"/../").Replace(text))
	for _, file := range []string{"docker/Dockerfile", ".dockerignore"} {
		_, text := p.source(file)
		p.write(file, text)
	}
}

// expectViolation checks that some short simulated run with the arguments violates a guarantee.
func (p *project) expectViolation(bug, id string, args ...string) {
	p.Helper()
	args = append(args, "--time=10s")
	p.failedRun("designs/"+bug, id, args, func() labs.Set {
		return p.set(append(withSeeds(100, args...), "--on=sim", "--fail-fast"), failed)
	})
}

func TestServersDesignsFailOnlyWithABug(t *testing.T) {
	for turn, design := range composedDesigns {
		t.Run(design.name, func(t *testing.T) {
			seeds := rotation.Size(serverSeeds(t), 2)
			rotation.SkipUnlessDue(t, turn, len(composedDesigns))
			p := newFolder(t)
			p.useDesign(design.name)
			p.expectSimulatedSeedsToPass(seeds, "--nemesis=sweep", "--time=10s")
			p.expectViolation(design.bug, design.guarantee, "--set=bug="+design.bug, "--nemesis="+design.faults)
		})
	}
}

func TestServersDesignsLoseWritesIfTheHostOmitsFsync(t *testing.T) {
	for turn, design := range composedDesigns {
		t.Run(design.name, func(t *testing.T) {
			serverSeeds(t)
			rotation.SkipUnlessDue(t, 3*turn, rotation.Cycle) // it compiles the nodes again
			p := newFolder(t)
			p.useDesign(design.name)
			path, text := p.source("nodes/cluster/host/fsync.go")
			fsync := regexp.MustCompile(`\(\*os\.File\)\.Sync`)
			if !fsync.MatchString(text) {
				t.Fatalf("%s does not match %s", path, fsync)
			}
			p.write("fsync.go", fsync.ReplaceAllString(text, "func(*os.File) error { return nil }"))
			overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{path: filepath.Join(p.dir, "fsync.go")}})
			p.must(err)
			p.write("overlay.json", string(overlay))
			p.env = []string{"GOFLAGS=" + os.Getenv("GOFLAGS") + " -overlay=" + filepath.Join(p.dir, "overlay.json")}
			p.expectViolation(design.name+"-without-fsync", "", "--nemesis=power-loss:all")
		})
	}
}

func TestComposeSidecarClusterServesRequests(t *testing.T) {
	skipIfBrief(t)
	p := newProject(t)
	p.useDesign("multi-master")
	_, text := p.source("docker/compose.yaml")
	p.write("docker/compose.yaml", strings.ReplaceAll(text, "faultlab/node", "faultlab/sidecar-test"))
	p.run("cp", filepath.Join(bin, "lab"), ".")
	p.env = []string{"COMPOSE_FILE=docker/compose.yaml", "COMPOSE_PROJECT_NAME=sidecar-test"}
	defer p.run("docker-compose", "down", "--volumes", "--rmi=all")
	p.run("docker-compose", "up", "--build", "--detach")
	p.run("curl", "-f", "--retry", "9", "--retry-all-errors", "127.0.0.1:7001/txn", "-d", `{"ops":[{"f":"r","key":"A1/x"}]}`)
}

func TestComposeDesignsPassOnContainers(t *testing.T) {
	skipIfBrief(t)
	for _, design := range composedDesigns {
		t.Run(design.name, func(t *testing.T) {
			p := newProject(t)
			p.useDesign(design.name)
			p.run("cp", filepath.Join(bin, "lab"), ".")
			p.lab(passed, "run", "compose.yaml", "--on=docker", "--nemesis=kill", "--time=10s")
		})
	}
}
