package settlement

import (
	"testing"

	s "faultlab/nodes/designs/settlement"
)

func TestAuditorsReadOtherShardsAgainAfterWindowCloses(t *testing.T) {
	for kind, want := range map[s.Kind]int{s.KindClosed: 0, s.KindSettled: 0, s.KindPosted: endings} {
		r := &reading{ends: map[string]int{"EU2": endings}}
		entry := s.Entry{Shard: "EU1", Kind: kind, Region: "EU", Size: 1}
		r.note(entry.Canonical(), 0)
		if got := r.ends["EU2"]; got != want {
			t.Errorf("after an entry of the kind %v, %d empty reads of EU2 count, want %d", kind, got, want)
		}
	}
}
