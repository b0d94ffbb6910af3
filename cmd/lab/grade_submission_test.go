//go:build linux && (amd64 || arm64)

package main

import (
	"archive/zip"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/cmd"
)

// These builds compile a package without imports and write no program, so a grade has this text if the build succeeded.
const (
	compileOnly = "when: main.go, run: [go, build, .], program: [node.bin], time: 1h"
	compiled    = "node.bin is missing"
)

func TestAmbiguousSubmissionGetsNoGrade(t *testing.T) {
	x := newTeacher(t, map[string]string{
		"a.yaml": echoAssignment + fairTasks, "class/ada/old/main.py": "1", "class/ada/new/main.py": "2",
		"class/bob/echo.py": "", "class/cy/report.pdf": "",
	})
	x.grade("a.yaml --public --trust --all class", cmd.Internal, "ada: no grade", "bob: no grade", "cy: 0 of 5")
	if book := x.read("grades/a/grades.csv"); !strings.Contains(book, "ada,,5") || !strings.Contains(book, "echo.py") {
		t.Error(book)
	}
	for _, args := range []string{"a.yaml --public --trust --submission class/bob", "missing.yaml"} {
		x.write("out.json", `{"score": 5}`)
		x.grade(args+" --format gradescope=out.json", cmd.Usage)
		if _, err := os.Stat(filepath.Join(x.dir, "out.json")); err == nil {
			t.Errorf("%s: Gradescope gets a score", args)
		}
	}
}

func TestCompleteProgramIsBuiltWithoutAnOptionalKit(t *testing.T) {
	const build = echoOnOneNode + "build: [{kit: [go.mod, node.go], " + compileOnly
	x := newTeacher(t, map[string]string{
		"a.yaml": build + "}]", "only.yaml": build + ", files: [main.go]}]",
		"go.mod": "module node", "node.go": "package node; type Body int",
		"complete/main.go": "package node; type Body string", "partial/main.go": "package node; var _ Body",
		"broken/main.go": "package node; var _ Body = typo",
	})
	x.grade("a.yaml --trust --submission complete", cmd.Held, compiled)
	x.grade("a.yaml --trust --submission partial", cmd.Held, compiled)
	x.grade("a.yaml --trust --submission broken", cmd.Held, "undefined: typo", "added its node.go")
	x.grade("only.yaml --trust --submission complete", cmd.Held, "Body redeclared")
	x.grade("a.yaml --trust --submission complete --check --mutants 1", cmd.Usage, "no code to mutate")

	x.write("moves.yaml", echoOnOneNode+
		`build: [{kit: [node.go], program: [node.bin], run: [sh, -c, 'test -d ../old || ! { mv $PWD ../old; mkdir $PWD; }']}]`)
	x.grade("moves.yaml --trust --submission partial", cmd.Held, "the build failed") // and it is not repeated
}

func TestMainPackageMayBeBelowGoMod(t *testing.T) {
	x := newTeacher(t, map[string]string{
		"kit.yaml":    echoOnOneNode + "build: [{kit: [go.mod], " + compileOnly + "}]",
		"module.yaml": echoOnOneNode + "build: [{" + strings.Replace(compileOnly, "main.go", "go.mod", 1) + "}]",
		"go.mod":      "module node", "s/go.mod": "module ids", "s/internal/kit/kit.go": "package kit",
		"s/cmd/node/main.go": `package node; import _ "ids/internal/kit"`,
	})
	x.grade("kit.yaml --trust --submission s", cmd.Usage, compiled) // 0 points with other code need a review
	x.grade("module.yaml --trust --submission s", cmd.Held, compiled)
}

func TestModuleOfANewerGoGetsNoGrade(t *testing.T) {
	x := newTeacher(t, map[string]string{
		"a.yaml":   echoOnOneNode + "build: [{env: {GOTOOLCHAIN: local}, " + compileOnly + "}]",
		"s/go.mod": "module node\ngo 1.999", "s/main.go": "package node",
	})
	x.grade("a.yaml --trust --submission s", cmd.Usage, "needs a review", "1.999")
}

func TestStudentAndTeacherGetTheSameModules(t *testing.T) {
	x := newIsolatingTeacher(t)
	var archive strings.Builder
	w := zip.NewWriter(&archive)
	entry, err := w.Create("example.com/lib@v1.0.0/lib.go")
	if err == nil {
		_, err = entry.Write([]byte("package lib"))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	const version = "proxy/example.com/lib/@v/v1.0.0"
	x.write(version+".zip", archive.String())
	x.write(version+".mod", "module example.com/lib")
	x.write(version+".info", `{"Version": "v1.0.0"}`)
	x.env = append(x.env, "GOPROXY=file://"+x.dir+"/proxy", "GOSUMDB=off", "GOMODCACHE="+t.TempDir(), "GOFLAGS=-modcacherw")
	x.write("s/go.mod", "module node\ngo 1.26\nrequire example.com/lib v1.0.0")
	x.write("s/main.go", `package node; import _ "example.com/lib"`)
	for _, c := range []struct{ prepare, field, student, teacher string }{
		{"tidy", "", compiled, "the folder vendor"},
		{"tidy", ", modules: []", "the folder vendor", "the folder vendor"},
		{"tidy", ", modules: [example.com/lib@v1.0.0]", compiled, compiled},
		{"vendor", ", modules: []", compiled, compiled},
	} {
		prepare := exec.Command("go", "mod", c.prepare)
		prepare.Dir, prepare.Env = filepath.Join(x.dir, "s"), x.env
		if out, err := prepare.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		x.write("a.yaml", echoOnOneNode+"build: [{"+compileOnly+c.field+"}]")
		x.expect("s --trust", nil, 0, c.student)
		x.expect("s", nil, 0, c.teacher)
	}
	x.write("a.yaml", echoOnOneNode+"build: [{run: [go, build, .], program: [\"true\"], modules: [example.com/lib@v1.0.0]}]")
	for dir, code := range map[string]string{"other": "import _", "newer": "import lib"} {
		x.write(dir+"/go.mod", "module node\ngo 1.26\nrequire example.com/lib v1.1.0")
		x.write(dir+"/go.sum", "")
		x.write(dir+"/main.go", "package node; "+code+` "example.com/lib"`)
	}
	for _, trust := range []string{" --trust", ""} {
		x.expect("other"+trust, nil, 0, "example.com/lib@v1.0.0 in place of your")
		if out := x.run("grade a.yaml --submission newer"+trust, cmd.Usage); !strings.Contains(out, "needs a review") {
			t.Errorf("a submission that does not build with the assignment's version gets no review:\n%s", out)
		}
	}
	x.write("a.yaml", echoOnOneNode+"build: [{"+compileOnly+", modules: [example.com/lost@v1.0.0]}]")
	x.run("grade a.yaml --warm", cmd.Cannot)
}

func TestMistypedProjectIsSuggested(t *testing.T) {
	for _, verb := range []string{"run", "list"} {
		if out, _ := exec.Command(program(t), verb, "raftt").CombinedOutput(); !strings.Contains(string(out), "mean raft?") {
			t.Errorf("%s", out)
		}
	}
}
