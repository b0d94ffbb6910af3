package multimaster

import (
	"maps"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

const (
	second = time.Second
	healed = 60 * second
)

// judged returns the result of one guarantee for a history.
func judged(t *testing.T, id string, h *history.History) history.Result {
	t.Helper()
	return judgedWith(t, id, nil, h)
}

// tuned returns the default topology with some knobs set.
func tuned(t *testing.T, knobs map[string]string) nodes.Topology {
	t.Helper()
	top, err := topology(9)
	if err == nil {
		top, err = mm.System().Tuned(top, knobs)
	}
	if err != nil {
		t.Fatal(err)
	}
	return top
}

func judgedWith(t *testing.T, id string, knobs map[string]string, h *history.History) history.Result {
	t.Helper()
	top := tuned(t, knobs)
	h.Healed, h.End = healed, healed+18*second
	for i := range h.Ops {
		op := &h.Ops[i]
		op.Index = i
		if op.Phase == "" {
			op.Phase = history.Recovery
		}
		if op.Region == "" {
			op.Region = "A"
		}
	}
	for _, g := range guarantees(top) {
		if g.ID == id {
			return g.Judge(h)
		}
	}
	t.Fatal("there is no guarantee " + id)
	return history.Result{}
}

// did returns an operation that was called at a given time after the last heal.
func did(at, took time.Duration, in, out any) history.Op {
	outcome := history.Unknown
	if out != nil {
		outcome = Lab().Outcome(in, out)
	}
	return history.Op{Client: "c1", Node: "a1", In: in, Out: out, Call: healed + at, Return: healed + at + took, Outcome: outcome}
}

func program(session string, number uint64, ops ...mm.Op) mm.Txn {
	return mm.Txn{Session: session, Number: number, Ops: ops}
}

func seen(list ...mm.Result) mm.TxnOK { return mm.TxnOK{Results: list} }

func owns(at time.Duration, rng string, epoch uint64, group, from string) history.Event {
	return history.Event{At: healed + at, Node: "a1", Event: mm.Owns{Place: mm.Place{Range: rng, Epoch: epoch, Group: group}, From: from, To: "A2"}}
}

func TestLatencyAndTrafficAreBoundedAfterRecovery(t *testing.T) {
	read := func(key string) mm.Txn { return program("c1", 1, mm.Op{F: mm.Read, Key: key}) }
	// Each multi-range transaction has keys of its own, so that none is contended.
	pair := func(a, b string, n int) mm.Txn {
		return program("c1", 1, mm.Op{F: mm.Read, Key: key(a, listKind, n)}, mm.Op{F: mm.Read, Key: key(b, listKind, n)})
	}
	for _, c := range []struct {
		name                   string
		home, both, far, world time.Duration
		messages               uint64 // per second
		why                    string // part of the failure's reason; "" if the guarantee holds
	}{
		{"as it is", 3, 8, 129, 255, 7000, ""},
		{"each redirection waits for a tick", 50, 8, 129, 255, 7000, "local single-range"},
		{"each vote is asked for again", 3, 308, 129, 255, 7000, "local multi-range"},
		{"each vote from afar is asked for again", 3, 8, 129, 555, 7000, "cross-region"},
		{"each answer from afar is asked for again", 3, 8, 529, 255, 7000, "remote single-range"},
		{"all is sent twice", 3, 8, 129, 255, 14000, "messages"},
	} {
		h := &history.History{}
		for i := range 200 {
			at := 10*second + time.Duration(i)*20*time.Millisecond
			h.Ops = append(h.Ops, did(at, c.home*time.Millisecond, read("A1/l1"), seen(mm.Result{})),
				did(at, c.both*time.Millisecond, pair("A1", "A2", i), seen(mm.Result{}, mm.Result{})),
				did(at, c.far*time.Millisecond, read("C1/l1"), seen(mm.Result{})),
				did(at, c.world*time.Millisecond, pair("B1", "C2", i), seen(mm.Result{}, mm.Result{})))
		}
		for i := range uint64(5) {
			h.Carried = append(h.Carried, history.Carried{At: healed + 10*second + time.Duration(i)*second, Messages: i * c.messages})
		}
		r := judged(t, "O15", h)
		if (r.Verdict == history.Pass) != (c.why == "") || !strings.Contains(r.Reason, c.why) {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
		if c.messages > 7000 { // the message budget grows if the knobs make nodes send more
			for i := range h.Carried {
				h.Carried[i].Messages = uint64(i) * 12100
			}
			for knob, value := range map[string]string{"raft-heartbeat": "25ms", "analytics-pull-interval": "100ms"} {
				before, after := judged(t, "O15", h), judgedWith(t, "O15", map[string]string{knob: value}, h)
				if before.Verdict != history.Fail || after.Verdict != history.Pass {
					t.Errorf("%s: %s; with %s: %s", knob, before.Reason, value, after.Reason)
				}
			}
		}
	}
}

func TestARefusalNeedsACause(t *testing.T) {
	late := mm.TxnAborted{Reason: "not all participants voted in time"}
	both := program("c1", 7, mm.Op{F: mm.Append, Key: "A1/l1", Value: 1}, mm.Op{F: mm.Append, Key: "A2/l1", Value: 2})
	pay := func(amount int64) mm.Txn {
		return program("c1", 8, mm.Op{F: mm.Transfer, Key: "A1/a1", To: "A2/a1", Value: amount})
	}
	look := did(0, 1, program("c2", 1, mm.Op{F: mm.Read, Key: "A1/a1"}), seen(mm.Result{Int: 100}))
	poor := mm.TxnAborted{Reason: "transfer: A1/a1 holds too little"}
	met := mm.TxnAborted{Reason: "met the lock of an older transaction"}
	warmingUp := func(call time.Duration) history.History {
		op := did(0, second, both, late)
		op.Call, op.Return, op.Phase = call, call+second, history.WarmUp
		elected := history.Event{At: second / 5, Node: "a1", Event: raftlog.Leads{Group: "A1"}}
		return history.History{Ops: []history.Op{op}, Events: []history.Event{elected}}
	}
	for _, c := range []struct {
		name string
		h    history.History
		fail bool
	}{
		{"a time-out in calm", history.History{Ops: []history.Op{did(12*second, second, both, late)}}, true},
		{"a time-out before the first election", warmingUp(second / 10), false},
		{"a time-out after the first election", warmingUp(second / 2), true},
		{"a time-out after a fault", history.History{
			Ops: []history.Op{did(second, second, both, late)}, Windows: []history.Window{{Kind: "kill", Start: 50 * second, End: healed, Took: true}},
		}, false},
		{"a time-out while a range is split", history.History{
			Ops: []history.Op{did(12*second, second, both, late)}, Events: []history.Event{owns(12*second, "A1/m", 2, "A1", "A1/m")},
		}, false},
		{"a time-out behind a lock", history.History{Ops: []history.Op{did(12*second, second, both, late)}, Events: []history.Event{
			{At: healed + 12*second, Node: "a1", Event: mm.Locked{Range: "A1", ID: mm.ID{Session: "c9"}, Keys: []string{"A1/l1"}}},
		}}, false},
		{"a conflict with nobody", history.History{Ops: []history.Op{did(12*second, second, both, met)}}, true},
		{"a conflict", history.History{Ops: []history.Op{did(11*second, second, both, seen(mm.Result{}, mm.Result{})), did(12*second, second, both, met)}}, false},
		{"a conflict with a read that takes no lock", history.History{Ops: []history.Op{look, did(second, 1, pay(1), met)}}, true},
		{"a split search without a search", history.History{Ops: []history.Op{did(second, 1, both, mm.TxnAborted{Cause: mm.CauseFind})}}, true},
		{"too little money", history.History{Ops: []history.Op{look, did(second, 1, pay(101), poor)}}, false},
		{"enough money", history.History{Ops: []history.Op{look, did(second, 1, pay(100), poor)}}, true},
		{"money that may be gone", history.History{Ops: []history.Op{look, did(second, second, pay(1), nil), did(3*second, 1, pay(100), poor)}}, false},
		{"a compare-and-set that nobody asked for", history.History{Ops: []history.Op{did(second, 1, both, mm.TxnAborted{Reason: "cas: A1/r1 holds another value"})}}, true},
		{"a session that has not moved on", history.History{Ops: []history.Op{did(second, 1, both, mm.TxnAborted{Reason: "the session has moved on"})}}, true},
	} {
		if r := judged(t, "O16", &c.h); r.Verdict == history.Fail != c.fail {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestAdminOperationMustCompleteInTime(t *testing.T) {
	move := mm.MoveRange{Range: "A1/m1", To: "A2"}
	moved := owns(11*second, "A1", 2, "A2", "")
	led := history.Event{At: healed, Node: "a2", Event: raftlog.Leads{Group: "A1", Node: "a2", Term: 2}}
	refused := func(n int) (ops []history.Op) {
		for i := range n {
			ops = append(ops, did(10*second+time.Duration(i)*second, second/2, move, mm.NotYet{}))
		}
		return ops
	}
	done := did(11*second, second, mm.Compact{Group: "A1"}, mm.Done{})
	for _, c := range []struct {
		name   string
		ops    []history.Op
		events []history.Event
		want   history.Verdict
	}{
		{"done at last", append(refused(2), did(12*second, second, move, mm.Done{})), []history.Event{moved}, history.Pass},
		{"never done", append(refused(5), done), nil, history.Fail},
		{"not asked for long enough", append(refused(2), done), nil, history.Pass},
		{"said to be done", []history.Op{did(12*second, second, move, mm.Done{})}, nil, history.Fail},
		{"led by another", []history.Op{did(12*second, second, mm.Lead{Group: "A1", Node: "a1"}, mm.Done{})}, []history.Event{led}, history.Fail},
		{"split", []history.Op{did(12*second, second, mm.Split{At: "A1/m"}, mm.Done{})}, []history.Event{owns(12*second, "A1/m", 2, "A1", "A1/m")}, history.Pass},
		{"not split", []history.Op{did(12*second, second, mm.Split{At: "A1/m"}, mm.Done{})}, nil, history.Fail},
		{"a group that there is not", []history.Op{done, did(12*second, second, mm.Compact{Group: nowhere}, mm.Done{})}, nil, history.Fail},
		{"no member that was taken out", []history.Op{did(12*second, second, mm.Members{Group: "A1", Out: []nodes.ID{"a3"}}, mm.Done{})},
			[]history.Event{{At: healed, Node: "a1", Event: raftlog.Seats{Group: "A1", Index: 7, Voters: []nodes.ID{"a1", "a2", "a3"}}}}, history.Fail},
		{"a member that never left is added", []history.Op{did(12*second, second, mm.Members{Group: "A1", In: []nodes.ID{"a3"}}, mm.Done{})}, nil, history.Pass},
		{"a removal without a change", []history.Op{did(12*second, second, mm.Members{Group: "A1", Out: []nodes.ID{"a3"}}, mm.Done{})}, nil, history.Fail},
		{"a range that moves slowly", []history.Op{done}, []history.Event{
			{At: healed + 11*second, Node: "a1", Event: mm.Sealed{Range: "A1", Epoch: 2, To: "A2"}}, owns(11*second+300*time.Millisecond, "A1", 2, "A2", ""),
		}, history.Fail},
		{"a range that moves", []history.Op{done}, []history.Event{
			{At: healed + 11*second, Node: "a1", Event: mm.Sealed{Range: "A1", Epoch: 2, To: "A2"}}, owns(11*second+time.Millisecond, "A1", 2, "A2", ""),
		}, history.Pass},
		{"a retry without an answer", []history.Op{done, did(10*second, second, program(operatorSession, 2), nil), did(13*second, second, program(operatorSession, 2), nil)}, nil, history.Fail},
		{"no fence", []history.Op{done, did(12*second, second, mm.Fence{Range: "A1"}, mm.NotYet{})}, nil, history.Fail},
	} {
		elected := history.Event{Node: "a1", Event: raftlog.Leads{Group: "A1", Node: "a1", Term: 1}}
		h := &history.History{Ops: c.ops, Events: append([]history.Event{elected}, c.events...)}
		r := judged(t, "O17", h)
		if r.Verdict != c.want {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
		if c.name == "a range that moves slowly" {
			h.Stalls = []history.Stall{{Start: healed + 11*second, End: healed + 12*second}}
			if r := judged(t, "O17", h); r.Verdict != history.Undetermined {
				t.Errorf("%s, with a stall: got %v, want unknown: %s", c.name, r.Verdict, r.Reason)
			}
		}
	}
}

func TestMemoryCorruptionMustBeDetectedAndRepaired(t *testing.T) {
	key := "A1/m1"
	flip := did(10*second, 1, mm.Flip{Key: key}, mm.Done{})
	write := did(11*second, 1, program(operatorSession, 6, mm.Op{F: mm.Append, Key: key, Value: 6}), seen(mm.Result{}))
	read := func(at time.Duration, value int64) history.Op {
		return did(at, 1, program(operatorSession, 7, mm.Op{F: mm.Read, Key: key}), seen(mm.Result{Int: value}))
	}
	digests := func(node string, from, to uint64) (list []history.Event) {
		for i := from; i <= to; i += 16 {
			list = append(list, history.Event{At: healed + 13*second + time.Duration(i)*time.Millisecond, Node: node, Event: mm.Digest{Group: "A1", Index: i, Sum: i}})
		}
		return list
	}
	found := history.Event{At: healed + 12*second, Node: "a1", Event: mm.Diverged{Group: "A1", Index: 64}}
	for _, c := range []struct {
		name   string
		ops    []history.Op
		events []history.Event
		want   history.Verdict
	}{
		{"found and repaired", []history.Op{flip, write, read(11*second, 7), read(13*second, kept)}, append(append([]history.Event{found}, digests("a1", 16, 16)...), digests("a2", 16, 160)...), history.Pass},
		{"never found", []history.Op{flip, write}, digests("a2", 16, 160), history.Fail},
		{"never repaired", []history.Op{flip, write}, append([]history.Event{found}, digests("a2", 16, 160)...), history.Fail},
		{"read after it was found", []history.Op{flip, write, read(13*second, 7)}, append([]history.Event{found}, digests("a1", 16, 16)...), history.Fail},
		{"too little time", []history.Op{flip, write}, digests("a2", 16, 64), history.NotJudged},
		{"none", nil, nil, history.NotJudged},
	} {
		if r := judged(t, "O18", &history.History{Ops: c.ops, Events: c.events}); r.Verdict != c.want {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
	// A corrupted replica's checksums are exempt from comparison until its repair, but not afterwards.
	other := history.Event{At: healed + 11*second, Node: "a1", Event: mm.Digest{Group: "A1", Index: 16, Sum: 1}}
	if r := judged(t, "O4", &history.History{Ops: []history.Op{flip}, Events: append([]history.Event{other}, digests("a2", 16, 16)...)}); r.Verdict == history.Fail {
		t.Error(r.Reason)
	}
	other.At, found.At = healed+13*second, healed+11*second
	if r := judged(t, "O4", &history.History{Ops: []history.Op{flip}, Events: append([]history.Event{found, other}, digests("a2", 16, 16)...)}); r.Verdict != history.Fail {
		t.Error("O4 does not fail although the checksum of a replica differs after its repair")
	}
}

func TestRetryAfterRangeMoveMustNotReexecute(t *testing.T) {
	set := program(operatorSession, 2, mm.Op{F: mm.CAS, Key: "A1/m1", Old: 1, Value: kept})
	first := did(second, 1, set, seen(mm.Result{}))
	stale := did(3*second, 1, program(operatorSession, 6, mm.Op{F: mm.Read, Key: "A1/m1"}), seen(mm.Result{Int: staleValue}))
	reuse := did(second, 1, program("c1", 2, mm.Op{F: mm.Write, Key: "A1/l1", Value: staleValue}), seen(mm.Result{}))
	for name, ops := range map[string][]history.Op{
		"a number is reused":   {reuse},
		"done anew":            {first, did(2*second, 1, set, mm.TxnAborted{Reason: "cas: A1/m1 holds another value"})},
		"an older one is done": {first, stale},
	} {
		if r := judged(t, "O7", &history.History{Ops: ops}); r.Verdict != history.Fail {
			t.Errorf("%s: %v: %s", name, r.Verdict, r.Reason)
		}
	}
	if r := judged(t, "O7", &history.History{Ops: []history.Op{first, first}}); r.Verdict == history.Fail {
		t.Error(r.Reason)
	}
}

func TestTransactionRecordsMustBeGarbageCollected(t *testing.T) {
	for records, want := range map[int]int{recordsMost: 0, recordsMost + 1: 1} {
		h := &history.History{Healed: healed, Events: []history.Event{{At: healed + 9*second, Event: mm.Digest{Group: "S1", Records: records}}}}
		if left := newJudge(tuned(t, nil)).unforgotten(h); len(left) != want {
			t.Errorf("%d records: %v", records, left)
		}
	}
}

func TestEachRangeEventuallyHasOwner(t *testing.T) {
	sealed := history.Event{At: healed, Node: "a1", Event: mm.Sealed{Range: "A1", Epoch: 2, From: "", To: "A2"}}
	for _, c := range []struct {
		events []history.Event
		want   int
	}{
		{[]history.Event{sealed}, 1},
		{[]history.Event{sealed, owns(second, "A1", 2, "A2", "")}, 1}, // A1 still hands it over
		{[]history.Event{sealed, owns(second, "A1", 2, "A2", ""), {At: healed + 2*second, Node: "a1", Event: mm.Released{Range: "A1", Epoch: 2}}}, 0},
	} {
		j := newJudge(tuned(t, nil))
		if got := j.ownerless(&history.History{Events: c.events, End: healed + 9*second}); len(got) != c.want {
			t.Errorf("got the ownerless ranges %v, want %d", got, c.want)
		}
	}
}

func TestQueryReplyMustMatchRequest(t *testing.T) {
	scan := mm.Scan{Spans: []mm.Span{{From: "A1/l1", To: "A1/l5"}}, Limit: 2}
	for rows, holds := range map[string]bool{"A1/l1 A1/l4": true, "A1/l1 A1/l5": false, "A1/l0": false, "A1/l2 A1/l1": false, "A1/l1 A1/l2 A1/l3": false} {
		var page []mm.Row
		for _, key := range strings.Fields(rows) {
			page = append(page, mm.Row{Key: key})
		}
		h := &history.History{Ops: []history.Op{did(second, 1, scan, mm.Scanned{Pages: [][]mm.Row{page}})}}
		if r := framed(h); (r.Verdict == history.Pass) != holds {
			t.Errorf("%s: %s", rows, r.Reason)
		}
	}
}

func TestTransfersExplainEveryBalance(t *testing.T) {
	read := func(at time.Duration, balance int64) history.Op {
		return did(at, 1, program("c2", 1, mm.Op{F: mm.Read, Key: "A1/a1"}), seen(mm.Result{Int: balance}))
	}
	pay := func(took time.Duration, out any) history.Op {
		return did(second, took, program("c1", 1, mm.Op{F: mm.Transfer, Key: "A1/a1", To: "A2/a1", Value: 10}), out)
	}
	ok := seen(mm.Result{})
	for _, c := range []struct {
		name     string
		transfer history.Op
		balance  int64
		fails    bool
	}{
		{"applied", pay(1, ok), 90, false},
		{"lost", pay(1, ok), 100, true},
		{"applied twice", pay(1, ok), 80, true},
		{"reversed", pay(1, ok), 110, true},
		{"aborted but applied", pay(1, mm.TxnAborted{Reason: "conflict"}), 90, true},
		{"concurrent with the read", pay(2*second, ok), 100, false},
		{"timed out and applied", pay(1, nil), 90, false},
		{"timed out and not applied", pay(1, nil), 100, false},
	} {
		h := &history.History{Ops: []history.Op{read(0, 100), c.transfer, read(2*second, c.balance)}}
		if r := judged(t, "O2", h); r.Verdict == history.Fail != c.fails {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestTheLimitsOfALogFollowTheSnapshotInterval(t *testing.T) {
	h := &history.History{Ops: []history.Op{did(11*second, 1, mm.Compact{Group: "A1"}, mm.Done{})}}
	h.Events = []history.Event{{At: healed, Node: "a1", Event: mm.Digest{Group: "A1", Index: 16}}}
	for i := range uint64(3) {
		digest := mm.Digest{Group: "A1", Index: 2400 + 16*i, Kept: 2400}
		for _, id := range []string{"a1", "a2", "a3"} {
			h.Events = append(h.Events, history.Event{At: healed + time.Duration(12+i)*second, Node: id, Event: digest})
		}
	}
	for _, id := range []string{"O17", "O21"} {
		if r := judged(t, id, h); r.Verdict != history.Fail {
			t.Errorf("%s with the default interval: %v: %s", id, r.Verdict, r.Reason)
		}
		if r := judgedWith(t, id, map[string]string{"raft-snapshot-entries": "2500"}, h); r.Verdict == history.Fail {
			t.Errorf("%s with a longer interval: %s", id, r.Reason)
		}
	}
}

func TestMostLocksAreBrief(t *testing.T) {
	for slow, want := range map[int]history.Verdict{12: history.Pass, 25: history.Fail} { // of 40
		h := &history.History{}
		for i := range 40 {
			id, at, held := mm.ID{Session: "c1", Number: uint64(i)}, healed+11*second, 5*time.Millisecond
			if i < slow {
				held = 2 * heldHome
			}
			h.Events = append(h.Events,
				history.Event{At: at, Event: mm.Locked{Range: "A1", Coordinator: "A1", ID: id, Keys: []string{"A1/l1", "A1/l2"}}},
				history.Event{At: at + held, Event: mm.Unlocked{Range: "A1", ID: id}})
		}
		if r := judged(t, "O22", h); r.Verdict != want {
			t.Errorf("%d slow: %v: %s", slow, r.Verdict, r.Reason)
		}
	}
}

func TestLeakedLockFailsCleanupCheck(t *testing.T) {
	lock := history.Event{At: healed, Node: "a1", Event: mm.Locked{Range: "A1", Coordinator: "S1", Keys: []string{"A1/l1"}}}
	if r := judged(t, "R2", &history.History{Events: []history.Event{lock}}); r.Verdict != history.Fail {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}

func TestAKeyIsStrandedFromACrossRegionTransactionAtTheCutToTheNextWrite(t *testing.T) {
	write := func(at time.Duration, keys ...string) history.Op {
		var ops []mm.Op
		for _, key := range keys {
			ops = append(ops, mm.Op{F: mm.Write, Key: key})
		}
		return did(at, 1, program("c1", 1, ops...), mm.TxnOK{})
	}
	h := &history.History{End: 2 * healed, Ops: []history.Op{
		write(0, "A1/r1", "B1/r1"),        // resolved long before the cut
		write(5*second, "A1/r2", "A2/r2"), // within a region
		write(5*second, "A1/r3", "B1/r3"),
		write(7*second, "A1/r3"),
		write(8*second, "A1/r4", "B1/r4"), // cannot have been prepared across the cut
	}}
	want := map[string]time.Duration{"A1/r3": h.Ops[3].Return, "B1/r3": h.End}
	if got := newJudge(tuned(t, nil)).stranded(h, healed+5*second, healed+9*second); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestABrokenInvariantViolatesIsolationAndAtomicity(t *testing.T) {
	accounts := newJudge(tuned(t, nil)).banks[0]
	// duringTransfer returns a read of a bank that overlaps a transfer and sees these changes to its two accounts.
	duringTransfer := func(from, to int64) []history.Op {
		var reads []mm.Op
		var balances []mm.Result
		for _, account := range accounts {
			reads, balances = append(reads, mm.Op{F: mm.Read, Key: account}), append(balances, mm.Result{Int: deposit})
		}
		balances[0].Int += from
		balances[1].Int += to
		transfer := program("c1", 1, mm.Op{F: mm.Transfer, Key: accounts[0], To: accounts[1], Value: 10})
		return []history.Op{
			did(0, 3*second, transfer, seen(mm.Result{})), did(second, 1, program("c2", 1, reads...), seen(balances...)),
		}
	}
	doctor := func(n string) mm.Op { return mm.Op{F: mm.Read, Key: "A1/" + doctorKind + n} }
	bothOff := did(0, 1, program("c1", 1, doctor("0"), doctor("1")), seen(mm.Result{Int: 1}, mm.Result{Int: 1}))
	for _, c := range []struct {
		name     string
		ops      []history.Op
		violated string
	}{
		{"none of a transfer", duringTransfer(0, 0), ""},
		{"all of a transfer", duringTransfer(-10, 10), ""},
		{"only the withdrawal", duringTransfer(-10, 0), "O2 O3 O10"},
		{"only the deposit", duringTransfer(0, 10), "O2 O3 O10"},
		{"an overdraft", duringTransfer(-110, 110), "O2 O10"},
		{"write skew", []history.Op{bothOff}, "O2 O10"},
	} {
		var violated []string
		for _, id := range []string{"O2", "O3", "O10"} {
			if judged(t, id, &history.History{Ops: c.ops}).Verdict == history.Fail {
				violated = append(violated, id)
			}
		}
		if got := strings.Join(violated, " "); got != c.violated {
			t.Errorf("a read that sees %s violates %q, want %q", c.name, got, c.violated)
		}
	}
}

// The read of the first list proves that the transaction took effect. The history of the second list does not.
func TestPorcupineConfirmsHalfOfATimedOutTransaction(t *testing.T) {
	both := program("c1", 1, mm.Op{F: mm.Append, Key: "A1/l1", Value: 1}, mm.Op{F: mm.Append, Key: "A1/l2", Value: 2})
	read := func(key string) mm.Txn { return program("c2", 1, mm.Op{F: mm.Read, Key: key}) }
	h := &history.History{Confirm: &history.Confirmation{Steps: 1000}, Ops: []history.Op{
		did(0, second, both, nil),
		did(2*second, 1, read("A1/l1"), seen(mm.Result{List: []int64{1}})),
		did(3*second, 1, read("A1/l2"), seen(mm.Result{})),
	}}
	r := judged(t, "O1", h)
	if c := h.Confirm; r.Verdict != history.Fail || c.Disagreement != "" || c.ConfirmedCounterexamples != 1 {
		t.Errorf("%v (%s); %v; %q", r.Verdict, r.Reason, c, c.Disagreement)
	}
}

func TestOnlyConcurrentFencesMayShareAnEpoch(t *testing.T) {
	for took, fails := range map[time.Duration]bool{second / 2: true, 2 * second: false} {
		fence, granted := mm.Fence{Range: "A1"}, mm.Fenced{Range: "A1", Epoch: 2}
		h := &history.History{Ops: []history.Op{did(0, took, fence, granted), did(second, took, fence, granted)}}
		if r := judged(t, "O8", h); r.Verdict == history.Fail != fails {
			t.Errorf("fences that take %v: %v: %s", took, r.Verdict, r.Reason)
		}
	}
}
