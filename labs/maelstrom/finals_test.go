package maelstrom

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

func TestChecksOfFinalReadsAndErrors(t *testing.T) {
	from := func(offset int64) map[string]int64 { return map[string]int64{"1": offset} }
	send := func(at int, msg, offset JSON) history.Op { return okAt(at, Send{"1", msg}, SendOK{offset}) }
	poll := func(at int, offset int64, entries ...Entry) history.Op {
		return finally(okAt(at, Poll{from(offset)}, PollOK{map[string][]Entry{"1": entries}}))
	}
	commit := func(at int, offset int64) history.Op { return okAt(at, CommitOffsets{from(offset)}, CommitOffsetsOK{}) }
	listed := func(offset JSON, before ...history.Op) *history.History {
		request, reply := ListCommittedOffsets{[]string{"1"}}, ListCommittedOffsetsOK{map[string]JSON{"1": offset}}
		return timeline(append(before, finally(okAt(100, request, reply)), finally(okAt(10_200, request, reply)))...)
	}
	unserved := func(at int) history.Op { return finally(timedOut(okAt(at, Read{}, nil))) }
	mismatch := okAt(10, Cas{Key: "1", From: "2", To: "3"}, wire.Error{Code: wire.Precondition})
	mismatch.Outcome = history.Failed
	first, second := Entry{"0", "7"}, Entry{"2", "8"}
	both := []history.Op{send(0, "7", "0"), send(10, "8", "2"), poll(20, 0, first, second)}
	stalled := timeline(send(0, "7", "0"), poll(100, 0), poll(11_000, 0))
	stalled.Stalls = []history.Stall{{Start: time.Second, End: 3 * time.Second}}
	var sends []history.Op
	var entries []Entry
	for i := range int64(10) {
		sends, entries = append(sends, send(int(5*i), number(i), number(i))), append(entries, Entry{number(i), number(i)})
	}
	oneLags := timeline(append(sends, poll(90, 0, entries...), poll(100, 0), poll(10_200, 0))...)
	oneLags.Ops[len(sends)].Client = "other"
	type check = func(*history.History) history.Result
	for name, c := range map[string]struct {
		check check
		h     *history.History
		fails bool
	}{
		"polls lag for 10 s":          {checkMessages, timeline(send(0, "7", "0"), poll(100, 0), poll(10_100, 0)), false},
		"polls lag for longer":        {checkMessages, timeline(send(0, "7", "0"), poll(100, 0), poll(10_200, 0)), true},
		"a stall explains the lag":    {labs.Guarantee{Checker: checker.Func(checkMessages)}.Judge, stalled, false},
		"only one client lags":        {checkMessages, oneLags, false},
		"one client never catches up": {checkCatchUp, oneLags, true},
		"no poll is answered":         {checkMessages, timeline(send(0, "7", "0"), timedOut(poll(100, 0)), timedOut(poll(10_200, 0))), false},
		"polls are at the end":        {checkMessages, timeline(append(both, poll(100, 3), poll(10_200, 3))...), false},
		"a poll starts in a gap":      {skippedStart, timeline(append(both[:3:3], poll(30, 1, second))...), false},
		"a poll skips its start":      {skippedStart, timeline(append(both[:3:3], poll(30, 0, second))...), true},
		"a commit is reported":        {checkCatchUp, listed("5", commit(0, 5)), false},
		"a commit is lost":            {checkCatchUp, listed(null, commit(0, 5)), true},
		"a lower commit replaces it":  {checkCatchUp, listed("3", commit(0, 5), commit(10, 3)), false},
		"the highest commit stays":    {checkCatchUp, listed("5", commit(0, 5), commit(10, 3)), false},
		"a later commit is lost":      {checkCatchUp, listed("3", commit(0, 3), commit(10, 5)), true},
		"an unknown commit is late":   {checkCatchUp, listed("3", timedOut(commit(0, 3)), commit(10, 5)), false},
		"a read is served in time":    {unservedFinalRead, timeline(unserved(0), unserved(8000), finally(seen(9500, "[]"))), false},
		"a read stays unserved":       {unservedFinalRead, timeline(unserved(0), unserved(9500)), true},
		"error 22 after a write":      {checkKeys, timeline(timedOut(okAt(0, Write{"1", "1"}, nil)), mismatch), false},
		"error 22 before any write":   {checkKeys, timeline(mismatch, okAt(20, Write{"1", "1"}, WriteOK{})), true},
	} {
		if r := c.check(c.h); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s: got %s (%s)", name, r.Verdict, r.Reason)
		}
	}
}

// The recovery phase is too short for the nodes, so only the repeated final reads can decide.
func TestFinalReadsWaitForTheRecoveryTime(t *testing.T) {
	refusal := wire.Error{Code: wire.Unavailable}
	for _, c := range []struct {
		lab   labs.Lab
		id    string
		hides func(request any) bool
		reply any
	}{
		{Kafka(), "K4", isA[Poll], PollOK{map[string][]Entry{}}},
		{Kafka(), "K4", isA[ListCommittedOffsets], ListCommittedOffsetsOK{map[string]JSON{}}},
		{BroadcastLab(), "B2", isA[Read], ReadOK{Messages: "[]"}},
		{PNCounter(), "P1", isA[Read], ReadOK{Value: "0"}},
		{PNCounter(), "P2", isA[Read], ReadOK{Value: "0"}},
		{LinKV(), "R2", func(request any) bool { return request == Read{"1"} }, refusal},
	} {
		const healed = 6 * time.Second
		for until, want := range map[time.Duration]history.Verdict{healed + 8*time.Second: history.Pass, ever: history.Fail} {
			l := simulated(c.lab, "")
			correct := l.System.New("")
			var start time.Time
			l = nodeFunc(func(env nodes.Env, m nodes.Message) {
				if start.IsZero() {
					start = env.Now()
				}
				if age := env.Now().Sub(start); env.ID() == "n0" && age > healed-time.Second && age < until && c.hides(m.Body) {
					env.Send(m.From, c.reply)
					return
				}
				correct.Receive(env, m)
			}).in(l)
			run, err := labs.Do(t.Context(), l, labs.Options{
				Seed: 1, Nodes: 2, Time: healed - time.Second, Calm: time.Second, Nemesis: []string{"none"},
				Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
			})
			if err != nil {
				t.Fatal(err)
			}
			j := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == c.id })]
			if j.Verdict != want {
				t.Errorf("n0 hides data until %s, and %s is %s: %s", until, c.id, j.Verdict, j.Reason)
			}
			if tier := (labs.Options{Program: []string{"node"}}).Tier(j.Guarantee); tier != labs.TierGuarantee {
				t.Errorf("%s does not count for a third-party node", c.id)
			}
			t.Log(j.Reason)
		}
	}
}

func isA[T any](body any) bool {
	_, is := body.(T)
	return is
}
