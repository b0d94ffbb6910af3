package controlplane

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/internal/requestfuzz"
	design "faultlab/nodes/designs/controlplane"
	"faultlab/nodes/replicated"
)

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: waitsForClient, Damages: isWear})
}

func waitsForClient(request, _ any) bool {
	switch in := request.(type) {
	case design.Call: // may wait for a Want that creates the service, or makes room for it
		return true
	case design.Read: // may wait for a Want that creates the volume
		return !slices.Contains(volumes, in.Volume)
	case design.Drain, design.Drill: // may wait for the end of a freeze, or for room for another replica
		return true
	}
	return false
}

func isWear(request any) bool {
	_, wears := request.(design.Wear)
	return wears
}

func TestEmptyServiceNameIsInvalid(t *testing.T) {
	if !invalid(design.Why{}) || possible(design.Want{}, 4) {
		t.Error("a request without a service counts as valid, want invalid")
	}
}

func TestOnlyTheWrongKindOfNodeMayRejectAValidRequest(t *testing.T) {
	call := design.Call{Service: "A/s1", Units: 1}
	for _, c := range []struct {
		in        any
		node      string
		violation bool
	}{
		{call, "a1", false},
		{call, "am1", true},
		{design.Store{Volume: "v1", ID: "1"}, "a1", false},
		{design.Read{Volume: "v1"}, "a1", false},
		{design.Fleet{}, "am1", false},
		{design.Fleet{}, "a1", true},
		{design.Why{Service: "A/s1"}, "a1", true},
		{design.Why{Service: "A/s1"}, "am1", true},
	} {
		op := history.Op{Node: c.node, In: c.in, Out: replicated.Refused{}, Outcome: history.Failed}
		r := refuses(&facts{h: &history.History{Ops: []history.Op{op}}})
		if got := r.Verdict == history.Fail; got != c.violation {
			t.Errorf("%s rejects %T: got violation = %v, want %v", c.node, c.in, got, c.violation)
		}
	}
}
