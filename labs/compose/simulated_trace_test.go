//go:build linux && (amd64 || arm64)

package compose

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

func TestATraceFollowsAnOperationThroughGoPrograms(t *testing.T) {
	s, err := replicated()
	if err != nil {
		t.Fatal(err)
	}
	expectTrace(t, s)
}

func TestATraceSeparatesTheClientsThatShareAMachine(t *testing.T) {
	needPython(t)
	s, _ := loadSimulated(t, `services: {n: {command: "server -peers n-1,n-2,n-3", scale: 3}}
x-lab: {workload: set, rate: 20, concurrency: 4, client: client.py}`,
		map[string]string{"client.py": pythonClient, "wire.py": pythonModule})
	if !s.simulation.client.SharesMachine {
		t.Error("each client has its own interpreter")
	}
	expectTrace(t, s)
}

// expectTrace checks the trace of three servers that replicate a set.
func expectTrace(t *testing.T, s *System) {
	plain := mustSimulate(t, s, 5*time.Second, "kill:leader")
	o := plain.Again()
	o.Record.Trace, o.Start = &labs.TraceOptions{}, func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) }
	run, err := labs.Do(t.Context(), s.Lab(), o)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(run.History, plain.History) || !reflect.DeepEqual(run.Logs, plain.Logs) {
		t.Error("tracing changed the run")
	}
	tr, kinds := run.Trace, map[trace.Kind]int{}
	for i, e := range tr.Events {
		if kinds[e.Kind]++; i > 0 && e.At < tr.Events[i-1].At || e.Site != nil ||
			e.Node == trace.Lane("admin") && e.Op != trace.NoOp {
			t.Fatalf("event %+v", e)
		}
	}
	crashes := kinds[nodes.ActionCrash]
	if tr.Source != trace.GoPrograms || crashes == 0 || kinds[nodes.ActionBoot] != 3+crashes || kinds[trace.Leader] == 0 ||
		kinds[nodes.ActionTimer] > 0 {
		t.Errorf("the trace of %q has %v", tr.Source, kinds)
	}
	adds := 0
	for _, op := range run.History.Ops {
		function, raw := s.workload.Request(op.In)
		if function != "add" || op.Outcome != history.OK {
			continue
		}
		adds++
		var args struct{ Value int }
		if err := json.Unmarshal(raw, &args); err != nil {
			t.Fatal(err)
		}
		client, _, _ := strings.Cut(op.Client, ".")
		for what, match := range map[string]func(trace.Event) bool{
			"request": func(e trace.Event) bool {
				return e.Kind == nodes.ActionSend && e.Op == op.Index && e.Node == trace.Lane(client) &&
					e.Text == fmt.Sprint("add ", args.Value)
			},
			"write": func(e trace.Event) bool {
				return e.Kind == nodes.ActionWrite && strings.Contains(e.Text, fmt.Sprintf("<%v>", args.Value))
			},
			"reply": func(e trace.Event) bool {
				return e.Kind == trace.Return && e.Op == op.Index && e.Cause != 0 && tr.Event(e.Cause).Op == op.Index
			},
		} {
			if !slices.ContainsFunc(tr.Events, match) {
				t.Fatalf("the trace lacks the %s of operation %d", what, op.Index)
			}
		}
	}
	if adds == 0 {
		t.Error("no add succeeded")
	}
}
