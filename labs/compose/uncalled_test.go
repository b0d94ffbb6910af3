//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"
)

func TestRunNamesAnUncalledFunctionAndTheErrorOfACheck(t *testing.T) {
	needPython(t)
	s, _ := loadSimulated(t, "services: {a: {command: server}}\n"+
		"x-lab: {workload: custom, client: client.py, rate: 10, concurrency: 1}", map[string]string{
		"admin.yaml": "x-lab: {faults: {step-down: [{call: step_down, on: any}]}}",
		"wire.py":    pythonModule, "client.py": `import lab, wire
@lab.operation
def place(node, value): wire.send(node, f"add {value}")
def forgotten(node): assert False
def read(node): pass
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
			`the check short had the error "ValueError: backlog"`, "checks had errors during a fault, a recovery or a start",
			`lab never calls the client's functions "forgotten", "read";`)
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
