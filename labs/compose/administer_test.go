//go:build linux && (amd64 || arm64)

package compose

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes/wire"
)

// adminClient is like setClient, and has the functions ping, refuse and hang too.
var adminClient = strings.Replace(setClient, "bin/client", "bin/client admin", 1)

func TestAdministrativeFaultsInTheSimulator(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server}}"+adminClient+`  options: {settle: 1s}
  faults:
    change: [{call: ping, on: any, undo: ping}]
    refused: [{call: refuse, on: a}]
    hung: [{call: hang, on: leader, timeout: 200ms}]
    stuck: [{call: ping, on: a, undo: refuse}]
`, nil)
	for _, c := range []struct {
		faults  string
		verdict history.Verdict
		reason  string
	}{
		{"change", history.Pass, ""},
		{"kill:for=1s,change,refused,hung", history.Pass, ""},
		{"hung", history.Undetermined, "hang(a): no reply within 200ms"},
		{"stuck", history.Undetermined, "refuse(a) never succeeded: planted refusal"},
	} {
		run := mustSimulate(t, s, 4*time.Second, strings.Split(c.faults, ",")...)
		called := slices.ContainsFunc(run.History.Events, func(e history.Event) bool { _, is := e.Event.(labs.AdminCall); return is })
		if run.Verdict != c.verdict || !strings.Contains(run.Reason, c.reason) || !called {
			t.Errorf("%s: the verdict is %s (%s); windows %+v", c.faults, run.Verdict, run.Reason, run.History.Windows)
		}
		warned := slices.ContainsFunc(run.History.Events, func(e history.Event) bool {
			w, is := e.Event.(labs.AdminNeverWorked)
			return is && w.Function == "refuse"
		})
		if c.faults == "stuck" && !warned || c.faults == "change" && warned {
			t.Errorf("%s: warned is %t", c.faults, warned)
		}
		if strings.Contains(c.faults, ",") {
			again := mustSimulate(t, s, 4*time.Second, strings.Split(c.faults, ",")...)
			if !reflect.DeepEqual(again.History.Events, run.History.Events) {
				t.Errorf("%s: the events of a second run differ", c.faults)
			}
		}
	}
}

func TestAPythonClientServesAdministrativeCalls(t *testing.T) {
	s := loadClient(t, `services: {a: {image: x}, b: {image: x}}
x-lab: {client: client.py, workload: set, faults: {shrink: [{call: take-out, undo: put_back, on: any}]}}`, `import lab
def add(node, value): pass
def read(node): return []
def take_out(node): return object()
def put_back(node): raise lab.Fail("no leader for " + node)
`)
	c := s.wrap(nil)
	defer c.Close()
	if err := c.startPool(t.Context(), s.hello(), 1); err != nil {
		t.Fatal(err)
	}
	for function, want := range map[string]any{
		"take-out": labs.AdministerOK{}, "put_back": wire.Error{Code: wire.Abort, Text: "no leader for b"},
	} {
		body := labs.Administer{Function: function}
		session, request := s.request(c.topology, "admin", "b", body, time.Minute)
		reply, err := c.pool.Call(t.Context(), session, request)
		if err != nil || reply.Outcome == client.TimedOut {
			t.Fatal(reply, err)
		}
		if got, err := s.replyBody(body, request, reply); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v; want %v", function, got, err, want)
		}
	}
}

func TestInvalidCallsAreRefusedWithTheirLine(t *testing.T) {
	for step, want := range map[string]string{
		"{call: snapshot}":                     `"call" needs "on"`,
		"{call: snapshot, on: a, exec: ls}":    `an action with "call" cannot have`,
		"{call: 'ctl snapshot', on: a}":        "not the name of a function",
		"{fault: kill, timeout: 1s}":           `"timeout" applies only`,
		"{call: read, on: a}":                  "lab calls read for another purpose",
		"{call: ping, on: a, undo: leader}":    "lab calls leader for another purpose",
		"{call: ping, on: a, undo: add_voter}": "does not define add_voter(node)",
	} {
		compose := "services: {a: {command: server}}" + adminClient + "  faults:\n    f: [" + step + "]\n" +
			"  ignore: [client.ping, client.refuse, client.hang]\n"
		_, err := Load(t.Context(), []string{withBinaries(t, map[string]string{"compose.yaml": compose})}, Options{Simulated: true})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "compose.yaml:8") {
			t.Errorf("%s: got %v; want %q", step, err, want)
		}
	}
}
