package cli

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

func TestInitMentionsQuorumsField(t *testing.T) {
	if status, out, err := lab(t, "init", t.TempDir()); status != Held || !strings.Contains(out, "x-lab.quorums") {
		t.Errorf("status %d:\n%s%s", status, out, err)
	}
}
