// Package ci tests the scripts in .ci, and that they leave no test out.
package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const root = "../.."

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, path))
	must(t, err)
	return string(content)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// command returns a command that inherits no settings from a make or a .ci/long that runs these tests.
func command(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	for _, tool := range []string{"bash", "git", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("*** SKIPPED: ", err)
		}
	}
	c := exec.Command(args[0], args[1:]...)
	c.Dir = dir
	c.Env = append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "LAB_ROTATION=", "LAB_ROTATION_SEEDS=",
		"SEEDS=", "RUN=", "ON=")
	return c
}

// output runs a command that must succeed.
func output(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := command(t, dir, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", args, err, out)
	}
	return string(out)
}

// longSuites returns the names of the suites of .ci/long.
func longSuites(t *testing.T) (names []string) {
	lists := regexp.MustCompile(`(?m)^(?:alone|timed|simulated)=\(([^)]*)\)`)
	for _, list := range lists.FindAllStringSubmatch(read(t, ".ci/long"), -1) {
		names = append(names, strings.Fields(list[1])...)
	}
	if len(names) == 0 {
		t.Fatal("found no suite in .ci/long")
	}
	return names
}
