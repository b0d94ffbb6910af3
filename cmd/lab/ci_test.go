package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// A mistake is switched on in a commit of somebody's project: the steps of the workflows in docs/ci.md fail there and name it,
// and pass before and after.
func TestWorkflowsFailAtTheCommitWithTheMistake(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds a program at several commits")
	}
	for _, tool := range []string{"git", "bash"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the workflows were NOT run: ", err)
		}
	}
	program(t)
	found := map[string]string{}
	for _, b := range blocks(read(t, "docs/ci.md")) {
		found[b.kind] = b.text
	}
	var github struct {
		Jobs map[string]struct {
			Steps []struct{ Name, Uses, Run string }
		}
	}
	var gitlab map[string]struct {
		BeforeScript []string `yaml:"before_script"`
		Script       []string
	}
	for kind, to := range map[string]any{"yaml github": &github, "yaml gitlab": &gitlab} {
		if err := yaml.Unmarshal([]byte(found[kind]), to); err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
	}

	home, project := t.TempDir(), t.TempDir()
	write := func(path, text string) {
		t.Helper()
		path = filepath.Join(project, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"go.mod", "node.go"} {
		write(name, read(t, "labs/maelstrom/start/go/"+name))
	}
	right := read(t, "cmd/lab/testdata/ci/main.go")
	const keeps = `log.Append(Body{"element": e})`
	if !strings.Contains(right, keeps) {
		t.Fatal("the node does not keep what it acknowledges")
	}
	write("main.go", right)
	write("regress/lost-add.yaml", found["yaml regression"])

	// step runs one with fewer seeds, and the program of these files in place of one that is fetched.
	step := func(text string) (status int, out string) {
		t.Helper()
		text = strings.ReplaceAll(text, "--for 5m", "--for 1s --time 5s")
		c := exec.Command("bash", "-c", "set -eo pipefail\ngit() { [ $1 = clone ]; }\nmake() { case \"$*\" in *install*) ;; *) false ;; esac; }\n"+text)
		c.Dir = project
		c.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "GITHUB_PATH="+home+"/path", "GITHUB_STEP_SUMMARY="+home+"/summary.md")
		said, err := c.CombinedOutput()
		if c.ProcessState == nil {
			t.Fatal(err)
		}
		return c.ProcessState.ExitCode(), string(said)
	}
	run := func(name string) (status int, out string) {
		t.Helper()
		for _, s := range github.Jobs["lab"].Steps {
			if s.Name == name && s.Run != "" {
				return step(s.Run)
			}
		}
		t.Fatalf("there is no step %s", name)
		return 0, ""
	}

	for _, name := range []string{"Install", "Build", "Regressions"} {
		if status, out := run(name); status != 0 {
			t.Fatalf("%s: %d\n%s", name, status, out)
		}
	}
	if status, out := run("New seeds"); status != 0 && status != 2 {
		t.Errorf("new seeds: %d\n%s", status, out)
	}
	for _, line := range append(gitlab["lab"].BeforeScript, gitlab["lab"].Script...) {
		if status, out := step(line); status != 0 && (status != 2 || !strings.Contains(line, "--for")) {
			t.Errorf("%s: %d\n%s", line, status, out)
		}
	}
	for _, report := range []string{"regress.xml", "lab.xml"} {
		if text, err := os.ReadFile(filepath.Join(project, report)); err != nil || !strings.Contains(string(text), "<testcase ") {
			t.Errorf("%v: %s", err, text)
		}
	}

	write("main.go", strings.Replace(right, keeps, "_ = log", 1))
	run("Build")
	status, out := run("Regressions")
	if status != 1 || strings.Count(out, "\n") > 10 || !strings.Contains(out, "S1 kept") || !strings.Contains(out, `operation 1: c1 to n0`) {
		t.Errorf("with the mistake: %d\n%s", status, out)
	}
	summary, err := os.ReadFile(home + "/summary.md")
	if err != nil || !strings.HasPrefix(string(summary), "### Regressions: fail") {
		t.Errorf("%v: the summary says\n%s", err, summary)
	}
	write("main.go", right)
	run("Build")
	if status, out := run("Regressions"); status != 0 {
		t.Errorf("mended: %d\n%s", status, out)
	}
}
