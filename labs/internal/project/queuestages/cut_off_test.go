package queuestages

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
)

func TestCutOffNodeGetsEveryTypeOfRead(t *testing.T) {
	read := func(shard string) any { return msg.Read{Shard: shard, Max: 1} }
	for stage, want := range map[int][]any{
		2: {read("A/0")},
		3: {
			read("A/0"), msg.Poll{Group: "billing", Member: "m5-0", Generation: 2, Shard: "A/0", Max: 1},
			msg.Join{Group: "billing", Member: "m5-0"}, msg.Commit{Group: "billing", Member: "m5-0", Generation: 2, Shard: "A/0"},
		},
		5: {read("A/0"), read("B/0"), read("B/1"), Report{Home: "A"}},
	} {
		w := newWorkload(setups()[stage-1], rand.New(rand.NewPCG(1, 2)))
		if w.operator != nil {
			w.operator.home = "A"
		}
		for generation := 1; generation <= 2 && w.consumers; generation++ {
			m := newConsumer(w, "billing", 3+generation)
			m.assigned = msg.Assigned{Generation: generation, Shards: []msg.Cursor{{Shard: "A/0"}}}
			w.members["billing"] = append(w.members["billing"], m)
		}
		send := w.NewWrite(&labs.Client{ID: "c20", Zone: "n1"})
		write := &history.Op{Node: "n1", In: send, Out: msg.SendOK{Seq: 7}}
		got := w.ReadsAfter(write)
		for _, request := range w.FollowUps(write) {
			got = slices.Concat(got, w.ReadsAfter(&history.Op{Node: "n1", In: request}))
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("stage %d: got %+v, want %+v", stage, got, want)
		}
	}
}
