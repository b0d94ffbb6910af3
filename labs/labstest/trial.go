package labstest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A Trial is a lab under test, with the function that starts its clusters.
type Trial struct {
	Lab   labs.Lab
	Start func(nodes.Spec) (labs.Cluster, error)

	// WithoutEvents makes [Trial.Bugs] and [Trial.Holds] also judge each run as they would judge third-party nodes,
	// which emit no events. Every guarantee must still hold and still catch its bugs, unless its Inside field is set.
	WithoutEvents bool
}

// blind returns the results that a run gets without the events of its nodes.
func (x Trial) blind(run *labs.Run) []labs.Judged {
	h, blind := *run.History, *run
	h.Events, blind.History, blind.Options.Image = nil, &h, "third-party"
	blind.Judge(x.Lab)
	return blind.Judged
}

// Do performs one run, and asserts that no two operations of a client overlap or touch.
func (x Trial) Do(t testing.TB, o labs.Options) *labs.Run {
	t.Helper()
	o.Start = x.Start
	run, err := labs.Do(context.Background(), x.Lab, o)
	if err != nil {
		t.Fatal(err)
	}
	last := map[string]*history.Op{}
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		client, _, _ := strings.Cut(op.Client, ".")
		if before := last[client]; before != nil && before.Return >= op.Call {
			t.Fatalf("client %s calls operation %d at %d ns, and its last one, %d, returned at %d ns", client, i, op.Call, before.Index, before.Return)
		}
		last[client] = op
	}
	return run
}

// Repeats asserts that runs are deterministic: the same seed gives identical output on one processor and on many, and
// also when every message passes through its wire format. The run must reach the given probe, so that the test is not
// vacuous.
func (x Trial) Repeats(t *testing.T, o labs.Options, probe string) {
	files := func(recode bool) map[string]string {
		t.Helper()
		o.Recode = recode
		run := x.Do(t, o)
		if run.Reached[probe] == 0 {
			t.Errorf("the run did not reach %q", probe)
		}
		dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, x.Lab.System, nil)
		if err != nil {
			t.Fatal(err)
		}
		text := map[string]string{}
		for _, name := range labs.Repeated() {
			data, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			if len(data) < 1000 {
				t.Errorf("%s is too short for a meaningful comparison: %d bytes", name, len(data))
			}
			text[name] = string(data)
		}
		return text
	}
	first := files(false)
	same := func(how string, other map[string]string) {
		t.Helper()
		for _, name := range labs.Repeated() {
			if first[name] != other[name] {
				t.Errorf("%s: %s differs", how, name)
			}
		}
	}
	same("with every message encoded and decoded", files(true))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	same("on one processor", files(false))
}

// Guide asserts that the lab's guide has the exact statement of every guarantee, every known bug, and every client message.
func (x Trial) Guide(t *testing.T) {
	top, err := x.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range x.Lab.Guarantees(top) {
		if row := fmt.Sprintf("\n| %s | %s | %s ", g.ID, g.Name, g.Statement); !strings.Contains(x.Lab.Guide, row) {
			t.Errorf("Lab.Guide has no row that starts with %s", row)
		}
	}
	for _, b := range x.Lab.System.Bugs {
		if row := fmt.Sprintf("\n| %s | %s | %s |", b.Name, b.About, strings.Join(b.Refutes, ", ")); !strings.Contains(x.Lab.Guide, row) {
			t.Errorf("Lab.Guide has no row %s", row)
		}
	}
	if len(x.Lab.Protocol) > 0 {
		return // the messages are in a generated reference
	}
	for _, m := range x.Lab.Help.Messages {
		if text := m.Markdown(); !strings.Contains(x.Lab.Guide, text) {
			t.Errorf("Lab.Guide lacks this example:\n%s", text)
		}
	}
}

// Plan reads the handwritten plan plans/NAME.yaml in the lab's folder.
func Plan(t testing.TB, name string) nemesis.Schedule {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("plans", name+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := nemesis.ReadPlan(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return s
}
