package maelstrom

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// timeline returns a history of operations that are in the order of their calls.
func timeline(ops ...history.Op) *history.History {
	for i := range ops {
		ops[i].Index = i
	}
	return &history.History{Ops: ops}
}

// okAt returns a successful operation that is called at a time in milliseconds, and takes 1 ms.
func okAt(ms int, in, out any) history.Op {
	call := time.Duration(ms) * time.Millisecond
	return history.Op{Call: call, Return: call + time.Millisecond, In: in, Out: out, Outcome: history.OK, Node: "n0", Phase: history.Safety}
}

func added(ms int, value JSON) history.Op { return okAt(ms, Broadcast{value}, BroadcastOK{}) }
func seen(ms int, list JSON) history.Op   { return okAt(ms, Read{}, ReadOK{Messages: list}) }

func finally(op history.Op) history.Op {
	op.Phase = history.Final
	return op
}

func timedOut(op history.Op) history.Op {
	op.Out, op.Outcome, op.Return = nil, history.Unknown, op.Call+testTimeout
	return op
}

func TestStableLatencyEndsWithTheLastReadThatLacksTheElement(t *testing.T) {
	for name, c := range map[string]struct {
		h    *history.History
		want int64 // -1: not stable
	}{
		"every read has it":     {timeline(added(0, "1"), seen(50, "[1]")), 0},
		"only an earlier lacks": {timeline(seen(0, "[]"), added(10, "1"), seen(50, "[1]")), 0},
		"it comes and goes":     {timeline(added(0, "1"), seen(10, "[1]"), seen(31, "[]"), seen(90, "[1]")), 30},
		"known from a read":     {timeline(timedOut(added(0, "1")), seen(10, "[1]"), seen(31, "[]"), seen(90, "[1]")), 20},
		"a read timed out":      {timeline(added(0, "1"), timedOut(seen(31, "[]")), seen(90, "[1]")), 0},
		"lost":                  {timeline(added(0, "1"), seen(10, "[1]"), seen(31, "[]")), -1},
		"never read":            {timeline(added(0, "1")), -1},
	} {
		got, stable := statistics(c.h, broadcastView).StableLatencies["1"]
		if stable != (c.want >= 0) || stable && got != c.want {
			t.Errorf("%s: got %d ms (stable: %v), want %d", name, got, stable, c.want)
		}
	}
}

func TestQuantilesMatchJepsen(t *testing.T) {
	var ops []history.Op
	var all []string
	for i := range 200 { // latencies from 2000 ms down to 10 ms
		ops, all = append(ops, added(10*i, number(int64(i)))), append(all, fmt.Sprint(i))
	}
	h := timeline(append(ops, seen(2001, "[]"), seen(3000, JSON("["+strings.Join(all, ",")+"]")))...)
	want := map[string]int64{"0": 10, "0.5": 1010, "0.95": 1910, "0.99": 1990, "1": 2000}
	if got := statistics(h, broadcastView).StableLatencies; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// tapped returns a history with two operations, in which n0 wrote (>) and read (<) these lines.
func tapped(lines ...string) *history.History {
	top, _ := topology(2)
	m := newMeter(top, BroadcastLab().Help.Messages)
	for _, line := range lines {
		peer, body, _ := strings.Cut(line[1:], " ")
		format := `{"src":%q,"dest":"n0","body":%s}`
		if line[0] == '>' {
			format = `{"src":"n0","dest":%q,"body":%s}`
		}
		m.tap("n0", line[0] == '>', fmt.Appendf(nil, format, peer, body))
	}
	h := timeline(added(0, "1"), timedOut(seen(5, "[]")))
	h.Events = []history.Event{{Event: m.counts}}
	return h
}

func TestEachMessageCountsOnce(t *testing.T) {
	s := statistics(tapped("<c0 {}", ">c0 {}", "<c1 {}", ">n1 {}", "<n1 {}", ">n0 {}", "<n0 {}", ">lin-kv {}", "<lin-kv {}"), nil)
	if want := map[string]uint64{"all": 7, "clients": 3, "servers": 4}; !maps.Equal(s.Messages, want) {
		t.Errorf("got %v, want %v", s.Messages, want)
	}
	if got, want := strings.Join(s.Lines(), "\n"), "messages per operation: all 3.50, clients 1.50, servers 2.00"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestVerdictsOfSmallHistories(t *testing.T) {
	const plain, extra = `>c1 {"type":"broadcast_ok","in_reply_to":1,"msg_id":4}`, `>c1 {"type":"broadcast_ok","in_reply_to":1,"message":8}`
	lost, missing := afterRecovery(notLost("message", broadcastView)), okAt(0, Read{"1"}, wire.Error{Code: wire.KeyNotFound})
	stalled := timeline(added(0, "1"), finally(seen(10_002, "[]")))
	stalled.End = 11 * time.Second
	stalled.Stalls = []history.Stall{{Start: time.Second, End: 5 * time.Second}}
	sent := okAt(0, Send{"1", "7"}, SendOK{"0"})
	polled := func(entries ...Entry) history.Op {
		return finally(okAt(9, Poll{map[string]int64{"1": 0}}, PollOK{map[string][]Entry{"1": entries}}))
	}
	for name, c := range map[string]struct {
		got  history.Result
		want history.Verdict
	}{
		"a stale read under load":    {lost.Check(timeline(added(0, "1"), seen(5, "[]"), finally(seen(9, "[1]")))), history.Pass},
		"an earlier final read":      {lost.Check(timeline(added(0, "1"), finally(seen(9, "[]")), finally(seen(9, "[1]")))), history.Fail},
		"an unknown add is absent":   {lost.Check(timeline(added(0, "1"), timedOut(added(1, "2")), finally(seen(9, "[1]")))), history.Pass},
		"nothing was read":           {lost.Check(timeline(added(0, "1"))), history.Undetermined},
		"a stall cut the recovery":   {labs.Guarantee{Checker: lost}.Judge(stalled), history.Undetermined},
		"each type succeeded once":   {eachTypeSucceeds().Checker.Check(timeline(added(0, "1"), timedOut(added(1, "2")))), history.Pass},
		"no read succeeded":          {eachTypeSucceeds().Checker.Check(timeline(missing, added(1, "1"))), history.Fail},
		"half succeeded":             {succeedsShare(0.5)[0].Checker.Check(timeline(missing, added(1, "1"))), history.Pass},
		"error 20 is not a success":  {succeedsShare(1)[0].Checker.Check(timeline(missing, added(1, "1"))), history.Fail},
		"one reply has no extra":     {noExtraFields().Checker.Check(tapped(extra, plain, extra)), history.Pass},
		"all replies have an extra":  {noExtraFields().Checker.Check(tapped(extra, extra)), history.Fail},
		"a message was polled":       {completeLog(timeline(sent, polled(Entry{"0", "7"}))), history.Pass},
		"a message was never polled": {completeLog(timeline(sent, polled())), history.Fail},
	} {
		if c.got.Verdict != c.want {
			t.Errorf("%s: got %s (%s), want %s", name, c.got.Verdict, c.got.Reason, c.want)
		}
	}
}
