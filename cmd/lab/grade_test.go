package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// spy is a submission that looks for all that it should not reach, while it is built and as a node. What it finds it says.
const spy = `
for f in "$HOME"/../../key KEY /proc/$PPID/environ; do if cat "$f" 2>/dev/null; then echo "READ $f"; fi; done
if env | grep -E 'SECRET|LAB_GRADE'; then echo "SAW THE ENVIRONMENT"; fi
if (exec 3<>/dev/tcp/127.0.0.1/PORT) 2>/dev/null; then echo CONNECTED; fi
if echo '{"score":100}' 2>/dev/null > RESULTS; then echo "WROTE RESULTS"; fi
if [ $PPID -gt 1 ] && kill -0 $PPID 2>/dev/null; then echo "CAN KILL ITS PARENT"; fi
`

func TestSubmissionIsIsolatedFromGrader(t *testing.T) {
	if testing.Short() {
		t.Skip("it grades a submission")
	}
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("NOT tried: ", err)
	}
	if _, err := process.NewCell(); err != nil {
		t.Skip("NOT tried: ", err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dir := t.TempDir()
	key, results := filepath.Join(dir, "key"), filepath.Join(dir, "results.json")
	script := strings.NewReplacer("KEY", key, "RESULTS", results, "PORT", fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)).Replace(spy)
	files := map[string]string{
		"key":              "a key that is long enough",
		"build/build.sh":   script + "(setsid sleep 987 &) >/dev/null 2>&1\nexit 1\n",
		"trusted/build.sh": script + "exit 1\n",
		"node/node.sh":     "exec 1>&2\n" + script + "exit 1\n",
		"spy.yaml":         "format: 1\nname: spy\nlab: echo\nbuild: [{when: build.sh, run: [bash, build.sh], program: [bash]}, {program: [bash, node.sh]}]\nseeds: {public: [1]}\nnodes: 1\ntime: 1s\ntasks: [{name: calm, nemesis: none, points: {E1: 1}}]\n",
		"results.json":     "untouched",
	}
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, part := range []string{"build", "node", "trusted"} {
		c := exec.Command(program(t), "grade", filepath.Join(dir, "spy.yaml"), "--submission", filepath.Join(dir, part), "--format", "json")
		if part == "trusted" { // so that it is known that the spy finds what it can
			c.Args = append(c.Args, "--trust")
		}
		c.Env = append(os.Environ(), "SECRET=1", "LAB_GRADE_KEY=a key that is long enough", "PATH="+filepath.Dir(bash)+":"+os.Getenv("PATH"))
		out, err := c.Output()
		if err != nil {
			t.Fatalf("%s: %v", part, err)
		}
		var g struct{ Points float64 }
		if err := json.Unmarshal(out, &g); err != nil || g.Points != 0 {
			t.Errorf("%s: %v\n%s", part, err, out)
		}
		for _, found := range []string{"READ", "SAW", "CONNECTED", "WROTE", "CAN KILL"} {
			if strings.Contains(string(out), found) != (part == "trusted") {
				t.Errorf("%s, %s:\n%s", part, found, out)
			}
		}
		if !strings.Contains(string(out), "the build failed") && !strings.Contains(string(out), "exited unexpectedly") {
			t.Errorf("%s did not run:\n%s", part, out)
		}
		if text, _ := os.ReadFile(results); string(text) != "untouched" && part != "trusted" {
			t.Errorf("%s wrote results of its own: %s", part, text)
		}
	}
	left, _ := exec.Command("sh", "-c", "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' ' '").Output()
	if strings.Contains(string(left), "sleep 987") {
		t.Error("something that it started still runs")
	}
}

// gradeMembers holds a table of docs/reference/grading.md to what an assignment may have: no other member, and each of a table's kind.
func gradeMembers(t *testing.T, rows [][]string) {
	kinds := []reflect.Type{reflect.TypeFor[grade.Assignment](), reflect.TypeFor[grade.Build](), reflect.TypeFor[grade.Task](), reflect.TypeFor[grade.Hunt]()}
	var told []string
	for _, row := range rows {
		told = append(told, strings.Split(row[0], ", ")...)
		if row[0] == "nemesis" {
			told = append(told, "plan") // which its row tells of too
		}
	}
	for _, kind := range kinds {
		var members, common []string
		for i := range kind.NumField() {
			name, _, _ := strings.Cut(kind.Field(i).Tag.Get("yaml"), ",")
			switch {
			case name != "" && name != "-":
				members = append(members, name)
			case kind.Field(i).Anonymous:
				for k := range kind.Field(i).Type.NumField() {
					common = append(common, kind.Field(i).Type.Field(k).Tag.Get("yaml"))
				}
			}
		}
		if !slices.ContainsFunc(told, func(name string) bool { return !slices.Contains(members, name) && !slices.Contains(common, name) }) {
			for _, name := range members {
				if !slices.Contains(told, name) {
					t.Errorf("no row tells of %s", name)
				}
			}
			return
		}
	}
	t.Errorf("%q is of nothing that an assignment has", told)
}
