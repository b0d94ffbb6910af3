package multicloud

import (
	"testing"

	"faultlab/labs/internal/requestfuzz"
	design "faultlab/nodes/designs/multicloud"
)

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: waitsForClient})
}

func waitsForClient(request, _ any) bool {
	_, strays := request.(design.Stray) // a Stray waits until a client has created an instance
	return strays
}
