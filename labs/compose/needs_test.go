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
