package compact

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/wire"
)

type row struct {
	Key  string
	List []int64
}

type reply struct {
	row
	Pages [][]row
	Data  []byte
	At    time.Time
}

func decoded(t *testing.T, replies ...reply) (all []reply) {
	t.Helper()
	c := Codec(wire.Must(reply{}))
	for _, r := range replies {
		data, err := c.Append(nil, r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := c.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, body.(reply))
	}
	return all
}

func TestDecodedValuesStayEqualToTheEncodedOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 66))
	random := func() row {
		list := make([]int64, r.IntN(6))
		for i := range list {
			list[i] = int64(r.IntN(8) / 7)
		}
		return row{"abc"[r.IntN(4):], list}
	}
	want := make([]reply, 500)
	for i := range want {
		want[i] = reply{random(), [][]row{{random(), {}, random()}, {}, nil}, []byte{1}, time.Unix(9, 0).UTC()}
	}
	for i, got := range decoded(t, want...) {
		if !reflect.DeepEqual(got, want[i]) {
			t.Fatalf("reply %d is %v; want %v", i, got, want[i])
		}
	}
}

func TestEqualPagesAreShared(t *testing.T) {
	r := reply{Pages: [][]row{{{"a", []int64{1}}, {"b", nil}}}}
	if got := decoded(t, r, r); &got[0].Pages[0][0] != &got[1].Pages[0][0] {
		t.Error("the pages have separate arrays")
	}
}

func TestReadsOfAListShareTheirElements(t *testing.T) {
	got := decoded(t, reply{List: []int64{7, 8, 9}}, reply{Pages: [][]row{{{List: []int64{7, 8}}}}})
	long, short := got[0].List, got[1].Pages[0][0].List
	if &long[0] != &short[0] {
		t.Error("the lists have separate arrays")
	}
	if _ = append(short, 1); long[2] != 9 {
		t.Error("an append to the short list changed the long one")
	}
}

// A foreignCodec decodes into a type that this module does not declare.
type foreignCodec struct{ history.Codec }

func (foreignCodec) Decode(data []byte) (any, error) {
	var body struct{ List []int64 }
	err := json.Unmarshal(data, &body)
	return body, err
}

func TestSortingAReplyOfAnotherModuleChangesNoOtherReply(t *testing.T) {
	c := Codec(foreignCodec{})
	list := func(text string) []int64 {
		body, err := c.Decode([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return body.(struct{ List []int64 }).List
	}
	long, short := list(`{"List": [3, 1]}`), list(`{"List": [3]}`)
	if slices.Sort(long); short[0] != 3 {
		t.Errorf("the reply [3] changed to %v", short)
	}
}
