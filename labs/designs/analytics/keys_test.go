package analytics

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

func TestAKeyChangesOnlyForACause(t *testing.T) {
	for _, c := range []struct {
		name, second string // the key of a2 in the second reply
		rekeyed      string
		want         history.Verdict
	}{
		{"the same key", "two", "", history.Pass},
		{"a new key after a rekey", "new", "a2", history.Pass},
		{"a new key after the rekey of another node", "new", "a1", history.Fail},
		{"the key of another node", "one", "a2", history.Fail},
		{"no key", "", "a2", history.Fail},
	} {
		w := world{History: &history.History{Windows: []history.Window{{Form: "rekey", Nodes: []string{c.rekeyed}}}}}
		for _, key := range []string{"two", c.second} {
			w.add("A", "a1", a.Keys{Region: "A"}, a.KeysOk{Keys: map[nodes.ID][]byte{"a1": []byte("one"), "a2": []byte(key)}})
		}
		f := factsOf(w.History)
		f.t.Members = []nodes.Member{{ID: "a1", Region: "A"}, {ID: "a2", Region: "A"}}
		if r := f.publicKeys(); r.Verdict != c.want {
			t.Errorf("%s: got %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}

func TestAProofWithAShortHashViolatesTheAuditTrail(t *testing.T) {
	w := newWorld()
	w.add("A", "a1", a.Proof{Region: "A", ID: "window 1"}, a.Proven{Size: 1, Root: []byte{1}})
	if r := auditTrail(factsOf(w.History)); r.Verdict != history.Fail {
		t.Errorf("got %v, want fail: %s", r.Verdict, r.Reason)
	}
}
