package cli

import (
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestAStageIsListedAndRunsOnlyAProgram(t *testing.T) {
	t.Chdir(t.TempDir())
	l, stage := register.Lab(), nodeless()
	stage.Name, stage.About = "first", "One node."
	l.Internal.Stages = []labs.Lab{stage}
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"list stages", Held, "1  One node."},
		{"run " + l.Name + " --stage 2", Usage, "stages 1 to 1"},
		{"run " + l.Name + " --stage 1", Usage, "a stage runs your own node"},
		{"run first", Usage, "a stage runs your own node"},
		{"run " + l.Name + " --stage 1 --image node:1", Usage, "cannot run an --image"},
		{"run first --image node:1", Usage, "cannot run an --image"},
	} {
		status, out, err := labOf(t, t.Context(), l, terminal.Screen{Width: 80}, strings.Fields(c.args)...)
		if status != c.status || !strings.Contains(out+err, c.want) {
			t.Errorf("lab %s: status %d, want %d and %q:\n%s%s", c.args, status, c.status, c.want, out, err)
		}
	}
}

func TestAProjectWithoutADesignNeedsAStage(t *testing.T) {
	t.Chdir(t.TempDir())
	l := labs.Lab{Name: "paxos"}
	l.Internal.Stages = []labs.Lab{nodeless()}
	for args, want := range map[string]string{
		"list stages":         "run paxos --stage N",
		"run paxos":           "run paxos --stage 1 --bin",
		"protocol paxos":      "is a course project",
		"run paxos --stage 1": "a stage runs your own node",
		"run paxos --stage 2": "has stages 1 to 1",
	} {
		_, out, err := labOf(t, t.Context(), l, terminal.Screen{Width: 80}, strings.Fields(args)...)
		if !strings.Contains(out+err, want) {
			t.Errorf("lab %s: want %q:\n%s%s", args, want, out, err)
		}
	}
}
