package explain

import (
	"testing"
	"time"

	"faultlab/internal/state"
	"faultlab/labs/inspect"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// applying returns a call in which n1 applies an entry of the group G, and changes one value.
func applying(at time.Duration, entry, path, before, after string) inspect.Step {
	return inspect.Step{
		Cause: trace.Event{At: at, Node: "n1", Kind: nodes.ActionReceive}, Applied: []string{"G, " + entry},
		Changes: []state.Change{{Path: path, Before: before, After: after}},
	}
}

func TestStoryShowsChangeThatProducedValueOfReason(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safeGet("n1")
	story := tellIncident(s.trace(), incident{
		cited: []int{0}, keys: []string{"A/1"}, reason: "blue is at 10 in A/1",
		calls: []inspect.Step{
			applying(tick, "entry 1: commit A/1", "groups[#0]", "{Group:red Seq:1}", "{Group:red Seq:10}"),
			applying(2*tick, "entry 2: claim A/1", "groups[#1]", "{Group:blue Seq:1}", "{Group:blue Seq:10}"),
		},
		appliers: map[string][]call{"G, entry 2: claim A/1": {{"n1", 2 * tick}, {"n2", 3 * tick}, {"n3", time.Second}}},
	})
	wantSteps(t, story, "n1 (and 1 more by 0.003) applies G entry 2: claim A/1"+
		quoted("groups[#1] (Group:blue): Seq:1 -> Seq:10"))
	wantRanked(t, story, "blue", "red")
}

func TestStepSaysThatCommandLeftKeyUnchanged(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	write := s.write("n1", "log", put, true)
	reply()
	tr := s.trace()
	tr.Event(write).Text = "entry 2: commit v100"
	in := incident{cited: []int{0}, keys: []string{"A/1"}, calls: []inspect.Step{
		applying(tick, "entry 1: commit v99", "cells[A/1]", "", "v99"),
		applying(2*tick, "entry 2: commit v100", "count", "1", "2"),
	}}
	wantSteps(t, tellIncident(tr, in), "commit v100"+quoted("nothing changes under A/1"))
	in.calls[1].Changes[0].Path = "cells[A/1]"
	wantNoStep(t, tellIncident(tr, in), "nothing changes")
}

func TestInsertedRecordIsNoChangeOfItsNeighbor(t *testing.T) {
	c := state.Change{Path: "groups[#0]", Before: "{Group:red}", After: "{Group:blue}"}
	wantText(t, new(slice).changeText("", c), "groups[#0] = {Group:blue}")
}
