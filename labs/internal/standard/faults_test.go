package standard

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// serviceFaults lists the kinds that work only on the services of a compose file. No design has to handle them.
var serviceFaults = []string{"reset", "http", "half-open", "rolling-restart"}

// exemptsEveryRequest reports whether a fault of the kind keeps clients from a group, although it hits no node and no link.
func exemptsEveryRequest(kind string) bool {
	p, h := progressOfOneGroup(), progressHistory(func(int, time.Duration) bool { return false }, history.Window{Kind: kind})
	op := &h.Ops[len(h.Ops)/2] // during the fault
	return !p.Reachability(h).Reaches(op, p.Needs(h, op), op.Call, op.Return)
}

func TestProgressKnowsTheEffectsOfEveryKindOfFault(t *testing.T) {
	if !exemptsEveryRequest("unlisted") {
		t.Error("a kind without a case in Progress.apply does not exempt the requests")
	}
	for _, k := range nemesis.Kinds {
		if k.Name == nemesis.Client || slices.Contains(serviceFaults, k.Name) { // checkers see no window of a client fault
			continue
		}
		if exemptsEveryRequest(k.Name) {
			t.Errorf("%s exempts every request: give it a case in Progress.apply", k.Name)
		}
	}
}

func TestSafetyGuaranteesApplyUnderEveryKindOfFault(t *testing.T) {
	safety := labs.Guarantee{Under: labs.SafetyFaults}
	for _, k := range nemesis.Kinds {
		f := nemesis.Fault{Kind: k.Name}
		if k.Name == "starve" {
			f.Starvation = &nodes.Starvation{}
		}
		applies := safety.Unexercised(nemesis.Schedule{f}) == ""
		if applies == slices.Contains(serviceFaults, k.Name) {
			t.Errorf("%s must be in exactly one of labs.SafetyFaults and serviceFaults", k.Name)
		}
	}
}
