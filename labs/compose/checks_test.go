//go:build linux && (amd64 || arm64)

package compose

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

func rowsOf(run *labs.Run) (text string) {
	for _, j := range run.Judged {
		text += fmt.Sprintf("%s %s/%s: %s\n", j.Name, j.Verdict, j.Anomaly, j.Reason)
		if len(j.Ops) > 0 {
			text += fmt.Sprintf("%s cites %v\n", j.Name, j.Ops)
		}
	}
	return text
}

func TestGoChecksBesideAWorkload(t *testing.T) {
	for _, c := range []struct {
		check, server, fault string
		want                 []string
	}{
		{"none", "", "power-loss:all", []string{"values-stay pass", "arrives pass", "arrives-soon pass", "writes pass"}},
		{"none", "-fsync=false", "power-loss:all", []string{"values-stay fail", "its details: add ", "values-stay cites ["}},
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
			"valid-operations cites [6]",
		},
		`@lab.final
def one(node, ops): assert False, ops[1]
@lab.final
def several(node, ops): assert False, ("sold twice", ops[3], ops[:2])
@lab.eventually(within=1)
def raised(node, ops): raise lab.Violated("lost", ops[2], (op for op in ops[:1]))
@lab.final(within=9)
def returned(node, ops): return lab.Violated("wrong", ops[4])
@lab.final
def fields(node, ops):
    f, value, args, outcome, result = ops[0]
    assert [op.id for op in ops] == list(range(len(ops))) and ops[0].node == "a" and ops[0].client
    assert 0 < ops[0].call_ns < ops[0].return_ns < ops[6].call_ns
    assert ops[6].outcome == "unknown" and ops[6].return_ns == 2**63 - 1`: {
			"one cites [1]", "several cites [0 1 3]", "sold twice (client.py:9)", "raised cites [0 2]",
			"returned cites [4]", "wrong (client.py:13)", "fields pass",
		},
		"@lab.always\ndef f(node): raise lab.Violated('seat', 12)": {"lab.Violated cites 12, which is not one of"},
		"import os\n@lab.final\ndef a_dies(node): os._exit(9)\n@lab.final\ndef b_lives(node): pass": {
			"a-dies unknown/: the check did not finish: the client exited", "b-lives pass",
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

// simulateFinalCheck runs the client's check "at the end" in one of its modes.
func simulateFinalCheck(t *testing.T, mode string) (*labs.Run, error) {
	t.Helper()
	s, _ := loadSimulated(t, "services: {a: {command: server}}\nx-lab: {workload: set, client: bin/client cites, "+
		"rate: 20, concurrency: 2, set: {check: "+mode+"}}", nil)
	return simulate(s, 1, 2*time.Second, "none")
}

func TestFinalCheckPassesOnlyIfItReturnsTrueInTime(t *testing.T) {
	for mode, want := range map[string]struct {
		verdict history.Verdict
		text    string
		calls   int // 0 means any number
	}{
		"slow":     {history.Pass, "at-the-end pass", 1},
		"flaky":    {history.Pass, "at-the-end pass", 3}, // errors soon after the start are excused
		"error":    {history.Undetermined, "could not be evaluated at the end: planted error", 0},
		"hang":     {history.Undetermined, "did not finish: no reply within 30s", 1},
		"blind":    {history.Undetermined, "also accepts 8 altered histories", 1},
		"memory":   {history.Undetermined, "did not finish: the client exited (its heap exceeded the limit of 1024 MiB", 1},
		"verbs":    {history.Fail, "(#1), 7\nat-the-end cites [1 2]", 1},
		"trailing": {history.Fail, "its details: seat 12\nat-the-end cites [1 2 5]", 1},
	} {
		run, err := simulateFinalCheck(t, mode)
		if err != nil {
			t.Fatal(err)
		}
		expectText(t, rowsOf(run), want.text)
		calls := 0
		run.History.Events = slices.DeleteFunc(run.History.Events, func(event history.Event) bool {
			e, is := event.Event.(sdk.Evaluation)
			if is && !e.Altered {
				calls++
			}
			return is
		})
		if run.Verdict != want.verdict || want.calls > 0 && calls != want.calls {
			t.Errorf("%s: %s after %d calls", mode, run.Verdict, calls)
		}
		saved, err := restore(run.Description)
		if err != nil {
			t.Fatal(err)
		}
		run.Judge(saved)
		if run.Verdict != history.Undetermined {
			t.Errorf("%s: the verdict without a call is %s", mode, run.Verdict)
		}
	}
}

func TestChecksMustHoldOnEveryNode(t *testing.T) {
	for functions, want := range map[string]string{"checks": "arrives fail/arrives: the check was false on b", "cites": "b is stale"} {
		s, _ := loadSimulated(t, "services: {a: {command: server}, b: {command: server}}\nx-lab: {workload: set, client: bin/client "+
			functions+", rate: 20, concurrency: 2, set: {check: only-a}}", nil)
		expectText(t, rowsOf(mustSimulate(t, s, 2*time.Second, "none")), want)
	}
}

func TestCitationsAreDeterministicAndDoNotDateTheViolation(t *testing.T) {
	run, err := simulateFinalCheck(t, "trailing")
	again, errAgain := simulateFinalCheck(t, "trailing")
	if err := errors.Join(err, errAgain); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(run.History.Events, again.History.Events) {
		t.Error("the same seed gave other evaluations")
	}
	if at, last := run.FailedAt(), run.History.Ops[len(run.History.Ops)-1]; at < last.Return {
		t.Errorf("the run failed at %s, before the check was called", at)
	}
	want := run.Violations()[0].ID + "/at-the-end"
	if got := run.Signatures(); !slices.Equal(got, []string{want}) {
		t.Errorf("the signatures are %q", got)
	}
}

func TestEmptyOpKeepsTheViolationAndIsNotCited(t *testing.T) {
	run, err := simulateFinalCheck(t, "zero")
	if err != nil {
		t.Fatal(err)
	}
	if all := run.Violations(); len(all) != 1 || len(all[0].Ops) > 0 {
		t.Errorf("the violations are %+v", all)
	}
}

func TestCitingSomethingElseThanAnOperationIsAClientError(t *testing.T) {
	for cites, valid := range map[string]bool{
		"[0,2]": true, "null": true, "[3]": false, "[-1]": false, "[null]": false, `["1"]`: false, "1": false,
	} {
		reply := client.Reply{Value: json.RawMessage("false"), Cites: json.RawMessage(cites)}
		if _, err := (checkCall{name: "c", started: 3}).evaluation(reply); (err == nil) != valid {
			t.Errorf("%s: %v", cites, err)
		}
	}
}

func TestFinalCheckMayComputeLongerThanTheSpinLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("it computes for more than 5 s")
	}
	run, err := simulateFinalCheck(t, "compute")
	if err != nil {
		t.Fatal(err)
	}
	expectText(t, rowsOf(run), "at-the-end pass")
}

func TestPorcupineJudgesTheHistoryInAFinalCheck(t *testing.T) {
	source, err := filepath.Abs("testdata/porcupine")
	if err != nil {
		t.Fatal(err)
	}
	for services, want := range map[string]history.Verdict{
		"a: {command: server}":                       history.Pass,
		"a: {command: server}, b: {command: server}": history.Fail, // they do not replicate
	} {
		s, _ := loadSimulated(t, fmt.Sprintf("services: {%s}\nx-lab: {workload: custom, client: %q, rate: 20}",
			services, source), nil)
		run := mustSimulate(t, s, 6*time.Second, "pause:for=3s")
		unknownWrite := func(op history.Op) bool {
			f, _, _ := run.Display.AsCall(&op)
			return f == "write" && op.Outcome == history.Unknown
		}
		if run.Verdict != want || !slices.ContainsFunc(run.History.Ops, unknownWrite) {
			t.Errorf("%s: want %s and an unknown write:\n%s", services, want, rowsOf(run))
		}
		expectText(t, rowsOf(run), "linearizable "+want.String())

		// Traces and cited operations use the client's names.
		system, first := s.Lab().System, run.History.Ops[0]
		text := run.Cited(system, history.Result{Ops: []int{0}}, 1)[0]
		bodies := []any{first.In, first.Out}
		for _, e := range run.History.Events {
			bodies = append(bodies, e.Event)
		}
		for _, body := range bodies {
			e := trace.Describer(system)(nodes.Action{Body: body})
			text += fmt.Sprintf("\n%s %s %s", e.Type, e.Text, e.Body)
		}
		f, _, _ := run.Display.AsCall(&first)
		expectText(t, text, ": "+f+` {"value":1}`, "\n"+f+` {"value":1}`, `client check "linearizable" `)
		if strings.Contains(text, "model_") {
			t.Errorf("an internal name is shown:\n%s", text)
		}
	}
}
