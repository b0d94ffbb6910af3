package pack_test

import (
	"testing"

	"faultlab/nodes/pack"
)

func TestSameDetectsLostFields(t *testing.T) {
	type item struct {
		Name   string
		Amount int64
		Here   int `pack:"-"`
	}
	type box struct {
		items []*item
		hash  [2]byte
	}
	whole := box{[]*item{{"a", 7, 1}}, [2]byte{1, 2}}
	for _, c := range []struct {
		other box
		want  bool
	}{
		{box{[]*item{{"a", 7, 2}}, [2]byte{1, 2}}, true},
		{box{[]*item{{"a", 0, 1}}, [2]byte{1, 2}}, false},
		{box{[]*item{{"a", 7, 1}}, [2]byte{1, 3}}, false},
		{box{nil, [2]byte{1, 2}}, false},
	} {
		if pack.Same(whole, c.other) != c.want {
			t.Errorf("%+v: not %t", c.other, c.want)
		}
	}
	if !pack.Same(box{items: []*item{}}, box{}) {
		t.Error("a list of nothing is not as good as none")
	}
}
