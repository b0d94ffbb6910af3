//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"testing"

	"faultlab/labs/grade"
)

func TestWarmCacheOfLabBuildIsRenewedWhenLabOrGoChanges(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	defer func(before string) { source = before }(source)
	names := map[string]bool{}
	for _, versions := range [][2]string{{"lab 1", "go 1"}, {"lab 2", ""}, {"lab 2", "go 1.1"}, {"lab 2", ""}} {
		source = versions[0]
		if versions[1] != "" {
			if err := os.WriteFile(filepath.Join(dir, "go"), []byte(versions[1]), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		name, err := warmName(&grade.Build{Warm: grade.Command{"lab", "build", "os"}})
		if err != nil {
			t.Fatal(err)
		}
		names[name] = true
	}
	if len(names) != 3 {
		t.Errorf("three combinations of versions have the caches %v", names)
	}
}
