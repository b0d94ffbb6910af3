//go:build linux && (amd64 || arm64)

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"faultlab/cmd"
)

// Both nodes repeat their ids after a restart.
const (
	forgetfulGo = `package main

import ("bufio"; "encoding/json"; "fmt"; "os")

func main() {
	issued := 0
	for in := bufio.NewScanner(os.Stdin); in.Scan(); issued++ {
		var m struct { Src, Dest string; Body map[string]any }
		json.Unmarshal(in.Bytes(), &m)
		body := map[string]any{"type": fmt.Sprint(m.Body["type"], "_ok"), "in_reply_to": m.Body["msg_id"]}
		if m.Body["type"] == "generate" { body["id"] = fmt.Sprint(m.Dest, "-", issued) }
		json.NewEncoder(os.Stdout).Encode(map[string]any{"src": m.Dest, "dest": m.Src, "body": body})
	}
}`
	forgetfulPython = `import json, sys
from ids import make
for issued, line in enumerate(sys.stdin):
    m = json.loads(line); b = m["body"]
    r = {"type": b["type"] + "_ok", "in_reply_to": b["msg_id"]}
    if b["type"] == "generate": r["id"] = make(m["dest"], issued)
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": r}), flush=True)
`
)

const idsAssignment = `format: 1
name: a
lab: unique-ids
nodes: 1
rate: 10
time: 4s
calm: 2s
budget: 1h
build:
  - {when: main.go, run: [lab, build, -o, node.bin, .], program: [node.bin], time: 1h}
  - {when: wasm.go, run: [go, build, -o, node.wasm, .], env: {GOOS: wasip1, GOARCH: wasm}, program: [node.wasm], time: 1h}
  - {when: main.py, program: [python3, main.py]}
  - {when: built.py, run: [sh, -ec, "test -f 'built.py'\ncp built.py out.py"], program: [python3, out.py]}
`

// printedCommand matches a command of a grade with its label. It continues after a backslash and within quotes.
var printedCommand = regexp.MustCompile(`(?ms)^ +(see it|try|see why): ((?:\\.|'[^']*'|[^\n])+)`)

// follow executes the commands of a grade in a folder. Each must show the violation, and their labels must be these.
func (x teacher) follow(grade, folder, labels string) {
	x.Helper()
	var got []string
	for _, m := range printedCommand.FindAllStringSubmatch(grade, -1) {
		got = append(got, m[1])
		c := exec.Command("sh", "-c", m[2])
		c.Dir = filepath.Join(x.dir, folder)
		c.Env = append(os.Environ(), "PATH="+filepath.Dir(program(x.T))+":"+os.Getenv("PATH"))
		out, err := c.CombinedOutput()
		if c.ProcessState.ExitCode() != cmd.Failed || !strings.Contains(string(out), "U1 unique was violated") {
			x.Errorf("%s: %v\n%s", m[2], err, out)
		}
	}
	if strings.Join(got, ", ") != labels {
		x.Errorf("the commands are %q, want %s:\n%s", got, labels, grade)
	}
}

func TestEveryCommandOfAGradeWorksAsPrinted(t *testing.T) {
	needOrdinary(t, "python3")
	const (
		calm   = "tasks: [{nemesis: none, points: {U1: 1}, seeds: {public: [1]}}]\n"
		search = calm + "search: {points: 1, guarantees: U1, faults: kill, work: {public: 1s, secret: 1s}}"
		plan   = "seeds: {public: [1], secret: 1}\ntasks: [{plan: kill.yaml, points: {U1: 1}}]"
		secret = "seeds: {public: [], secret: 1}\ntasks: [{nemesis: kill, points: {U1: 1}}]"
		kill   = "format: 1\nfaults: [{kind: kill, at: 1s, for: 1s, nodes: [n0], when: ['3 acks or 1s']}]"
	)
	for _, c := range []struct{ name, file, tasks string }{
		{"Go, a plan", "main.go", plan}, {"Go, the search", "main.go", search}, {"WebAssembly, a plan", "wasm.go", plan},
		{"Python, a plan", "main.py", plan}, {"Python, the search", "main.py", search}, {"a script, secret seeds", "built.py", secret},
	} {
		t.Run(c.name, func(t *testing.T) {
			x := newTeacher(t, map[string]string{"a.yaml": idsAssignment + c.tasks, "kill.yaml": kill, "key": "a key that is long enough"})
			if filepath.Ext(c.file) == ".go" {
				x.write("s/go.mod", "module node\ngo 1.27")
				x.write("s/"+c.file, forgetfulGo)
			} else {
				x.write("s/ids.py", "def make(node, n): return '%s-%d' % (node, n)")
				x.write("s/"+c.file, forgetfulPython)
			}
			if c.file != "main.py" { // Python's runs are slow, and built.py covers these commands
				out, _ := x.grade("a.yaml --submission s --trust --key key --student ada", cmd.Held)
				x.follow(out, "s", "see it, see why")
			}
			if c.tasks == secret {
				return
			}
			out, _ := x.grade("a.yaml --submission s --trust --public", cmd.Held)
			if err := os.RemoveAll(filepath.Join(x.dir, "s")); err != nil { // the saved run has its own copy
				t.Fatal(err)
			}
			x.follow(out, ".", "see why")
		})
	}
}

func TestTheCommandThatSearchesForASecretFailureWorksAsPrinted(t *testing.T) {
	needOrdinary(t)
	x := newTeacher(t, map[string]string{
		"a.yaml": idsAssignment + "seeds: {public: [], secret: 1}\ntasks: [{nemesis: kill, points: {U1: 1}}]",
		"key":    "a key that is long enough", "s/go.mod": "module node\ngo 1.27", "s/wasm.go": forgetfulGo,
		// The faults of examples are rounded to 100 ms, so only the secret run crashes.
		"s/crash.go": `package main; import "time"; func init() { if time.Now().UnixMilli()%100 > 5 { panic("odd") } }`,
	})
	out, _ := x.grade("a.yaml --submission s --trust --key key --student ada", cmd.Held)
	x.follow(out, "s", "try")
}

func TestASavedExampleDoesNotChangeTheNextGrade(t *testing.T) {
	needOrdinary(t, "python3")
	x := newTeacher(t, map[string]string{"a.yaml": smallEcho + fairTasks, "main.py": "exit(1)"})
	for range 2 {
		x.grade("a.yaml --public --trust", cmd.Held, "0 of 5", "store/echo/")
		x.write("main.py", "exit(2)")
	}
	if copies, _ := filepath.Glob(filepath.Join(x.dir, "store/.graded-programs/*/store/*/*")); len(copies) > 0 {
		t.Errorf("the second grade took %v for a part of the submission", copies)
	}
	x.grade("a.yaml --public --trust --format gradescope=results.json", cmd.Held)
	if results := x.read("results.json"); strings.Contains(results, "store/") || !strings.Contains(results, "see it: lab run") {
		t.Errorf("a student of Gradescope cannot follow this:\n%s", results)
	}
}
