//go:build linux && (amd64 || arm64)

package gosim

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnUnsupportedGoIsRefusedWithTheFix(t *testing.T) {
	t.Setenv(untestedGoVariable, "0")
	for release, want := range map[string]string{
		"go1.19.8":               "Install go1.27.5",
		"go1.26.8 X:greenteagc":  "Set GOTOOLCHAIN=go1.27.5",
		"go1.28rc1":              "Set GOTOOLCHAIN=go1.27.5",
		"devel go1.28-0123abc X": "Set GOTOOLCHAIN=go1.27.5",
	} {
		t.Setenv("PATH", filepath.Dir(script(t, "go", `echo '{"GOVERSION": "`+release+`"}'`)))
		refused(t, "", "", true, "needs Go 1.27.\n"+want)
		refused(t, "", "", true, "set LAB_UNTESTED_GO=1")
	}
	t.Setenv("PATH", t.TempDir())
	refused(t, "", "", true, "there is no go command")
}

// goEnv returns a setting of the toolchain that the environment selects.
func goEnv(t *testing.T, name string) string {
	t.Helper()
	c := exec.Command("go", "env", name)
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		t.Fatalf("go env %s: %v", name, err)
	}
	return strings.TrimSpace(string(out))
}

// disguiseGo makes the selected toolchain report another release, and opts in to that release. The go command drops the
// arguments that match the shell pattern ignored.
func disguiseGo(t *testing.T, release, ignored string) {
	t.Helper()
	actual, root := goEnv(t, "GOROOT"), t.TempDir()
	command := script(t, "go", fmt.Sprintf(`
		for argument; do shift; case $argument in %s) ;; *) set -- "$@" "$argument" ;; esac; done
		export GOROOT=%q GOTOOLCHAIN=local
		[ "$1" = env ] || exec %[3]q "$@"
		%[3]q "$@" | sed 's/"GOVERSION": "[^"]*"/"GOVERSION": "%s"/'`,
		ignored, root, filepath.Join(actual, "bin", "go"), release))
	links := map[string]string{"bin": filepath.Dir(command)}
	for _, name := range []string{"VERSION", "go.env", "lib", "pkg", "src"} {
		links[name] = filepath.Join(actual, name)
	}
	for name, target := range links {
		if err := os.Symlink(target, filepath.Join(root, name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", links["bin"]+":"+os.Getenv("PATH"))
	t.Setenv(untestedGoVariable, "1")
}

func TestAnUntestedGoBuildsAfterTheSelfTest(t *testing.T) {
	disguiseGo(t, "go1.99.0", "nothing")
	dir := module(t, serverAndClient)
	if out := mustBuild(t, dir, "-ldflags=-w", "./cmd/server"); !strings.Contains(out, "self-test") {
		t.Errorf("the build does not mention the self-test:\n%s", out)
	}
	if got := printedBy(t, dir, "server"); got != "hello none" {
		t.Errorf("got %q", got)
	}
	t.Setenv(untestedGoVariable, "")
	refused(t, dir, "./cmd/server", true, "set LAB_UNTESTED_GO=1")
}

func TestAnUntestedGoIsRefusedIfAtomicOperationsBypassTheOverlay(t *testing.T) {
	disguiseGo(t, "go1.99.0", "-gcflags=all=*intrinsics/off")
	dir := module(t, serverAndClient)
	const cause = "fails lab's self-test\n(the scheduling points of atomic.LoadPointer take 0s instead of 50ns;"
	refused(t, dir, "./cmd/server", true, cause)
	_, err := BuildTests(t.Context(), TestBuildOptions{BuildOptions: BuildOptions{Dir: dir}})
	if err == nil || !strings.Contains(err.Error(), cause) {
		t.Errorf("BuildTests returned %v", err)
	}
}

func TestAnUntestedGoThatThePatchesDoNotFitGetsOneRefusal(t *testing.T) {
	root := t.TempDir()
	command := script(t, "go", `[ "$1" != env ] || echo '{"GOVERSION": "go1.99.0", "GOROOT": "`+root+`"}'`)
	if err := os.Symlink(filepath.Dir(command), filepath.Join(root, "bin")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(command))
	t.Setenv(untestedGoVariable, "1")
	err := Build(t.Context(), BuildOptions{})
	if text := fmt.Sprint(err); !strings.Contains(text, "do not fit") || strings.Count(text, "Set GOTOOLCHAIN") != 1 {
		t.Errorf("got %v", err)
	}
}

func TestABuildUsesTheSelectedToolchainUnchanged(t *testing.T) {
	release, experiments := goEnv(t, "GOVERSION"), goEnv(t, "GOEXPERIMENT")
	info, err := buildinfo.ReadFile(program(t, "races").Path)
	if err != nil {
		t.Fatal(err)
	}
	if info.GoVersion != release || experiments == "" && strings.Contains(info.String(), "GOEXPERIMENT") {
		t.Errorf("the toolchain is %s with the experiments %q, but the program has\n%v", release, experiments, info)
	}
}
