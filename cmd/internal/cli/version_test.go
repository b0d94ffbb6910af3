package cli

import (
	"runtime"
	"strings"
	"testing"
)

func TestTheVersionNamesCommitAndRelease(t *testing.T) {
	status, out, _ := lab(t, "version")
	if status != Held || !strings.HasPrefix(out, "lab "+version+", commit ") || !strings.Contains(out, runtime.Version()) {
		t.Errorf("status %d: %s", status, out)
	}
	if _, same, _ := lab(t, "--version"); same != out {
		t.Errorf("--version prints %s", same)
	}
}
