package settlement

import (
	"encoding/json"
	"testing"

	s "faultlab/nodes/designs/settlement"
)

func TestReportsGetTheEntriesOfAReplyDecoded(t *testing.T) {
	e := s.Entry{Shard: "EU1", Index: 7, Kind: s.KindDecided, Payment: "EU1-3", State: s.Posted}
	text, err := json.Marshal(readable(s.Entries{Shard: "EU1", First: 7, Entries: [][]byte{e.Canonical(), {0xff}}, Head: s.Head{Size: 9}}))
	const want = `{"shard":"EU1","size":9,"entries":[{"entry":7,"kind":"decided","payment":"EU1-3","state":"posted"},` +
		`{"entry":8,"kind":"malformed"}]}`
	if err != nil || string(text) != want {
		t.Errorf("got %s, %v", text, err)
	}
}
