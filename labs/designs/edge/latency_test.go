package edge

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
	"faultlab/nodes/replicated"
)

func TestARollbackMayTimeOutOnlyWhileMessagesAreLostOrDelayed(t *testing.T) {
	for kind, fails := range map[string]bool{"reorder": false, "loss": false, "duplicate": true, "clock": true} {
		h := &history.History{
			Ops: []history.Op{{
				Client: "c1", In: p.Rollback{Tenant: "t1", ID: "c1:1"}, Outcome: history.Unknown,
				Call: 10 * time.Second, Return: 11200 * time.Millisecond,
			}},
			Windows: []history.Window{{Kind: kind, Start: 9 * time.Second, End: 13 * time.Second, Took: true}},
			End:     30 * time.Second,
		}
		if r := ordersDone(factsOf(nodes.Topology{}, h)); (r.Verdict == history.Fail) != fails {
			t.Errorf("under %s, E13 got the unexpected verdict %v: %s", kind, r.Verdict, r.Reason)
		}
	}
}

// The control nodes never record a region that the object leaves again at once.
func TestMoveIsDoneOnceItsRegionMovesTheObjectOn(t *testing.T) {
	for sender, fails := range map[string]bool{"b1": false, "c1": true} {
		onward := sealedAt(10200*time.Millisecond, 1)
		onward.Node = sender
		h := &history.History{
			Members: []history.Member{{ID: "b1", Region: "B"}, {ID: "c1", Region: "C"}},
			Ops: []history.Op{{
				Client: "c1", In: p.Move{Tenant: "t1", Object: "o1", To: "B"}, Out: replicated.NotYet{},
				Call: 10 * time.Second, Return: 10001 * time.Millisecond,
			}},
			Events: []history.Event{sealedAt(10002*time.Millisecond, 0), onward, movedAt(10400*time.Millisecond, "A", 2)},
			End:    30 * time.Second,
		}
		if r := ordersDone(factsOf(nodes.Topology{}, h)); (r.Verdict == history.Fail) != fails {
			t.Errorf("%s moves the object on, and E13 is %v: %s", sender, r.Verdict, r.Reason)
		}
	}
}

// repeated returns a history in which a client in region A sends a request to a1 20 times, from 10 s on.
func repeated(in, out any, took time.Duration) *history.History {
	h := &history.History{Members: []history.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}, End: time.Minute}
	for i := range 20 {
		call := 10*time.Second + time.Duration(i)*time.Second
		h.Ops = append(h.Ops, history.Op{
			Index: i, Client: "c1", Node: "a1", Region: "A", In: in, Out: out,
			Call: call, Return: call + took, Outcome: history.OK, Phase: history.Recovery,
		})
	}
	return h
}

func TestSlowPutsViolateTheLatencyBound(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for took, fails := range map[time.Duration]bool{atCore: false, atCore + time.Millisecond: true} {
		r := latency(top, factsOf(nodes.Topology{}, repeated(p.KVPut{Key: unread}, p.Put{}, took)))
		if (r.Verdict == history.Fail) != fails || fails && !strings.Contains(r.Reason, "writes to the store") {
			t.Errorf("puts that take %s got an unexpected verdict or reason: %v: %s", took, r.Verdict, r.Reason)
		}
	}
}

func TestRunawayGuestsMustNotSlowDownOtherTenants(t *testing.T) {
	for extra, want := range map[time.Duration]history.Verdict{slowerMost: history.Pass, 2 * slowerMost: history.Fail} {
		h := repeated(p.Invoke{Tenant: "t1", Body: "answer"}, p.Returned{}, time.Millisecond)
		for i := range 10 {
			h.Ops[i].Return += extra
			h.Ops = append(h.Ops, history.Op{Node: "a1", In: p.Invoke{Tenant: runaway}, Call: h.Ops[i].Call, Outcome: history.Failed})
		}
		if r := isolated(factsOf(nodes.Topology{}, h)); r.Verdict != want {
			t.Errorf("a slowdown of %s got the unexpected verdict %v: %s", extra, r.Verdict, r.Reason)
		}
	}
}

func TestAPutMustNotSucceedInsideACut(t *testing.T) {
	h := repeated(p.KVPut{Key: unread}, p.Put{}, time.Millisecond)
	h.Windows = []history.Window{{
		Kind: "partition", Form: "region", Nodes: []string{"a1"}, Start: 10 * time.Second, End: 30 * time.Second, Took: true,
		Cuts: []history.Link{{From: "a1", To: "b1"}, {From: "b1", To: "a1"}},
	}}
	if r := noWritesInCut(nodes.Topology{}).Checker.Check(h); r.Verdict != history.Fail {
		t.Errorf("E19 is %v, want fail: %s", r.Verdict, r.Reason)
	}
}

func TestADrainCountsFromWhenItWasDefinitelyAcknowledged(t *testing.T) {
	drain := history.Window{Kind: "ops", Form: "drain", Nodes: []string{"a1"}, Start: 10 * time.Second, End: 18 * time.Second, Took: true}
	crash := history.Window{Kind: "kill", Nodes: []string{"b1"}, Down: []string{"b1"}, Start: 9 * time.Second, End: 11 * time.Second, Took: true}
	for want, windows := range map[history.Verdict][]history.Window{history.Fail: {drain}, history.NotJudged: {crash, drain}} {
		h := repeated(p.KVGet{}, p.Got{}, time.Millisecond)
		h.Windows = windows
		if r := withdrawn(factsOf(nodes.Topology{}, h)); r.Verdict != want {
			t.Errorf("with %d faults, E11 got the unexpected verdict %v: %s", len(windows), r.Verdict, r.Reason)
		}
	}
}
