//go:build linux

package examples_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// These tests check that a run leaves nothing behind, however it ends. Other runs may use the engine at the same time.

// idleServices has two services that do nothing. They have a published port, a container name and each kind of volume.
const idleServices = `
x-idle: &idle
  image: shell-standin
  command: sh -c 'trap exit TERM; sleep 3600 & wait'
services:
  a:
    <<: *idle
    container_name: fixed-name
    ports: ["127.0.0.1:47113:80"]
    volumes: ["data:/data", /anonymous, "./folder:/folder"]
    healthcheck: {test: "${health:-true}", interval: 1s, retries: 3600}
  b: *idle
volumes: {data: {}}
x-lab: {workload: unique-ids, client: client.py, concurrency: 2, rate: 20}
`

// idleClient needs no server.
const idleClient = `
import uuid
def generate(node):
    return uuid.uuid4().hex
`

func newIdleProject(t *testing.T) *project {
	t.Helper()
	p := newProject(t)
	p.buildImage("idle", "-c", "lab image --package busybox-static --tag shell-standin")
	p.write("compose.yaml", idleServices)
	p.write("client.py", idleClient)
	p.write("folder/file", "mine")
	return p
}

func (p *project) docker(args ...string) string {
	p.Helper()
	out, err := exec.Command("docker", args...).CombinedOutput()
	if err != nil {
		p.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// owned returns the names of the objects that the process has created, by their label. list is a docker command.
func (lab *process) owned(field string, list ...string) (names []string) {
	lab.project.Helper()
	list = append(list, "--filter", "label=faultlab.owner", "--format", `{{.`+field+`}} {{.Label "faultlab.owner"}}`)
	for line := range strings.Lines(lab.project.docker(list...)) {
		if name, owner, _ := strings.Cut(line, " "); strings.Contains(owner, fmt.Sprintf("/%d/", lab.Process.Pid)) {
			names = append(names, name)
		}
	}
	return names
}

// waitFor waits until a condition holds while the process runs.
func (lab *process) waitFor(what string, condition func() bool) {
	lab.project.Helper()
	for !condition() {
		select {
		case <-lab.done:
			lab.project.Fatalf("lab exited before %s:\n%s", what, &lab.output)
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// waitForContainers waits until n containers have a status, and returns the names of all volumes and networks that the
// containers use. These names find leftovers that have no label.
func (lab *process) waitForContainers(n int, status string) (used []string) {
	lab.project.Helper()
	lab.waitFor(fmt.Sprintf("%d containers were %s", n, status), func() bool {
		return len(lab.owned("Names", "ps", "--filter", "status="+status)) >= n
	})
	var containers []struct {
		Mounts          []struct{ Name string }
		NetworkSettings struct{ Networks map[string]any }
	}
	names := lab.owned("Names", "ps")
	lab.project.must(json.Unmarshal([]byte(lab.project.docker(append([]string{"inspect"}, names...)...)), &containers))
	for _, c := range containers {
		for _, m := range c.Mounts {
			used = append(used, m.Name)
		}
		for name := range c.NetworkSettings.Networks {
			used = append(used, name)
		}
	}
	return slices.DeleteFunc(used, func(name string) bool { return name == "" })
}

// leftovers returns the containers, networks, volumes, mounts, processes and temporary files of a lab that has exited.
func (lab *process) leftovers(used []string) []string {
	p := lab.project
	p.Helper()
	left := slices.Concat(
		lab.owned("Names", "ps", "--all"), lab.owned("Name", "network", "ls"), lab.owned("Name", "volume", "ls"))
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	p.must(err)
	all := p.docker("volume", "ls", "--quiet") + p.docker("network", "ls", "--format", "{{.Name}}") + string(mounts)
	for line := range strings.Lines(all) {
		if slices.ContainsFunc(used, func(name string) bool { return strings.Contains(line, name) }) {
			left = append(left, strings.TrimSpace(line))
		}
	}
	environments, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range environments {
		if environment, _ := os.ReadFile(path); bytes.Contains(environment, []byte("TMPDIR="+p.tmp+"\x00")) {
			command, _ := os.ReadFile(filepath.Join(filepath.Dir(path), "cmdline"))
			left = append(left, fmt.Sprintf("process %q", command))
		}
	}
	files, _ := filepath.Glob(filepath.Join(p.tmp, "*"))
	return append(left, files...)
}

func (lab *process) expectNothingLeft(used []string) {
	lab.project.Helper()
	if left := lab.leftovers(used); len(left) > 0 {
		lab.project.Errorf("left behind:\n%s", strings.Join(left, "\n"))
	}
}

// signal signals the process group, as a terminal does for Ctrl-C.
func (lab *process) signal(s syscall.Signal) { lab.project.must(syscall.Kill(-lab.Process.Pid, s)) }

func TestComposeCtrlCDuringTheStartLeavesNothing(t *testing.T) {
	p := newIdleProject(t)
	lab := p.start("run", "compose.yaml", "--set", "health=false")
	used := lab.waitForContainers(4, "running") // two services and their sidecars
	if len(lab.leftovers(used)) < 8 {
		t.Errorf("the search for leftovers misses parts of a live run: %q", lab.leftovers(used))
	}
	lab.signal(syscall.SIGINT)
	p.contains(lab.expect(unknown), "interrupted")
	lab.expectNothingLeft(used)
}

func TestComposeCtrlCDuringAFaultLeavesNothing(t *testing.T) {
	skipIfBrief(t)
	p := newIdleProject(t)
	lab := p.start("run", "compose.yaml", "--nemesis", "pause:a:for=20s", "--time", "5m")
	used := lab.waitForContainers(1, "paused")
	lab.signal(syscall.SIGINT)
	p.contains(lab.expect(unknown), "interrupted")
	lab.expectNothingLeft(used)
}

func TestComposeSIGKILLDuringAFaultLeavesNothing(t *testing.T) {
	p := newIdleProject(t)
	lab := p.start("run", "compose.yaml", "--nemesis", "pause:a:for=20s", "--time", "1m")
	used := lab.waitForContainers(1, "paused")
	lab.signal(syscall.SIGKILL)
	lab.expect(-1)
	// A separate process cleans up after the kill.
	for end := time.Now().Add(3 * time.Minute); len(lab.leftovers(used)) > 0 && time.Now().Before(end); {
		time.Sleep(time.Second)
	}
	lab.expectNothingLeft(used)
}

func TestComposeABrokenFileLeavesNothing(t *testing.T) {
	skipIfBrief(t)
	p := newIdleProject(t)
	for _, c := range []struct{ override, message string }{
		{"services:\n  b: [", "broken.yaml:2"},
		{"services: {b: {image: '127.0.0.1:1/absent'}}", "127.0.0.1:1/absent"},
		{"services: {b: {command: absent-program}}", "absent-program"},
		{"services: {b: {user: absent-user}}", "absent-user"},
		{"services: {b: {command: 'sh -c \"echo last words; exit 3\"', depends_on: [a]}}", "last words"},
		{"services: {a: {healthcheck: {test: 'false', retries: 1}}}", "health"},
	} {
		p.write("broken.yaml", c.override)
		lab := p.start("run", "compose.yaml", "broken.yaml", "--nemesis", "none", "--time", "2s")
		p.contains(lab.expect(invalid), c.message)
		lab.expectNothingLeft(nil)
	}
}

func TestComposeTwoRunsOfOneFileDoNotCollide(t *testing.T) {
	skipIfBrief(t)
	p := newIdleProject(t)
	first := p.start("run", "compose.yaml", "--nemesis", "none", "--time", "20m")
	used := first.waitForContainers(4, "running")
	// The client uses no service, so a run in which all services are down would be unknown.
	second := p.start("run", "compose.yaml", "--nemesis", "kill:a", "--time", "8s")
	used = append(used, second.waitForContainers(4, "running")...)
	second.expect(passed)
	if running := first.owned("Names", "ps"); len(running) != 4 {
		t.Errorf("after the second run, the first has the containers %q", running)
	}
	first.signal(syscall.SIGINT)
	first.expect(unknown)
	first.expectNothingLeft(used)
	second.expectNothingLeft(used)
}

// snapshot describes the files of a folder: names, modes, owners, times and content.
func (p *project) snapshot(folder string) (text string) {
	p.Helper()
	p.must(filepath.Walk(filepath.Join(p.dir, folder), func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			content, _ := os.ReadFile(path)
			text += fmt.Sprintln(path, info.Mode(), info.Sys().(*syscall.Stat_t).Uid, info.ModTime(), string(content))
		}
		return err
	}))
	return text
}

func TestComposeWipeAndPowerLossSpareTheUsersFilesAndVolumes(t *testing.T) {
	p := newIdleProject(t)
	// One volume is external. The other is the one that docker compose up would use for this project.
	name := fmt.Sprintf("examples-test-%d", os.Getpid())
	inVolumes := func(script string) string {
		return p.docker("run", "--rm", "--network", "none", "-v", name+":/external", "-v", name+"_data:/data",
			"shell-standin", "sh", "-c", script)
	}
	t.Cleanup(func() { p.docker("volume", "rm", name, name+"_data") })
	inVolumes("echo in-volume | tee /external/file /data/file")
	p.write("folder/single", "in-file")
	p.write("folder/sub/file", "in-folder")
	p.write("compose.yaml", `
name: `+name+`
services:
  a:
    image: shell-standin
    command:
      - sh
      - -c
      - |
        echo "found:" $$(cat /single; echo; cat /folder/file; echo; cat /external/file)
        echo changed | tee /single /folder/file /folder/new /external/file /external/new /data/file
        chown -R nobody /single /folder /external
        trap exit TERM; sleep 3600 & wait
    volumes: ["./folder/single:/single", "./folder/sub:/folder", "outside:/external", "data:/data"]
volumes:
  data: {}
  outside: {external: true, name: `+name+`}
x-lab:
  workload: unique-ids
  client: client.py
  concurrency: 2
  faults:
    destroy: [{fault: power-loss, on: a, for: 1s}, {after: 3s, fault: wipe, on: a, for: 1s}]
`)
	const list = "ls -lR --full-time /external /data; cat /external/* /data/*"
	before := p.snapshot("folder") + inVolumes(list)

	lab := p.start("run", "compose.yaml", "--nemesis", "destroy", "--time", "8s")
	lab.expect(passed)
	if after := p.snapshot("folder") + inVolumes(list); after != before {
		t.Errorf("before the run:\n%s\nafter it:\n%s", before, after)
	}
	log := p.logs("a")
	p.contains(log, "found: in-file in-folder in-volume")
	if starts := strings.Count(log, "found:"); starts < 3 {
		t.Errorf("the service started %d times, so a fault is missing:\n%s", starts, log)
	}
	lab.expectNothingLeft(nil)
}
