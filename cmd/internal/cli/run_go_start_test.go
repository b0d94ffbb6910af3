//go:build linux && (amd64 || arm64)

package cli

import (
	"os"
	"strings"
	"testing"

	"faultlab/labs"
)

func testGoFailedStart(t *testing.T) {
	put(t, "store/store.go", "package store\n")
	put(t, "compose.yaml", strings.Replace(goSetFile, `volumes: [/data], environment: {SYNC: "yes"`,
		`volumes: ["${data:-/elsewhere}"], environment: {SYNC: "yes"`, 1))
	out := typeWith(t, t.Context(), nil, Usage, passingGoRun)
	dir := lineAfter(t, out, "logs:")
	if entries, _ := os.ReadDir("store"); len(entries) != 1 || !strings.HasPrefix(dir, "lab-store/") {
		t.Errorf("the run is in %s, and the package store has %v", dir, entries)
	}
	merged := contentOf(t, dir, labs.MergedLogFile)
	wantAll(t, merged, "other | panic: open /data/set")
	if strings.HasPrefix(merged, "0.000000") {
		t.Errorf("the lines have lost their times:\n%s", merged)
	}
	again := typeWith(t, t.Context(), nil, Usage, "lab replay --exact --trace")
	wantAll(t, again, "crashed during start-up", "the same bytes as the saved run")
	wantAll(t, contentOf(t, dir, traceFile), "other | openat")
	wantAll(t, typeWith(t, t.Context(), nil, Unknown, "lab check "+dir), "the run ended with an error")
	fixed := typeWith(t, t.Context(), nil, Held, lineAfter(t, out, "repeat it:")+" --set data=/data")
	wantAll(t, contentOf(t, lineAfter(t, fixed, "run folder:"), labs.MergedLogFile), "FAULT | fault 1, kill")
}
