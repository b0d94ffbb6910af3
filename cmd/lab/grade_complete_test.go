//go:build linux && (amd64 || arm64)

package main

import (
	"bytes"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"faultlab/cmd"
)

const pythonEcho = `import json, sys
for line in sys.stdin:
    m = json.loads(line); b = m["body"]
    r = {"type": b["type"] + "_ok", "in_reply_to": b["msg_id"]}
    if b["type"] == "echo": r["echo"] = b["echo"]
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": r}), flush=True)
`

const smallEcho = echoAssignment + "nodes: 1\ntime: 3s\nrate: 20\nseeds: {public: [1]}\n"

// signal starts lab grade, and sends it a signal once a file matches the pattern. It returns the status and the output.
func (x teacher) signal(args, pattern string, s syscall.Signal) (status int, output string) {
	x.Helper()
	var out bytes.Buffer
	c := exec.Command(program(x.T), append([]string{"grade"}, strings.Fields(args)...)...)
	c.Dir, c.Stdout, c.Stderr, c.Env = x.dir, &out, &out, append(os.Environ(), "TMPDIR="+x.TempDir())
	c.WaitDelay = time.Second
	if err := c.Start(); err != nil {
		x.Fatal(err)
	}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if found, _ := filepath.Glob(filepath.Join(x.dir, pattern)); len(found) > 0 {
			break
		}
		if time.Now().After(deadline) {
			x.Errorf("lab grade %s wrote no %s", args, pattern)
			break
		}
	}
	c.Process.Signal(s)
	c.Wait()
	return c.ProcessState.ExitCode(), out.String()
}

func TestASignalLeavesNoScore(t *testing.T) {
	needOrdinary(t, "python3")
	// The first task earns 10 points and loses 1, so --store shows when it has ended.
	const tasks = "tasks: [{name: a, nemesis: none, time: 2s, availability: 1, points: {E1: 10, D2: 1}}, " +
		"{name: long, nemesis: none, time: 1h, rate: 100, points: {E1: 89}}]"
	formats := []string{"text", "json", "junit", "html", "gradescope"}
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGKILL} {
		if signal.Ignored(s) { // as under nohup; lab inherits that
			continue
		}
		x := newTeacher(t, map[string]string{"a.yaml": smallEcho + tasks, "s/main.py": pythonEcho})
		args := "a.yaml --submission s --trust --store runs"
		for _, format := range formats {
			x.write("earlier."+format, "100 of 100 points")
			args += " --format " + format + "=earlier." + format
		}
		status, out := x.signal(args, "runs/latest", s)
		explained := status == cmd.Unknown && strings.Contains(out, "interrupted, so there is no grade")
		if strings.Contains(out, "of 100") || s != syscall.SIGKILL && !explained {
			t.Errorf("%v: status %d\n%s", s, status, out)
		}
		if left, _ := filepath.Glob(filepath.Join(x.dir, "earlier.*")); len(left) > 0 {
			t.Errorf("%v leaves %v", s, left)
		}
	}
}

func TestAnInterruptedClassKeepsNoOutdatedGrade(t *testing.T) {
	const builds = "build: [{when: slow, run: [sh, -c, 'touch $0/building; sleep 5', DIR], program: [x]}]\n"
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		x := newTeacher(t, map[string]string{"class/ada/notes.txt": "", "class/bob/notes.txt": ""})
		x.write("a.yaml", "format: 1\nname: a\nlab: echo\n"+fairTasks+strings.Replace(builds, "DIR", x.dir, 1))
		x.grade("a.yaml --all class --trust", cmd.Held, "ada: 0 of 5")
		x.write("class/ada/slow", "")
		status, out := x.signal("a.yaml --all class --trust", "building", s)
		book := x.read("grades/a/grades.csv")
		if status == cmd.Held || !strings.Contains(book, "\nada,,5,,not graded yet") || !strings.Contains(book, "\nbob,0,5") {
			t.Errorf("%v: status %d\n%s%s", s, status, out, book)
		}
		if left, _ := filepath.Glob(filepath.Join(x.dir, "grades/a/students/ada.*")); len(left) > 0 {
			t.Errorf("%v leaves %v", s, left)
		}
	}
}

func TestAScriptIsSimulatedWithoutOnSim(t *testing.T) {
	needOrdinary(t, "python3")
	x := newTeacher(t, map[string]string{
		"a.yaml":    smallEcho + "tasks: [{nemesis: power-loss, fallback: {plan: absent.yaml}, points: {E1: 10}}]",
		"s/main.py": pythonEcho,
	})
	x.grade("a.yaml --submission s --public --trust", cmd.Held, "10 of 10 points")
}

func TestATaskThatCannotJudgeItsGuaranteeGivesNoGrade(t *testing.T) {
	needOrdinary(t, "python3")
	x := newTeacher(t, map[string]string{"a.yaml": smallEcho + unfairTasks, "s/main.py": pythonEcho})
	x.grade("a.yaml --submission s --trust", cmd.Usage, `there is no grade, because task "short" cannot judge D2`)
}

func TestADoubtedFailureGivesNoGrade(t *testing.T) {
	needOrdinary(t, "python3")
	// The node ends with an error just after the simulator has refused msgget.
	const crashes = "import ctypes, os, threading\n" +
		"def crash():\n    ctypes.CDLL(None).msgget(0, 0)\n    os._exit(1)\n" +
		"threading.Timer(4, crash).start()\n"
	for _, tasks := range []string{
		"tasks: [{nemesis: none, time: 6s, credit: pooled, points: {E1: 10}}]",
		"tasks: [{nemesis: none, time: 1s, calm: 1s, points: {E1: 10}}]\n" +
			"search: {points: 1, guarantees: E1, faults: slow, work: {public: 1s}, variants: [{time: 6s}]}",
	} {
		x := newTeacher(t, map[string]string{"a.yaml": smallEcho + tasks, "s/main.py": crashes + pythonEcho})
		out, _ := x.grade("a.yaml --submission s --public --trust", cmd.Cannot, "there is no grade", "msgget")
		if out != "" {
			t.Errorf("lab printed %s", out)
		}
	}
}
