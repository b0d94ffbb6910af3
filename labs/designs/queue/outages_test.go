package queue

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
)

// Each history is a violation, unless it has the condition in its name.
func TestChecksAllowOnlyWhatAnOutageExplains(t *testing.T) {
	const long = 10 * time.Minute
	pause := map[bool][]history.Window{true: {{Kind: "pause", Nodes: []string{"a2"}, End: long, Took: true}}}
	for _, c := range []struct {
		id, condition string
		tell          func(s *story, holds bool)
	}{
		{"Q4", "a send that has two offsets outlasted its deduplication", func(s *story, holds bool) {
			s.h.Windows = pause[holds]
			s.send(first, 3, 1, 1).Return = time.Second
			s.send(first, 2, 2, 1)
			s.send(first, 1, 1, 1)
		}},
		{"Q5", "a skipped number is sent after its producer expired", func(s *story, holds bool) {
			s.send(first, 1, 2, 1)
			skipped := s.send(first, 2, 1, 1)
			if holds {
				at(skipped, long, history.Safety)
			}
		}},
		{"Q14", "a send in both the log and a tail outlasted its deduplication", func(s *story, holds bool) {
			s.h.Windows = pause[holds]
			s.send(first, 1, 1, 1)
			s.promoted(1)
			s.finally(q.Tail{Shard: first, Records: listed(2, 1, 1)})
		}},
		{"Q15", "a refused send outlasted its deduplication", func(s *story, holds bool) {
			s.h.Windows = pause[holds]
			s.refused(1)
			s.send(first, 2, 2, 59)
			s.effects(1, 1)
		}},
		{"Q21", "a new leader commits a split that was requested before the outage", func(s *story, holds bool) {
			s.h.Windows = []history.Window{{Kind: "kill", Start: time.Second, End: long, Took: true}}
			s.op("A", q.Split{Range: first.Range}, nil)
			if holds {
				s.event("a1", raftlog.Leads{Group: "A1"})
			}
			s.split(0)
			for i := range s.h.Events {
				s.h.Events[i].At = long + time.Second
			}
		}},
		{"Q21", "a split that was requested earlier commits when appends arrive again", func(s *story, holds bool) {
			lost := map[bool]string{true: "raft.MsgApp", false: "raft.MsgVote"}[holds]
			s.h.Windows = []history.Window{{Kind: "loss", Types: []string{lost}, Start: time.Second, End: long, Took: true}}
			s.op("A", q.Split{Range: first.Range}, nil)
			s.split(0)
			for i := range s.h.Events {
				s.h.Events[i].At = long + time.Second
			}
		}},
		{"Q21", "lab retries the undo of a merge in the same keyspace", func(s *story, holds bool) {
			merge := history.Window{Kind: "ops", Form: "merge", End: time.Second, Took: true}
			merge.UndoUntil, merge.UndoGroup = long+time.Second, "B/0000-7fff"
			if holds {
				merge.UndoGroup = "A/0000-7fff"
			}
			s.h.Windows = append(s.h.Windows, merge)
			s.split(0)
			for i := range s.h.Events {
				s.h.Events[i].At = long
			}
		}},
		{"Q21", "the first of two gateways may have resent a tail", func(s *story, holds bool) {
			resend := s.op("A", q.Resend{Home: "A"}, q.Done{})
			if holds {
				resend.Return += gatewayWait
			}
			s.split(0)
		}},
		{"Q29", "the region that dropped a mirrored record had lost the keyspace", func(s *story, holds bool) {
			origin := q.Described{Region: "A", Served: "A", Shards: []q.State{{Shard: first, First: 5, End: 9}}}
			mirror := q.Described{Region: "C", Served: "A", Shards: []q.State{{Shard: first, First: 1, End: 9}}}
			if holds {
				mirror.Served, mirror.Generation = "B", 1
			}
			s.op("A", q.Describe{Home: "A"}, origin)
			at(s.op("C", q.Describe{Home: "A"}, mirror), long, history.Final)
		}},
		{"Q19", "a promotion lost the commit of an old record", retainedAfterPromotion},
		{"Q29", "a promotion lost the commit of an old record", retainedAfterPromotion},
		{"Q19", "a third group has joined", retainedForVisitor},
		{"Q29", "a third group has joined", retainedForVisitor},
	} {
		t.Run(c.id+" "+c.condition, func(t *testing.T) {
			for _, holds := range []bool{false, true} {
				s := &story{}
				c.tell(s, holds)
				if r := resultOf(t, c.id, &s.h, nil); (r.Verdict == history.Fail) == holds {
					t.Errorf("with the condition %t, the verdict is %v", holds, r.Verdict)
				}
			}
		})
	}
}

// retainedAfterPromotion describes a shard that keeps committed records long after a promotion.
func retainedAfterPromotion(s *story, lostCommit bool) {
	s.promoted(9)
	s.send(first, 1, 1, 9)
	s.both(first, 0, 1, 9)
	cursors := []q.Reading{{Group: plainGroup, Seq: 9}, {Group: sinkGroup, Seq: 9}}
	if lostCommit {
		cursors[1].Seq = 0
	}
	shards := []q.State{{Shard: first, First: 1, End: 9, AgeMs: 120_000, Cursors: cursors}}
	at(s.op("B", q.Describe{Home: "A"}, q.Described{Region: "B", Served: "B", Shards: shards}), 2*time.Minute, history.Final)
}

// retainedForVisitor describes a shard that keeps records for a third group.
func retainedForVisitor(s *story, joined bool) {
	const group = "visitor"
	if joined {
		at(s.op("A", q.Join{Home: "A", Group: group}, nil), time.Second, history.Recovery)
	}
	retainedAfterPromotion(s, false)
	shard := &s.h.Ops[len(s.h.Ops)-1].Out.(q.Described).Shards[0]
	shard.Cursors = append(shard.Cursors, q.Reading{Group: group})
}

func TestAPatientClientDoesNotPostponeRecovery(t *testing.T) {
	s, j := &story{}, usualJudge()
	s.h.Healed = time.Minute
	op := s.send(first, 0, 1, 1)
	op.ClientFault = nemesis.Patient
	op.Return = s.h.Healed + 5*time.Second
	if got, want := j.aloneFrom(&s.h), s.h.Healed+j.aloneAfter; got != want {
		t.Errorf("clients use one gateway from %v, want %v", got, want)
	}
}
