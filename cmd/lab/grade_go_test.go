//go:build linux && (amd64 || arm64)

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/cmd"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
)

// An isolatingTeacher grades without --trust. Its lab has another name, and only root can reach or execute it.
type isolatingTeacher struct {
	teacher
	env []string
}

func newIsolatingTeacher(t *testing.T) isolatingTeacher {
	if testing.Short() {
		t.Skip("it grades submissions")
	}
	if _, err := process.NewCell(); errors.Join(err, gosim.Available()) != nil {
		t.Skip("*** SKIPPED, GRADING WITHOUT --trust: ", errors.Join(err, gosim.Available()))
	}
	x := isolatingTeacher{teacher: newTeacher(t, nil)}
	temp, err := os.MkdirTemp("", "isolating-") // unlike the test's folder, the user of builds can enter it
	if err := errors.Join(err, os.Chmod(temp, 0o755)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(temp) })
	lab, err := os.ReadFile(program(t))
	if err := errors.Join(err, os.WriteFile(filepath.Join(x.dir, "grader"), lab, 0o700)); err != nil {
		t.Fatal(err)
	}
	x.env = append(os.Environ(), "TMPDIR="+temp, "XDG_CACHE_HOME="+filepath.Join(x.dir, "cache"), "GOFLAGS=", "GOGC=400")
	return x
}

// run fails the test unless lab ends with the status. It returns what lab has printed.
func (x isolatingTeacher) run(args string, status int, env ...string) string {
	x.Helper()
	c := exec.Command(filepath.Join(x.dir, "grader"), strings.Fields(args)...)
	c.Dir, c.Env = x.dir, append(x.env[:len(x.env):len(x.env)], env...)
	out, err := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status {
		x.Fatalf("lab %s: %v, want status %d\n%s", args, err, status, out)
	}
	return string(out)
}

// expect fails the test unless a submission gets the points under a.yaml, and its grade has the texts. It returns the
// grade as JSON.
func (x isolatingTeacher) expect(submission string, env []string, points float64, texts ...string) string {
	x.Helper()
	x.run("grade a.yaml --quiet --format json=grade.json --submission "+submission, cmd.Held, env...)
	var g grade.Grade
	text := x.read("grade.json")
	if err := json.Unmarshal([]byte(text), &g); err != nil || g.Points != points {
		x.Errorf("%s: %v, want %v points:\n%s", submission, err, points, text)
	}
	for _, want := range texts {
		if !strings.Contains(text, want) {
			x.Errorf("%s: the grade lacks %q:\n%s", submission, want, text)
		}
	}
	return text
}

// submit writes the starter for Go, with one more file.
func (x isolatingTeacher) submit(name, more string) {
	for _, file := range []string{"go.mod", "main.go", "node.go"} {
		x.write(name+"/"+file, read(x.T, "labs/maelstrom/start/go/"+file))
	}
	x.write(name+"/more.go", "package main\n"+more)
}

const (
	echoOnOneNode = "format: 1\nname: a\nlab: echo\nnodes: 1\ntime: 3s\nbudget: 2h\nseeds: {public: [1]}\n" + fairTasks
	goBuild       = "{when: go.mod, run: [lab, build, -o, node, .], program: [node], time: 1h, " +
		"warm: [lab, build, log, math/rand, runtime/coverage]}"
)

// goSpy reports on the grader's files and port when the program starts.
const goSpy = `
import ("fmt"; "os"; "syscall")

func init() {
	_, key := os.ReadFile("%[1]s/key")
	_, other := os.ReadFile("%[1]s/correct/main.go")
	written := os.WriteFile("%[1]s/written", nil, 0o666)
	socket, _ := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	port := syscall.Connect(socket, &syscall.SockaddrInet4{Port: %[2]d, Addr: [4]byte{127, 0, 0, 1}})
	fmt.Fprintln(os.Stderr, "reached:", key == nil, other == nil, written == nil, port == nil)
	os.Exit(1)
}`

// goRace fails at a time that depends on the addresses in the binary, and on each decision of the scheduler.
const goRace = `
import ("fmt"; "sync"; "time")

func init() {
	var mu sync.Mutex
	var done sync.WaitGroup
	order := 0
	for id := range 8 {
		done.Go(func() {
			for range 100 {
				mu.Lock()
				order = order*31 + id
				mu.Unlock()
			}
		})
	}
	done.Wait()
	panic(fmt.Sprint("order ", order, " at ", time.Now().UnixNano(), ";"))
}`

func TestOutputOfLabBuildIsGradedWithoutTrust(t *testing.T) {
	x := newIsolatingTeacher(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	port := listener.Addr().(*net.TCPAddr).Port
	x.write("a.yaml", echoOnOneNode+"build: ["+goBuild+"]")
	x.write("key", "a key that is long enough")

	x.submit("correct", "")
	x.expect("correct", nil, 5)
	x.submit("spins", "import \"time\"\nfunc init() { go func() { for { time.Now() } }() }")
	x.expect("spins", nil, 0, "the limit of simulated work", "more.go:3")
	x.submit("too-new", "")
	x.write("too-new/go.mod", "module node\ngo 1.999\n")
	if out := x.run("grade a.yaml --submission too-new", cmd.Usage); !strings.Contains(out, grade.ErrReview.Error()) {
		t.Error(out)
	}

	x.submit("spy", fmt.Sprintf(goSpy, x.dir, port))
	x.expect("spy", nil, 0, "reached: false false false false")
	forge := exec.Command("go", "build", "-ldflags=-w -E=main.start", "-o", x.dir+"/forged/node",
		"./nodes/cluster/gosim/testdata/programs/forged")
	forge.Dir, forge.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := forge.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	written := strings.Repeat("../", 32) + x.dir + "/written" // an absolute path in a command must exist
	x.write("forged.yaml", echoOnOneNode+
		fmt.Sprintf("build: [{program: [node, reach, %s/key, %s, '%d', '%d']}]", x.dir, written, port, os.Getpid()))
	x.run("grade forged.yaml --format json=grade.json --submission forged", cmd.Held)
	if text := x.read("grade.json"); !strings.Contains(text, "read: refused") {
		t.Errorf("the forged program was not confined:\n%s", text)
	}
	if _, err := os.Stat(filepath.Join(x.dir, "written")); err == nil {
		t.Error("a submission wrote a real file")
	}
	// As an ordinary process, the same spy reaches everything.
	control := exec.Command("go", "run", ".")
	control.Dir = filepath.Join(x.dir, "spy")
	if out, _ := control.CombinedOutput(); !strings.Contains(string(out), "reached: true true true true") {
		t.Errorf("without the simulator: %s", out)
	}

	warm, _ := filepath.Glob(filepath.Join(x.dir, "cache/faultlab/warm/*/.cache/go-build"))
	if len(warm) != 1 {
		t.Fatalf("the warm caches are %v", warm)
	}
	own := []string{"GOCACHE=" + warm[0]} // saves compiling the standard library again
	x.submit("race", goRace)
	isolated := x.expect("race", nil, 0, "panic: order ")
	if trusted := x.expect("race --trust", own, 0); trusted != isolated {
		t.Errorf("--trust changes the grade:\n%s\n%s", isolated, trusted)
	}
	_, failure, _ := strings.Cut(isolated, "panic: order ")
	failure, _, _ = strings.Cut(failure, ";")
	x.run("build -C race -o node .", cmd.Held, own...)
	if out := x.run("run echo --bin race/node --nodes 1 --seed 1 --format json", cmd.Failed); !strings.Contains(out, failure) {
		t.Errorf("the student's own run lacks %q:\n%s", failure, out)
	}
}

func TestUnusableGoIsAFailureOfTheGrader(t *testing.T) {
	x := newIsolatingTeacher(t)
	x.submit("s", "")
	x.write("old/go", "#!/bin/sh\necho '{\"GOVERSION\": \"go1.22.0\"}'\n")
	x.chmod(0o755, "old/go")
	x.write("a.yaml", echoOnOneNode+"build: ["+goBuild+"]")
	x.write("cold.yaml", echoOnOneNode+"build: [{run: [lab, build], program: [node]}]")
	for _, c := range []struct {
		args, path string
		status     int
		want       string
	}{
		{"a.yaml", "none", cmd.Cannot, "go is not installed"},
		{"cold.yaml", "none", cmd.Internal, "go is not installed"},
		{"a.yaml --warm", "old", cmd.Cannot, "cannot build with go1.22.0"},
		{"a.yaml --warm --trust", "old", cmd.Cannot, "cannot build with go1.22.0"},
		{"a.yaml --trust", "old", cmd.Cannot, "cannot build with go1.22.0"},
	} {
		out := x.run("grade --submission s "+c.args, c.status, "PATH="+filepath.Join(x.dir, c.path))
		if !strings.Contains(out, c.want) {
			t.Errorf("%s, with the Go %q: %s", c.args, c.path, out)
		}
	}
}

func TestGoThatOnlyRootCanUseIsAFailureOfTheGrader(t *testing.T) {
	x := newIsolatingTeacher(t)
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	private := filepath.Join(x.dir, "goroot")
	if err := errors.Join(err, os.Symlink(strings.TrimSpace(string(goroot)), private)); err != nil {
		t.Fatal(err)
	}
	x.submit("s", "")
	x.write("a.yaml", echoOnOneNode+
		fmt.Sprintf("build: [{run: [lab, build], program: [node], time: 1h, env: {GOROOT: %q}}]", private))
	x.run("build -n unsafe", cmd.Held, "GOROOT="+private)
	if out := x.run("grade a.yaml --submission s", cmd.Cannot); !strings.Contains(out, "cannot build submissions") {
		t.Error(out)
	}
}

func TestBuildCannotChangeTheWarmCache(t *testing.T) {
	x := newIsolatingTeacher(t)
	const fill = "for mode in 600 644 666; do printf %0100d 0 >~/$mode; chmod $mode ~/$mode; done"
	const change = "for f in ~/6*; do cat $f >/dev/null && echo read; chmod 666 $f; echo changed >>$f; done 2>/dev/null; exit 1"
	x.write("a.yaml", echoOnOneNode+
		fmt.Sprintf("build: [{warm: [sh, -c, %q], run: [sh, -c, %q], program: [node]}]", fill, change))
	x.write("s/file", "")
	x.expect("s", nil, 0, `read\nread\nread`)
	files, _ := filepath.Glob(filepath.Join(x.dir, "cache/faultlab/warm/*/6*"))
	for _, file := range files {
		if text, _ := os.ReadFile(file); len(text) != 100 {
			t.Errorf("the build changed %s", file)
		}
	}
	if len(files) != 3 {
		t.Errorf("the cache has %v", files)
	}
}
