//go:build linux && (amd64 || arm64)

package compose

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/harness"
	"faultlab/labs/compose/internal/image/imagetest"
	"faultlab/labs/compose/internal/workload"
)

func TestRunNamesTheErrorOfACheck(t *testing.T) {
	needPython(t)
	s, _ := loadSimulated(t, "services: {a: {command: server}}\n"+
		"x-lab: {workload: custom, client: client.py, rate: 10, concurrency: 1}", map[string]string{
		"admin.yaml": "x-lab: {faults: {step-down: [{call: step_down, on: any}]}}",
		"wire.py":    pythonModule, "client.py": `import lab, wire
@lab.operation
def place(node, value): wire.send(node, f"add {value}")
def step_down(node): pass
@lab.always
def short(node, ops):
    if 20 < len(ops) < 45: raise ValueError("backlog")
@lab.always
def early(node, ops):
    if len(ops) < 25: raise ValueError("not yet")
`})
	run := mustSimulate(t, s, 4*time.Second, "none")
	saved, err := restore(run.Description)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		expectText(t, rowsOf(run)+fmt.Sprint(run.Warnings), "short unknown", "the system had recovered", "early pass",
			`the commonest error was "ValueError: backlog"`, "checks had errors during a fault, a recovery or a start")
		run.Judge(saved)
	}
}

func TestFunctionOfAnotherWorkloadIsNotUncalled(t *testing.T) {
	s := &System{about: description{Files: []string{filepath.Join(t.TempDir(), "compose.yaml")}}}
	s.workload.Name = "queue"
	if got := s.withoutOtherUses([]string{"cas", "forgotten", "state"}); fmt.Sprint(got) != "[forgotten]" {
		t.Errorf("the uncalled functions are %q", got)
	}
}

func TestHandshakeOmitsAnAddedFunctionThatTheClientLacks(t *testing.T) {
	s := &System{file: &file.File{}}
	s.workload, _ = workload.Named("lock")
	for _, c := range []struct {
		defined []string
		want    bool
	}{{nil, true}, {[]string{"acquire", "extend"}, true}, {[]string{"acquire"}, false}} {
		s.about.Config.Defined = c.defined
		if functions := s.hello().Functions; (functions["extend"] != nil) != c.want || functions["use"] == nil {
			t.Errorf("a client that defines %v gets the handshake %v", c.defined, functions)
		}
	}
}

func TestUncalledFunctionRefusesTheRun(t *testing.T) {
	needPython(t)
	expectRefusal(t, map[string]string{
		"compose.yaml": "services: {a: {command: server}}\nx-lab:\n  workload: set\n  client: client.py\n",
		"client.py":    "import lab\ndef add(node, value): pass\ndef read(node): pass\ndef balanced(node): assert False\n",
	}, `compose.yaml:4: x-lab.client: lab would never call the client's function "balanced"`, "client.balanced")
}

func TestOneClientServesABuiltInWorkloadAndCustom(t *testing.T) {
	needPython(t)
	for name, uncalled := range map[string]string{"unique-ids": "place", "custom": "generate"} {
		files := map[string]string{
			"compose.yaml": "services: {a: {command: server}}\nx-lab:\n  workload: " + name + "\n  client: client.py\n",
			"client.py": `import lab
def generate(node): return 1
@lab.operation
def place(node, value): pass
@lab.final
def unique(node, ops): pass
`}
		expectRefusal(t, files, `"`+uncalled+`"`, "client."+uncalled)
	}
}

func TestCheckOrClaimRefusesACommandButNotAManualCluster(t *testing.T) {
	dir := withBinaries(t, map[string]string{"compose.yaml": "services: {a: {image: a}}\nx-lab: {consistency: linearizable}"})
	f, err := file.Load(t.Context(), []string{dir}, file.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s := &System{file: f, about: description{FaultsOnly: true}}
	s.about.Config.Declared = []client.Declaration{{Name: "balanced", Kind: client.Always}}
	expectText(t, fmt.Sprint(s.checkUncalled(nil)), "checks (balanced) only in a run with a workload")
	expectText(t, fmt.Sprint(s.checkClaimsHaveWorkload()), "compose.yaml:2: x-lab.consistency: only a workload")
	s.options.Manual = true
	if err := errors.Join(s.checkUncalled(nil), s.checkClaimsHaveWorkload()); err != nil {
		t.Error(err)
	}
}

func TestTestCommandThatCannotRunIsRefused(t *testing.T) {
	const command = harness.Root + "/t/finaly_check"
	image := imagetest.Busybox(t, v1.Config{Cmd: []string{"sleep", "1h"}}, map[string]string{command: "exit 1"})
	expectRefusal(t, map[string]string{
		"compose.yaml": "services: {a: {image: '" + image + "'}}\nx-lab:\n  workload: antithesis\n",
	}, command+" cannot run, because its name has no known prefix", "test-commands")
}
