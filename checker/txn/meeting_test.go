package txn

import (
	"testing"

	"faultlab/checker/history"
)

func TestVersionOrderFollowsSessionOrderAtEqualTimestamps(t *testing.T) {
	txns := []Txn{
		{Index: 0, Client: "ann", Call: 0, Return: 10, Ops: []Op{{Kind: Write, Key: "x", Value: 1}}},
		{Index: 1, Client: "bob", Call: 0, Return: 90, Ops: []Op{{Kind: Read, Key: "x", Value: 1}, {Kind: Read, Key: "y", Value: 2}}},
		{Index: 2, Client: "ann", Call: 10, Return: 20, Ops: []Op{{Kind: Write, Key: "x", Value: 2}, {Kind: Write, Key: "y", Value: 2}}},
	}
	for i := range txns {
		txns[i].Outcome = history.OK
	}
	opts := Options{Models: []string{"serializable"}, LinearizableKeys: true}
	if r := Check(txns, opts); r.Verdict != history.Fail {
		t.Errorf("%s: %s", r.Verdict, r.Reason)
	}
	txns[2].Client = "eve" // whose write may have come first
	if r := Check(txns, opts); r.Verdict != history.Pass {
		t.Errorf("%s: %s", r.Verdict, r.Reason)
	}
}
