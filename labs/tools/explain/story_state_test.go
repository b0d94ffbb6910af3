package explain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/state"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// A replay feeds a watch with the calls of the replicas of the group G. Each call takes a microsecond.
type replay struct {
	*watch
	log []string
	now time.Duration
}

func newReplay(log ...string) *replay {
	r := &replay{log: log}
	r.watch = newWatch(nil, func(a nodes.Action) trace.Event {
		record, _ := a.Body.(nodes.LogRecord)
		return trace.Event{Kind: a.Kind, Text: string(record.Data)}
	})
	r.reach("n1", nodes.ActionBoot, 0)
	r.reach("n2", nodes.ActionBoot, 0)
	return r
}

// reach reports a call after which a node has applied the log up to an index. Each fact is "subject=value".
func (r *replay) reach(node nodes.ID, kind nodes.ActionKind, index uint64, facts ...string) {
	var all []fact
	for _, text := range facts {
		subject, value, _ := strings.Cut(text, "=")
		all = append(all, fact{subject, value})
	}
	r.now += time.Microsecond
	r.noteReplica(nodes.Action{At: r.now, Kind: kind, Node: node}, "G", index, all, func(n uint64) (nodes.LogRecord, bool) {
		return nodes.LogRecord{Data: fmt.Appendf(nil, "term 2, entry %d: %s", n, r.log[n-1])}, true
	})
}

func (r *replay) apply(node nodes.ID, index uint64, facts ...string) {
	r.reach(node, nodes.ActionReceive, index, facts...)
}

// story cites one read, which follows all calls, and the given names.
func (r *replay) story(keys ...string) Story {
	s := &script{Recorder: trace.NewRecorder()}
	s.safeGet("n1")
	return tellIncident(s.trace(), incident{cited: []int{0}, keys: keys, transitions: r.found})
}

func TestChangeThatOccursTwiceHasTwoKeySteps(t *testing.T) {
	r, list := newReplay(), ""
	for i, value := range []int{1, 2, 3, 4, 5, 9, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25} {
		r.log, list = append(r.log, fmt.Sprintf("commit t%d", i)), fmt.Sprint(list, " ", value)
		r.apply("n1", uint64(i+1), "A/1=["+list[1:]+"]")
	}
	story := keyStory(r.story(append(strings.Fields(list), "A/1")...))
	wantSteps(t, story, "entry 6: commit t5"+quoted("A/1: [… 5] -> [… 5 9]"),
		"entry 7: commit t6"+quoted("A/1: [… 9] -> [… 9 9]"))
}

func TestUncommonCommandIsKeyStepAmongManyChanges(t *testing.T) {
	r := newReplay()
	for i := range 60 {
		r.log = append(r.log, fmt.Sprint("pay ", i))
		if i == 3 {
			r.log[i] = "compact old entries"
		}
		r.apply("n1", uint64(i+1), fmt.Sprintf("account A/1=%d posted", i))
	}
	story := r.story("A/1")
	wantSteps(t, keyStory(story), "compact old entries", "pay 59")
	wantNoStep(t, story, "pay 57")
}

func TestRestartIsAStepOnlyIfTheStateDiffersAtTheSameEntry(t *testing.T) {
	for _, loses := range []bool{false, true} {
		r := newReplay("send r/1", "send r/2")
		first, second := []string{"r/1=stored", "dedup=1"}, []string{"r/1=stored", "r/2=stored", "dedup=2"}
		r.apply("n1", 1, first...)
		r.apply("n1", 2, second...)
		r.apply("n2", 2, second...)
		if loses {
			first = first[:1]
		}
		r.reach("n2", nodes.ActionBoot, 1, first...)
		r.apply("n2", 2, second...)
		if story := r.story("r/2"); loses {
			wantSteps(t, keyStory(story), "n2 restarts; its state at G entry 1 differs from what n1 had there"+quoted("dedup: 1 -> none"))
		} else {
			wantNoStep(t, story, "n2 restarts", "n2 applies", "-> none")
		}
	}
}

func TestCallThatSendsOnlyRaftMessagesAnswersNoRequest(t *testing.T) {
	got := newIndex(&trace.Trace{Events: []trace.Event{
		{ID: 1, At: 1, Node: "n1", Kind: nodes.ActionSend, Op: trace.NoOp, Group: "G", Type: "MsgHeartbeat"},
		{ID: 2, At: 2, Node: "n1", Kind: nodes.ActionSend, Op: trace.NoOp, Type: "reported"},
	}}).answeringCalls()
	if len(got) != 1 || !got[call{"n1", 2}] {
		t.Errorf("got %v", got)
	}
}

type panickingState struct{}

func (panickingState) DescribeState([]any, func(subject, value string)) { panic("no such account") }

func TestWatchRecordsAPanicOfDescribeState(t *testing.T) {
	w := newWatch(nil, nil)
	w.read(panickingState{})
	if w.failure == nil || w.failure.Error() != "no such account" {
		t.Errorf("got %v", w.failure)
	}
}

func TestGoValuesAreOnlyInTheChangesOfAStep(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	tr := s.trace()
	write := tr.Events[slices.IndexFunc(tr.Events, func(e trace.Event) bool { return e.Kind == nodes.ActionWrite })]
	story := tellIncident(tr, incident{cited: []int{0}, calls: []inspect.Step{{
		Cause: trace.Event{At: write.At, Node: write.Node}, Changes: []state.Change{{Path: "cells[k1]", After: "{value:v100}"}},
	}}})
	wantNoStep(t, story, "cells[")
	if !slices.ContainsFunc(story.Steps, func(s Step) bool { return slices.Contains(s.Changes, "n1: cells[k1] = {value:v100}") }) {
		t.Errorf("no step has the change: %+v", story.Steps)
	}
}

func TestDifferenceLeavesOutWhatValuesShare(t *testing.T) {
	for _, test := range [][3]string{
		{"[1 2]", "[1 2 3]", "[1 2] -> [1 2 3]"},
		{"[1 2 3 4 5 6 7]", "[1 2 3 5 6 7]", "[… 3 4 5 …] -> [… 3 5 …]"},
		{"9 posted, 0 reserved", "9 posted, 5 reserved", "0 reserved -> 5 reserved"},
		{"a mirror, ends at 4", "a mirror, sealed, ends at 4", "a mirror -> a mirror, sealed"},
		{"ends at 9", "ends at 12", "ends at 9 -> 12"},
	} {
		if before, after := difference(test[0], test[1]); before+" -> "+after != test[2] {
			t.Errorf("got %s -> %s, want %s", before, after, test[2])
		}
	}
}

func TestEveryCitedOperationAndNeededFaultIsAKeyStep(t *testing.T) {
	s, in := &script{Recorder: trace.NewRecorder()}, incident{}
	var want []string
	for i := range 10 {
		s.safePut(fmt.Sprintf(`{"type":"put","key":"k1","value":"v10%d"}`, i))
		in.cited, in.evidence = append(in.cited, i), append(in.evidence, *s.ops[i])
		want = append(want, fmt.Sprintf("n1 -> client %d", i))
	}
	tr := s.trace()
	tr.Faults = []history.Window{
		{Kind: trace.AdminAction, Form: "compact", Why: "compact another shard", Start: 1},
		{Kind: trace.AdminAction, Form: "plant", Why: "plant", Start: 2},
	}
	in.faults = []Fault{{Window: tr.Faults[0], Kept: true, Need: Necessary}, {Window: tr.Faults[1], Kept: true, Need: Unnecessary}}
	story := keyStory(tellIncident(tr, in))
	wantSteps(t, story, append([]string{"Admin request: compact"}, want...)...)
	wantNoStep(t, story, "plant")
}

func TestEachOfFewKindsOfUntestedFaultIsAKeyStep(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	tr := s.trace()
	tr.Faults = []history.Window{{Kind: "custom", Form: "failover", Start: 1, End: 1, Nodes: []string{"other"}}}
	for at := range time.Duration(2 * keySteps) {
		tr.Faults = append(tr.Faults, history.Window{Kind: "slow", Start: 2 + at, End: time.Hour})
	}
	story := tellIncident(tr, incident{cited: []int{0}})
	i := slices.IndexFunc(story.Steps, func(s Step) bool { return strings.Contains(s.Text, "custom:failover starts") })
	if i < 0 || story.Steps[i].Rank > 4 { // after the request, its result and one slow fault
		t.Errorf("step %d of %+v", i, story.Steps)
	}
}

func TestStoryOfADoubleChargeHasBothCharges(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	for order := 20; order < 60; order++ {
		s.call("n1", fmt.Sprintf(`{"type":"place","order":%d}`, order))()
		s.do(trace.Log, "n2", nodes.Action{Body: fmt.Sprintf("charged order %d with key A", order)})
	}
	s.do(trace.Log, "n2", nodes.Action{Body: "charged order 23 with key B"})
	s.do(trace.Emit, "n1", nodes.Action{Body: json.RawMessage(`{"type":"assertion"}`)})
	tr := s.trace()
	tr.Source = trace.GoPrograms
	story := tellIncident(tr, incident{own: true, reason: "order 23 has 2 charges", keys: []string{"n1", "23", "2"}, times: []time.Duration{s.now}})
	wantSteps(t, keyStory(story), "order:23", "order 23 with key A", "order 23 with key B")
}

func TestTimeoutNamesItsRequest(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.start("n1", put)
	s.ops[0].Return, s.ops[0].Outcome = s.now, history.Unknown
	s.Returned("c0", s.ops[0])
	wantSteps(t, s.story(), "gets no reply (outcome: unknown) to its request of 0.000 s: put: ")
}

func TestClipCutsNoValue(t *testing.T) {
	const text = "root #c7828a55b6a5 with checksum 63001356720760910 extends #b5348e590ef1"
	for n := 10; n < len(text); n++ {
		short := clip(text, n)
		for _, word := range strings.Fields(short) {
			if word != "…" && !slices.Contains(strings.Fields(text), word) || len([]rune(short)) > n {
				t.Errorf("%d characters: %q", n, short)
			}
		}
	}
}
