package queue

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
)

// at puts an operation at a time, in a phase.
func at(op *history.Op, call time.Duration, phase history.Phase) *history.Op {
	op.Return += call - op.Call
	op.Call, op.Phase = call, phase
	return op
}

func TestLatencyAndTrafficAreBoundedAfterRecovery(t *testing.T) {
	// calm adds a recovery phase with the given latencies of sends and joins, and the given message rate.
	calm := func(s *story, sends, joins time.Duration, messages uint64) {
		for i := range 200 {
			call := 11*time.Second + time.Duration(i)*20*time.Millisecond
			op := at(s.send(first, uint64(i+1), uint64(i+1), 1), call, history.Recovery)
			op.Return = call + sends
			op = at(s.op("A", q.Join{Home: "A", Group: plainGroup}, q.Assigned{}), call, history.Recovery)
			op.Return = call + joins
			at(s.poll(plainGroup, first, uint64(i), uint64(i+1), 1), call, history.Recovery)
		}
		for i := range 5 {
			s.h.Carried = append(s.h.Carried, history.Carried{At: time.Duration(10+i) * time.Second, Messages: uint64(i) * messages})
		}
		s.h.End = 16 * time.Second
	}
	refusedAfter := func(s *story, took time.Duration) {
		calm(s, 5*time.Millisecond, 5*time.Millisecond, 2000)
		for range 20 {
			late := q.Send{Home: "A", Key: "k", Producer: "p", Number: 1, Values: texts(1, 1)}
			op := at(s.op("A", late, q.Refused{}), 15*time.Second, history.Recovery)
			op.Return = op.Call + took
		}
	}
	described := func(s *story, call time.Duration, shards ...q.State) {
		for i := range shards {
			shards[i].Group = "A1"
		}
		at(s.op("A", q.Describe{Home: "A"}, q.Described{Region: "A", Served: "A", Shards: shards}), call, history.Final)
	}
	dealt := func(s *story) { // a record that is acknowledged and committed within the first second
		s.send(first, 1, 1, 1)
		s.both(first, 0, 1, 1)
	}
	ask := func(s *story, answer any) {
		for i := range 10 {
			at(s.op("A", q.Merge{Left: left.Range, Right: right.Range}, answer), time.Duration(i)*time.Second, history.Recovery)
		}
		for i := range 3 {
			at(s.op("A", q.Split{Range: q.First("A")[i].Range}, q.Done{}), time.Second, history.Recovery)
		}
	}
	resent := func(s *story, standing ...int) {
		at(s.op("A", q.Resend{Home: "A"}, q.Done{}), 5*time.Second, history.Recovery)
		tail := q.Tail{Shard: first, Records: []q.Record{{Seq: 1, Producer: "p", Number: 1}, {Seq: 2, Producer: "p", Number: 2}}, Resent: standing}
		at(s.op("A", q.Report{Home: "A"}, q.Reported{Tail: []q.Tail{tail}}), 6*time.Second, history.Recovery)
	}
	busy := func(s *story, values int) {
		s.op("A", q.Send{Home: "A", Key: keyIn(first), Producer: "o", Number: 1, Values: texts(1, values)}, q.SendOK{Shard: first, Seq: 1})
	}
	parted := func(s *story, values int) {
		for _, shard := range []q.Shard{left, right} {
			s.event("a1", q.Serves{Group: "A1", Shard: shard})
		}
		s.h.Events[0].At, s.h.Events[1].At = time.Second, time.Second
		at(s.op("A", q.Send{Home: "A", Key: keyIn(left), Producer: "o", Number: 1, Values: texts(1, values)}, q.SendOK{Shard: left, Seq: 1}), 10*time.Second, history.Recovery)
		described(s, 16*time.Second, q.State{Shard: left, First: 1}, q.State{Shard: right, First: 1})
	}
	for _, c := range []struct {
		id   string
		name string
		want history.Verdict
		tell func(s *story)
	}{
		{"Q17", "all is answered at once", history.Pass, func(s *story) { calm(s, 5*time.Millisecond, 5*time.Millisecond, 2000) }},
		{"Q17", "sends wait for a tick", history.Fail, func(s *story) { calm(s, 50*time.Millisecond, 5*time.Millisecond, 2000) }},
		{"Q17", "refusals wait for the mirrors", history.Pass, func(s *story) { refusedAfter(s, 200*time.Millisecond) }},
		{"Q17", "refusals wait longer", history.Fail, func(s *story) { refusedAfter(s, 300*time.Millisecond) }},
		{"Q17", "joins wait for a look at progress", history.Fail, func(s *story) { calm(s, 5*time.Millisecond, 300*time.Millisecond, 2000) }},
		{"Q17", "members say the same again and again", history.Fail, func(s *story) { calm(s, 5*time.Millisecond, 5*time.Millisecond, 9000) }},

		{"Q17", "members are refused, others come, and nothing is sent", history.Undetermined, func(s *story) { refusing(s, 300*time.Millisecond) }},
		{"Q17", "members are refused, and nobody comes or goes", history.Fail, func(s *story) { refusing(s, time.Hour) }},

		{"Q18", "answers are to what was asked", history.Pass, func(s *story) {
			s.send(first, 1, 1, 1)
			for range 50 {
				s.poll(plainGroup, first, 0, 1, 1)
			}
		}},
		{"Q18", "a description of one keyspace lists a shard of another", history.Fail, func(s *story) {
			described(s, time.Second, q.State{Shard: q.First("B")[0], First: 1})
		}},
		{"Q18", "a description has a child before its parent", history.Fail, func(s *story) {
			described(s, time.Second, q.State{Shard: left, Parents: []q.Shard{first}, First: 1}, q.State{Shard: first, First: 1, Sealed: true})
		}},
		{"Q18", "a send that reuses a number is acknowledged", history.Fail, func(s *story) {
			s.send(first, 1, 1, 1)
			s.op("A", q.Send{Home: "A", Key: "k", Producer: "p", Number: 1, Values: []string{altered}}, q.SendOK{Shard: first, Seq: 1})
		}},
		{"Q18", "a commit is answered as if it were a send", history.Fail, func(s *story) {
			s.op("A", q.Commit{Home: "A", Shard: first}, q.SendOK{Shard: first, Seq: 1})
		}},
		{"Q18", "there are more effects, and none follow", history.Fail, func(s *story) {
			s.op("A", q.Effects{Home: "A"}, q.Effected{Names: []string{"p/1"}, Counts: []uint64{1}, More: true}).Phase = history.Final
			s.op("A", q.Effects{Home: "A", After: "p/1"}, q.Effected{}).Phase = history.Final
		}},
		{"Q18", "shards are merged that do not meet", history.Fail, func(s *story) {
			s.op("A", q.Merge{Left: "A/0000-3fff", Right: "A/8000-bfff"}, q.Done{})
		}},

		{"Q19", "what all have dealt with is gone", history.Pass, func(s *story) {
			dealt(s)
			described(s, time.Minute, q.State{Shard: first, End: 1, First: 2})
		}},
		{"Q19", "what all have dealt with stays", history.Fail, func(s *story) {
			dealt(s)
			described(s, time.Minute, q.State{Shard: first, End: 1, First: 1})
		}},
		{"Q19", "it stays a little longer after a change of leader", history.Pass, func(s *story) {
			dealt(s)
			s.event("a1", raftlog.Leads{Group: "A1"})
			described(s, 42*time.Second, q.State{Shard: first, End: 1, First: 1})
		}},
		{"Q19", "what one group has not committed stays", history.Pass, func(s *story) {
			s.send(first, 1, 1, 1)
			s.commit(plainGroup, first, 1)
			described(s, time.Minute, q.State{Shard: first, End: 1, First: 1})
		}},
		{"Q19", "a record is gone before its time", history.Fail, func(s *story) {
			dealt(s)
			described(s, 20*time.Second, q.State{Shard: first, End: 1, First: 2})
		}},

		{"Q20", "a merge is done after 10 s", history.Fail, func(s *story) {
			ask(s, q.NotYet{})
			at(s.op("A", q.Merge{Left: left.Range, Right: right.Range}, q.Done{}), 10*time.Second, history.Recovery)
		}},
		{"Q20", "what is said to be merged is still served apart", history.Fail, func(s *story) { apartStill(s, time.Minute) }},
		{"Q20", "the region that says so has just lost the keyspace", history.Pass, func(s *story) { apartStill(s, time.Second) }},
		{"Q20", "a failover takes 8 s", history.Fail, func(s *story) { requestedForLong(s, 8500*time.Millisecond) }},
		{"Q20", "two failovers take 4 s each", history.Pass, func(s *story) { requestedForLong(s, 4500*time.Millisecond) }},
		{"Q20", "a split is undone between its attempts", history.Undetermined, func(s *story) {
			for i := range 6 {
				at(s.op("A", q.Split{Range: first.Range}, q.NotYet{}), time.Duration(i)*12*time.Second, history.Recovery)
			}
		}},
		{"Q20", "a merge is never done", history.Fail, func(s *story) { ask(s, q.NotYet{}) }},
		{"Q20", "a tail is sent again once, and never after", history.Fail, func(s *story) {
			at(s.op("A", q.Resend{Home: "A"}, q.Done{}), 0, history.Recovery)
			for i := range 10 {
				at(s.op("A", q.Resend{Home: "A"}, q.NotYet{}), time.Duration(i+1)*time.Second, history.Recovery)
			}
		}},
		{"Q20", "a tail that was sent again stands", history.Pass, func(s *story) { resent(s, 0, 1) }},
		{"Q20", "a tail that was sent again lacks a record", history.Fail, func(s *story) { resent(s, 0) }},

		{"Q21", "a shard is split to whose keys much is sent", history.Pass, func(s *story) { busy(s, 200); s.split(200) }},
		{"Q21", "a shard is split for nothing", history.Fail, func(s *story) { busy(s, 20); s.split(20) }},
		{"Q21", "a shard is merged though much is sent to its keys", history.Fail, func(s *story) {
			busy(s, 200)
			s.event("a1", q.Sealed{Group: "A1", Shard: first, Seq: 200, Children: []q.Shard{{Range: "A/0000-7fff", Epoch: 2}}})
			s.h.Events[0].At = 5 * time.Second
		}},
		{"Q21", "its keys were busy before it may have started", history.Pass, func(s *story) {
			busy(s, 200)
			s.event("a1", q.Sealed{Group: "A1", Shard: first, Seq: 200, Children: []q.Shard{{Range: "A/0000-7fff", Epoch: 2}}})
			s.h.Events[0].At = 9 * time.Second
		}},
		{"Q21", "neighbours with something to do stay apart", history.Pass, func(s *story) { parted(s, 20) }},
		{"Q21", "the right neighbour became cold just after the last inquiry", history.Pass, func(s *story) {
			send := q.Send{Home: "A", Key: keyIn(right), Producer: "r", Number: 1, Values: texts(1, 20)}
			at(s.op("A", send, q.SendOK{Shard: right, Seq: 1}), 2*time.Second, history.Recovery)
			parted(s, 1)
		}},
		{"Q21", "a resent tail loaded the right neighbour in that window", history.NotJudged, func(s *story) {
			at(s.op("A", q.Resend{Home: "A"}, nil), 2*time.Second, history.Recovery)
			parted(s, 1)
		}},
		{"Q21", "a tail was resent before that window", history.Fail, func(s *story) {
			at(s.op("A", q.Resend{Home: "A"}, nil), 0, history.Recovery)
			parted(s, 1)
		}},
		{"Q21", "cold neighbours stay apart", history.Fail, func(s *story) { parted(s, 1) }},
	} {
		t.Run(c.id+" "+c.name, func(t *testing.T) { judged(t, c.id, c.want, c.tell) })
	}
}

func TestReplicaAndConsumerGroupChecksJudgeSmallHistories(t *testing.T) {
	join := func(s *story, member string, generation uint64, shards ...q.Shard) *history.Op {
		out := q.Assigned{Generation: generation}
		for _, shard := range shards {
			out.Shards = append(out.Shards, q.Cursor{Shard: shard})
		}
		return s.op("A", q.Join{Home: "A", Group: plainGroup, Member: member}, out)
	}
	joined := func(s *story) {
		s.op("A", q.Join{Home: "A", Group: plainGroup, Member: "n"}, nil) // so that m is not alone
		for range 30 {
			join(s, "m", 1, left)
			join(s, "n", 1, right)
		}
	}
	digests := func(s *story, of string, sum, snapshot uint64) {
		for i := range uint64(30) {
			s.event(of, q.Digest{Group: "A1", Index: 64 * i, Sum: i * sum, Snapshot: snapshot})
		}
	}
	waiting := func(s *story, took time.Duration) {
		for i := range 20 {
			op := at(s.poll(plainGroup, first, 0, 1, 0), 6*time.Second+time.Duration(i)*time.Second/2, history.Recovery)
			in := op.In.(q.Poll)
			in.WaitMs = 200
			op.In, op.Return = in, op.Call+took
		}
	}
	again := func(s *story, answer any) {
		s.send(first, 1, 1, 1)
		for i := range uint64(12) {
			s.send(first, i+2, i+2, 1)
			s.op("A", q.Send{Home: "A", Key: "k", Producer: "p", Number: 1, Values: texts(1, 1)}, answer)
		}
	}
	promotion := func(s *story, generation uint64, at time.Duration, declared ...q.Cursor) {
		s.event("b1", q.Promoted{Home: "A", Generation: generation, Region: "B", Declared: declared})
		s.h.Events[len(s.h.Events)-1].At = at
	}
	asked := func(s *story, node string, took time.Duration) {
		for i := range 12 {
			op := at(s.send(first, uint64(i+1), uint64(i+1), 1), 11*time.Second+time.Duration(i)*time.Second/10, history.Recovery)
			op.Node, op.Return = node, op.Call+took
		}
	}
	split := func(s *story, late time.Duration) {
		s.split(1)
		s.event("a2", q.Serves{Group: "A2", Shard: right})
		for i := range s.h.Events {
			s.h.Events[i].At = 8 * time.Second
		}
		s.h.Events[len(s.h.Events)-1].At += late
		s.h.End = 16 * time.Second
	}
	// transferred is like split, but a group gets a new leader at the given time after the seal.
	transferred := func(group string, after, late time.Duration) func(*story) {
		return func(s *story) {
			s.event("a3", raftlog.Leads{Group: group})
			split(s, late)
			s.h.Events[0].At += after
		}
	}
	continued := func(s *story, end uint64) {
		promotion(s, 1, 8*time.Second, q.Cursor{Shard: first, Seq: end})
		s.h.Events = append(s.h.Events,
			history.Event{At: 8 * time.Second, Node: "b1", Event: q.Learnt{Home: "A", Generation: 1}},
			history.Event{At: 8200 * time.Millisecond, Node: "b1", Event: q.Serves{Group: "B1", Shard: second}})
		s.h.End = 16 * time.Second
	}
	held := func(s *story, region string, call time.Duration, state q.State) {
		out := q.Described{Region: region, Served: "A", Shards: []q.State{state}}
		for range 10 {
			at(s.op(region, q.Describe{Home: "A"}, out), call, history.Final)
		}
	}
	// stays makes a consumer join and leave. The group has the given generation until 1.5 s after the leave.
	stays := func(s *story, generation uint64) {
		at(join(s, "m", 1, left), 7*time.Second, history.Recovery)
		at(s.op("A", q.Leave{Home: "A", Group: plainGroup, Member: "m"}, q.Assigned{Generation: generation}), 7500*time.Millisecond, history.Recovery)
		at(join(s, "n", generation, right), 9*time.Second, history.Recovery)
	}
	// unheard adds an unanswered poll in the recovery phase, during which the given nodes become leaders.
	unheard := func(s *story, leaders ...string) {
		asked(s, "a1", 3*time.Millisecond)
		at(s.op("A", q.Poll{Home: "A", Shard: first}, nil), 7500*time.Millisecond, history.Recovery).Return += time.Second
		for _, node := range leaders {
			s.handOver(node, 8*time.Second)
		}
	}
	for _, c := range []struct {
		id   string
		name string
		want history.Verdict
		tell func(s *story)
	}{
		{"Q22", "two members have one state", history.Pass, func(s *story) { digests(s, "a1", 7, 0); digests(s, "a2", 7, 0) }},
		{"Q22", "a member came to another state", history.Fail, func(s *story) { digests(s, "a1", 7, 0); digests(s, "a2", 8, 0) }},
		{"Q22", "no snapshot is taken", history.Fail, func(s *story) {
			digests(s, "a1", 7, 0)
			at(s.op("A", q.SnapshotNow{Group: "A1"}, q.Done{}), time.Second, history.Recovery)
			digests(s, "a2", 7, 0)
			for i := range s.h.Events[30:] {
				s.h.Events[30+i].At = 5 * time.Second
			}
		}},

		{"Q19", "an old record is dropped without a commit", history.Fail, func(s *story) {
			s.send(first, 1, 1, 1)
			at(s.op("A", q.Read{Shard: first}, q.Gone{Shard: first, First: 2}), time.Minute, history.Safety)
		}},
		{"Q23", "members share the shards", history.Pass, joined},
		{"Q23", "two members have one shard", history.Fail, func(s *story) { joined(s); join(s, "o", 1, right) }},
		{"Q23", "one member has most of them", history.Fail, func(s *story) { joined(s); join(s, "m", 2, first, left, right); join(s, "n", 2, second) }},
		{"Q23", "who is alone does not have all", history.Fail, func(s *story) {
			joined(s)
			s.op("A", q.Join{Home: "A", Group: "new", Member: "c1"}, q.Assigned{Generation: 1, Shards: []q.Cursor{{Shard: first}}})
		}},
		{"Q23", "who left is still a member", history.Fail, func(s *story) { stays(s, 1) }},
		{"Q23", "it had been one before a promotion, and was none", history.Pass, func(s *story) { joined(s); stays(s, 1_000_001) }},
		{"Q23", "it had already left", history.Pass, func(s *story) {
			joined(s)
			stays(s, 2)
			leave := q.Leave{Home: "A", Group: plainGroup, Member: "m"}
			at(s.op("A", leave, q.Assigned{Generation: 1}), 7200*time.Millisecond, history.Recovery)
		}},
		{"Q23", "its coordinator was new", history.Pass, func(s *story) { joined(s); stays(s, 1); s.handOver("a2", 7400*time.Millisecond) }},
		{"Q23", "a leader of another region was", history.Fail, func(s *story) { stays(s, 1); s.handOver("b2", 7400*time.Millisecond) }},

		{"Q24", "a poll waits for its time", history.Pass, func(s *story) { waiting(s, 180*time.Millisecond) }},
		{"Q24", "a poll that is to wait does not", history.Fail, func(s *story) { waiting(s, 3*time.Millisecond) }},

		{"Q25", "a send that is asked for again has its place", history.Pass, func(s *story) { again(s, q.SendOK{Shard: first, Seq: 1}) }},
		{"Q25", "a retry is refused for the quota", history.Fail, func(s *story) { again(s, fullNode) }},
		{"Q25", "a deposed leader refuses a retry for the quota", history.Pass, func(s *story) {
			again(s, fullNode)
			s.h.Windows = []history.Window{{Kind: "partition", End: time.Second, Took: true}}
		}},
		{"Q25", "a send is forgotten at once", history.Fail, func(s *story) { again(s, q.NotNow{Why: q.TooOld}) }},

		{"Q26", "a promotion in calm has all", history.Pass, func(s *story) {
			s.send(first, 1, 1, 5)
			promotion(s, 1, 8*time.Second, q.Cursor{Shard: first, Seq: 5})
		}},
		{"Q26", "a promotion in calm leaves a tail", history.Fail, func(s *story) {
			s.send(first, 1, 1, 5)
			promotion(s, 1, 8*time.Second, q.Cursor{Shard: first, Seq: 4})
		}},
		{"Q26", "a promotion during a stall leaves a tail", history.Undetermined, func(s *story) {
			s.send(first, 1, 1, 5)
			promotion(s, 1, 8*time.Second, q.Cursor{Shard: first, Seq: 4})
			s.h.Stalls = []history.Stall{{Start: 7 * time.Second, End: 8 * time.Second}}
		}},
		{"Q26", "a promotion long before a stall leaves a tail", history.Fail, func(s *story) {
			s.send(first, 1, 1, 5)
			promotion(s, 1, 8*time.Second, q.Cursor{Shard: first, Seq: 4})
			s.h.Stalls = []history.Stall{{Start: 15 * time.Second, End: 16 * time.Second}}
		}},
		{"Q26", "a promotion keeps all records while one old node is down", history.Pass, func(s *story) { promotedWithout(s, 9, "a1") }},
		{"Q26", "a promotion stops waiting while one old node answers", history.Fail, func(s *story) { promotedWithout(s, 8, "a1", "a2") }},
		{"Q26", "a promotion stops waiting while no old node answers", history.NotJudged, func(s *story) { promotedWithout(s, 8, "a1", "a2", "a3") }},
		{"Q26", "a failback is done while another region serves", history.Fail, func(s *story) {
			takeover(s, time.Second, 9)
			at(s.op("A", q.Promote{Home: "A", To: "A"}, q.Done{}), 7*time.Second, history.Safety)
		}},
		{"Q44", "a promotion that left records out is done without lossy", history.Fail, func(s *story) {
			promotedWithout(s, 8, "a1", "a2", "a3")
			at(s.op("B", q.Promote{Home: "A", To: "B"}, q.Done{}), 19*time.Second, history.Safety)
		}},
		{"Q44", "a promotion that left records out is done with lossy", history.Pass, func(s *story) {
			promotedWithout(s, 8, "a1", "a2", "a3")
			at(s.op("B", q.Promote{Home: "A", To: "B"}, q.Done{Lossy: true}), 19*time.Second, history.Safety)
		}},
		{"Q44", "a report omits a promotion", history.Fail, func(s *story) {
			takeover(s, time.Second, 9)
			at(s.op("A", q.Report{Home: "A"}, q.Reported{}), 7*time.Second, history.Safety)
		}},
		{"Q26", "a promotion that kept all records is done", history.Pass, func(s *story) {
			takeover(s, time.Second, 9)
			at(s.op("B", q.Promote{Home: "A", To: "B"}, q.Done{}), 7*time.Second, history.Safety)
		}},
		{"Q26", "a promotion goes on from the one before the last", history.Fail, func(s *story) {
			promotion(s, 1, time.Second, q.Cursor{Shard: first, Seq: 5})
			promotion(s, 2, 2*time.Second, q.Cursor{Shard: first, Seq: 5})
		}},

		{"Q27", "each gateway answers", history.Pass, func(s *story) { asked(s, "a1", 3*time.Millisecond); asked(s, "a2", 3*time.Millisecond) }},
		{"Q27", "a join is not answered in calm", history.Fail, func(s *story) {
			asked(s, "a1", 3*time.Millisecond)
			at(s.op("A", q.Join{Home: "A", Group: plainGroup}, nil), 7500*time.Millisecond, history.Recovery)
		}},
		{"Q27", "the run ends before the deadline of a join", history.Pass, func(s *story) {
			asked(s, "a1", 3*time.Millisecond)
			s.h.End = at(s.op("A", q.Join{Home: "A", Group: plainGroup}, nil), 7500*time.Millisecond, history.Final).Return
		}},
		{"Q27", "its client went from gateway to gateway, since calm had begun later for it", history.Pass, func(s *story) {
			at(s.op("A", q.Join{Home: "A", Group: plainGroup}, nil), 0, history.Safety).Return = time.Second
			asked(s, "a1", 3*time.Millisecond)
			at(s.op("A", q.Join{Home: "A", Group: plainGroup}, nil), 7500*time.Millisecond, history.Recovery)
		}},
		{"Q27", "a poll meets a new leader, and hears nothing", history.Fail, func(s *story) { unheard(s, "a2") }},
		{"Q27", "it meets two", history.Pass, func(s *story) { unheard(s, "a2", "a3") }},
		{"Q27", "one gateway is slow", history.Fail, func(s *story) { asked(s, "a1", 3*time.Millisecond); asked(s, "a2", 30*time.Millisecond) }},

		{"Q28", "both children are there at once", history.Pass, func(s *story) { split(s, 2*time.Millisecond) }},
		{"Q28", "a child has to wait", history.Fail, func(s *story) { split(s, 200*time.Millisecond) }},
		{"Q28", "a new leader costs a tick", history.Pass, transferred("A2", 6*time.Millisecond, 54*time.Millisecond)},
		{"Q28", "a new leader costs two ticks", history.Fail, transferred("A2", 6*time.Millisecond, 104*time.Millisecond)},
		{"Q28", "a third group has a new leader", history.Fail, transferred("A3", 6*time.Millisecond, 54*time.Millisecond)},
		{"Q28", "the leader changed before the seal", history.Fail, transferred("A2", -time.Second, 54*time.Millisecond)},
		{"Q28", "the leader changed after the limit", history.Fail, transferred("A2", 52*time.Millisecond, 54*time.Millisecond)},
		{"Q28", "a promoted region serves late", history.Fail, func(s *story) { continued(s, 5) }},
		{"Q28", "the shard before had to be handed over", history.Pass, func(s *story) { continued(s, 0) }},
		{"Q28", "a leader is replaced in calm", history.Fail, func(s *story) {
			s.event("a2", raftlog.Leads{Group: "A1"})
			s.h.Events[0].At = 12 * time.Second
		}},

		{"Q29", "what is old is gone, from the copies too", history.Pass, func(s *story) {
			s.send(first, 1, 1, 9)
			held(s, "A", 21*time.Second, q.State{Shard: first, End: 9, First: 5, AgeMs: 20_000})
			held(s, "B", 25*time.Second, q.State{Shard: first, End: 9, First: 5, AgeMs: 20_000})
		}},
		{"Q29", "a copy keeps what its origin has dropped", history.Fail, func(s *story) {
			held(s, "A", 21*time.Second, q.State{Shard: first, End: 9, First: 5})
			held(s, "B", 25*time.Second, q.State{Shard: first, End: 9, First: 1})
		}},
		{"Q29", "an old record that all have committed is still there", history.Fail, func(s *story) {
			s.send(first, 1, 1, 9)
			s.both(first, 0, 1, 9)
			held(s, "A", 21*time.Second, q.State{Shard: first, End: 9, First: 5, AgeMs: 35_000})
		}},

		{"Q35", "a copy ends where a send does", history.Pass, func(s *story) { s.send(first, 1, 1, 3); s.send(first, 4, 4, 6); s.copied(3); s.copied(9) }},
		{"Q35", "a copy ends within a send", history.Fail, func(s *story) { s.send(first, 1, 1, 3); s.send(first, 4, 4, 6); s.copied(8) }},
		{"Q35", "a promotion does", history.Fail, func(s *story) { s.send(first, 1, 1, 9); s.promoted(8) }},

		{"Q36", "a gateway that is cut off says so", history.Pass, func(s *story) { glance(s, "partition", q.NotNow{}) }},
		{"Q36", "it does not", history.Fail, func(s *story) { glance(s, "partition", nil) }},
		{"Q36", "its client crashes first", history.Undetermined, func(s *story) { s.op("A", q.Read{Shard: first, Max: glimpsed}, nil) }},
		{"Q36", "it is dead", history.NotJudged, func(s *story) { glance(s, "kill", nil) }},

		{"Q36", "what cannot be is said not to be", history.Pass, func(s *story) { nowhereAt(s, 5*time.Millisecond) }},
		{"Q36", "a poll of no generation takes long at home", history.Fail, func(s *story) { early(s, "A") }},
		{"Q36", "it goes to each group of another region", history.Pass, func(s *story) { early(s, "C") }},
		{"Q36", "the client gives up before the limit", history.Undetermined, func(s *story) { unanswered(s, "C", history.Recovery) }},
		{"Q36", "it leaves each gateway before the limit", history.Undetermined, func(s *story) { unanswered(s, "B", history.Safety) }},
		{"Q36", "it waits for one gateway beyond the limit", history.Fail, func(s *story) { unanswered(s, "B", history.Recovery) }},
		{"Q36", "that is said late", history.Fail, func(s *story) { nowhereAt(s, 900*time.Millisecond) }},

		{"Q37", "a promotion has all there was", history.Pass, func(s *story) { takeover(s, 300*time.Millisecond, 9) }},
		{"Q37", "it has not waited for all", history.Fail, func(s *story) { takeover(s, 300*time.Millisecond, 8) }},
		{"Q37", "an expired request does not excuse a loss", history.Fail, func(s *story) { requestedTwice(s, 8*time.Second) }},
		{"Q37", "a fault delays the first request's takeover", history.NotJudged, func(s *story) { requestedTwice(s, 14*time.Second) }},
		{"Q37", "it has waited in vain", history.Undetermined, func(s *story) { takeover(s, 2*time.Second, 8) }},
		{"Q37", "a region that is cut off is replaced", history.Pass, func(s *story) { s.isolated(); takeover(s, 2*time.Second, 8) }},
		{"Q37", "a region that there is not does not replace it", history.NotJudged, func(s *story) {
			s.isolated()
			at(s.op("B", q.Promote{Home: "A", To: nowhere}, q.NotYet{}), 5*time.Second, history.Safety)
		}},
		{"Q37", "without force, it is refused", history.Pass, func(s *story) { unforced(s, q.Refused{}); s.isolated() }},
		{"Q37", "without force, it stays pending", history.Fail, func(s *story) { unforced(s, q.NotYet{}); s.isolated() }},
		{"Q16", "a promotion from a cut-off region is refused", history.Pass, func(s *story) {
			unforced(s, q.Refused{})
			s.isolated()
		}},
		{"Q16", "a promotion from a healthy region is refused", history.Fail, func(s *story) { unforced(s, q.Refused{}) }},
		{"Q45", "a forced promotion loses a record", history.Pass, func(s *story) { takeover(s, 2*time.Second, 8) }},
		{"Q45", "an unforced promotion loses a record", history.Fail, func(s *story) {
			s.isolated()
			takeover(s, 2*time.Second, 8)
			s.h.Ops[len(s.h.Ops)-1].In = q.Promote{Home: "A", To: "B"}
		}},
		{"Q37", "that takes long", history.Fail, func(s *story) { s.isolated(); takeover(s, 4*time.Second, 8) }},

		{"Q38", "halves are served by two groups", history.Pass, func(s *story) { halve(s, "A2") }},
		{"Q38", "one half is larger", history.Fail, func(s *story) {
			s.event("a1", q.Sealed{Group: "A1", Shard: first, Children: []q.Shard{{Range: "A/0000-1555", Epoch: 2}, {Range: "A/1556-3fff", Epoch: 2}}})
		}},
		{"Q38", "one group serves both", history.Fail, func(s *story) { halve(s, "A1") }},

		{"Q40", "a copy that was made to differ is found", history.Pass, func(s *story) { flip(s, q.Cursor{Shard: first, Seq: 3}) }},
		{"Q40", "a copy that was made to differ is not found", history.Fail, func(s *story) { flip(s) }},
	} {
		t.Run(c.id+" "+c.name, func(t *testing.T) { judged(t, c.id, c.want, c.tell) })
	}
}

// copied adds a description of a mirror of the first shard, which ends at the given offset.
func (s *story) copied(end uint64) {
	s.op("B", q.Describe{Home: "A"}, q.Described{Region: "B", Served: "A", Shards: []q.State{{Shard: first, First: 1, End: end}}})
}

// glance adds a read that goes to a single gateway during a fault.
func glance(s *story, fault string, answer any) {
	op := s.op("A", q.Read{Shard: first, Max: glimpsed}, answer)
	op.Return = op.Call + requestDeadline
	s.h.Windows = append(s.h.Windows, history.Window{Kind: fault, End: time.Second, Took: true, Nodes: []string{"a1"}})
}

// refusing makes a consumer join and be rejected repeatedly in the recovery phase, while another consumer joins at the
// given interval.
func refusing(s *story, every time.Duration) {
	next := every
	for i := range 150 {
		call := 11*time.Second + time.Duration(i)*20*time.Millisecond
		at(s.op("A", q.Join{Home: "A", Group: plainGroup, Member: "m"}, q.Assigned{}), call, history.Recovery)
		at(s.op("A", q.Poll{Home: "A", Group: plainGroup, Member: "m", Shard: first}, q.Refused{}), call+10*time.Millisecond, history.Recovery)
		if time.Duration(i)*20*time.Millisecond > next {
			next += every
			at(s.op("A", q.Join{Home: "A", Group: plainGroup, Member: fmt.Sprint("other ", i)}, q.Assigned{}), call+5*time.Millisecond, history.Recovery)
		}
	}
	s.h.End = 15 * time.Second
}

// nowhereAt adds a request for something that does not exist, with a reply after the given delay.
func nowhereAt(s *story, late time.Duration) {
	op := at(s.op("A", q.Describe{Home: nowhere}, q.Refused{}), 10*time.Second, history.Safety)
	op.Return = op.Call + late
}

// unforced requests a promotion without force at 5 s, and repeats the request at 9 s, when it gets the given reply.
func unforced(s *story, reply any) {
	s.event("a1", q.Serves{Group: "A1", Shard: first})
	at(s.op("B", q.Promote{Home: "A", To: "B"}, q.NotYet{}), 5*time.Second, history.Safety)
	at(s.op("B", q.Promote{Home: "A", To: "B"}, reply), 9*time.Second, history.Safety)
	s.h.End = 20 * time.Second
}

// takeover forces the promotion of region B for a keyspace with nine records. The promotion takes the given time and
// keeps the given number of records.
func takeover(s *story, late time.Duration, end uint64) {
	s.send(first, 1, 1, 9)
	at(s.op("B", q.Promote{Home: "A", To: "B", Force: true}, q.NotYet{}), 5*time.Second, history.Safety)
	s.promoted(end)
	s.h.Events[len(s.h.Events)-1].At = 5*time.Second + late
	s.h.End = 20 * time.Second
}

// requestedTwice requests a promotion at 5 s, and again at 15 s. The promotion completes at once after the second request,
// and loses a record. A member of the directory is down from 6 s until the given time.
func requestedTwice(s *story, downUntil time.Duration) {
	takeover(s, 10300*time.Millisecond, 8)
	at(s.op("B", q.Promote{Home: "A", To: "B"}, q.NotYet{}), 15*time.Second, history.Safety)
	s.h.Windows = append(s.h.Windows, history.Window{
		Kind: "kill", Start: 6 * time.Second, End: downUntil, Took: true, Nodes: []string{"c1"}, Down: []string{"c1"},
	})
}

// isolated cuts region A off.
func (s *story) isolated() {
	w := history.Window{Kind: "partition", Form: "region", Start: 4 * time.Second, End: 15 * time.Second, Took: true}
	for _, region := range []string{"a", "b", "c"} {
		for n := range 3 {
			s.h.Members = append(s.h.Members, history.Member{ID: fmt.Sprint(region, n+1), Region: strings.ToUpper(region)})
		}
	}
	for _, a := range s.h.Members[:3] {
		w.Nodes = append(w.Nodes, a.ID)
		for _, b := range s.h.Members[3:] {
			w.Cuts = append(w.Cuts, history.Link{From: a.ID, To: b.ID}, history.Link{From: b.ID, To: a.ID})
		}
	}
	s.h.Windows = append(s.h.Windows, w)
}

// halve splits the first shard, and assigns its upper half to the given group.
func halve(s *story, group string) {
	for i, shard := range q.First("A") {
		s.event("a1", q.Serves{Group: fmt.Sprint("A", i+1), Shard: shard})
	}
	for range 100 {
		s.op("A", q.Describe{Home: "A"}, nil)
	}
	s.split(1)
	s.event("a2", q.Serves{Group: group, Shard: right})
}

// flip corrupts a mirror and reconciles it.
func flip(s *story, repaired ...q.Cursor) {
	s.send(first, 1, 1, 60)
	for i := range uint64(20) {
		for _, node := range []string{"a1", "b1"} {
			s.event(node, q.Prefix{Region: strings.ToUpper(node[:1]), Shard: first, Seq: i + 1, Sum: i})
		}
	}
	s.op("B", q.Read{Shard: first}, q.Records{Shard: first, Records: listed(1, 1, 60), End: 60, Copy: true})
	s.op("B", q.Flip{Shard: first, Seq: 3}, q.Done{})
	s.op("B", q.Reconcile{Home: "A"}, q.Reconciled{Compared: 1, Repaired: repaired})
}

// apartStill makes region A acknowledge a merge, a given time after region B started serving the unmerged left shard.
func apartStill(s *story, after time.Duration) {
	s.promoted(0)
	s.event("b1", q.Serves{Group: "B1", Shard: q.Shard{Range: left.Range, Epoch: 1002}})
	at(s.op("A", q.Merge{Left: left.Range, Right: right.Range}, q.Done{}), after, history.Recovery)
}

// handOver makes a node the leader of its region's first group.
func (s *story) handOver(node string, at time.Duration) {
	s.h.Events = append(s.h.Events, history.Event{At: at, Node: node, Event: raftlog.Leads{Group: strings.ToUpper(node[:1]) + "1"}})
}

// early adds a poll of keyspace A under a generation that never exists. A gateway of the given region rejects the poll
// after 900 ms.
func early(s *story, region string) {
	op := at(s.op(region, q.Poll{Home: "A", Generation: unborn, Shard: first}, q.NotNow{}), 10*time.Second, history.Safety)
	op.Return = op.Call + 900*time.Millisecond
}

// unanswered adds an invalid poll of keyspace A that times out after 1 s. The limit is below 1 s from region B, and above from C.
func unanswered(s *story, region string, phase history.Phase) {
	op := at(s.op(region, q.Poll{Home: "A", Generation: unborn, Shard: first}, nil), 20*time.Second, phase)
	op.Return = op.Call + time.Second
}

// requestedForLong requests a promotion once per second, with success at 9 s. A promotion completes at the given time.
func requestedForLong(s *story, completed time.Duration) {
	for i := range 9 {
		at(s.op("B", q.Promote{Home: "A", To: "B"}, q.NotYet{}), time.Duration(i)*time.Second, history.Recovery)
	}
	at(s.op("B", q.Promote{Home: "A", To: "B"}, q.Done{}), 9*time.Second, history.Recovery)
	s.promoted(0)
	s.h.Events[0].At = completed
}

// promotedWithout adds a promotion that declares the offset end of 9 while some nodes are down.
func promotedWithout(s *story, end uint64, down ...string) {
	takeover(s, 3*time.Second, end)
	s.h.Healed = 15 * time.Second
	s.h.Windows = []history.Window{{Kind: "kill", Start: time.Second, End: s.h.Healed, Took: true, Nodes: down, Down: down}}
}
