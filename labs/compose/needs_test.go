//go:build unix

package compose

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestAContainerKeepsTheSystemProgramsOfItsImage(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "compose.yaml")
	const text = "services: {a: {image: a}}\nx-lab: {workload: set, client: /bin/sh client.sh}\n"
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	n, err := SimulationNeeds(t.Context(), []string{path}, Options{Simulated: true})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(n.Programs, []string{"/bin/sh"}) || slices.Contains(n.Paths, "/bin") {
		t.Errorf("the programs are %q, and the mounted paths are %q", n.Programs, n.Paths)
	}
}

func TestServiceWithADockerfileNeedsItsContextAndTheEngine(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "compose.yaml")
	for name, text := range map[string]string{
		path:                             "services: {a: {build: .}}\nx-lab: {workload: set, client: /bin/sh client.sh}\n",
		filepath.Join(dir, "Dockerfile"): "FROM python:3\nCMD python3 server.py\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	n, err := SimulationNeeds(t.Context(), []string{path}, Options{Simulated: true})
	if err != nil || !n.Engine || !slices.Contains(n.Paths, dir) || len(n.Go) > 0 {
		t.Errorf("the needs are %+v, and the error is %v", n, err)
	}
}
