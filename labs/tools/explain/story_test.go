package explain

import (
	"context"
	"flag"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

var (
	everyDesign = flag.Bool("every-design", false, "tell stories about all designs, not about three")
	watchedTime = flag.Duration("watched-time", 5*time.Second, "compare the states of replicas under faults for this long")
)

// wantSteps checks that the story has steps with these texts, in this order.
func wantSteps(t *testing.T, story Story, want ...string) {
	t.Helper()
	var all string
	for _, step := range story.Steps {
		if all += step.Text + "\n"; len(want) > 0 && strings.Contains(step.Text, want[0]) {
			want = want[1:]
		}
	}
	if len(want) > 0 {
		t.Errorf("the story lacks a step with %q:\n%s", want[0], all)
	}
}

// missingFsync returns a traced run of a queue that loses an acknowledged record. Tests share the run and only read it.
var missingFsync = sync.OnceValues(func() (*labs.Run, error) {
	topology, err := queue.Lab().Topology(0)
	if err != nil {
		return nil, err
	}
	loss := nemesis.Fault{Kind: "power-loss", Form: "all", At: 600 * time.Millisecond, For: 1436599 * time.Microsecond, Nodes: topology.IDs()}
	return labs.Do(context.Background(), queue.Lab(), labs.Options{
		Seed: 1, Start: startSim, Bug: "ack-before-sync", Plan: nemesis.Schedule{loss}, Time: 3 * time.Second,
		Clients: 6, Record: labs.RecordOptions{Trace: &labs.TraceOptions{}, Brief: true},
	})
})

func TestStoryExplainsMissingFsync(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the queue twice")
	}
	lab := queue.Lab()
	run, err := missingFsync()
	if err != nil {
		t.Fatal(err)
	}
	x, err := Explain(t.Context(), lab, run, Options{Check: "Q1"})
	if err != nil {
		t.Fatal(err)
	}
	wantSteps(t, x.Story, ": send: ", "without an fsync", "-> client", "power loss", "(not synced)", ": poll: ")
	wantSteps(t, keyStory(x.Story), "without an fsync", "-> client", "power loss", "(not synced)")
	wantFirstFinding(t, x.Story, "lost a write", "because it had not been synced")
	if again := tellIncident(run.Trace, x.incident()); !reflect.DeepEqual(again, x.Story) {
		t.Error("the same trace gave two stories")
	}
}

func TestRequestsOfDesignsCanBeFollowed(t *testing.T) {
	const sample = 12 // operations of each design
	all := designs.Labs()
	if !*everyDesign {
		all = all[:3]
	}
	for _, lab := range all {
		o := labs.Options{Seed: 1, Start: startSim, Plan: nemesis.Schedule{}, Time: time.Second, Calm: time.Second, Record: labs.RecordOptions{Brief: true}}
		o.Record.Trace = &labs.TraceOptions{}
		run, err := labs.Do(t.Context(), lab, o)
		if err != nil {
			t.Fatal(err)
		}
		s, followed := emptySlice(run.Trace), 0
		x := s.index
		for i := 0; i < len(x.ops); i += max(1, len(x.ops)/sample) {
			op := x.ops[i]
			if run.History.Ops[op.invoke.Op].Outcome != history.OK {
				continue
			}
			s.ops, s.horizon = []*operation{op}, x.lastAt(op.end.At+time.Second)
			if s.findCarriers(op); len(op.carriers) > 0 {
				followed++
			}
		}
		if followed == 0 {
			t.Errorf("%s: no request could be followed to another node or a disk", lab.Name)
		}
	}
}

func TestKeyStepsShowMechanismOfKnownBug(t *testing.T) {
	if testing.Short() {
		t.Skip("explains runs of three designs")
	}
	for _, test := range []struct {
		lab  labs.Lab
		bug  string
		want []string
	}{
		{multimaster.Lab(), "lease-on-wall-clock", []string{"Admin request: remove", "append", "reads its wall clock", "no longer leads"}},
		{queue.Lab(), "cursor-goes-back", []string{"commit: offset", "cursor of group "}},
		{queue.Lab(), "geo-dedup-ignores-producer", []string{"none -> at offset", "copied from", "the mirror of"}},
		{settlement.Lab(), "rules-of-payer-only", []string{"adopt version 1", "under rules version"}},
		{settlement.Lab(), "reconcile-rewrites", []string{"plant the break", " -> none"}},
	} {
		o := labs.Options{Seed: 1, Start: startSim, Bug: test.bug, Nemesis: []string{"none"}, Time: time.Second}
		run, err := labs.Do(t.Context(), test.lab, o)
		if err != nil {
			t.Fatal(err)
		}
		x, err := Explain(t.Context(), test.lab, run, Options{Start: startSim, NoShrink: true, Budget: 1e-6})
		if err != nil {
			t.Fatal(err)
		}
		wantSteps(t, keyStory(x.Story), test.want...)
		wantFirstFinding(t, x.Story)
		wantNoStep(t, x.Story, "{", "[#")
		if !slices.ContainsFunc(x.Story.Steps, func(s Step) bool { return s.Changes != nil }) {
			t.Errorf("%s: no step has the changes of memory for the page", test.bug)
		}
	}
}

func TestAdminActionsAreTestedByReplays(t *testing.T) {
	if testing.Short() {
		t.Skip("replays multi-master")
	}
	lab := multimaster.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: startSim, Bug: "lease-on-wall-clock", Nemesis: []string{"none"}, Time: time.Second, Clients: 6,
		Actions: []string{"membership", "snapshot", "transfer"},
	})
	if err != nil {
		t.Fatal(err)
	}
	x, err := Explain(t.Context(), lab, run, Options{Start: startSim, NoShrink: true, Budget: 1.0 / 3})
	if err != nil {
		t.Fatal(err)
	}
	needs := map[string]Need{}
	for _, f := range x.Faults {
		needs[f.action()] = f.Need
	}
	if needs["membership"] != Necessary || needs["snapshot"] != Unnecessary {
		t.Errorf("the faults are %+v", x.Faults)
	}
}

func TestCorrectReplicasDescribeEqualStates(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three designs twice")
	}
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		o := labs.Options{Seed: 1, Start: startSim, Nemesis: []string{"kill", "wipe"}, Time: *watchedTime, Record: labs.RecordOptions{Brief: true}}
		run, err := labs.Do(t.Context(), lab, o)
		if err != nil {
			t.Fatal(err)
		}
		var about []any
		for i, ops := 0, run.History.Ops; i < len(ops); i += 1 + len(ops)/16 {
			about = append(about, ops[i].In, ops[i].Out)
		}
		cursor, err := inspect.Open(t.Context(), lab, o)
		if err != nil {
			t.Fatal(err)
		}
		w := newWatch(about, trace.Describer(lab.System))
		w.attach(cursor)
		watched, err := cursor.Finish()
		if err != nil || !reflect.DeepEqual(watched.History.Ops, run.History.Ops) {
			t.Errorf("%s: the watch has changed the run: %v", lab.Name, err)
		}
		if !(states{transitions: w.found}).described() {
			t.Errorf("%s: no change has words", lab.Name)
		}
		for _, found := range w.found {
			if found.differs != "" {
				t.Errorf("%s: %s differs from %s at %v: %v", lab.Name, found.node, found.differs, found.at, found.changes)
			}
		}
	}
}

// fill gives every exported field of v a value that is not zero, and every list one element, down to a depth.
func fill(v reflect.Value, depth int) {
	switch kind := v.Kind(); {
	case !v.CanSet() || depth == 0:
	case kind == reflect.String:
		v.SetString("A")
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), depth-1)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), depth-1)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), depth-1)
		}
	}
}

func TestMessagesOfTheMainDesignsHaveWords(t *testing.T) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		for _, body := range lab.System.Bodies {
			v := reflect.New(reflect.TypeOf(body)).Elem()
			fill(v, 6)
			if d, _ := lab.System.Describe(v.Interface()); !d.Routine && strings.Contains(d.Text, "{") {
				t.Errorf("%s: %T is described as %q", lab.Name, body, d.Text)
			}
		}
	}
}

func TestStoryWithoutOperationsFollowsItsFaultAndOmitsTheStart(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.write("n1", "log", `{"type":"founded"}`, true)
	s.now = 7 * time.Second
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "killed"})
	wipe := history.Window{Kind: "wipe", Nodes: []string{"n1"}, Start: s.now, End: 8 * time.Second, Took: true}
	s.now = wipe.End
	s.do(nodes.ActionBoot, "n1", nodes.Action{Detail: nodes.Replaced.String()})
	s.write("n1", "log", `{"type":"vote"}`, true)

	story := tellIncident(s.trace(), incident{
		times: []time.Duration{wipe.Start}, faults: []Fault{{Window: wipe, Kept: true, Need: Necessary}},
	})
	wantSteps(t, story, "goes down", "restarts with an empty disk", "vote")
	wantNoStep(t, story, "founded")
}
