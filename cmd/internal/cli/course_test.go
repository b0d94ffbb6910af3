package cli

import (
	"os"
	"strings"
	"testing"

	"faultlab/labs/grade"
)

func TestCourseNewWritesOnceAndPrintsNextSteps(t *testing.T) {
	t.Chdir(t.TempDir())
	status, out, err := lab(t, "course", "new", "my course")
	if status != Held || err != "" || strings.Count(out, "\n") != 5 || !strings.Contains(out, "solutions are public") {
		t.Fatalf("%d: %s%s", status, out, err)
	}
	for _, name := range []string{"README.md", "go/1-echo/assignment.yaml", "solutions/1-echo"} {
		if !strings.Contains(out, "'my course/"+name+"'") {
			t.Errorf("%s is not named so that a shell takes it:\n%s", name, out)
		}
		if _, err := os.Stat("my course/" + name); err != nil {
			t.Error(err)
		}
	}
	for _, name := range []string{"go/1-echo", "python/8-hunt", "go/raft/4-snapshots"} {
		a, err := grade.Read("my course/" + name + "/assignment.yaml")
		if err != nil || !a.Allows(versionID()) || a.Allows("1.0.0") {
			t.Errorf("%s does not pin this version: %v", name, err)
		}
	}
	for _, c := range []struct{ args, err string }{
		{"course new my_course", "my course: the folder is not empty"},
		{"course", "no folder given"},
		{"course new", "no folder given"},
		{"course nwe x", `unknown command "nwe": did you mean new?`},
		{"course new x y", `"y" is one argument too many`},
	} {
		args := strings.Fields(c.args)
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "_", " ")
		}
		if status, out, err := lab(t, args...); status != Usage || out != "" || !strings.Contains(err, c.err) {
			t.Errorf("lab %s: %d: %s%s", c.args, status, out, err)
		}
	}
}
