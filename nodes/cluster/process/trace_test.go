//go:build unix

package process_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
)

// actions is a tracer that keeps a line for each action.
type actions []string

func (all *actions) Record(a nodes.Action) nodes.ActionID {
	*all = append(*all, strings.Join(strings.Fields(fmt.Sprint(a.Node, " ", a.Kind, " ", a.Peer, " ", a.Detail)), " "))
	return nodes.ActionID(len(*all))
}

func TestRaceDeliveryOfEachMessageIsTraced(t *testing.T) {
	const script = `read -r line; echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
read -r line; echo '{"src":"n1","dest":"lin-tso","body":{"type":"ts","msg_id":1}}'
read -r line; echo '{"src":"n1","dest":"n1","body":{"type":"note"}}'
read -r line; echo '{"src":"n1","dest":"c1","body":{"type":"generate_ok","id":1,"in_reply_to":1}}'
while read -r line; do :; done
`
	var got actions
	c, err := startScript(t, "node", script, nodes.Spec{Tracer: &got})
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	expect := func(want ...string) {
		t.Helper()
		for limit := c.Now() + 20*time.Second; len(got) < checked+len(want) && c.Now() < limit; {
			if err := c.Run(c.Now() + 5*time.Millisecond); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(got[checked:], want) {
			t.Fatalf("got %q, want %q", got[checked:], want)
		}
		checked = len(got)
	}
	call := func(q nodes.Quality) {
		heal, err := c.Degrade(t.Context(), []nodes.Link{{From: nodes.Clients, To: "n1"}}, q)
		if err != nil {
			t.Fatal(err)
		}
		c.Call(nodes.Member{ID: "c1", Region: three.Members[0].Region}, "n1", maelstrom.Generate{}, time.Minute, func(any, bool) {})
		heal(t.Context())
	}
	expect("n1 boot new")
	call(nodes.Quality{})
	expect("c1:1 send n1", "n1 receive c1:1", "n1 send lin-tso", "lin-tso receive n1", "lin-tso send n1", "n1 receive lin-tso",
		"n1 send n1", "n1 receive n1", "n1 send c1:1", "c1:1 receive n1")
	call(nodes.Quality{Cut: true})
	call(nodes.Quality{LossPerMille: 1000})
	expect("c1:2 send n1", "n1 drop c1:2 the link was cut", "c1:3 send n1", "n1 drop c1:3 packet loss")
	call(nodes.Quality{Delay: time.Millisecond, DuplicatePerMille: 1000})
	expect("c1:4 send n1", "n1 receive c1:4 delayed", "n1 receive c1:4 duplicate")
	c.Pause(t.Context(), "n1")
	call(nodes.Quality{})
	c.After(time.Second/4, func() { c.Resume(t.Context(), "n1") })
	expect("n1 pause", "c1:5 send n1", "n1 resume", "n1 receive c1:5 delayed by a pause")
	c.Kill(t.Context(), "n1")
	call(nodes.Quality{})
	expect("n1 crash killed", "c1:6 send n1", "n1 drop c1:6 the receiver was down")
	c.Boot(t.Context(), "n1")
	expect("n1 boot restart")
}

func TestRaceRunOnProcessesSavesTrace(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	lab := maelstrom.EchoLab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Time: time.Second, Calm: time.Second, Rate: 80, Nodes: 1, Nemesis: []string{"none"}, On: "process", Real: true,
		Program: []string{self, "be", "crashes"},
		Start:   func(s nodes.Spec) (labs.Cluster, error) { return process.Start(s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	loaded, _, _, err := labs.Load(dir, []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	saved, err := labs.LoadTrace(dir, loaded, lab)
	if err != nil || !reflect.DeepEqual(saved, run.TraceOrDerived(lab)) {
		t.Fatalf("the saved trace differs from the run's: %v", err)
	}
	has := func(tr *trace.Trace, kind trace.Kind, text string) bool {
		return slices.ContainsFunc(tr.Events, func(e trace.Event) bool { return e.Kind == kind && strings.Contains(e.Type+e.Text, text) })
	}
	if !has(saved, nodes.ActionSend, "echo_ok") || !has(saved, trace.Log, "cheese") || !has(saved, nodes.ActionCrash, "status 2") {
		t.Errorf("a reply, a log line or the crash is missing: %+v", saved.Events)
	}

	path := filepath.Join(dir, "trace.jsonl.gz")
	if err := os.Truncate(path, 100); err != nil {
		t.Fatal(err)
	}
	if _, err := labs.LoadTrace(dir, loaded, lab); err == nil || !strings.Contains(err.Error(), path+": the trace is damaged") {
		t.Errorf("with a damaged file: %v", err)
	}
	os.Remove(path)
	derived, err := labs.LoadTrace(dir, loaded, lab)
	if err != nil || !has(derived, trace.Return, "echo_ok") || !has(derived, trace.Log, "cheese") || len(derived.Notes) == 0 {
		t.Errorf("without the file: %+v, %v", derived, err)
	}
}
