package audit

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"faultlab/nodes/designs/settlement"
)

func TestFetchGetsWholeSegmentFromNodesWithAndWithoutPages(t *testing.T) {
	for _, hasPages := range []bool{true, false} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var in settlement.GetEntries
			if json.NewDecoder(r.Body).Decode(&in) != nil || in.Paged != hasPages {
				w.WriteHeader(http.StatusBadRequest)
				return
			}
			if in.Paged {
				in.Count = min(in.Count, 100)
			}
			var out settlement.Entries
			for i := range in.Count {
				e := settlement.Entry{Shard: in.Shard, Index: in.First + i, Kind: settlement.KindPosted}
				out.Entries = append(out.Entries, e.Canonical())
			}
			_ = json.NewEncoder(w).Encode(out)
		}))
		t.Cleanup(node.Close)
		entries, err := Job{Address: node.URL, Shard: "EU1"}.fetch(t.Context(), 0)
		if err != nil || len(entries) != segmentSize || entries[segmentSize-1].Index != segmentSize-1 {
			t.Errorf("pages=%v: got %d entries: %v", hasPages, len(entries), err)
		}
	}
}
