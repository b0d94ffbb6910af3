package cli

import (
	"archive/zip"
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs/maelstrom"
	"faultlab/nodes/cluster/docker"
)

// The tests that start containers are in labs/examples/route_test.go.

func TestOnlyCommandsThatNeedLinuxNeedDocker(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv(docker.ContainerEnv, " Always")
	t.Setenv("DOCKER_HOST", "unix://"+filepath.ToSlash(filepath.Join(t.TempDir(), "absent")))
	const simulated = "services: {a: {x-lab-go: ./server}}\nx-lab: {workload: set, client: ./server}\n"
	for name, text := range map[string]string{
		"compose.yaml": simulated, "broken.yaml": "services: 3\n", "server/main.go": "package main\n", "node.py": "",
		"regress/a.yaml": "format: 1\nlab: compose-a\ncompose: [../compose.yaml]\n",
		"regress/c.yaml": "format: 1\nlab: compose-a\ncompose: [../variable.yaml]\n",
		"variable.yaml":  strings.Replace(simulated, "./server", `"${SERVER:?}"`, 1),
		"regress/b.yaml": "format: 1\nlab: go-test\npromise: TestA\npackage: ../server\n",
	} {
		if os.MkdirAll(filepath.Dir(name), 0o777) != nil || os.WriteFile(name, []byte(text), 0o777) != nil {
			t.Fatal("cannot write ", name)
		}
	}
	const refusal = "lab: this command runs in a Linux container, but no Docker engine answers"
	run := func(line string) (int, string) {
		var out strings.Builder
		a := &app{name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
		a.offer(maelstrom.Labs()...)
		return a.run(context.Background(), strings.Fields(line)), out.String()
	}
	for line, routed := range map[string]bool{
		"run compose.yaml": true, "run . --on sim": true, "run echo --bin node.py --on sim": true,
		"test -w echo --bin node.py": true, "regress regress/a.yaml": true, "regress regress/b.yaml": true,
		"run echo --bin /absent/python3 --on sim -- node.py": true, // as a container has saved it
		"go test ./... -v": true, "go test --seeds 0": false,
		"run broken.yaml": false, "run echo --bin absent --on sim": false, "replay": false, "list": false,
		"go test --help": false, "run compose.yaml -- true": true, "run compose.yaml --on docker": false,
		"run compose.yaml --timeout 0s": false,
		"regress regress/c.yaml":        false, "regress regress/c.yaml --set SERVER=./server": true,
		"run variable.yaml": false, "run variable.yaml --set SERVER=./server": true,
	} {
		status, out := run(line)
		if strings.HasPrefix(out, refusal) != routed || routed && status != Cannot {
			t.Errorf("lab %s: exit status %d\n%s", line, status, out)
		}
	}
	if _, out := run("doctor --on sim"); !strings.Contains(out, "Go programs: no") || !strings.Contains(out, "in a container") {
		t.Errorf("lab doctor printed:\n%s", out)
	}
	t.Setenv(docker.ContainerEnv, "yes")
	if status, out := run("run compose.yaml"); status != Usage || !strings.Contains(out, "auto, always or never") {
		t.Errorf("exit status %d\n%s", status, out)
	}
}

func TestConsentToAReceivedFolderPrecedesTheContainer(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the node is a shell script, and the cache is XDG_CACHE_HOME")
	}
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "absent"))
	if err := os.WriteFile("node", []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	run := func(answer string, args ...string) (int, string) {
		var stderr strings.Builder
		a := &app{labs: maelstrom.Labs(), name: "lab", out: io.Discard, err: &stderr, keyboard: strings.NewReader(answer)}
		return a.run(t.Context(), args), stderr.String()
	}
	if status, stderr := run("", "run", "echo", "--bin", "./node", "--nodes", "1"); status != Failed {
		t.Fatal(status, stderr)
	}
	own := last(t)
	if err := os.CopyFS("received", os.DirFS(own)); err != nil {
		t.Fatal(err)
	}
	t.Setenv(docker.ContainerEnv, "always")
	for _, c := range []struct {
		folder, answer string
		asks           bool
		status         int // Cannot means that lab has looked for the engine
	}{{"received", "n\n", true, Usage}, {"received", "y\n", true, Cannot}, {own, "", false, Cannot}} {
		status, stderr := run(c.answer, "replay", c.folder)
		if status != c.status || strings.Contains(stderr, "[y/N]") != c.asks {
			t.Errorf("%+v: exit status %d\n%s", c, status, stderr)
		}
	}
}

func TestContainerRefusesACallerOfAnotherBuild(t *testing.T) {
	t.Setenv(callerEnv, `{"Name":"lab","Version":"0.1.0+1234"}`)
	if err := new(app).adoptCaller(); err == nil || exitStatus(err) != Cannot || !strings.Contains(err.Error(), "0.1.0") {
		t.Error(err)
	}
	if !mayBeOneBuild("1.0.0", "1.0.0+1234") || mayBeOneBuild("1.0.0+1234", "1.0.0+abcd") {
		t.Error("only two known commits can differ")
	}
}

func TestContainerGetsTheFoldersThatTheCommandLineNames(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the paths are those of Unix")
	}
	root := t.TempDir()
	for _, name := range []string{"project", "out", "plans", "secret"} {
		if err := os.Mkdir(filepath.Join(root, name), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	line := []string{
		"run", "--format=junit=" + root + "/out/new/lab.xml", "--plan", "../plans/a.yaml", "--format", "json=/dev/stdout",
		"--set", "dir=" + root + "/secret", "-run=/absent", "--store", "/absent/store", "--bin", "/usr/bin/env",
	}
	got := namedFolders(root+"/project", line)
	got = slices.DeleteFunc(got, func(path string) bool { return path == root+"/project" })
	if want := []string{root + "/out", root + "/plans"}; !slices.Equal(got, want) {
		t.Errorf("the folders are %q, want %q", got, want)
	}
}

func TestTwoPipesAreTwoStreams(t *testing.T) {
	var writers [2]*os.File
	for i := range writers {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		defer w.Close()
		writers[i] = w
	}
	if isOneStream(writers[0], writers[1]) {
		t.Error("standard error would be mixed into standard output")
	}
}

func TestOnlyWindowsPathsAreTranslated(t *testing.T) {
	exists := func(name string) bool { return name == "out" || name == "." || name == `out\Lee, Ann\a.zip` }
	for word, want := range map[string]string{
		`C:\work\a.yaml`:              `<C:\work\a.yaml>`,
		`--format=junit=out\lab.xml`:  `--format=junit=<out\lab.xml>`,
		`d:/runs,.\...`:               `<d:/runs>,<.\...>`,
		`out\Lee, Ann\a.zip`:          `<out\Lee, Ann\a.zip>`,
		`-run=Test\d+,`:               `-run=Test\d+,`,
		`partition:region:delay=20ms`: `partition:region:delay=20ms`,
	} {
		if got := translatePaths(word, exists, func(path string) string { return "<" + path + ">" }); got != want {
			t.Errorf("%s became %s, want %s", word, got, want)
		}
	}
}

func TestToolchainModuleBecomesAGoRoot(t *testing.T) {
	const module = "golang.org/toolchain@v0.0.1-go1.26.8.linux-arm64"
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, "go.zip"))
	if err != nil {
		t.Fatal(err)
	}
	z := zip.NewWriter(f)
	for _, name := range []string{"bin/go", "pkg/tool/linux_arm64/compile", "src/_go.mod"} {
		if _, err := z.Create(module + "/" + name); err != nil {
			t.Fatal(err)
		}
	}
	if z.Close() != nil || f.Close() != nil {
		t.Fatal("cannot write the archive")
	}
	root := filepath.Join(dir, "root")
	if err := unpackToolchain(f.Name(), module, root); err != nil {
		t.Fatal(err)
	}
	for name, executable := range map[string]bool{"bin/go": true, "pkg/tool/linux_arm64/compile": true, "src/go.mod": false} {
		info, err := os.Stat(filepath.Join(root, name))
		if err != nil || runtime.GOOS != "windows" && executable != (info.Mode()&0o111 != 0) {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
}
