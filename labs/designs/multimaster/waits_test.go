package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

func TestFaultFreeTransactionWaitsOnlyForLocks(t *testing.T) {
	const ms = time.Millisecond
	locked := func(from, to time.Duration) []history.Event {
		id := mm.ID{Session: "c9", Number: 1}
		return []history.Event{
			{At: healed + from, Node: "a1", Event: mm.Locked{Range: "A1", Coordinator: "S1", ID: id, Keys: []string{"A1/l1"}}},
			{At: healed + to, Node: "a1", Event: mm.Unlocked{Range: "A1", ID: id}},
		}
	}
	back := []history.Event{
		{At: second, Node: "c1", Event: mm.Owns{Place: mm.Place{Range: "B1", Epoch: 2, Group: "C1"}, From: "B1", To: "B2"}},
		{At: 2 * second, Node: "b1", Event: mm.Owns{Place: mm.Place{Range: "B1", Epoch: 3, Group: "B1"}, From: "B1", To: "B2"}},
	}
	for _, c := range []struct {
		name   string
		key    string
		took   time.Duration
		events []history.Event
		want   history.Verdict
	}{
		{"at once", "A1/l1", 3 * ms, nil, history.Pass},
		{"after silence", "A1/l1", 203 * ms, nil, history.Fail},
		{"after a lock", "A1/l1", 203 * ms, locked(7*second-ms, 7*second+200*ms), history.Pass},
		{"long after a lock", "A1/l1", 203 * ms, locked(7*second-ms, 7*second+20*ms), history.Fail},
		{"after the lock of another key", "A1/l2", 203 * ms, locked(7*second-ms, 7*second+200*ms), history.Fail},
		{"after one new leader", "A1/l1", 203 * ms, []history.Event{leads(7*second+ms, "a2", 3)}, history.Fail},
		{"after two new leaders", "A1/l1", 203 * ms, []history.Event{leads(7*second+ms, "a2", 3), leads(7*second+90*ms, "a1", 4)}, history.Pass},
		{"a few redirections from afar", "B1/l1", 170 * ms, nil, history.Pass},
		{"more redirections than from that far", "B1/l1", 700 * ms, nil, history.Fail},
		{"the same where the range once was farther off", "B1/l1", 700 * ms, back, history.Pass},
		{"silence from afar", "B1/l1", 444 * ms, nil, history.Fail},
	} {
		read := func(key string) mm.Txn { return program("c1", 1, mm.Op{F: mm.Read, Key: key}) }
		h := &history.History{Events: c.events}
		for i := range 60 {
			h.Ops = append(h.Ops, did(6*second+time.Duration(i)*10*ms, 3*ms, read("A1/l1"), seen(mm.Result{})))
		}
		h.Ops = append(h.Ops, did(7*second, c.took, read(c.key), seen(mm.Result{})))
		if r := judged(t, "O19", h); r.Verdict != c.want {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}
