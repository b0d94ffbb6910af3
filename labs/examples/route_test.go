//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// These tests force the containers that lab uses by itself on macOS and Windows, and with Docker Desktop.

const alwaysContainer = "LAB_CONTAINER=always"

// with returns the project with more environment variables.
func (p *project) with(env ...string) *project {
	other := *p
	other.env = slices.Concat(p.env, env)
	return &other
}

// withPython is like with for the variables that force a container with Python.
func (p *project) withPython() *project {
	p.buildImage("python", "-c", "lab image --package python3 --tag python-standin")
	return p.with(alwaysContainer, "LAB_CONTAINER_IMAGE=python-standin")
}

var wallTime = regexp.MustCompile(`\d{8}T\d{6}Z|\b(in|took) [\d.]+ ?m?s\b`)

// expectSameInContainer runs a command directly and in a container, and compares the exit status and the output.
func (p *project) expectSameInContainer(status int, args ...string) {
	p.Helper()
	direct := p.start(args...)
	direct.expect(status)
	routed := p.with(alwaysContainer).start(args...)
	routed.waitFor("its container existed", func() bool { return len(routed.owned("Names", "ps", "--all")) > 0 })
	routed.expect(status)
	routed.expectNothingLeft(nil)
	timeless := func(output string) string {
		return wallTime.ReplaceAllString(slowStartUp.ReplaceAllString(output, ""), "")
	}
	want, got := timeless(direct.output.String()), timeless(routed.output.String())
	if got != want {
		p.Errorf("lab %s printed\n%s\nand in a container\n%s", strings.Join(args, " "), want, got)
	}
}

func TestComposeASimulationInAContainerGivesTheSameBytes(t *testing.T) {
	p := newProject(t)
	p.lab(0, "init", "--example", "go-service")
	store := filepath.Join(t.TempDir(), "new", "runs") // outside the project
	p.expectSameInContainer(failed,
		"run", "compose.yaml", "--nemesis", "power-loss:all", "--time", "10s", "--set", "bug=true", "--store", store)
	runs, _ := filepath.Glob(filepath.Join(store, "*", "2*"))
	if len(runs) != 2 {
		t.Fatalf("the run folders are %q", runs)
	}
	for _, name := range []string{"history.jsonl", "events.jsonl", "results.json", "merged.log"} {
		direct, err := os.ReadFile(filepath.Join(runs[0], name))
		p.must(err)
		if routed, _ := os.ReadFile(filepath.Join(runs[1], name)); string(routed) != string(direct) {
			t.Errorf("%s differs in a container", name)
		}
	}
	if brief() {
		return
	}
	p.expectSameInContainer(failed, "replay", runs[0], "--exact")
	p.with(alwaysContainer).lab(failed, "shrink", runs[1], "--attempts", "0", "--save", "regress/lost", "--budget", "0")
	p.expectSameInContainer(failed, "regress", "regress")
	p.write("server/broken.go", "package main\n\nvar _ = undefined\n")
	p.expectSameInContainer(254, "run", "compose.yaml")
}

func TestComposeGoTestsRunInAContainer(t *testing.T) {
	skipIfBrief(t)
	p := newProject(t)
	library := t.TempDir() // a module outside the project
	p.must(os.WriteFile(filepath.Join(library, "go.mod"), []byte("module library\n"), 0o644))
	p.must(os.WriteFile(filepath.Join(library, "l.go"), []byte("package library\n\nconst Answer = 41\n"), 0o644))
	p.write("go.mod", "module p\n\ngo 1.26\n\nrequire library v0.0.0\n\nreplace library => "+library+"\n")
	p.write("p_test.go", `package p

import ("library"; "testing"; "time")

func TestSleeps(t *testing.T) { time.Sleep(time.Minute) }
func TestAnswer(t *testing.T) { t.Error("the answer is", library.Answer) }
`)
	p.contains(p.with(alwaysContainer).lab(failed, "go", "test", "./...", "--seeds", "2", "--save", "regress"), "the answer is 41")
	p.contains(p.with(alwaysContainer).lab(failed, "regress", "regress"), "the answer is 41")
	p.expectSameInContainer(passed, "go", "test", "-run", "Sleeps", "--seeds", "2")
}

func TestComposeImagesAreSimulatedInAContainer(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "http-service").withPython()
	lab := p.start("run", "compose.yaml", "--on", "sim", "--nemesis", "partition:n1", "--time", "10s", "--set", "bug=true")
	lab.waitFor("its container existed", func() bool { return len(lab.owned("Names", "ps", "--all")) > 0 })
	p.contains(lab.expect(failed), "deterministic simulator", "C1")
	lab.expectNothingLeft(nil)
}

// pythonEcho is a node for the lab echo, with the line ends of Windows.
var pythonEcho = strings.ReplaceAll(`#!/usr/bin/env python3
import json, sys
for line in sys.stdin:
    m = json.loads(line)
    body = dict(m["body"], type=m["body"]["type"] + "_ok", in_reply_to=m["body"]["msg_id"])
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
`, "\n", "\r\n")

// newEchoProject returns a project whose commands run in a container, with a Python node for the lab echo.
func newEchoProject(t *testing.T) (p *project, run []string) {
	p = newProject(t).withPython()
	p.write("node.py", pythonEcho)
	p.must(os.Chmod(filepath.Join(p.dir, "node.py"), 0o755))
	return p, []string{"run", "echo", "--bin", "./node.py", "--on", "sim", "--nemesis", "none", "--nodes", "1"}
}

// labAsUser runs lab as a user other than root, and checks that this user owns the files that it has written to a folder.
func (p *project) labAsUser(folder string, args ...string) {
	p.Helper()
	user := &syscall.Credential{Uid: uint32(os.Getuid()), Gid: uint32(os.Getgid()), NoSetGroups: true}
	if user.Uid == 0 { // root would own the files anyway
		socket, err := os.Stat("/var/run/docker.sock")
		p.must(err)
		user = &syscall.Credential{Uid: 54321, Gid: 54321, Groups: []uint32{socket.Sys().(*syscall.Stat_t).Gid}}
		for _, dir := range []string{bin, filepath.Dir(p.dir), filepath.Dir(p.tmp)} {
			p.must(os.Chmod(dir, 0o755))
		}
		p.must(os.Chown(p.dir, 54321, 54321))
		p.must(os.Chown(p.tmp, 54321, 54321))
	}
	c := p.with("HOME="+p.tmp, "XDG_CACHE_HOME=").command(filepath.Join(bin, "lab"), args...)
	c.SysProcAttr = &syscall.SysProcAttr{Credential: user}
	if out, err := c.CombinedOutput(); err != nil {
		p.Fatalf("%v\n%s", err, out)
	}
	p.must(filepath.Walk(filepath.Join(p.dir, folder), func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != user.Uid {
			p.Errorf("%s belongs to another user", path)
		}
		return err
	}))
}

func TestComposeFilesFromAContainerBelongToTheUser(t *testing.T) {
	skipIfBrief(t)
	p, run := newEchoProject(t)
	p.labAsUser("store", append(run, "--time", "2s")...)
	p.contains(p.read("store/latest/history.jsonl"), "echo_ok")
}

func TestComposeASignalEndsTheContainerOfACommand(t *testing.T) {
	skipIfBrief(t)
	p, run := newEchoProject(t)
	start := func() *process {
		lab := p.start(append(run, "--time", "2s", "--for", "1h", "--keep", "all")...)
		lab.waitFor("it saved a run", func() bool {
			runs, _ := filepath.Glob(filepath.Join(p.dir, "store/echo/*/*/history.jsonl"))
			more, _ := filepath.Glob(filepath.Join(p.dir, "store/echo/*/history.jsonl"))
			return len(runs)+len(more) > 0 && len(lab.owned("Names", "ps")) == 1
		})
		return lab
	}
	lab := start()
	var containers []struct {
		HostConfig struct {
			Privileged, ReadonlyRootfs bool
			NetworkMode                string
			CapAdd, CapDrop            []string
		}
		Mounts []struct{ Source string }
	}
	text := p.docker("inspect", lab.owned("Names", "ps")[0])
	p.must(json.Unmarshal([]byte(text), &containers))
	c := containers[0].HostConfig
	confined := !c.Privileged && c.ReadonlyRootfs && c.NetworkMode == "none" && !strings.Contains(text, "docker.sock")
	if !confined || len(c.CapAdd) != 1 || !slices.Equal(c.CapDrop, []string{"ALL"}) {
		t.Errorf("the container has more privileges than it needs: %+v", containers[0])
	}
	lab.signal(syscall.SIGINT)
	<-lab.done // the verdict depends on whether the signal cut a run short
	p.contains(lab.expect(min(lab.ProcessState.ExitCode(), unknown)), "covered:", "verdict:")
	lab.expectNothingLeft(nil)

	lab = start()
	lab.signal(syscall.SIGKILL)
	lab.expect(-1)
	for end := time.Now().Add(3 * time.Minute); len(lab.leftovers(nil)) > 0 && time.Now().Before(end); {
		time.Sleep(time.Second)
	}
	lab.expectNothingLeft(nil)
}

func TestComposeAPythonClientMovesIntoAContainer(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "http-service").withPython()
	p.write("ports.yaml", `services: {n1: {ports: ["47119:8000"]}}`)
	p.write("client.py", p.read("client.py")+`

import os, socket
assert os.path.exists("/.dockerenv")
def setup(node):
    with socket.create_connection(("localhost", 47119)) as s:
        s.sendall(b"GET / HTTP/1.0\r\n\r\n")
        assert s.recv(4) == b"HTTP"
`)
	run := []string{"run", "compose.yaml", "ports.yaml", "--nemesis", "partition:n1", "--time", "10s"}
	_, lab := p.firstFailure(append(run, "--set", "bug=true"))
	p.contains(lab.words(), "C1", "3 nodes")
	lab.expectNothingLeft(nil)
	p.lab(passed, run...)
	p.write("client.py", "import missing_driver\n")
	p.contains(p.lab(254, "run", "compose.yaml"), "missing_driver", "requirements.txt")
}

func TestComposeAGoClientMovesIntoAContainer(t *testing.T) {
	skipIfBrief(t)
	p := newProject(t).with(alwaysContainer)
	p.lab(0, "init", "--example", "go-service")
	p.write("client/inside.go", "package main\n\nimport \"os\"\n\nvar _ = func() error {\n"+
		"\tif _, err := os.Stat(`/.dockerenv`); err != nil {\n\t\tpanic(err)\n\t}\n\treturn nil\n}()\n")
	lab := p.start("run", "compose.yaml", "--on", "docker", "--nemesis", "kill:n1", "--time", "10s")
	p.contains(lab.expect(passed), "real containers")
	lab.expectNothingLeft(nil)
}

func TestComposeAClientWithADriverMovesIntoANamedImage(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "redis-sentinel").with(alwaysContainer, "LAB_CONTAINER_IMAGE=python-redis-standin")
	p.buildImage("python-redis", "-c", "lab image --package python3,python3-redis --tag python-redis-standin")
	p.expectLostWrites(p.failOnContainers("run", "compose.yaml", "--nemesis", "partition:leader", "--time", "20s"))
}

// slowStartUp matches a line that lab prints only if the machine is slow.
var slowStartUp = regexp.MustCompile(`(?m)^lab: (start-up has taken |\d+ of \d+ seeds|\d[\dms]*  ).*\n`)
