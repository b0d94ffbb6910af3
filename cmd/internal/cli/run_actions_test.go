package cli

import (
	"os"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestActionsArePrintedSelectedAndSaved(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierGuarantee, tooSlow)
	l.Actions.Kinds = []string{"write"}
	l.Actions.Of = func(request any) (kind, text string) {
		if _, is := request.(register.Put); is {
			return "write", "write the register"
		}
		return "", ""
	}
	for name, text := range map[string]string{"old.yaml": "format: 1\n", "new.yaml": "format: 1\nactions: none\n"} {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	const run = "run register --time 1s --calm 1s --verbose "
	expect(t, l, run+"--actions split", Usage, `no admin action "split"`)
	expect(t, l, run+"--plan new.yaml", Failed, "!actions of")
	expect(t, l, run+"--plan new.yaml --actions all", Failed, "actions of the workload: write")
	expect(t, l, run+"--plan old.yaml", Failed, "actions of the workload: write")
	expect(t, l, "shrink --save r.yaml --budget 0", Failed, "also fails without the workload's admin actions")
	if text, _ := os.ReadFile("r.yaml"); !strings.Contains(string(text), "actions: none") {
		t.Errorf("the regression is:\n%s", text)
	}
}
