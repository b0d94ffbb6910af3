package ledgerstages

import (
	"reflect"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
)

func TestCutOffNodeGetsEveryTypeOfRead(t *testing.T) {
	s := stage{cluster: project.Groups("east"), proofs: true}
	w := newWorkload(s)
	write := &history.Op{Node: "n1", In: w.NewWrite(&labs.Client{Zone: "n1"}), Out: Paid{posted, 4}}
	head := &history.Op{Node: "n1", In: w.FollowUps(write)[0], Out: Head{Size: 5}}
	reads := slices.Concat(w.ReadsAfter(write), w.ReadsAfter(head))
	for _, e := range s.protocol() {
		if !slices.ContainsFunc(reads, func(read any) bool { return reflect.TypeOf(read) == reflect.TypeOf(e.Request) }) {
			t.Errorf("%v has no %T", reads, e.Request)
		}
	}
}
