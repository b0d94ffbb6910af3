package queue

import (
	"math/rand/v2"
	"slices"
	"testing"

	q "faultlab/nodes/designs/queue"
)

// Some replies have a wrong record, which the checkers must still see.
func TestSharingRecordsChangesNoReply(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	seen := seenRecords{}
	var replies, kept [][]q.Record
	shared := 0
	for step := range uint64(2000) {
		var out q.Records
		first := 1 + step + r.Uint64N(20)
		for seq := range r.Uint64N(40) {
			out.Records = append(out.Records, q.Record{Seq: first + seq, Number: first + seq})
		}
		if len(out.Records) > 0 && r.IntN(50) == 0 {
			out.Records[r.IntN(len(out.Records))].Value = "wrong"
		}
		replies = append(replies, slices.Clone(out.Records))
		list := seen.share(out)
		if len(list) > 0 && &list[0] != &out.Records[0] {
			shared++
		}
		kept = append(kept, list)
	}
	if !slices.EqualFunc(kept, replies, slices.Equal) {
		t.Error("sharing records changed the content of a reply")
	}
	if shared < len(replies)/2 {
		t.Errorf("only %d of %d replies share their records", shared, len(replies))
	}
}
