package multimaster

import (
	"reflect"
	"testing"

	mm "faultlab/nodes/designs/multimaster"
)

func TestTheDesignHasTheRangesAndGroupsThatTheLabExpects(t *testing.T) {
	for _, n := range []int{9, 12, 15} {
		top, err := topology(n)
		if err != nil {
			t.Fatal(err)
		}
		want, got := newPlaces(top), mm.NewLayout(top)
		if !reflect.DeepEqual(want.Ranges, got.Ranges) || !reflect.DeepEqual(want.Groups(), got.Groups()) {
			t.Errorf("with %d nodes, the design's ranges or groups differ from the lab's", n)
		}
		for _, key := range []string{"", "A1", "A1/l1", "A2", "B", "C2/z", "W1/l1", "Z"} {
			if want.Find(key).Name != got.Find(key).Name {
				t.Errorf("%q is in range %s, and the lab expects it in %s", key, got.Find(key).Name, want.Find(key).Name)
			}
		}
	}
}
