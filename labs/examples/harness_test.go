//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"faultlab/labs"
)

// sdkVersions are the last release of the Go SDK that truncates its output, and the one that the example pins.
var sdkVersions = []string{"v0.7.0", "v0.9.0"}

// run runs a program in the project's folder.
func (p *project) run(name string, args ...string) {
	p.Helper()
	if out, err := p.command(name, args...).CombinedOutput(); err != nil {
		p.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}

func (p *project) useSDK(version string) {
	p.Helper()
	p.run("go", "get", "github.com/antithesishq/antithesis-sdk-go@"+version)
}

func TestComposeTheHarnessFailsOnlyWithItsBug(t *testing.T) {
	skipIfBrief(t)
	for _, version := range sdkVersions {
		t.Run(version, func(t *testing.T) {
			p := newExample(t, "antithesis")
			p.useSDK(version)
			p.run("sh", "build.sh")
			args := []string{"run", "compose.yaml", "--seeds", "2", "--time", "20s", "--format", "json=set.json"}
			p.lab(passed, args...)
			var set labs.Set
			p.must(json.Unmarshal([]byte(p.read("set.json")), &set))
			const commands, assertions = 7, 7 // a program does not report an Unreachable that holds
			if unused := func(c labs.Count) bool { return c.Pass == 0 }; len(set.Guarantees) != 2+commands+assertions ||
				slices.ContainsFunc(set.Guarantees, unused) {
				t.Errorf("not every command and assertion has passed: %+v", set.Guarantees)
			}
			output := p.failOnContainers(append(args, "--set", "bug=true")...)
			p.contains(output, "the replica's log has no gaps", "server/log.go:", `"index":`)
		})
	}
}

// lastWords violates an assertion in its first life only, and then asks for a fault. As a test command, it starts processes
// that all open the same output at once.
const lastWords = `package main

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"sync"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"
	"github.com/antithesishq/antithesis-sdk-go/lifecycle"
)

func main() {
	switch {
	case len(os.Args) > 1:
		assert.Unreachable("child "+os.Args[1], nil)
	case path.Base(os.Args[0]) != "server":
		var children sync.WaitGroup
		for i := range 8 {
			children.Go(func() { exec.Command(os.Args[0], fmt.Sprint(i)).Run() })
		}
		children.Wait()
		os.WriteFile("/shared/go", nil, 0o644)
		time.Sleep(4 * time.Second)
	default:
		name := os.Getenv("NAME")
		assert.Always(true, name+" holds", nil)
		lifecycle.SetupComplete(nil)
		if os.Mkdir("/started", 0o755) == nil {
			for _, err := os.Stat("/shared/go"); err != nil; _, err = os.Stat("/shared/go") {
				time.Sleep(10 * time.Millisecond)
			}
			os.WriteFile("/data/file", []byte("unsynced"), 0o644)
			assert.Always(false, name+" holds", map[string]any{"life": 1})
			assert.Reachable("last words", nil)
		}
		time.Sleep(time.Hour)
	}
}
`

func TestComposeNoAssertionIsLostToAKillAPowerLossOrAParallelProcess(t *testing.T) {
	for _, version := range sdkVersions {
		if brief() && version != sdkVersions[0] {
			continue
		}
		t.Run(version, func(t *testing.T) {
			p := newExample(t, "antithesis")
			p.useSDK(version)
			p.write("server/main.go", lastWords)
			p.write("server/log.go", "package main\n")
			p.run("env", "CGO_ENABLED=0", "go", "build", "-o", "bin/", "./server")
			p.write("compose.yaml", `
services:
  killed: &server
    image: busybox-standin
    command: /server
    environment: {NAME: killed}
    volumes: ["./bin/server:/server:ro", "shared:/shared", /data]
  powerless: {<<: *server, environment: {NAME: powerless}}
  driver:
    image: busybox-standin
    command: sleep 1h
    volumes: ["./bin/server:/opt/antithesis/test/v1/t/singleton_driver_children:ro", "shared:/shared"]
volumes: {shared: {}}
`)
			p.write("plan.yaml", `
format: 1
faults:
  - {kind: kill, nodes: [killed], at: 0s, for: 500ms, step: "assertion=last words"}
  - {kind: power-loss, nodes: [powerless], at: 0s, for: 500ms, step: "assertion=last words"}
`)
			p.contains(p.lab(failed, "run", "compose.yaml", "--plan", "plan.yaml"), "with 2 faults")
			want := []string{"killed-holds", "powerless-holds"}
			for i := range 8 {
				want = append(want, fmt.Sprint("child-", i))
			}
			for _, g := range p.results().Guarantees {
				want = slices.DeleteFunc(want, func(name string) bool { return name == g.Name && g.Verdict.String() == "fail" })
			}
			if len(want) > 0 {
				t.Errorf("these violations were lost: %q", want)
			}
		})
	}
}

func TestComposeHarnessWithoutAssertionsOrSetupDoesNotPass(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "antithesis")
	p.write("template/parallel_driver_endless", "#!/bin/sh\nsleep 1h &\nwait\n")
	p.write("template/eventually_alone", "#!/bin/sh\n! ps | grep '[s]leep 1h'\n")
	p.run("sh", "-c", "rm template/*.sh && chmod +x template/*")
	p.write("compose.yaml", `
services:
  db: {image: busybox-standin, command: sleep 2h}
  setup:
    image: busybox-standin
    user: "1000"
    command: [sh, -c, 'echo "{\"antithesis_setup\":{\"status\":\"${status:-complete}\"}}" > $$ANTITHESIS_OUTPUT_DIR/sdk.jsonl']
  driver:
    image: busybox-standin
    command: sh -c "mkdir -p /opt/antithesis/test/v1 && ln -s /template /opt/antithesis/test/v1/t && exec sleep 2h"
    volumes: ["./template:/template:ro"]
x-lab: {workload: antithesis, start_within: 15s, spare: {node: [driver]}}
`)
	p.contains(p.lab(unknown, "run", "compose.yaml", "--nemesis", "kill", "--time", "4s"), "no program evaluated an assertion")
	var verdicts []string
	for _, g := range p.results().Guarantees {
		verdicts = append(verdicts, g.Name+" "+g.Verdict.String())
	}
	p.contains(strings.Join(verdicts, ", "), "no-crashes pass", "t/eventually_alone pass", "t/parallel_driver_endless unknown")
	p.write("stub.yaml", `services: {db: {volumes: ["./build.sh:/usr/lib/libvoidstar.so:ro"]}}`)
	p.contains(p.lab(invalid, "run", "compose.yaml", "stub.yaml", "--set", "status=pending"), "db has /usr/lib/libvoidstar.so", "no program sent the signal antithesis_setup")
}

func TestAnAssertionInTheSimulatorFailsTheRunReplaysAndShrinks(t *testing.T) {
	p := newSimulated(t, "antithesis")
	p.vet("antithesis")
	run := []string{"run", "compose.yaml", "simulated.yaml", "--on", "sim", "--time", "10s"}
	for _, version := range sdkVersions {
		p.useSDK(version)
		p.contains(p.lab(passed, append(run, "--nemesis", "power-loss:assertion=has stored entries,kill:replica")...), "H1 assertions-reported pass")
		output := p.lab(failed, append(run, "--nemesis", "slow,kill:replica,pause:primary", "--set", "bug=true")...)
		p.contains(output, "the replica's log has no gaps", "server/log.go:", `"index":`)
		events := p.read("store/latest/events.jsonl")
		if p.lab(failed, "replay", "--exact", "store/latest"); p.read("store/latest/events.jsonl") != events {
			t.Error("the replay has other events")
		}
	}
	p.contains(p.lab(failed, "shrink", "store/latest", "--save", "regress/gap"), " to 1")
	p.contains(p.read("regress/gap.yaml"), "kind: kill", "the-replicas-log-has-no-gaps")
	p.lab(failed, "regress", "regress")
	p.lab(passed, "regress", "regress", "--set", "bug=false")
}

func TestSimulatedServerAssertionsAreJudgedWithWorkload(t *testing.T) {
	p := newSimulated(t, "go-service")
	p.useSDK(sdkVersions[1])
	p.write("server/assertions.go", `package main

import "github.com/antithesishq/antithesis-sdk-go/assert"

func init() { assert.Sometimes(false, "the moon is full", nil) }
`)
	p.write("off.yaml", "x-lab: {assertions: false}")
	run := []string{"run", "compose.yaml", "--nemesis", "kill:one", "--time", "4s"}
	p.contains(p.lab(unknown, append(run, "--verbose")...), "C1 linearizable pass", "the-moon-is-full is unknown")
	p.contains(p.lab(unknown, append(run, "--seeds", "2")...), "2 passed", `held in no run: Sometimes("the moon is full") at go-service/server/assertions.go:5`)
	p.lab(passed, append(run, "off.yaml")...)
}
