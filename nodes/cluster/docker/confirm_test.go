package docker_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd"
	"faultlab/nodes/cluster/docker"
)

// These tests run lab replay and lab regress with --on docker. The test binary is the lab; see TestMain.

// labWith returns a function that runs lab in a new folder with these files, and checks its status and output.
func labWith(t *testing.T, files map[string]string) func(args string, status int, parts ...string) {
	self, err := os.Executable()
	must(t, err)
	dir := t.TempDir()
	must(t, os.CopyFS(filepath.Join(dir, "app"), os.DirFS("../../../labs/compose/testdata/replicated")))
	docker.WriteFiles(t, dir, files)
	return func(args string, status int, parts ...string) {
		t.Helper()
		lab := exec.Command(self, strings.Fields(args)...)
		lab.Dir = dir
		out, _ := lab.CombinedOutput()
		t.Logf("lab %s\n%s", args, out)
		text := strings.Join(strings.Fields(string(out)), " ")
		missing := slices.DeleteFunc(parts, func(part string) bool { return strings.Contains(text, part) })
		if got := lab.ProcessState.ExitCode(); got != status || len(missing) > 0 {
			t.Fatalf("status %d, want %d; missing from the output: %q", got, status, missing)
		}
	}
}

// powerLosses are several, because one may keep all unsynced data.
const powerLosses = `faults:
  - {kind: power-loss, form: all, at: 1s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 7s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 13s, for: 500ms, nodes: [n1, n2, n3]}
`

func TestConfirmationRefusesWhatCannotMove(t *testing.T) {
	lab := labWith(t, map[string]string{"bin.yaml": "format: 1\nlab: register\nrun: {bin: /bin/sh}\nfaults: []\n"})
	lab("run register --nemesis none --time 2s", cmd.Held)
	lab("replay --on cloud", cmd.Usage, "only docker or sim can replace the saved runtime")
	lab("replay --on process", cmd.Usage, "use --on docker to replay")
	lab("replay --on docker --exact", cmd.Usage, "--exact needs the simulator")
	lab("regress bin.yaml --on docker --note", cmd.Usage, "--note cannot be combined with --on")
	lab("regress bin.yaml --on docker", cmd.Usage, "a program runs as processes or in the simulator")
}

func TestSmokeReplayWithDroppedFaultDoesNotPass(t *testing.T) {
	needDocker(t)
	lab := labWith(t, nil)
	lab("run register --nemesis slow:spread=pareto --time 4s", cmd.Held)
	lab("replay --on docker", cmd.Unknown, "no real counterpart", "delay distribution", "containers could not inject")
}

func TestFailureOfDesignIsConfirmedOnContainers(t *testing.T) {
	needDocker(t)
	lab := labWith(t, map[string]string{"large.yaml": `format: 1
lab: register
run: {time: 15s, rate: 500, clients: 30, seeds: 1}
faults: [{kind: kill, form: one, at: 1s, for: 1s, nodes: [n2]}]
`})
	lab("run register --bug panic-at-1000 --nemesis kill:n2 --time 15s --rate 500 --clients 30", cmd.Failed)
	lab("replay --on docker", cmd.Failed, "real containers", "with 1 fault: kill", "confirmed on containers: crash/")
	lab("regress large.yaml --on docker --bug panic-at-1000", cmd.Failed, "the number is too large", "--on docker")
	lab("regress large.yaml --on docker", cmd.Unknown, "power unknown")
}

func TestComposeFailureOfGoServicesIsConfirmedOnContainers(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" || runtime.GOOS+"/"+runtime.GOARCH != "linux/amd64" {
		t.Skip("SKIPPED: this test needs LAB_DOCKER=1 and the Go simulator: make test-docker")
	}
	const faults = powerLosses + "  - {kind: clock, form: jump, at: 15s, for: 500ms, nodes: [n1], offset: 1s}\n"
	lab := labWith(t, map[string]string{
		"plan.yaml":    "format: 1\n" + faults,
		"lost.yaml":    "format: 1\nlab: app\ncompose: [app/compose.yaml]\nrun: {on: sim, time: 16s, seeds: 1}\n" + faults,
		"upgrade.yaml": "x-lab: {upgrade: ./server}",
	})
	lab("run app --set fsync=false --plan plan.yaml --time 16s", cmd.Failed, "simulator")
	lab("replay --on docker", cmd.Failed, "real containers", "confirmed on containers: W1", "kernel's clock")
	lab("regress lost.yaml --on docker --set fsync=false", cmd.Failed, "no real counterpart")
	lab("regress lost.yaml --on docker", cmd.Unknown, "1 regression: 1 unknown", "no real counterpart")
	lab("run app/compose.yaml upgrade.yaml --on docker --nemesis upgrade:n2 --time 8s", cmd.Held, "real containers")
}
