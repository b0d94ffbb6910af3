package labstest

import (
	"testing"

	"faultlab/labs/internal/requestfuzz"
)

// Requests is the body of a fuzz target. It derives unusual requests from the lab's Protocol and workload, and sends them
// without faults. Each request must get a definite reply, no node may crash or spin, and all nodes must restart from
// their disks. Start must start a simulated cluster.
//
// An ordinary go test runs a few fixed seeds. With LAB_REQUESTS=2m, it also searches fresh seeds for that CPU time.
func (x Trial) Requests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: x.Lab, Start: x.Start})
}
