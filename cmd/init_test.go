package cmd

import (
	"strings"
	"testing"
)

func TestInitPrintsTheBuildScriptOfAnExampleThatHasOne(t *testing.T) {
	t.Chdir(t.TempDir())
	for example, want := range map[string]bool{"antithesis": true, "go-service": false} {
		status, out, err := lab(t, "init", example, "--example", example)
		if status != Held || strings.Contains(out, "  sh "+example+"/build.sh\n") != want {
			t.Errorf("%s: status %d:\n%s%s", example, status, out, err)
		}
	}
}
