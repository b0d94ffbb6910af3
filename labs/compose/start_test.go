package compose

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/wire"
)

// loadClient loads a project with a Python client.
func loadClient(t testing.TB, compose, source string) *System {
	t.Helper()
	needPython(t)
	dir := folderWith(t, map[string]string{"compose.yaml": compose, "client.py": source, "server.py": registerServer})
	s, err := Load(t.Context(), []string{dir}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// awaitClient waits for a system of two nodes that exists only in the client.
func awaitClient(t *testing.T, settings, source string, within time.Duration) (log string, err error) {
	s := loadClient(t, "services: {a: {image: x}, b: {image: x}}\nx-lab: {client: client.py, "+settings+"}", source)
	c := s.wrap(nil)
	defer c.Close()
	if err := c.startPool(t.Context(), s.hello(), 1); err != nil {
		t.Fatal(err)
	}
	s.file.Settings.StartWithin = within
	err = s.awaitReady(t.Context(), c.startCalls())
	c.pool.Close()
	return c.pool.Log(), err
}

func TestSetupIsRepeatedUntilItHasReturnedForEveryNode(t *testing.T) {
	log, err := awaitClient(t, "workload: set, timeout: 1m", `calls = []
def setup(node):
    calls.append(node)
    if node == "a" and len(calls) < 4: raise ConnectionRefusedError()
def add(node, value): pass
def read(node):
    print("read after", *calls)
    return []
`, 5*time.Minute)
	if err != nil || !strings.Contains(log, "read after a b a a\n") {
		t.Errorf("%v\n%s", err, log)
	}
}

func TestReadinessTimeoutIsAClientError(t *testing.T) {
	const add, read = "def add(node, value): pass\n", "def read(node): return []\n"
	for _, test := range []struct{ name, settings, source, want string }{
		{"setup raises", "workload: set", "def setup(node): assert node == 'a'\n" + add + read, "line 1, in setup"},
		{"read raises", "workload: set", "def read(node): 1/0\n" + add, "ZeroDivisionError"},
		{"wrong shape", "workload: set", "def read(node): return {'a': 1}\n" + add, "list of integers"},
		{"no return", "workload: set", "def read(node): []\n" + add, "read has no return value"},
		{"not JSON", "workload: unique-ids", "def generate(node): return object()", "a value of type object"},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := awaitClient(t, test.settings+", timeout: 1m", test.source, time.Millisecond)
			if !errors.As(err, new(*ClientError)) || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
}

func TestAMissingClientIsReportedWithItsLine(t *testing.T) {
	needPython(t)
	for _, command := range []string{"gone.py", "./gone", "python3 -u gone.py"} {
		text := "services: {a: {image: x}}\nx-lab:\n  workload: set\n  client: " + command
		_, err := Load(t.Context(), []string{folderWith(t, map[string]string{"compose.yaml": text})}, Options{})
		if err == nil || !strings.Contains(err.Error(), "compose.yaml:4: x-lab.client: cannot read the client") {
			t.Errorf("%s: got %v", command, err)
		}
	}
}

func TestWriteReturnValueIsIgnored(t *testing.T) {
	s := loadClient(t, "services: {a: {image: x}}\nx-lab: {client: client.py, workload: set}",
		"def add(node, value): pass\ndef read(node): pass")
	lab := s.Lab()
	for _, body := range s.workload.Bodies {
		if name, _ := wire.Must(body).Name(body); name != "add" {
			continue
		}
		reply := client.Reply{Outcome: client.OK, Value: []byte("null"), Unencodable: "a cursor", Void: true}
		if out, err := s.replyBody(body, client.Request{}, reply); err != nil || lab.Outcome(body, out) != history.OK {
			t.Errorf("%+v, %v", out, err)
		}
		return
	}
	t.Fatal("the workload has no request add")
}

func TestUnreachableContainersSuggestAClientInAService(t *testing.T) {
	for cause, reachable := range map[error]bool{
		syscall.ECONNREFUSED: true, syscall.EHOSTUNREACH: false, os.ErrDeadlineExceeded: false,
	} {
		connect := func(context.Context, string, string) (net.Conn, error) { return nil, &net.OpError{Err: cause} }
		err := dialContainer(t.Context(), "db", netip.AddrPort{}, connect)
		suggests := errors.As(err, new(*docker.Cannot)) && strings.Contains(err.Error(), "service: tester")
		if reachable && err != nil || !reachable && !suggests {
			t.Errorf("%v: got %v", cause, err)
		}
	}
}

// registerServer keeps registers in memory. A request is the line "KEY" or "KEY VALUE".
const registerServer = `import socketserver
values = {}
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            key, *value = line.split()
            if value: values[key] = value[0]
            self.wfile.write(values.get(key, b"") + b"\n")
socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
`

// registerClient has no timeout, and would read a late reply if it used a connection again after lab's timeout.
const registerClient = `import socket
connections = {}
def call(node, line):
    if node not in connections: connections[node] = socket.create_connection((node, 7000)).makefile("rw")
    print(line, file=connections[node], flush=True)
    return connections[node].readline()
def setup(node): print("setting up", node)
def read(node, key): return call(node, key)
def write(node, key, value): call(node, f"{key} {value}")
def leader(node): return call(node, 0) == "\n"
`

const registerProject = `services:
  db: {image: python-standin, command: python3 /server.py, expose: [7000], volumes: ["./server.py:/server.py:ro"]}
`

func needDockerImage(t testing.TB, tag, debianPackage string) {
	if os.Getenv("LAB_DOCKER") == "" {
		t.Skip("LAB_DOCKER is not set: make test-docker")
	}
	if _, err := docker.Build(t.Context(), docker.Recipe{Packages: []string{debianPackage}, Tag: tag}); err != nil {
		t.Fatal(err)
	}
}

// runClient does one run of a system.
func runClient(t testing.TB, s *System, o labs.Options) (*labs.Run, error) {
	o.Seed, o.Real, o.On = 1, true, "docker"
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) }
	return labs.Do(t.Context(), s.Lab(), o)
}

func TestComposeClientSurvivesServerPause(t *testing.T) {
	needDockerImage(t, "python-standin", "python3")
	for name, settings := range map[string]string{
		"on this machine": "x-lab: {workload: lin-kv, concurrency: 3, timeout: 1s, client: client.py}",
		"in a service": `  tester: {image: python-standin, depends_on: [db], volumes: ["./client.py:/client.py:ro"],
    command: python3 -c "import signal; signal.pause()"}
x-lab: {workload: lin-kv, concurrency: 3, timeout: 1s, client: {service: tester, command: /client.py}}`,
	} {
		t.Run(name, func(t *testing.T) {
			if name == "in a service" && os.Getenv("LAB_DOCKER") == "brief" {
				t.Skip("LAB_DOCKER is brief")
			}
			s := loadClient(t, registerProject+settings, registerClient)
			run, err := runClient(t, s, labs.Options{Time: 8 * time.Second, Nemesis: []string{"pause:for=3s"}})
			if err != nil {
				t.Fatal(err)
			}
			timeouts := 0
			for _, op := range run.History.Ops {
				if op.Outcome == history.Unknown && op.Out == nil {
					timeouts++
				}
			}
			if run.Verdict != history.Pass || timeouts == 0 {
				t.Errorf("verdict %v with %d timeouts", run.Verdict, timeouts)
			}
			dir := t.TempDir()
			if err := run.Cluster.(*cluster).SaveDisks(filepath.Join(dir, "nodes")); err != nil {
				t.Fatal(err)
			}
			if log := folderContent(dir)[clientLog]; !strings.Contains(log, "setting up db") {
				t.Errorf("client.log: %q", log)
			}
		})
	}
}

func TestComposeClientWhoseWriteNeverWorksGetsNoVerdict(t *testing.T) {
	needDockerImage(t, "python-standin", "python3")
	s := loadClient(t, registerProject+"x-lab: {workload: lin-kv, concurrency: 2, recover_within: 1s, client: client.py}",
		registerClient+"def write(node, key, value): raise OSError('no such table')")
	_, err := runClient(t, s, labs.Options{Time: time.Second, Nemesis: []string{"none"}})
	if text := fmt.Sprint(err); !errors.As(err, new(*ClientError)) || !strings.Contains(text, "line 11, in write") {
		t.Errorf("got %v", err)
	}
}
