package rollout

import (
	"testing"

	"faultlab/labs/internal/requestfuzz"
	design "faultlab/nodes/designs/rollout"
)

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: waitsForClient})
}

func waitsForClient(request, _ any) bool {
	switch in := request.(type) {
	case design.Ask: // waits for the changes that lead to the entry Seen
		return in.Seen > 1
	case design.Compare: // waits for shadow requests
		return true
	}
	return false
}
