package cli

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"faultlab/labs/grade"
	"faultlab/nodes/cluster/docker"
)

const routedAssignment = `format: 1
name: a
lab: echo
seeds: {public: [1], secret: 1}
tasks: [{plan: ../plans/p.yaml, points: {E1: 5}}]
build:
  - {when: wasm.go, run: [go, build, -o, node.wasm, .], program: [node.wasm]}
  - {when: main.go, run: [lab, build, -o, node, .], program: [node], warm: [go, build, fmt]}
  - {when: main.py, program: [python3, main.py]}
  - {when: Main.java, run: [sh, -c, javac Main.java], tools: [javac], program: [java, Main], on: sim}
`

// inGradingFolder changes to a new folder with an assignment, a hunt and a class. There is no Docker engine.
func inGradingFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("DOCKER_HOST", "unix://"+filepath.ToSlash(filepath.Join(t.TempDir(), "absent")))
	var export bytes.Buffer
	z := zip.NewWriter(&export)
	if err := errors.Join(z.AddFS(fstest.MapFS{"ada/wasm.go": {}, "bob/main.py": {}}), z.Close()); err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{
		"a/a.yaml":      {Data: []byte(routedAssignment)},
		"a/pinned.yaml": {Data: []byte(routedAssignment + "lab-version: 0.1\n")},
		"plans/p.yaml":  {Data: []byte("format: 1\nfaults: []\n")},
		"hunt.yaml":     {Data: []byte("format: 1\nname: h\nlab: multi-master\nhunt: {bugs: [x]}\n")},
		"export.zip":    {Data: export.Bytes()},
		"key":           {},

		"class/wasm/wasm.go": {}, "class/go/main.go": {}, "pythons/ada/main.py": {}, "class/python/main.py": {},
		"class/java/Main.java": {}, "class/none/notes.txt": {},
	}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
}

// inspectedGrade returns the router of a system other than Linux, after it has inspected the arguments of lab grade.
func inspectedGrade(t *testing.T, line string) *router {
	t.Helper()
	a := &app{name: "lab", out: io.Discard, err: io.Discard}
	r := &router{app: a, flags: a.gradeCommand().Flags()}
	if err := r.flags.Parse(strings.Fields(line)); err != nil {
		t.Fatal(err)
	}
	r.inspectGrade(t.Context(), r.flags.Args())
	return r
}

func TestGradeNeedsLinuxOnlyForTheBuildsOfItsSubmissions(t *testing.T) {
	inGradingFolder(t)
	for line, want := range map[string]string{
		"a/a.yaml --trust --submission class/wasm":          "",
		"a/a.yaml --trust --submission class/go":            "required go",
		"a/a.yaml --trust --submission class/python":        "optional python3",
		"a/a.yaml --trust --submission class/java":          "optional java javac python3",
		"a/a.yaml --trust --all class":                      "required go java javac python3",
		"a/a.yaml --trust --all export.zip":                 "optional go python3",
		"a/a.yaml --submission class/wasm":                  "required sandbox go",
		"a/a.yaml --all pythons":                            "required sandbox python3",
		"a/a.yaml --trust --in-class --submission class/go": "",
		"a/a.yaml --submission class/none":                  "",
		"a/a.yaml --submission absent":                      "",
		"a/a.yaml --check":                                  "",
		"a/a.yaml --check --submission class/python":        "required sandbox python3",
		"a/a.yaml --warm":                                   "optional go",
		"a/pinned.yaml --submission class/go":               "",
		"a/pinned.yaml --submission class/go --any-version": "required sandbox go",
		"hunt.yaml --all class":                             "",
		"key":                                               "",
	} {
		var got []string
		if n := inspectedGrade(t, line).needs; n != nil {
			got = []string{"required"}
			if n.optional {
				got[0] = "optional"
			}
			if n.sandbox {
				got = append(got, "sandbox")
			}
			if len(n.Go) > 0 {
				got = append(got, "go")
			}
			got = append(got, slices.Compact(slices.Sorted(slices.Values(n.tools)))...)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("lab grade %s: got %q, want %q", line, got, want)
		}
	}
}

func TestGradeWithoutDockerRunsDirectlyOnlyIfItCan(t *testing.T) {
	inGradingFolder(t)
	for _, c := range []struct {
		flags          string
		forced, direct bool
	}{
		{"--trust --submission class/python", false, true},
		{"--trust --submission class/python", true, false},
		{"--trust --submission class/go", false, false},
		{"--submission class/python", false, false},
	} {
		var stderr strings.Builder
		r, ran := inspectedGrade(t, "a/a.yaml "+c.flags), false
		r.always, r.err = c.forced, &stderr
		err := r.dispatch(t.Context(), nil, func() error { ran = true; return nil })
		warned := strings.Contains(stderr.String(), "without its Linux container")
		if ran != c.direct || warned != c.direct || !c.direct && exitStatus(err) != Cannot {
			t.Errorf("%+v: ran is %t; %v\n%s", c, ran, err, &stderr)
		}
	}
}

func TestGoOfThisMachineReadsOnlyTrustedSubmissions(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the go command of this test is a shell script")
	}
	inGradingFolder(t)
	calls := absolutePaths("calls")[0]
	script := []byte("#!/bin/sh\necho \"$@\" >> '" + calls + "'\n")
	if err := errors.Join(os.WriteFile("go", script, 0o755), os.WriteFile("class/go/go.sum", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(calls))
	for _, flag := range []string{"", "--trust"} {
		needs := inspectedGrade(t, "a/a.yaml --all class "+flag).needs
		if isRegularFile(calls) != (flag != "") {
			t.Errorf("with %q, whether go has run is %t", flag, isRegularFile(calls))
		}
		if _, has := needs.Go[absolutePaths("a")[0]]; !has || len(needs.Go) != 1 {
			t.Errorf("these folders select the release of Go: %q", needs.Go)
		}
		if !slices.Contains(needs.Paths, absolutePaths("plans/p.yaml")[0]) {
			t.Errorf("the plan is not among %q", needs.Paths)
		}
	}
}

func TestToolsOfABuild(t *testing.T) {
	for _, c := range []struct{ run, program, want string }{
		{"lab build -o node .", "node -v", "lab"},
		{"go build", "node", "go"},
		{"", "node main.js", "node"},
		{"", "main.py", "python3"},
		{"", "node.wasm", ""},
		{"", "/opt/course/run", "/opt/course/run"},
		{"rustc main.rs", "main", "rustc python3"},
		{"sh build.sh", "main", "sh python3"}, // lab has no image for a script with unknown tools
	} {
		got := toolsOf(&grade.Build{Run: strings.Fields(c.run), Program: strings.Fields(c.program)}, false)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestSandboxHidesEveryFolderOrRefuses(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	w := docker.Workspace{Folders: []docker.Folder{
		{Path: dir}, {Path: dir, Target: containerGoRoot}, {Path: dir, Target: containerGoModules},
	}}
	first := "/" + strings.Split(docker.ContainerPath(dir), "/")[1]
	h, err := hostSandbox(&w, "501:20", nil)
	if err != nil || !slices.Equal(w.Private, []string{"/.lab", first}) || h.UID != 501 || h.GID != 20 {
		t.Errorf("got %+v, %v", h, err)
	}
	w = docker.Workspace{Folders: []docker.Folder{{Path: docker.HostPath(first)}}}
	if _, err := hostSandbox(&w, "0:0", nil); !errors.As(err, new(*docker.Cannot)) {
		t.Errorf("the top-level folder %s gave %v", first, err)
	}
}

func TestAContainerThatCannotStartLeavesNoEarlierGrade(t *testing.T) {
	inGradingFolder(t)
	t.Setenv(docker.ContainerEnv, "always")
	if err := os.WriteFile("grade.json", []byte(`{"points": 5}`), 0o666); err != nil {
		t.Fatal(err)
	}
	a := &app{name: "lab", out: io.Discard, err: io.Discard}
	status := a.run(t.Context(), strings.Fields("grade a/a.yaml --submission class/python --public --format json=grade.json"))
	if status != Cannot || isRegularFile("grade.json") {
		t.Errorf("the status is %d, and the file exists: %t", status, isRegularFile("grade.json"))
	}
}
