package analytics

import (
	"testing"

	"github.com/fxamacker/cbor/v2"

	"faultlab/checker/merkle"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// quiet is an Env that discards events and probes.
type quiet struct{ nodes.Env }

func (quiet) Emit(any)       {}
func (quiet) Reached(string) {}

var drawn = []byte("32 bytes that nobody could guess")

func visit(id string, who ...uint64) Batch {
	b := Batch{ID: id}
	for _, n := range who {
		b.Events = append(b.Events, Counted{Who: n, Metric: "visits/p1", Bucket: int(n) % Buckets})
	}
	return b
}

func TestAPersonCountsOnceInAWindow(t *testing.T) {
	s := newRegion("", "A")
	s.Do(quiet{}, Secret{drawn})
	s.Do(quiet{}, visit("c1:1", 1, 2))
	s.Do(quiet{}, visit("c1:1", 1, 2))
	s.Do(quiet{}, visit("c1:2", 2, 3))
	if n := len(s.open().Metrics["visits/p1"].Seen); n != 3 {
		t.Errorf("the window counts %d people, want 3", n)
	}
	s.Do(quiet{}, Close{Window: 1})
	s.Do(quiet{}, Close{Window: 1})
	if got := s.Do(quiet{}, visit("c1:1", 1, 2)); got != (Taken{1}) {
		t.Errorf("retry of a batch after its window closed: got %+v, want window 1", got)
	}
	if got := s.Do(quiet{}, visit("c1:3", 1)); got != (Taken{2}) {
		t.Errorf("new batch after window 1 closed: got %+v, want window 2", got)
	}
	s.Holds()
}

func TestQueryHasStableAnswerWithProof(t *testing.T) {
	s := newRegion("", "A")
	s.Do(quiet{}, Secret{drawn})
	for n := range uint64(80) {
		s.Do(quiet{}, visit(string(rune('a'+n)), n))
	}
	ask := Count{Ask: Ask{ID: "q", Consumer: "k", Metric: "visits/p1", Window: 1, Regions: []string{"A"}, Epsilon: 1}}
	if _, open := s.Do(quiet{}, ask).(replicated.NotNow); !open {
		t.Error("a query about an open window did not get NotNow")
	}
	s.Do(quiet{}, Close{Window: 1})
	first := s.Do(quiet{}, ask).(Part)
	old := s.Trail.Size
	root := merkle.Hash(s.Trail.prove("", 0, 0).Root)
	if again := s.Do(quiet{}, ask).(Part); len(first.Counts) != Buckets || again.Counts[0] != first.Counts[0] || s.Trail.Size != old {
		t.Errorf("query about 80 people: got %+v and then %+v, want the same counts and no new audit entry", first, again)
	}
	ask.ID, ask.Metric = "r", "visits/p2"
	if got := s.Do(quiet{}, ask).(Part); got.Why != WhyTooFew {
		t.Errorf("query about an empty metric: got %+v, want too_few", got)
	}
	answer, _ := s.Read(Proof{ID: "q", Since: old})
	p := answer.(Proven)
	var path, consistent []merkle.Hash
	for _, h := range p.Path {
		path = append(path, merkle.Hash(h))
	}
	for _, h := range p.Consistent {
		consistent = append(consistent, merkle.Hash(h))
	}
	if !merkle.Included(merkle.Leaf([]byte(p.Entry)), uint64(p.Index), uint64(p.Size), path, merkle.Hash(p.Root)) ||
		!merkle.Consistent(uint64(old), root, uint64(p.Size), merkle.Hash(p.Root), consistent) {
		t.Errorf("the inclusion or consistency proof does not verify: %+v", p)
	}
}

func TestSnapshotHoldsCompleteRegionState(t *testing.T) {
	s := newRegion("", "A")
	s.Do(quiet{}, Secret{drawn})
	s.Do(quiet{}, Announce{Node: "a1", Keys: [][]byte{[]byte("key")}})
	s.Do(quiet{}, visit("c1:1", 1, 2))
	s.Do(quiet{}, Close{Window: 1})
	s.Do(quiet{}, visit("c1:2", 1, 2))
	data, err := cbor.Marshal(s)
	must(err)
	back := newRegion("", "A")
	must(cbor.Unmarshal(data, back))
	if back.Sum() != s.Sum() {
		t.Error("the checksum of the restored state differs from that of the original")
	}
	back.Do(quiet{}, visit("c1:3", 2, 3))
	if n := len(back.open().Metrics["visits/p1"].Seen); n != 3 {
		t.Errorf("the restored window counts %d people, want 3", n)
	}
}

func TestABudgetIsSpentOnce(t *testing.T) {
	s := &budget{Spent: map[string]int{}, Known: map[string]bill{}}
	pay := func(id string, epsilon int) any {
		return s.Do(quiet{}, Pay{Ask: Ask{ID: id, Consumer: "k", Epsilon: epsilon}})
	}
	for _, x := range []struct {
		id      string
		epsilon int
		want    any
	}{
		{"1", 4, Paid{6}}, {"2", 4, Paid{2}}, {"1", 4, Paid{6}}, {"1", 2, replicated.Refused{Why: WhyOther}},
		{"3", 4, replicated.Refused{Why: WhyBudget}}, {"4", 2, Paid{0}}, {"3", 4, replicated.Refused{Why: WhyBudget}}, {"5", 1, replicated.Refused{Why: WhyBudget}},
	} {
		if got := pay(x.id, x.epsilon); got != x.want {
			t.Errorf("query %s: got %+v, want %+v", x.id, got, x.want)
		}
	}
	s.Holds()
}

func TestAWindowIsLostWithTheKeysOfTwoNodes(t *testing.T) {
	s := newRegion("", "A")
	s.Do(quiet{}, Secret{drawn})
	sealed := Sealed{To: []nodes.ID{"a1", "a2", "a3"}}
	for _, id := range sealed.To {
		s.Do(quiet{}, Announce{Node: id, Keys: [][]byte{[]byte(id)}})
		sealed.Keys = append(sealed.Keys, []byte(id))
	}
	b := Batch{ID: "c1:1", Events: []Counted{{Who: 1, Metric: "income/p1"}}, Sealed: &sealed}
	s.Do(quiet{}, b)
	s.Do(quiet{}, Close{Window: 1})
	ask := func(id string) any {
		return s.Do(quiet{}, Count{Ask: Ask{ID: id, Consumer: "k", Metric: "income/p1", Window: 1, Regions: []string{"A"}, Epsilon: 1}})
	}
	s.Do(quiet{}, Announce{Node: "a1", Keys: [][]byte{[]byte("new")}})
	if _, waits := ask("q").(replicated.NotNow); !waits {
		t.Error("query while two nodes have their keys did not get NotNow")
	}
	s.Do(quiet{}, Announce{Node: "a2", Keys: [][]byte{[]byte("a2"), []byte("new")}}) // a2 keeps its old key
	if _, waits := ask("q").(replicated.NotNow); !waits {
		t.Error("query after a rekey that kept the old key did not get NotNow")
	}
	s.Do(quiet{}, Announce{Node: "a3", Keys: [][]byte{[]byte("new")}})
	if p, _ := ask("q").(Part); p.Why != WhyLost {
		t.Errorf("query after two nodes lost their keys: got %+v, want lost", p)
	}
	if b.ID = "c1:2"; s.Do(quiet{}, b) != (replicated.Refused{Why: WhyOldKey}) {
		t.Error("a report sealed to an old key was not refused as old_key")
	}
}

func TestBatchIsRecognizedAfterItsWindowIsDeleted(t *testing.T) {
	for closed, want := range map[int]int{2 * Keeps: 1, idWindows: 1, idWindows + 1: idWindows + 2} {
		s := newRegion("", "A")
		s.Do(quiet{}, Secret{drawn})
		s.Do(quiet{}, visit("c1:1", 1))
		for n := range closed {
			s.Do(quiet{}, Close{Window: n + 1})
		}
		if got := s.Do(quiet{}, visit("c1:1", 1)); got != (Taken{want}) {
			t.Errorf("after %d windows: got %+v, want window %d", closed, got, want)
		}
		s.Holds()
	}
}

func TestBudgetSkipsRegionRequestInOldLog(t *testing.T) {
	if got := new(budget).Do(quiet{}, Close{Region: budgetGroup}); got != (replicated.Refused{Why: WhyInvalid}) {
		t.Errorf("Close in the budget group: got %+v, want a refusal as invalid", got)
	}
}

func TestSnapshotWithoutDigestsAgreesWithReplay(t *testing.T) {
	replayed, loaded := newRegion("", "A"), newRegion("", "A")
	for _, b := range []Batch{visit("a", 1), visit("a", 2), visit("b", 2)} {
		replayed.Do(quiet{}, b)
		clear(loaded.Digests)
		if got := loaded.Do(quiet{}, b); got != (Taken{1}) || loaded.Sum() != replayed.Sum() {
			t.Errorf("%+v: got %+v and checksum %x, want window 1 and %x", b, got, loaded.Sum(), replayed.Sum())
		}
	}
}

func TestRepeatedAttemptsOfAnEarlyCloseEndOneWindow(t *testing.T) {
	s := newRegion("", "A")
	s.Do(quiet{}, visit("c1:1", 1))
	lookup := Close{Region: "A", Early: true, Lookup: true}
	request := lookup.Again(s.Do(quiet{}, lookup)).(Close)
	s.Do(quiet{}, request)
	s.Do(quiet{}, visit("c1:2", 1))
	late := s.Do(quiet{}, lookup)
	if reply := s.Do(quiet{}, request.Again(late)); reply != (replicated.Done{}) || s.open().Number != 2 {
		t.Errorf("retry of Close: got %+v with window %d open, want Done with window 2 open", reply, s.open().Number)
	}
}

func TestTimerThatCannotExpireViolatesInvariant(t *testing.T) {
	for _, test := range []struct {
		name          string
		silent, ticks int
		violates      bool
	}{
		{"next tick", 1, 4, false},
		{"next pair", 2, 0, false},
		{"stopped", 1, 3, true},
		{"restarted with the same pair", 1, 0, true},
		{"past the timeout of a pair", 1, otherPair<<1 + 1, true},
		{"past the last pair", pairsMost, 0, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			q := &question{silent: 1, ticks: 3}
			c := &counter{s: newRegion("", "A"), open: []*question{q}}
			c.checkTimers()
			q.silent, q.ticks = test.silent, test.ticks
			defer func() {
				if got := recover(); (got != nil) != test.violates {
					t.Errorf("got panic %v, want a panic: %t", got, test.violates)
				}
			}()
			c.checkTimers()
		})
	}
}
