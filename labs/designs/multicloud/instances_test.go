package multicloud

import (
	"testing"

	p "faultlab/nodes/designs/multicloud"
)

func TestOnlyEarlierEntriesOfABatchShowThatACloudWorked(t *testing.T) {
	placed := &entry{Number: 2, What: p.LogPlaced, fromCloud: "gcp"}
	for number, want := range map[uint64]bool{1: true, 3: false} {
		f := &facts{log: []entry{{Number: number, What: p.LogGiven, Cloud: "gcp"}}}
		if got := f.workedBefore(placed); got != want {
			t.Errorf("work in entry %d: workedBefore = %v, want %v", number, got, want)
		}
	}
}
