package analytics

import (
	"bytes"
	"testing"

	"faultlab/nodes"
)

func TestVerificationKeysAreFixedBeforeTheFirstReport(t *testing.T) {
	s := newRegion("", "A")
	s.Do(quiet{}, Secret{drawn})
	before := s.verificationKey(0)

	chosen := bytes.Repeat([]byte("x"), 32)
	s.Do(quiet{}, Batch{ID: "c1:1", Events: []Counted{{Who: 1, Metric: "income/p1"}}, Sealed: &Sealed{}})
	s.Do(quiet{}, Close{Window: 1})
	s.Do(quiet{}, Secret{chosen})
	s.Do(quiet{}, Pair{Metric: "income/p1", Window: 1, Nodes: []nodes.ID{"a1", "a2"}, Key: chosen})
	if !bytes.Equal(s.verificationKey(0), before) {
		t.Error("a leader changed the verification key after a report was accepted")
	}

	other := newRegion("", "B")
	other.Do(quiet{}, Secret{chosen})
	if bytes.Equal(before, s.verificationKey(1)) || bytes.Equal(before, other.verificationKey(0)) {
		t.Error("two pairs or two regions share a verification key")
	}
}
