//go:build unix

package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// long is a timeout that no call reaches, even on a busy machine.
const long = 2 * time.Minute

var testHello = Hello{
	Functions: map[string][]string{"read": {"key"}, "write": {"key", "value"}, "cas": {"key", "old", "new"}, Setup: {}},
	Nodes:     []string{"db1"}, Set: map[string]string{"level": "strong"},
}

// python is the start of a Python client. It avoids the slow shims of version managers where it can.
func python(t *testing.T) string {
	for _, name := range []string{"/usr/bin/python3", "python3"} {
		if path, err := exec.LookPath(name); err == nil {
			return "#!" + path + "\n"
		}
	}
	t.Skip("python3 is not installed")
	return ""
}

func writeFiles(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// start starts a pool of one process for a command in dir.
func start(t *testing.T, dir string, hello Hello, command ...string) (*Pool, error) {
	program, err := Prepare(t.Context(), command, dir)
	if err != nil {
		return nil, err
	}
	t.Cleanup(program.Close)
	host, err := NewHost(hello.Addresses)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(host.Close)
	pool := NewPool(program.Runner(host), hello, long)
	t.Cleanup(pool.Close)
	return pool, pool.Start(t.Context(), 1)
}

func mustStart(t *testing.T, name, text string) *Pool {
	t.Helper()
	pool, err := start(t, writeFiles(t, map[string]string{name: text}), testHello, name)
	if err != nil {
		t.Fatal(err)
	}
	return pool
}

func read(key any, timeout time.Duration) Request {
	args, _ := json.Marshal(map[string]any{"key": key})
	return Request{Function: "read", Node: "db1", Args: args, Timeout: timeout}
}

// expect makes a call, and compares its outcome and its value or text.
func expect(t *testing.T, pool *Pool, r Request, want string) Reply {
	t.Helper()
	reply, err := pool.Call(t.Context(), "c1", r)
	if got := fmt.Sprintf("%s %s%s", reply.Outcome, string(reply.Value), reply.Text); err != nil || got != want {
		t.Fatalf("%s = %s, %v; want %s", r, got, err, want)
	}
	return reply
}

func expectError(t *testing.T, err error, parts ...string) {
	t.Helper()
	if !errors.As(err, new(*Error)) {
		t.Fatalf("got %v, want an error of the client", err)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error lacks %q:\n%v", part, err)
		}
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(long); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func TestPythonResultsAndExceptionsMapToOutcomes(t *testing.T) {
	pool := mustStart(t, "client.py", python(t)+`import decimal, lab, os
print("loading", lab.set["level"])
def helper(): pass
async def cas(node, k, old, new): return [node, k, old, new]
def write(node, key, value): return object()
@lab.fails_on(ConnectionRefusedError)
def read(node, key):
    print("reading", key); os.system("echo from a command")
    if key == "refused": raise ConnectionRefusedError("port\nclosed")
    if key == "fail": raise lab.Fail("no quorum")
    if key == "reset": raise ConnectionResetError("by peer")
    return [b"7", {3}, (1, 2), decimal.Decimal(4), 2**70]
`)
	if got := pool.Defined(); !slices.Equal(got, []string{"cas", "read", "write"}) {
		t.Errorf("defined: %v", got)
	}
	expect(t, pool, read("refused", long), "fail ConnectionRefusedError: port closed")
	expect(t, pool, read("fail", long), "fail no quorum")
	reply := expect(t, pool, read("reset", long), "unknown ConnectionResetError: by peer")
	if !strings.Contains(reply.Traceback, `client.py", line 12, in read`) || strings.Contains(reply.Traceback, "lab.py") {
		t.Errorf("traceback:\n%s", reply.Traceback)
	}
	expect(t, pool, read(1, long), `ok ["7", [3], [1, 2], 4, 1180591620717411303424]`)
	expect(t, pool, Request{Function: "cas", Node: "db1", Args: []byte(`{"key":9,"old":2,"new":1}`), Timeout: long}, `ok ["db1", 9, 2, 1]`)
	reply = expect(t, pool, Request{Function: "write", Node: "db1", Args: []byte(`{"key":1,"value":2}`), Timeout: long}, "ok null")
	if reply.Unencodable == "" {
		t.Error("an object was taken for null")
	}
	pool.Close()
	for _, line := range []string{"loading strong", "c1: reading fail", "c1: from a command", "line 12, in read"} {
		if !strings.Contains(pool.Log(), line) {
			t.Errorf("the log lacks %q:\n%s", line, pool.Log())
		}
	}
}

func TestACachedConnectionIsDroppedAfterAnException(t *testing.T) {
	pool := mustStart(t, "client.py", python(t)+`import lab
events = []
class Connection:
    def stop(self):
        events.append("stop")
        raise OSError("not connected")
    def close(self): events.append("close")
@lab.per_node
def db(node):
    events.append("open")
    return Connection()
def read(node, key):
    db(node)
    if key == "raise": raise OSError("broken")
    if key == "fail": raise lab.Fail("busy")
    return " ".join(events)
`)
	expect(t, pool, read("fail", long), "fail busy")
	expect(t, pool, read(1, long), `ok "open"`)
	expect(t, pool, read("raise", long), "unknown OSError: broken")
	expect(t, pool, read(1, long), `ok "open stop close open"`)
}

func TestAPythonCallThatTimesOutLeavesNoStateBehind(t *testing.T) {
	dir := writeFiles(t, map[string]string{"state.py": "keys = []", "client.py": python(t) + `import os, state, time
def read(node, key):
    state.keys.append(key)
    if key == "block": time.sleep(600)
    return os.getpgrp() if key == "group" else state.keys
`})
	pool, err := start(t, dir, testHello, "client.py")
	if err != nil {
		t.Fatal(err)
	}
	before, _ := pool.Call(t.Context(), "c1", read("group", long))
	for range 2 {
		expect(t, pool, read("block", time.Second), "timeout no reply within 1s")
		expect(t, pool, read("next", long), `ok ["next"]`)
	}
	if runtime.GOOS == "linux" {
		expect(t, pool, read("group", long), "ok "+string(before.Value)) // the interpreter was not started again
		if stack := pool.LastFailure("c1", "read").Traceback; !strings.Contains(stack, "line 5 in read") {
			t.Errorf("stack of the blocked call: %q", stack)
		}
	}
}

// shell returns a client that runs a command for each request after hello, with $id and $line set.
func shell(command string) string {
	return `#!/bin/sh
read -r line; echo '{"id":0,"ok":["read"]}'; id=0
while read -r line; do id=$((id+1)); ` + command + "\ndone\n"
}

func TestLateReplyIsNotMatchedToNextCall(t *testing.T) {
	pool := mustStart(t, "client.sh", shell(`case $line in *late*) sleep 1; v=1;; *) v=2;; esac
echo "{\"id\":$id,\"ok\":$v}"`))
	expect(t, pool, read("late", 50*time.Millisecond), "timeout no reply within 50ms")
	expect(t, pool, read("next", long), "ok 2")
	expect(t, pool, read("late", long), "ok 1")
}

func TestCallThatMayExitGetsANewProcess(t *testing.T) {
	pool := mustStart(t, "client.sh", shell(`case $line in *exit*) exit 9;; *wrong*) v='"bug":"no"';; *) v='"ok":1';; esac
echo "{\"id\":$id,$v}"`))
	exit, wrong := read("exit", long), read("wrong", long)
	exit.MayExit, wrong.Trial = true, true
	expect(t, pool, exit, "exited the client exited (exit status 9)")
	expect(t, pool, wrong, "unknown no")
	expect(t, pool, read("next", long), "ok 1")
}

func TestABlockedSessionDoesNotDelayAnother(t *testing.T) {
	pool := mustStart(t, "client.sh", shell(`case $line in *block*) echo blocked >&2; sleep 600;; esac
echo "{\"id\":$id,\"ok\":2}"`))
	ended := make(chan error)
	go func() {
		_, err := pool.Call(context.Background(), "c2", read("block", time.Hour))
		ended <- err
	}()
	eventually(t, "the call blocks", func() bool { return strings.Contains(pool.Log(), "c2: blocked") })
	expect(t, pool, read(1, long), "ok 2")
	pool.Close()
	if err := <-ended; !errors.Is(err, errClosed) {
		t.Errorf("the blocked call returned %v", err)
	}
}

func TestABrokenClientIsAnErrorWithItsTraceback(t *testing.T) {
	py := func(text string) [2]string { return [2]string{"client.py", python(t) + text} }
	sh := func(command string) [2]string { return [2]string{"client.sh", shell(command)} }
	for name, test := range map[string]struct {
		file [2]string
		want []string
	}{
		"syntax":       {py("def read(node key): pass"), []string{"at start", "SyntaxError", "line 2"}},
		"import":       {py("import no_such_driver"), []string{"No module named 'no_such_driver'", "The interpreter was"}},
		"signature":    {py("def read(key): pass"), []string{"line 2", "lab calls read(node, key)"}},
		"name":         {py("def read(node, key): return typo"), []string{`read("db1", key=1)`, "line 2", "NameError"}},
		"hidden name":  {py("import lab\n@lab.fails_on(Exception)\ndef read(node, key): typo"), []string{"NameError"}},
		"setting":      {py("import lab\ndef read(node, key): lab.set['x']"), []string{"--set x=VALUE", "line 3"}},
		"exit":         {py("import os\ndef read(node, key): os._exit(3)"), []string{"exited in read(", "exit status 3"}},
		"segfault":     {py("import os\ndef read(node, key): os.kill(os.getpid(), 11)"), []string{"line 3 in read"}},
		"connect":      {py("raise ConnectionRefusedError('no server')"), []string{"Connect inside a function"}},
		"garbage":      {sh("echo hello world"), []string{"not a JSON object", "hello world"}},
		"wrong id":     {sh(`echo '{"id":7,"ok":1}'`), []string{"the id of the request is 1"}},
		"no outcome":   {sh(`echo '{"id":1,"error":"x"}'`), []string{"none of the fields"}},
		"two outcomes": {sh(`echo '{"id":1,"ok":1,"fail":"x"}'`), []string{`both "ok" and "fail"`}},
		"crash":        {sh("echo the reason >&2; exit 9"), []string{"exit status 9", "the reason"}},
		"no hello":     {py(`import sys; print('{"id":0,"ok":1}', flush=True); sys.stdin.read()`), []string{"answer hello"}},
		"not a script": {[2]string{"client.bin", "\x00\x01"}, []string{"cannot start the client"}},
		"interpreter":  {[2]string{"client.py", "#!/no/such/python\n"}, []string{"/no/such/python", "service: tester"}},
	} {
		t.Run(name, func(t *testing.T) {
			pool, err := start(t, writeFiles(t, map[string]string{test.file[0]: test.file[1]}), testHello, test.file[0])
			if err == nil {
				_, err = pool.Call(t.Context(), "c1", read(1, long))
			}
			expectError(t, err, test.want...)
		})
	}
}

func TestASecondReplyIsAnError(t *testing.T) {
	pool := mustStart(t, "client.sh", shell(`echo '{"id":1,"ok":1}'; echo '{"id":1,"ok":1}'`))
	_, _ = pool.Call(t.Context(), "c1", read(1, long))
	eventually(t, "the pool fails", func() bool { return pool.Err() != nil })
	expectError(t, pool.Err(), "no request is waiting for a reply")
}

func TestAClientThatHangsAtStartShowsItsStack(t *testing.T) {
	dir := writeFiles(t, map[string]string{"client.py": python(t) + "import time\nprint('waiting')\ntime.sleep(600)"})
	program, err := Prepare(t.Context(), []string{"client.py"}, dir)
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	for within := time.Second; ; within *= 2 { // a busy machine may need longer to reach the line
		pool := NewPool(program.Runner(&Host{guard: program.guard}), testHello, within)
		err = pool.Start(t.Context(), 1)
		pool.Close()
		if within > long || strings.Contains(fmt.Sprint(err), "line 4 in <module>") {
			break
		}
	}
	expectError(t, err, "did not answer hello", "line 4 in <module>")
}

func TestPythonClientStartsWithCommonEncodingsAndLaunchers(t *testing.T) {
	const plain = "import lab\ndef read(node, key): return lab.set['level']\n"
	interpreter := strings.TrimSpace(python(t)[2:])
	wrapper := "#!/bin/sh\nexec " + interpreter + ` "$@"`
	windows := "\ufeff" + strings.ReplaceAll(python(t)+plain, "\n", "\r\n")
	utf16 := "\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00"
	t.Setenv("VIRTUAL_ENV", "")
	t.Setenv("PATH", filepath.Dir(interpreter)+":"+os.Getenv("PATH"))
	for name, test := range map[string]struct {
		files   map[string]string
		command []string
	}{
		"BOM and CRLF": {map[string]string{"my client.py": windows}, []string{"my client.py"}},
		"UTF-16":       {map[string]string{"client.py": utf16}, []string{"./client.py"}},
		"interpreter":  {map[string]string{"client.py": plain}, []string{"python3", "-u", "client.py"}},
		"wrapper":      {map[string]string{"client.py": plain, "uv": wrapper}, []string{"./uv", "client.py"}},
		"nested import": {
			map[string]string{"client.py": "from shared import read", "shared.py": plain, "uv": wrapper, "lab.py": pythonHelper},
			[]string{"./uv", "client.py"},
		},
		"virtualenv": {map[string]string{
			"client.py":        "#!/usr/bin/env python3\nimport os\ndef read(node, key): return os.environ['IN_VENV']",
			".venv/bin/python": strings.Replace(wrapper, "exec", "IN_VENV=strong exec", 1),
		}, []string{"client.py"}},
		"own protocol": {map[string]string{"client.py": `import json, sys
for line in sys.stdin:
    id = json.loads(line)["id"]
    print(json.dumps({"id": id, "ok": "strong" if id else ["read"]}), flush=True)
`}, []string{"client.py"}},
	} {
		t.Run(name, func(t *testing.T) {
			pool, err := start(t, writeFiles(t, test.files), testHello, test.command...)
			if err != nil {
				t.Fatal(err)
			}
			expect(t, pool, read(1, long), `ok "strong"`)
		})
	}
}

func TestAGoClientIsBuiltWithTheHelper(t *testing.T) {
	dir := writeFiles(t, map[string]string{"client/go.mod": "module client\ngo 1.21\n", "client/client.go": `package main
import ("context"; "errors"; "fmt"; "time")
var early, _ = fmt.Println("before the helper")
var opened int
var db = PerNode(func(string) (int, error) { opened++; return opened, nil })
func main() { Serve(Functions{"read": read, "cas": cas}) }
func cas(node string, key, old, new int) ([]int, error) { return []int{key, old, new}, nil }
func read(ctx context.Context, node string, key string) (string, error) {
	fmt.Println("reading", key)
	n, _ := db(node)
	switch key {
	case "fail": return "", fmt.Errorf("read: %w", Fail(errors.New("refused")))
	case "error": return "", errors.New("reset")
	case "block": time.Sleep(time.Hour)
	case "panic": panic("oops")
	}
	return fmt.Sprint(Set["level"], n), nil
}
`, "bad.go": "package main\nfunc main() { typo }"})
	pool, err := start(t, dir, testHello, "./client")
	if err != nil {
		t.Fatal(err)
	}
	expect(t, pool, Request{Function: "cas", Node: "db1", Args: []byte(`{"key":9,"old":2,"new":1}`), Timeout: long}, "ok [9,2,1]")
	expect(t, pool, read("x", long), `ok "strong1"`)
	expect(t, pool, read("fail", long), "fail read: refused")
	expect(t, pool, read("error", long), "unknown reset")
	expect(t, pool, read("x", long), `ok "strong3"`)
	expect(t, pool, read("block", 50*time.Millisecond), "timeout no reply within 50ms")
	expect(t, pool, read("x", long), `ok "strong1"`)
	_, err = pool.Call(t.Context(), "c1", read("panic", long))
	expectError(t, err, "panic: oops", "client.go:15")

	_, err = start(t, dir, testHello, "bad.go")
	expectError(t, err, "does not compile", "undefined: typo")
}

func TestAClientResolvesServicesWithoutChangingTheMachine(t *testing.T) {
	before, _ := os.ReadFile("/etc/hosts")
	hello := testHello
	hello.Addresses = map[string]string{"db1": "127.0.0.7", "alias.test": "127.0.0.8"}
	dir := writeFiles(t, map[string]string{"client.py": python(t) + `import socket
def read(node, key): return [socket.gethostbyname(node), socket.getaddrinfo("alias.test", 1)[0][4][0]]
def setup(node): return node
`})
	pool, err := start(t, dir, hello, "client.py")
	if err != nil {
		t.Fatal(err)
	}
	expect(t, pool, read(1, long), `ok ["127.0.0.7", "127.0.0.8"]`)
	if after, _ := os.ReadFile("/etc/hosts"); string(after) != string(before) {
		t.Errorf("/etc/hosts is now:\n%s", after)
	}
	if pool.runner.unresolved {
		t.Skip("this machine permits no mount namespace")
	}
	expect(t, pool, Request{Function: Setup, Node: "db1", Args: nil, Timeout: long}, `ok "db1"`)
}

func TestWithoutAMountNamespaceTheNodeIsAnAddress(t *testing.T) {
	dir := writeFiles(t, map[string]string{"client.py": python(t) + `import socket
def read(node, key): return [node, socket.getaddrinfo("db1", 1)[0][4][0]]
`})
	program, err := Prepare(t.Context(), []string{"client.py"}, dir)
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	hello := testHello
	hello.Addresses = map[string]string{"db1": "127.0.0.7"}
	pool := NewPool(program.Runner(&Host{guard: program.guard, Unresolved: errors.New("not permitted")}), hello, long)
	defer pool.Close()
	expect(t, pool, read(1, long), `ok ["127.0.0.7", "127.0.0.7"]`)
}

func TestHostStartReportsExecFormatError(t *testing.T) {
	host, err := NewHost(map[string]string{"db1": "127.0.0.7"})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	script := filepath.Join(writeFiles(t, map[string]string{"script": "echo no first line"}), "script")
	if err := host.Start(exec.Command(script)); err == nil || !strings.Contains(err.Error(), "exec format error") {
		t.Errorf("got %v", err)
	}
}

func TestNoClientProcessSurvivesSIGKILL(t *testing.T) {
	const variable = "LAB_TEST_CLIENT_DIR"
	if dir := os.Getenv(variable); dir != "" { // the process that is killed
		if pool, err := start(t, dir, testHello, "client.sh"); err == nil {
			_, _ = pool.Call(t.Context(), "c1", read(1, time.Hour))
		}
		return
	}
	leave := ""
	if runtime.GOOS == "linux" && onPath("setsid") {
		leave = "setsid"
	}
	dir := writeFiles(t, map[string]string{"client.sh": shell(
		`sleep 600 & a=$!; ` + leave + ` sleep 600 & echo $$ $a $! >new; mv new pids; wait`)})
	temporary := t.TempDir()
	lab := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	lab.Env = append(os.Environ(), variable+"="+dir, "TMPDIR="+temporary)
	if err := lab.Start(); err != nil {
		t.Fatal(err)
	}
	defer lab.Process.Kill()
	var pids []byte
	eventually(t, "the client blocks", func() bool {
		pids, _ = os.ReadFile(filepath.Join(dir, "pids"))
		return len(pids) > 0
	})
	_ = lab.Process.Kill()
	_ = lab.Wait()
	for word := range strings.FieldsSeq(string(pids)) {
		pid, _ := strconv.Atoi(word)
		eventually(t, "process "+word+" has ended", func() bool {
			stat, _ := os.ReadFile("/proc/" + word + "/stat")
			return syscall.Kill(pid, 0) != nil || strings.Contains(string(stat), ") Z ")
		})
	}
	eventually(t, "the temporary files are gone", func() bool {
		left, _ := os.ReadDir(temporary)
		return len(left) == 0
	})
}

func TestThePythonHelperPassesMypy(t *testing.T) {
	if testing.Short() || !onPath("mypy") {
		t.Skip("needs mypy, and takes seconds")
	}
	mypy := exec.Command("mypy", "--strict", "--cache-dir", os.DevNull, "_helpers/lab.py")
	if out, err := mypy.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
