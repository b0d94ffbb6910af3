//go:build linux && (amd64 || arm64)

package gosim

import (
	"archive/zip"
	"bytes"
	"context"
	"debug/buildinfo"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/tools/txtar"
)

// module writes the files of a txtar archive to a new folder, with a go.mod.
func module(t *testing.T, archive string) string {
	t.Helper()
	files, err := txtar.FS(txtar.Parse([]byte("-- go.mod --\nmodule example.com/m\ngo 1.26\n" + archive)))
	dir := t.TempDir()
	if err == nil {
		err = os.CopyFS(dir, files)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// mustBuild returns what the build printed.
func mustBuild(t *testing.T, dir string, args ...string) string {
	t.Helper()
	var out strings.Builder
	helper := []byte("package main\nfunc Serve(text string) { println(\"served\", text) }\n")
	if err := Build(t.Context(), BuildOptions{Dir: dir, Args: args, Helper: helper, Output: &out}); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	return out.String()
}

// addGoFlags extends GOFLAGS. Without the flags that it already has, go would compile the standard library again.
func addGoFlags(t *testing.T, flags string) { t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" "+flags) }

// printedBy runs a program in the simulator.
func printedBy(t *testing.T, path ...string) string {
	t.Helper()
	c := start(t, 1, Service{ID: "a", Program: Program{Path: filepath.Join(path...), Args: []string{"a"}}})
	c.runFor(time.Second)
	return c.output("a")
}

func hasCounters(t *testing.T, path ...string) bool {
	t.Helper()
	info, err := buildinfo.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(info.String(), "-cover=true")
}

const serverAndClient = `
-- cmd/server/main.go --
package main
import "example.com/m/greeting"
var version = "none"
type server struct{}
func (server) Serve() { println(greeting.Text(), version) }
func main() { server{}.Serve() }
-- cmd/client/main.go --
package main
import "example.com/m/greeting"
func main() { Serve(greeting.Text()) }
-- greeting/plain.go --
//go:build !loud
package greeting
func Text() string { return "hello" }
-- greeting/loud.go --
//go:build loud
package greeting
func Text() string { return "HELLO" }
-- other.txt --
package greeting
func Text() string { return "overlaid" }
-- overlay.json --
{"Replace": {"greeting/plain.go": "other.txt"}}
`

func TestBuildTakesTheFlagsOfGoBuildAndDoesNoWorkTwice(t *testing.T) {
	dir := module(t, serverAndClient)
	args := []string{"-C", dir, "-o", "bin/", "-tags", "loud", "-ldflags=-w -X main.version=v1", "-x", "./..."}
	if out := mustBuild(t, "", args...); !strings.Contains(out, "/link ") {
		t.Fatalf("-x shows no link:\n%s", out)
	}
	if got := printedBy(t, dir, "bin/server") + ", " + printedBy(t, dir, "bin/client"); got != "HELLO v1, served HELLO" {
		t.Errorf("got %q", got)
	}
	if !hasCounters(t, dir, "bin/server") {
		t.Error("the server has no coverage counters")
	}
	if out := mustBuild(t, "", args...); strings.Contains(out, "/link ") || strings.Contains(out, "/compile ") {
		t.Errorf("the second build did work:\n%s", out)
	}
	if _, err := os.Stat(filepath.Join(dir, "cmd/client/lab.go")); err == nil {
		t.Error("the helper was written to the source folder")
	}

	c := start(t, 1, Service{ID: "a", Program: Program{Path: filepath.Join(dir, "bin/server"), Args: []string{"a"}}})
	for _, path := range []string{filepath.Join(dir, "bin/client"), ""} {
		c.runFor(time.Second)
		c.must(c.Use(t.Context(), "a", path))
		c.must(c.Boot(t.Context(), "a"))
	}
	c.runFor(time.Second)
	if got := c.output("a"); got != "HELLO v1\nserved HELLO\nHELLO v1" {
		t.Errorf("with upgrades: %q", got)
	}
}

func TestSourceThatTheCoverToolBreaksIsBuilt(t *testing.T) {
	for _, name := range []string{"greeting", "main"} {
		dir := module(t, strings.ReplaceAll(`
-- main.go --
package main
import "example.com/m/greeting"
func main() { println(greeting.Text()) }
-- greeting/text.go --
package greeting
func Text() string { return "hello" }
`, "package "+name, "\ufeffpackage "+name))
		if out := mustBuild(t, dir, "-ldflags=-w"); strings.Contains(out, "invalid BOM") || printedBy(t, dir, "m") != "hello" {
			t.Errorf("with a byte order mark in %s:\n%s", name, out)
		}
		if name != "main" && !hasCounters(t, dir, "m") {
			t.Error("the other package has lost its counters")
		}
	}
}

func TestAnOverlayInGOFLAGSIsMerged(t *testing.T) {
	dir := module(t, serverAndClient)
	addGoFlags(t, `-overlay=overlay.json '-ldflags=-w -X main.version=v2'`)
	mustBuild(t, dir, "-coverpkg", "all", "./cmd/server")
	if got := printedBy(t, dir, "server"); got != "overlaid v2" {
		t.Errorf("got %q", got)
	}
}

func TestTheSameSourceGivesTheSameBinaryInAnyFolder(t *testing.T) {
	for _, target := range []string{"./cmd/server", "cmd/server/main.go", "cmd/client/main.go"} {
		var binaries [2][]byte
		for i := range binaries {
			dir := module(t, serverAndClient)
			mustBuild(t, dir, "-o", "out", "-ldflags=-w", target)
			binaries[i], _ = os.ReadFile(filepath.Join(dir, "out"))
			if len(binaries[i]) == 0 || bytes.Contains(binaries[i], []byte(t.Name())) {
				t.Fatalf("%s: the binary is missing, or has the name of its folder", target)
			}
		}
		if !bytes.Equal(binaries[0], binaries[1]) {
			t.Errorf("%s: the binaries differ", target)
		}
	}
}

func TestCoverageFlagsSelectPackages(t *testing.T) {
	packages := []listedPackage{
		{ImportPath: "example.com/m", Dir: "/m"}, {ImportPath: "example.com/m/raft", Dir: "/m/raft"},
		{ImportPath: "example.com/more", Dir: "/more"}, {ImportPath: "golang.org/x/net", Dir: "/net"},
		{ImportPath: "github.com/a/b", Dir: "/b"}, {ImportPath: "github.com/spf13/cobra", Dir: "/cobra"},
		{ImportPath: "net/mine", Dir: "/mine"},
	}
	for args, want := range map[string]string{
		"":                             "-covermode=set -coverpkg=example.com/...,github.com/a/...,net/mine",
		"-cover=false":                 "-cover=false",
		"-coverpkg fmt":                "-cover=false",
		"-coverpkg ./...":              "-covermode=set -coverpkg=example.com/m/...",
		"-coverpkg .,golang.org/x/...": "-covermode=set -coverpkg=example.com/m,golang.org/...",
		"-coverpkg all -covermode count": "-covermode=count " +
			"-coverpkg=example.com/...,github.com/...,golang.org/...,net/mine",
	} {
		b := &builder{BuildOptions: BuildOptions{Dir: "/m"}, all: environmentFlags(args)}
		if got := strings.Join(b.coverageFlags(packages), " "); got != want {
			t.Errorf("%q: got %s, want %s", args, got, want)
		}
	}
}

// refused fails the test unless Build returns a BuildError with the text.
func refused(t *testing.T, dir, args string, machine bool, want string) {
	t.Helper()
	err := Build(t.Context(), BuildOptions{Dir: dir, Args: strings.Fields(args)})
	if e := (*BuildError)(nil); !errors.As(err, &e) || e.Machine != machine || !strings.Contains(e.Text, want) {
		t.Errorf("%s: got %v, want %q", args, err, want)
	}
}

func TestUnsupportedBuildFlagsAreRefused(t *testing.T) {
	dir := module(t, serverAndClient)
	for args, want := range map[string]string{
		"-race=often":           "expected true, false or effects",
		"--msan=1":              "-msan needs cgo",
		"-buildmode pie":        "only -buildmode=exe",
		"-compiler=gccgo":       "the standard compiler",
		"-trimpath=false":       "depend on the folder",
		"-arch riscv64":         "for amd64 and arm64",
		"-o":                    "-o needs a value",
		"-C nowhere":            "no such folder",
		"-overlay other.txt":    "-overlay other.txt: invalid character",
		"-nonsense ./cmd/...":   "flag provided but not defined: -nonsense",
		"./cmd/nothing":         "cmd/nothing",
		"example.com/a@v1 ./..": "all packages or none",
	} {
		refused(t, dir, args, false, want)
	}
	t.Setenv("GOFLAGS", "-asan")
	refused(t, dir, "./cmd/server", false, "-asan needs cgo")
}

const cgoPackages = `
-- only/c.go --
package only
import "C"
-- tagged/c.go --
//go:build cgo
package tagged
-- partly/c.go --
package partly
import "C"
func Compress() {}
-- partly/doc.go --
package partly
-- user/user.go --
package user
import "example.com/m/partly"
var _ = partly.Compress
-- stub/c.go --
package stub
import "C"
-- stub/mock.go --
//go:build !cgo
package stub
func Open() { panic("this build has CGO_ENABLED=0") }
-- fallback/c.go --
package fallback
import "C"
func Sum() {}
-- fallback/pure.go --
//go:build !cgo
package fallback
func Sum() { println("summing without cgo") }
-- typo/typo.go --
package typo
import "example.com/m/fallback"
var _ = fallback.Sun
`

func TestCgoIsRefusedByTheNameOfItsPackage(t *testing.T) {
	dir := module(t, cgoPackages)
	t.Setenv("CGO_ENABLED", "")
	refused(t, dir, "./only", false, "package example.com/m/only needs cgo (c.go")
	refused(t, dir, "only/c.go", false, "only/c.go needs cgo")
	refused(t, dir, "./tagged", false, "package example.com/m/tagged needs cgo (c.go")
	refused(t, dir, "./user", false, "package example.com/m/partly needs cgo (c.go")
	refused(t, dir, "./stub", false, "is a stub (mock.go)")
	mustBuild(t, dir, "./fallback")
	if err := Build(t.Context(), BuildOptions{Dir: dir, Args: []string{"./typo"}}); err == nil ||
		!strings.Contains(err.Error(), "undefined: fallback.Sun") || strings.Contains(err.Error(), "needs cgo") {
		t.Errorf("a typing error: %v", err)
	}
	t.Setenv("CGO_ENABLED", "0")
	if out := mustBuild(t, dir, "./stub"); !strings.Contains(out, "warning: package example.com/m/stub is a stub") {
		t.Errorf("with CGO_ENABLED=0: %s", out)
	}
}

// script writes an executable shell script to a new folder.
func script(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAnInterruptedBuildLeavesNothingBehind(t *testing.T) {
	dir, temp, fifo := module(t, serverAndClient), t.TempDir(), filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	tool := script(t, "tool", "exec sleep 600 >"+fifo)
	t.Setenv("TMPDIR", temp)
	t.Setenv("GOTMPDIR", "")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	toolEnded := make(chan struct{})
	go func() {
		defer close(toolEnded)
		if f, err := os.Open(fifo); err == nil { // returns when the tool runs
			defer f.Close()
			cancel()
			_, _ = f.Read(make([]byte, 1)) // returns when the tool has ended
		}
	}()
	err := Build(ctx, BuildOptions{Dir: dir, Args: []string{"-p", "1", "-toolexec", tool, "./cmd/server"}})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	<-toolEnded
	if left, _ := os.ReadDir(temp); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestAPackageIsBuiltAtAVersion(t *testing.T) {
	proxy, dir := module(t, `
-- example.com/tool/@v/list --
v1.0.0
-- example.com/tool/@v/v1.0.0.info --
{"Version": "v1.0.0"}
-- example.com/tool/@v/v1.0.0.mod --
module example.com/tool
`), t.TempDir()
	writeZip(t, filepath.Join(proxy, "example.com/tool/@v/v1.0.0.zip"),
		"example.com/tool@v1.0.0/main.go", `package main; func main() { println("released") }`)
	for name, value := range map[string]string{
		"GOPROXY": "file://" + proxy, "GOSUMDB": "off", "GOMODCACHE": t.TempDir(),
	} {
		t.Setenv(name, value)
	}
	addGoFlags(t, "-modcacherw")
	mustBuild(t, dir, "-ldflags=-w", "example.com/tool@v1.0.0")
	if got := printedBy(t, dir, "tool"); got != "released" {
		t.Errorf("got %q", got)
	}
}

func writeZip(t *testing.T, path, name, text string) {
	t.Helper()
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	w, err := archive.Create(name)
	if err == nil {
		_, err = w.Write([]byte(text))
	}
	if err := errors.Join(err, archive.Close(), os.WriteFile(path, data.Bytes(), 0o666)); err != nil {
		t.Fatal(err)
	}
}
