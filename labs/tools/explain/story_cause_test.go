package explain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// rankOf returns the rank of the first step with a text.
func rankOf(t *testing.T, story Story, text string) int {
	t.Helper()
	i := slices.IndexFunc(story.Steps, func(s Step) bool { return strings.Contains(s.Text, text) })
	if i < 0 {
		t.Fatalf("no step has %q: %+v", text, story.Steps)
	}
	return story.Steps[i].Rank
}

func TestStepThatProducedTheLastButOneValueIsAKeyStep(t *testing.T) {
	r := newReplay("pay a", "pay b", "pay c")
	for i, balance := range []int{273, 53, -146} {
		r.apply("n1", uint64(i+1), fmt.Sprint("account A/1=", balance))
	}
	wantSteps(t, keyStory(r.story("A/1")), "273 -> 53", "53 -> -146")
}

func TestRemovalOfANamedRecordIsNotHiddenByOtherChanges(t *testing.T) {
	r := newReplay("send", "promote")
	r.apply("n1", 1, "r/1 in the log=stored")
	r.apply("n1", 2, "a=1", "b=1", "c=1")
	wantSteps(t, r.story("r/1"), "r/1 in the log: stored -> none")
}

func TestOnlyAChangeBackUndoesARequest(t *testing.T) {
	change := func(before, after string) *turn {
		return &turn{transition: &transition{changes: []update{{"last number", before, after}}}}
	}
	request, back, onward := change("1", "3"), change("3", "1"), change("1", "4")
	request.own = true
	if got := undoing([]*turn{request, back, onward}); got[request] || !got[back] || got[onward] {
		t.Errorf("got %v", got)
	}
}

func TestMirrorIsACopyUnlessItServedTheFirstOperation(t *testing.T) {
	in := func(group string) *turn {
		return &turn{transition: &transition{group: group, changes: []update{{"r/1", "", "stored"}}}}
	}
	original, mirror, read := in("A"), in("B"), in("C")
	s := &slice{groups: map[string]service{"A": servesOther, "B": servesOther, "C": servesFirst}}
	if got := s.copies([]*turn{original, mirror, read}); got[original] || !got[mirror] || got[read] {
		t.Errorf("got %v", got)
	}
	request := &turn{own: true, transition: &transition{group: "B", changes: []update{{"r/2", "", "stored"}}}}
	if s.copies([]*turn{original, mirror, request})[mirror] {
		t.Error("the state of the group that applied the request counts as a copy")
	}
}

func TestFirstDifferenceOfReplicasRanksAboveOtherChanges(t *testing.T) {
	r := newReplay("resolve", "append", "append")
	r.apply("n1", 1, "A/1=[1 2]")
	r.apply("n2", 1, "A/1=[2 1]")
	r.apply("n2", 2, "A/1=[2 1 3]")
	r.apply("n2", 3, "A/1=[2 1 3 3]")
	if got := rankOf(t, r.story("A/1"), "differs from what n1 had"); got != 3 { // after the request and its result
		t.Errorf("the rank is %d", got)
	}
}

func TestStepNamesBothEntriesOfOneCall(t *testing.T) {
	r := newReplay("reverse p/1", "screen p/2", "other")
	r.apply("n1", 3, "p/1=reversed", "p/2=posted")
	wantSteps(t, r.story("p/1"), "entry 1: reverse p/1, and entry 2: screen p/2 (together with 1 more)")
}

func TestNeededFaultAfterTheCitedOperationsIsAKeyStep(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.safeGet("n1")
	s.now += 100 * tick
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
	tr := s.trace()
	tr.Faults = []history.Window{{Kind: "power-loss", Start: s.now, End: s.now, Nodes: []string{"n1"}, Down: []string{"n1"}}}
	in := incident{cited: []int{0, 1}, faults: []Fault{{Window: tr.Faults[0], Kept: true, Need: Unclear}}}
	wantSteps(t, keyStory(tellIncident(tr, in)), "n1 goes down (power loss)")
}

func TestRetryAfterATimeoutSaysWhenTheRequestWasFirstSent(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	s.send("n1", "n2", put)
	s.do(nodes.ActionTimer, "n1", nodes.Action{Name: "retry"})
	s.send("n1", "n3", put)
	reply()
	wantSteps(t, keyStory(s.story()), "(first sent at 0.003 s)")
}

func TestReportNamesItsTimer(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.do(nodes.ActionTimer, "n1", nodes.Action{Name: "tick"})
	s.do(trace.Emit, "n1", nodes.Action{Body: json.RawMessage(`{"type":"notified"}`)})
	wantText(t, s.stepTexts(trace.Emit), "n1 on a timer reports notified")
}

func TestStepIsUnrelatedIfItHasOnlyOtherKeys(t *testing.T) {
	s := emptySlice(&trace.Trace{})
	s.keys = []string{"A/1"}
	for key, want := range map[string]bool{"A/1": false, "B/2": true} {
		write := &trace.Event{Kind: nodes.ActionWrite, Op: trace.NoOp, Keys: []string{key}}
		if got := s.isUnrelated(&draft{heads: []*trace.Event{write}}); got != want {
			t.Errorf("%s: got %t", key, got)
		}
	}
}

func TestReadIsOnlyAWitnessOfACitedEntryUnlessTheViolationGivesItsTime(t *testing.T) {
	read := &operation{end: &trace.Event{Detail: string(history.OK)}}
	s := &slice{ops: []*operation{read}, keys: []string{"ledger entry 7"}, names: []string{"ledger entry 7"}}
	for _, timed := range []bool{false, true} {
		read.timed = timed
		if s.witnesses(read) == timed {
			t.Errorf("wrong result if timed is %t", timed)
		}
	}
}

func TestFirstEntryWithANameThatNoClientSentGetsARole(t *testing.T) {
	entry := func(id trace.ID) trace.Event {
		return trace.Event{ID: id, Kind: nodes.ActionWrite, Op: trace.NoOp, Type: "raft.entries", Text: "send again/96"}
	}
	s := emptySlice(&trace.Trace{Events: []trace.Event{entry(1), entry(2)}})
	s.keys = []string{"again/96"}
	s.add(minor, s.Event(1), s.Event(2))
	s.addFirstEntries([]*turn{{transition: &transition{}}})
	if s.roles[1] != changeRole || s.roles[2] != 0 {
		t.Errorf("the roles are %v", s.roles)
	}
}

func TestFurtherCitedRequestRanksAboveItsResult(t *testing.T) {
	steps := rank([]candidate{
		{At: 1, Kind: RequestStep, role: citedRole, pair: 1},
		{At: 2, Kind: ResultStep, role: citedRole, pair: 1},
	}, true)
	if steps[0].Rank != 1 || steps[1].Rank != 2 {
		t.Errorf("got %+v", steps)
	}
}
