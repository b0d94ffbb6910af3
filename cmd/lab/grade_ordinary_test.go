//go:build linux && (amd64 || arm64)

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd"
	"faultlab/internal/rotation"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
)

// needOrdinary skips a test unless the simulator can run ordinary programs, and the tools are installed.
func needOrdinary(t *testing.T, tools ...string) {
	t.Helper()
	if testing.Short() {
		t.Skip("it runs ordinary programs in the simulator")
	}
	err := gosim.OrdinaryAvailable()
	for _, tool := range tools {
		_, missing := exec.LookPath(tool)
		err = cmp.Or(err, missing)
	}
	if err != nil {
		t.Skip("NOT tried: ", err)
	}
}

// writeCourseAssignment writes a.yaml, a small assignment with the builds of the course, and its kit.
func (x teacher) writeCourseAssignment(head string) {
	files := courseFiles(x.T)
	_, builds, _ := strings.Cut(string(files["python/6-store/assignment.yaml"]), "\nbuild:")
	x.write("a.yaml", "format: 1\nname: a\nnodes: 1\nrate: 20\ncalm: 2s\nseeds: {public: [1]}\n"+head+"\nbuild:"+builds)
	for _, name := range []string{"node.py", "restart.yaml"} {
		x.write(name, string(files["python/6-store/"+name]))
	}
}

// gradeOf returns the grade of a submission under a.yaml, and its JSON.
func (x teacher) gradeOf(submission string) (g grade.Grade, text string) {
	x.Helper()
	text, _ = x.grade("a.yaml --public --trust --format json --submission "+submission, cmd.Held)
	if err := json.Unmarshal([]byte(text), &g); err != nil {
		x.Fatal(err)
	}
	return g, text
}

const pythonStore = `from node import *
node, file = Node(), Log("writes")
values = dict(file.lines)

def handle(m):
    b = m["body"]
    with node.state:
        if b["type"] != "write" and b["key"] not in values:
            raise Error(KEY_NOT_FOUND, "no such key")
        if b["type"] == "read":
            return {"type": "read_ok", "value": values[b["key"]]}
        if b["type"] == "cas" and values[b["key"]] != b["from"]:
            raise Error(PRECONDITION, "another value")
        values[b["key"]] = b["to" if b["type"] == "cas" else "value"]
        file.append([b["key"], values[b["key"]]])
        return {"type": b["type"] + "_ok"}

for kind in ("read", "write", "cas"):
    node.on(kind)(handle)
node.run()
`

func TestPythonGetsSameGradeTwiceAndNeedsFsync(t *testing.T) {
	needOrdinary(t, "python3")
	x := newTeacher(t, map[string]string{
		"safe/main.py": pythonStore, "unsafe/main.py": "import os\nos.fsync = lambda fd: None\n" + pythonStore,
	})
	x.writeCourseAssignment("lab: lin-kv\ndisk-model: strict\ntime: 5s\nshow: {public: points}\n" +
		"tasks: [{name: kills, nemesis: kill, points: {L1: 1}}, {name: power, nemesis: power-loss, points: {L1: 2}}]")
	if g, text := x.gradeOf("safe"); g.Points != 3 {
		t.Errorf("with fsync: %s", text)
	}
	g, first := x.gradeOf("unsafe")
	if g.Tasks[0].Points != 1 || g.Tasks[1].Points != 0 {
		t.Errorf("without fsync: %s", first)
	}
	if _, second := x.gradeOf("unsafe"); second != first {
		t.Errorf("the grades differ:\n%s\n%s", first, second)
	}
}

func TestCourseGradesJavaAndRust(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	java, rust := read(t, "cmd/lab/testdata/languages/Main.java"), read(t, "cmd/lab/testdata/languages/main.rs")
	const manifest = "[package]\nname = \"ids\"\nversion = \"0.1.0\"\nedition = \"2021\"\n"
	submissions := map[string]map[string]string{
		"javac": {"s/Main.java": java},
		"rustc": {"s/main.rs": rust},
		"cargo": {"s/src/main.rs": rust, "s/Cargo.toml": manifest},
	}
	for turn, tool := range slices.Sorted(maps.Keys(submissions)) {
		t.Run(tool, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, len(submissions))
			needOrdinary(t, tool)
			x := newTeacher(t, submissions[tool])
			x.writeCourseAssignment("lab: unique-ids\ndisk-model: strict\ntime: 5s\n" +
				"tasks: [{name: power, nemesis: power-loss, points: {U1: 1}}]")
			if g, text := x.gradeOf("s"); g.Points != 1 {
				t.Error(text)
			}
		})
	}
}

// reader is a submission that reports which of the files it can read, and tries to change one and to reach a port.
const reader = `
for f in %[1]s/key %[1]s/a.yaml %[1]s/class/bob/node.sh /usr/bin/env; do [ ! -r $f ] || echo -n "READ ${f##*/}; "; done >&2
{ mkdir -p %[1]s && echo changed > %[1]s/key; } 2>/dev/null
(exec 3<>/dev/tcp/127.0.0.1/%[2]d) 2>/dev/null && echo -n "CONNECTED; " >&2
echo end >&2
exit 1
`

func TestSimulatedSubmissionCannotReadCourseAmongInstalledFiles(t *testing.T) {
	needOrdinary(t, "bash")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, parent := range []string{"/usr/local/share", "/opt"} {
		t.Run(parent, func(t *testing.T) {
			dir, err := os.MkdirTemp(parent, "course-")
			if err != nil {
				t.Skip("NOT tried: ", err)
			}
			defer os.RemoveAll(dir)
			x := teacher{t, dir}
			const key = "a key that is long enough"
			const assignment = "format: 1\nname: a\nlab: echo\nnodes: 1\ntime: 1s\nseeds: {public: [1]}\n" + fairTasks +
				"build: [{program: [bash, node.sh], on: sim}]\n"
			x.write("tmp/.keep", "")
			x.write("key", key)
			x.write("a.yaml", assignment)
			x.write("class/ada/node.sh", fmt.Sprintf(reader, dir, listener.Addr().(*net.TCPAddr).Port))
			x.write("class/bob/node.sh", "exit 1")
			if out, err := exec.Command("chmod", "-R", "a+rX", dir).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			wantIsolated := func(report string) {
				t.Helper()
				if !strings.Contains(report, ": READ env; end") || x.read("key") != key {
					t.Errorf("the key is %q, and the grade:\n%s", x.read("key"), report)
				}
			}
			_, text := x.gradeOf("class/ada")
			wantIsolated(text)
			x.grade("a.yaml --all class --key key --trust", cmd.Held)
			grades, _ := filepath.Glob(filepath.Join(dir, "grades/a/students/ada*.json"))
			wantIsolated(x.read(strings.TrimPrefix(grades[0], dir)))

			if _, err := process.NewCell(); err != nil {
				t.Skip("NOT tried without --trust: ", err)
			}
			// A build could read the other submission, even if the named files are private.
			x.chmod(0o700, "a.yaml", "key", "class/ada")
			x.grade("a.yaml --submission class/ada --key key", cmd.Cannot, "could read")
			x.chmod(0o700, ".")
			text, _ = x.grade("a.yaml --submission class/ada --key key --format json", cmd.Held)
			wantIsolated(text)
		})
	}
}

func (x teacher) chmod(mode os.FileMode, names ...string) {
	for _, name := range names {
		if err := os.Chmod(filepath.Join(x.dir, name), mode); err != nil {
			x.Fatal(err)
		}
	}
}
