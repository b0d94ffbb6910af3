//go:build linux && (amd64 || arm64)

package compose

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"faultlab/labs"
)

func rowsOf(run *labs.Run) (text string) {
	for _, j := range run.Judged {
		text += fmt.Sprintf("%s %s/%s: %s\n", j.Name, j.Verdict, j.Anomaly, j.Reason)
	}
	return text
}

func TestGoChecksBesideAWorkload(t *testing.T) {
	for _, c := range []struct {
		check, server, fault string
		want                 []string
	}{
		{"none", "", "power-loss:all", []string{"values-stay pass", "arrives pass", "arrives-soon pass", "writes pass"}},
		{"none", "-fsync=false", "power-loss:all", []string{"values-stay fail", "its details: add "}},
		{"100s", "", "none", []string{"arrives pass", "was last false", "bound (within) is 10s"}},
		{"1h", "", "none", []string{"arrives fail/arrives:", "arrives-soon fail", "values-stay pass"}},
		{"idle-timeout", "", "none", []string{"arrives fail", "values-stay pass"}},
		{"redelivery", "", "kill", []string{"values-stay fail", "planted duplicate", "arrives pass"}},
		{"transient", "", "none", []string{"values-stay fail", "planted duplicate", "arrives fail"}},
		{"error", "", "none", []string{"values-stay unknown", "planted error"}},
		{"later-error", "", "none", []string{"values-stay unknown"}},
		{"panic", "", "none", []string{"in values stay(", "planted panic"}},
	} {
		s, _ := loadSimulated(t, fmt.Sprintf("services: {a: {command: server %s}}\n"+
			"x-lab: {workload: set, client: bin/client checks, rate: 20, concurrency: 2, set: {check: %s}}", c.server, c.check), nil)
		run, err := simulate(s, 1, 6*time.Second, c.fault)
		if errors.As(err, new(*ClientError)) {
			expectText(t, err.Error(), c.want...)
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		rows := rowsOf(run)
		expectText(t, rows, c.want...)
		saved, err := restore(run.Description)
		if err != nil {
			t.Fatal(err)
		}
		run.Judge(saved)
		expectText(t, rowsOf(run), rows)
		if c.fault != "none" && !reflect.DeepEqual(mustSimulate(t, s, 6*time.Second, c.fault).History.Events, run.History.Events) {
			t.Error("the same seed gave other evaluations")
		}
	}
}

func TestPythonChecksWithOwnOperations(t *testing.T) {
	needPython(t)
	const operation = `import lab, wire
@lab.operation
def place(node, value):
    wire.send(node, f"add {value}")
    assert value != 7, "unlucky"
`
	for checks, want := range map[string][]string{
		`@lab.eventually(within=5)
def stored(node, ops):
    text = wire.send(node, "read")
    return len(ops) > 9 and all(f"<{op.value}>" in text for op in ops if op.outcome == "ok")
@lab.always
def few(node, ops): assert len(ops) < 5
@lab.always
def in_driver(node): exec(compile("assert False", "/site-packages/driver.py", "exec"))`: {
			"stored pass", "few fail", "len(ops) < 5 (client.py:11)", "in-driver unknown", "fail/asserted place", "unlucky",
		},
		"@lab.always\ndef listed(node): return [1]":     {`check "listed" returned [1], but`},
		"@lab.always\ndef setup(node): pass":            {"another function has that name"},
		"@lab.eventually(within=-1)\ndef f(node): pass": {"from 1 s to 1 hour"},
		"": {"needs an operation and a check"},
	} {
		dir := withBinaries(t, map[string]string{
			"client.py": operation + checks, "wire.py": pythonModule, "compose.yaml": "services: {a: {command: server}}\n" +
				"x-lab: {workload: custom, client: client.py, rate: 10, concurrency: 1, recover_within: 2s}",
		})
		var run *labs.Run
		s, err := Load(t.Context(), []string{dir}, Options{Simulated: true})
		if err == nil {
			run, err = simulate(s, 1, time.Second, "none")
			s.Close()
		}
		if err != nil {
			expectText(t, err.Error(), want...)
		} else {
			expectText(t, rowsOf(run), want...)
		}
	}
}

func TestSettleSetsHowLongChecksLookForDuplicates(t *testing.T) {
	for settle, want := range map[string]string{"4m": "values-stay pass", "5m": "values-stay fail"} {
		s, _ := loadSimulated(t, "services: {a: {command: server}}\nx-lab: {workload: set, client: bin/client checks, "+
			"rate: 20, concurrency: 2, set: {check: slow-redelivery}, options: {settle: "+settle+"}}", nil)
		expectText(t, rowsOf(mustSimulate(t, s, 6*time.Second, "kill")), want)
	}
}
