package raftstages

import "testing"

func TestTooFewVotesInWords(t *testing.T) {
	if none, one := tooFew(0, 3), tooFew(1, 3); none != "no node" || one != "only 1 of 3 nodes" {
		t.Errorf("got %q and %q", none, one)
	}
}
