package controlplane

import (
	"slices"
	"testing"

	"faultlab/labs/internal/requestfuzz"
	design "faultlab/nodes/controlplane"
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
