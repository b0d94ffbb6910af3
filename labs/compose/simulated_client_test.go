//go:build linux && (amd64 || arm64)

package compose

import (
	"errors"
	"fmt"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"faultlab/checker/history"
	"faultlab/labs/compose/internal/image/imagetest"
)

// shellClient speaks the protocol itself.
const shellClient = `#!/bin/sh
read -r hello
echo "$GREETING from $(id -un)" >&2
echo '{"id":0,"ok":["add","read"]}'
id=0
while read -r line; do
	id=$((id + 1))
	case $line in
	*'"f":"add"'*) value=${line##*'"value":'}; echo "add ${value%%\}*}" | nc a 7000 >/dev/null; result=null ;;
	*) result="[$(echo read | nc a 7000 | tr -d '< \n' | tr '>' , | sed 's/,$//')]" ;;
	esac
	echo "{\"id\":$id,\"ok\":$result}"
done
`

func TestAClientRunsInTheImageOfAService(t *testing.T) {
	image := imagetest.Busybox(t, v1.Config{User: "nobody"}, map[string]string{"/client": shellClient})
	s, _ := loadSimulated(t, fmt.Sprintf(`services:
  a: {command: server}
  tester: {image: %q, command: sleep 1h, environment: {GREETING: hello}}
x-lab: {workload: set, rate: 5, concurrency: 2, client: {service: tester, command: /client}}`, image), nil)
	run := mustSimulate(t, s, time.Second, "none")
	expectText(t, logOf(run, "client"), "hello from nobody")
	if run.Verdict != history.Pass {
		t.Errorf("the verdict is %s: %s", run.Verdict, run.Reason)
	}
}

const pythonClient = `import os, re, lab, wire

def leader(node):
    return wire.send(node, "ping") != "" and node == lab.nodes[0]

def add(node, value):
    if "exit" in lab.set:
        print("last words", flush=True)
        os._exit(3)
    wire.send(node, f"add {value}")

def read(node):
    return sorted({int(v) for v in re.findall(r"<(\d+)>", wire.send(node, "read"))})
`

const pythonModule = `import socket

def send(node, request):
    with socket.create_connection((node, 7000)) as s:
        s.sendall(request.encode() + b"\n")
        return next(s.makefile())
`

func TestAPythonClientGivesTheSameBytesInAnotherFolder(t *testing.T) {
	needPython(t)
	const compose = "services: {a: {command: server}}\nx-lab: {workload: set, rate: 10, concurrency: 2, client: client.py}"
	var records []string
	for _, unrelated := range []string{"notes.txt", "store/a/history.jsonl"} {
		s, _ := loadSimulated(t, compose, map[string]string{"client.py": pythonClient, "wire.py": pythonModule, unrelated: "x"})
		run := mustSimulate(t, s, 6*time.Second, "pause:for=3s")
		if run.Verdict != history.Pass {
			t.Fatalf("the verdict is %s: %s", run.Verdict, run.Reason)
		}
		records = append(records, fmt.Sprintf("%s %+v %v", s.Fingerprint(), run.History.Ops, run.Logs))
	}
	if expectText(t, records[0], "unknown"); records[0] != records[1] {
		t.Error("the runs differ")
	}
}

func TestClientThatHangsAtStartShowsItsThreads(t *testing.T) {
	image := imagetest.Busybox(t, v1.Config{}, nil)
	dir := withBinaries(t, map[string]string{"compose.yaml": fmt.Sprintf(`services:
  a: {command: server}
  tester: {image: %q, command: sleep 1h}
x-lab: {workload: set, client: {service: tester, command: sleep 1h}}`, image)})
	_, err := Load(t.Context(), []string{dir}, Options{Simulated: true})
	expectText(t, fmt.Sprint(err), "of sleep [in ", "nanosleep")
}

func TestForkedClientExitIsAClientError(t *testing.T) {
	needPython(t)
	s, _ := loadSimulated(t, "services: {a: {command: server}}\nx-lab: {workload: set, client: client.py, set: {exit: x}}",
		map[string]string{"client.py": pythonClient, "wire.py": pythonModule})
	_, err := simulate(s, 1, time.Second, "none")
	if !errors.As(err, new(*ClientError)) {
		t.Fatal(err)
	}
	expectText(t, err.Error(), "the client exited in add(", "(exit status 3)", "last words")
}

func TestAnInstalledClientThatCannotStartIsExplained(t *testing.T) {
	needPython(t)
	for command, want := range map[string]string{
		"missing.py":         "x-lab.client: cannot read the client",
		"no-such-language a": "x-lab.client: cannot run the client: no-such-language: it is not installed",
		"client.py":          "No module named 'wire'",
	} {
		dir := withBinaries(t, map[string]string{
			"compose.yaml": "services: {a: {command: server}}\nx-lab: {workload: set, client: " + command + "}",
			"client.py":    pythonClient,
		})
		_, err := Load(t.Context(), []string{dir}, Options{Simulated: true})
		if !errors.As(err, new(*ClientError)) {
			t.Fatalf("%s: %v", command, err)
		}
		expectText(t, err.Error(), want)
	}
}
