package multimaster

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestLateResolveDoesNotAffectLaterAttempt(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	key := []Op{{F: Append, Key: "A1/k", Value: 1}}
	old := ID{"old", 1}
	apply(env, m, 2, &command{Kind: prepare, ID: ID{"young", 1}, Attempt: 1, Ops: key, Priority: 9, Coordinator: "S1"})
	apply(env, m, 3, &command{Kind: prepare, ID: old, Attempt: 2, Ops: key, Priority: 1, Coordinator: "S1"})
	apply(env, m, 4, &command{Kind: resolve, ID: old, Attempt: 1, Coordinator: "S1"})
	if !m.waits(old) {
		t.Error("attempt 2 waited, and is gone without a vote after the end of attempt 1")
	}
}

func TestAResolveEndsEarlierAttemptsToo(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	key := []Op{{F: Append, Key: "A1/k", Value: 1}}
	apply(env, m, 2, &command{Kind: prepare, ID: ID{"s", 1}, Attempt: 1, Ops: key, Coordinator: "S1"})
	apply(env, m, 3, &command{Kind: resolve, ID: ID{"s", 1}, Attempt: 2, Coordinator: "S1"})
	if len(m.locks) > 0 {
		t.Errorf("the transaction is over (%v), and its first attempt holds a lock", env.answers)
	}
}

func TestAListAndAValueDoNotCancelOutInADigest(t *testing.T) {
	sums := map[uint64]int64{}
	for v := range int64(5) {
		s := newStore()
		s.run([]Op{{F: Append, Key: "A1/a", Value: v}, {F: Write, Key: "A1/a", Value: v}}, false)
		if other, ok := sums[s.sum]; ok {
			t.Errorf("[%d] and %d has the digest of [%d] and %d", v, v, other, other)
		}
		sums[s.sum] = v
	}
}

func TestAReadIsNotStarvedByTransactionsThatComeLater(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	key := []Op{{F: Append, Key: "A1/k", Value: 1}}
	part := func(n int64) ID { return ID{"s" + string(rune('a'+n)), 1} }
	apply(env, m, 2, &command{Kind: prepare, ID: part(0), Attempt: 1, Ops: key, Priority: 99, Coordinator: "S1"})
	read := []Op{{F: Read, Key: "A1/k"}}
	m.group.lead.Wait(m.wait(locks), replicated.Asker{}, read)
	for n := range int64(9) { // each is older than the one before, so it waits in the queue
		apply(env, m, uint64(3+2*n), &command{Kind: prepare, ID: part(n + 1), Attempt: 1, Ops: key, Priority: 98 - n, Coordinator: "S1"})
		apply(env, m, uint64(4+2*n), &command{Kind: resolve, ID: part(n), Attempt: 1, Commit: true, Coordinator: "S1"})
	}
	if !m.group.lead.Wait(m.wait(locks), replicated.Asker{}, read) {
		t.Error("nine transactions that came after the read are done, and it still waits")
	}
}

func TestATransactionWithoutANumberIsRefused(t *testing.T) {
	w := newWorld(t, "")
	write := Op{F: Append, Key: "A1/k", Value: 7}
	for _, ops := range [][]Op{{write}, {write, {F: Append, Key: "C1/k", Value: 7}}} {
		var reply any
		w.c.Call(home, "a2", Txn{Session: "s", Ops: ops}, time.Second, func(r any, _ bool) { reply = r })
		w.run(time.Second)
		if _, aborted := reply.(TxnAborted); !aborted {
			t.Errorf("%v is answered with %v", ops, reply)
		}
	}
}

// resolves is a paper that also records the ranges to which it sends a Resolve.
type resolves struct {
	*paper
	ranges []string
}

func (r *resolves) Send(_ nodes.ID, body any) {
	if b, is := body.(Resolve); is {
		r.ranges = append(r.ranges, b.Range)
	}
}

func TestRetrySkipsResolveOnlyAfterWaitDieRejection(t *testing.T) {
	for reason, want := range map[string][]string{abortOlderLock: {"A1"}, "the range is to be split": {"A1", "A2"}} {
		env := &resolves{paper: newPaper()}
		m := newReplica(env.paper)
		id, parts := ID{"s", 1}, []string{"A1", "A2"}
		apply(env, m, 2, &command{Kind: begin, ID: id, Parts: parts, Ops: []Op{{F: Read, Key: "A1/k"}, {F: Read, Key: "A2/k"}}})
		attempt := m.records[id].Attempt
		m.lead.onVote(env, Vote{Participant: "A2", ID: id, Attempt: attempt, Conflict: true, Reason: reason})
		apply(env, m, 3, &command{Kind: decide, ID: id, Attempt: attempt, Again: true, Parts: parts})
		if !slices.Equal(env.ranges, want) {
			t.Errorf("after %q, the attempt was aborted at %v, want %v", reason, env.ranges, want)
		}
	}
}

// lastVote is a paper that keeps the last Vote that it sends, and drops all other messages.
type lastVote struct {
	*paper
	vote Vote
}

func (l *lastVote) Send(_ nodes.ID, body any) {
	if v, is := body.(Vote); is {
		l.vote = v
	}
}

func TestCoordinatorLearnsNestedSplitsFromOneVote(t *testing.T) {
	env := &lastVote{paper: newPaper()}
	participant, coordinator := newReplica(env.paper), newReplica(env.paper)
	apply(env, participant, 2, &command{Kind: split, Epoch: 1, To: "A1/d"})
	apply(env, participant, 3, &command{Kind: split, Range: "A1/d", Epoch: 2, To: "A1/h"})

	id, ops := ID{"s", 1}, []Op{{F: Read, Key: "A1/k"}, {F: Read, Key: "A2/k"}}
	apply(env, coordinator, 2, &command{Kind: begin, ID: id, Parts: []string{"A1", "A2"}, Ops: ops})
	participant.group.entry(env, 4, &command{Kind: prepare, ID: id, Attempt: 1, Ops: ops, Keys: 1, Coordinator: "A1"})
	coordinator.lead.onVote(env, env.vote)
	if got, want := coordinator.parties(ops), []string{"A1/h", "A2"}; !slices.Equal(got, want) {
		t.Errorf("the next attempt has the participants %v, want %v", got, want)
	}
}

// relays is a paper that counts the requests that it forwards to other nodes.
type relays struct {
	*paper
	sent int
}

func (r *relays) Send(_ nodes.ID, body any) {
	if _, is := body.(replicated.Relay); is {
		r.sent++
	}
}

func TestReelectedLeaderRepeatsUnfinishedHandover(t *testing.T) {
	env := &relays{paper: newPaper()}
	m := newReplica(env.paper)
	g, lead := m.group, m.group.lead
	apply(env, m, 2, &command{Kind: seal, Epoch: 1, To: "B1"})
	g.Tick(env)
	g.Resign(env)
	g.Lead(env, lead)
	g.Tick(env)
	if env.sent != 2 {
		t.Errorf("the sealed range was sent %d times, want once in each of two terms", env.sent)
	}
}
