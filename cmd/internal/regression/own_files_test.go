package regression

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A file that selects only its own guarantee would pass with a dead Raft group.
func TestRegressionsOfTheDesignsCheckRecovery(t *testing.T) {
	names, err := filepath.Glob("../../../labs/designs/*/regressions/*.yaml")
	if err != nil || len(names) == 0 {
		t.Fatalf("found %d files: %v", len(names), err)
	}
	for _, name := range names {
		r, err := Read(name)
		if err != nil {
			t.Fatal(err)
		}
		if check := maps.Collect(r.Flags())["check"]; check != "" && !slices.Contains(strings.Split(check, ","), "R4") {
			t.Errorf("%s: remove check, or add R4 to it", name)
		}
	}
}
