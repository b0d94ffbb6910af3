package queuestages

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nodes/wire"
)

// A script builds a history in which one operation follows another.
type script struct {
	history.History
	stage int
	now   time.Duration
	phase history.Phase
	epoch int // of the replies of stage 5
}

// do adds an operation that takes 10 ms.
func (s *script) do(node string, in, out any) *history.Op {
	op := history.Op{Index: len(s.Ops), Client: "c1", Node: node, In: in, Out: out, Call: s.now, Phase: s.phase, Outcome: history.OK}
	op.Return = op.Call + 10*time.Millisecond
	if e, isError := out.(wire.Error); isRefusal(out) || isError && e.Code.Definite() {
		op.Outcome = history.Failed
	} else if isError {
		op.Outcome = history.Unknown
	}
	s.now += 20 * time.Millisecond
	s.Ops = append(s.Ops, op)
	return &s.Ops[op.Index]
}

func send(number int) msg.Send {
	return msg.Send{Shard: "A/0", Producer: "p1", Number: number, Value: "v"}
}

func record(seq, number int) msg.Record {
	return msg.Record{Seq: seq, Producer: "p1", Number: number, Value: "v"}
}

// ack adds a send to A/0 that is acknowledged at seq.
func (s *script) ack(node string, number, seq int) *history.Op {
	if s.stage == 5 {
		return s.do(node, send(number), SendOK{Seq: seq, Epoch: s.epoch})
	}
	return s.do(node, send(number), msg.SendOK{Seq: seq})
}

// read adds a read of A/0.
func (s *script) read(node string, end int, records ...msg.Record) *history.Op {
	in := msg.Read{Shard: "A/0", After: end - len(records), Max: 100}
	if s.stage == 5 {
		return s.do(node, in, Records{Records: records, End: end, Epoch: s.epoch})
	}
	return s.do(node, in, msg.Records{Records: records, End: end})
}

// fill stores the numbers 2, 4, ..., 40 at positions 1 to 20, retries three of them, and reads the last one back.
func (s *script) fill() {
	for seq := 1; seq <= 20; seq++ {
		s.ack("n1", 2*seq, seq)
	}
	for seq := 1; seq <= 3; seq++ {
		s.ack("n1", 2*seq, seq)
	}
	s.read("n1", 20, record(20, 40)).Phase = history.Final
}

// A scenario continues a history. It passes if want is "". Otherwise it fails with a reason that contains want, or is
// undetermined if want starts with "?".
type scenario struct {
	id, name, want string
	play           func(*script)
}

func judge(t *testing.T, stage int, start func(*script), scenarios []scenario) {
	t.Helper()
	guarantees := Project().Stages[stage-1].Guarantees
	for _, c := range scenarios {
		t.Run(c.id+" "+c.name, func(t *testing.T) {
			s := &script{stage: stage, phase: history.Safety, epoch: 1}
			start(s)
			c.play(s)
			s.Healed, s.End = s.now, s.now
			var r history.Result
			for _, g := range guarantees {
				if g.ID == c.id {
					r = g.Judge(&s.History)
				}
			}
			want := history.Fail
			if c.want == "" {
				want = history.Pass
			} else if strings.HasPrefix(c.want, "?") {
				want = history.Undetermined
			}
			if r.Verdict != want || !strings.Contains(r.Reason, strings.TrimPrefix(c.want, "?")) {
				t.Errorf("%v: %s\nwant %v: %s", r.Verdict, r.Reason, want, c.want)
			}
		})
	}
}

func TestLogGuaranteesJudgeSmallHistories(t *testing.T) {
	timeout, unavailable := wire.Error{Code: wire.Timeout}, wire.Error{Code: wire.Unavailable}
	judge(t, 2, (*script).fill, []scenario{
		{"Q1", "an unknown send may land", "", func(s *script) { s.do("n1", send(41), timeout); s.read("n2", 21, record(21, 41)) }},
		{"Q1", "a failed send lands", "definite error", func(s *script) { s.do("n1", send(41), unavailable); s.read("n2", 21, record(21, 41)) }},
		{"Q1", "a record is read before its send", "no client had sent", func(s *script) { s.read("n2", 21, record(21, 41)); s.ack("n1", 41, 21) }},
		{"Q1", "a position is reused", "position 20 of A/0 holds", func(s *script) { s.ack("n2", 41, 20) }},
		{"Q1", "a value changes", `with the value ""`, func(s *script) { s.read("n2", 20, msg.Record{Seq: 20, Producer: "p1", Number: 40}) }},
		{"Q1", "a long value is cut", "(4096 bytes)", func(s *script) {
			s.do("n1", msg.Send{Shard: "A/0", Producer: "p1", Number: 41, Value: strings.Repeat("v", 5000)}, timeout)
			s.read("n2", 21, msg.Record{Seq: 21, Producer: "p1", Number: 41, Value: strings.Repeat("v", 4096)})
		}},
		{"Q2", "a concurrent read may miss a record", "", func(s *script) { s.read("n2", 0).Call = 0 }},
		{"Q2", "a read is stale", "ends at 19", func(s *script) { s.read("n2", 19) }},
		{"Q2", "a record that was only read is lost", "ends at 20", func(s *script) { s.read("n2", 21); s.read("n3", 20) }},
		{"Q2", "a new record goes before an old one", "put a new record", func(s *script) { s.ack("n2", 41, 20) }},
		{"Q2", "the final reads stop early", "?final reads failed", func(s *script) { s.ack("n2", 41, 21) }},
		{"Q2", "a final send need not be read", "", func(s *script) { s.ack("n2", 41, 21).Phase = history.Final }},
		{"Q2", "a final retry is no read", "?final reads failed", func(s *script) {
			s.ack("n2", 41, 21)
			s.ack("n2", 41, 21).Phase = history.Final
		}},
		{"Q3", "a retry gets its position", "", func(s *script) { s.ack("n2", 8, 4) }},
		{"Q3", "a retry is stored again", "and at position 21", func(s *script) { s.ack("n2", 8, 21) }},
		{"Q3", "a retry is refused", "a retry must get", func(s *script) { s.do("n2", send(8), msg.Refused{}) }},
		{"Q4", "a late send is refused", "", func(s *script) { s.do("n2", send(7), msg.Refused{}) }},
		{"Q4", "a late send is stored", "must be refused", func(s *script) { s.ack("n2", 7, 21) }},
		{"Q4", "a new send is refused", "could not have had", func(s *script) { s.do("n2", send(41), msg.Refused{}) }},
	})
}

// join adds a join whose reply has the shards A/n, for each digit n, with one cursor.
func (s *script) join(member string, generation int, digits string, cursor int) *history.Op {
	out := msg.Assigned{Generation: generation}
	for _, n := range digits {
		out.Shards = append(out.Shards, msg.Cursor{Shard: fmt.Sprintf("A/%c", n), Seq: cursor})
	}
	return s.do("n1", msg.Join{Group: "g", Member: member}, out)
}

func (s *script) leave(member string, generation int) *history.Op {
	return s.do("n1", msg.Leave{Group: "g", Member: member}, msg.Assigned{Generation: generation})
}

func (s *script) commit(member string, generation, seq int, out any) *history.Op {
	return s.do("n1", msg.Commit{Group: "g", Member: member, Generation: generation, Shard: "A/0", Seq: seq}, out)
}

func TestGroupGuaranteesJudgeSmallHistories(t *testing.T) {
	// In generation 3, a owns all shards, and the cursor of A/0 is 10.
	start := func(s *script) {
		for generation := 1; generation <= 3; generation++ {
			s.join("a", generation, "0123", 0)
		}
		for seq := 1; seq <= 10; seq++ {
			s.commit("a", 3, seq, msg.Committed{Seq: seq})
		}
	}
	leave := func(generation int) func(*script) {
		return func(s *script) { s.leave("a", generation) }
	}
	// final lets c fall silent, while a and b keep joining. The generation rises by step each second.
	final := func(a, b string, step int) func(*script) {
		return func(s *script) {
			s.phase, s.Windows = history.Final, []history.Window{{Kind: "kill", End: s.now, Took: true}}
			s.join("c", 4, "", 0)
			for i := range 8 {
				s.join("a", 5+i*step, a, 0)
				s.join("b", 5+i*step, b, 0)
				s.now += time.Second
			}
		}
	}
	refused, committed := msg.Refused{}, msg.Committed{Seq: 11}
	judge(t, 3, start, []scenario{
		{"G1", "a leave starts a generation", "", leave(4)},
		{"G1", "a leave keeps the generation", "a leave must", leave(3)},
		{"G1", "a shard has two owners", "gave it to b", func(s *script) { s.join("b", 3, "0", 10) }},
		{"G1", "an assignment changes", "needs a new generation", func(s *script) { s.join("a", 3, "0", 10) }},
		{"G1", "the generation falls", "already returned generation 3", func(s *script) { s.join("a", 2, "0123", 0) }},
		{"G1", "a new member starts a generation", "", func(s *script) { s.join("b", 4, "01", 10); s.join("c", 5, "0", 10) }},
		{"G1", "a new member keeps the generation", "adding a member", func(s *script) { s.leave("a", 4); s.join("b", 4, "", 0) }},
		{"G1", "a removed member is not added again", "adding a member", func(s *script) { s.leave("a", 4); s.join("a", 4, "", 0) }},
		{"G1", "a repeated first join keeps the generation", "", func(s *script) {
			s.do("n1", msg.Join{Group: "g", Member: "b"}, wire.Error{Code: wire.Timeout})
			s.join("a", 4, "01", 10)
			s.join("b", 4, "23", 0)
		}},
		{"G1", "shares differ by 1", "", func(s *script) { s.join("b", 4, "2", 0); s.join("a", 4, "01", 10) }},
		{"G1", "shares differ by 2", "differ by at most 1", func(s *script) { s.join("b", 4, "", 0); s.join("a", 4, "01", 10) }},
		{"G2", "a commit follows a handover that skips generations", "had given the cursor 10", func(s *script) {
			s.commit("a", 3, 11, committed).Return += time.Second
			s.join("b", 9, "0", 10)
		}},
		{"G2", "an unseen generation may cause a refusal", "", func(s *script) { s.commit("a", 3, 11, refused); s.join("a", 5, "0", 10) }},
		{"G2", "the owner is refused", "still current", func(s *script) { s.commit("a", 3, 11, refused); s.join("a", 3, "0123", 0) }},
		{"G2", "a stale commit is accepted", "already returned generation 3", func(s *script) { s.commit("a", 2, 11, committed) }},
		{"G2", "a poll of another's shard is accepted", "owns only [A/1]", func(s *script) {
			s.join("b", 4, "1", 0)
			s.do("n1", msg.Poll{Group: "g", Member: "b", Generation: 4, Shard: "A/0", Max: 1}, msg.Records{})
		}},
		{"G2", "a commit may overlap a handover", "", func(s *script) { s.commit("a", 3, 11, committed).Return += time.Second; s.join("b", 4, "0", 11) }},
		{"G2", "a commit follows a handover", "had given the cursor 10", func(s *script) {
			s.commit("a", 3, 11, committed).Return += time.Second
			s.join("b", 4, "0", 10)
		}},
		{"G2", "a stranger is refused", "", func(s *script) { s.commit("b", 3, 11, refused) }},
		{"G2", "a stranger is accepted", "had never joined", func(s *script) { s.commit("b", 3, 11, committed) }},
		{"G2", "a poll of an unknown group is accepted", "had never joined h", func(s *script) {
			s.do("n1", msg.Poll{Group: "h", Member: "a", Shard: "A/0", Max: 1}, msg.Records{})
		}},
		{"G2", "generation 0 is accepted", "in generation 0", func(s *script) { s.commit("a", 0, 11, committed) }},
		{"G2", "a future generation is accepted", "had not started", func(s *script) { s.commit("a", 4, 11, committed); s.join("a", 3, "0123", 11) }},
		{"G2", "an unseen generation is accepted", "", func(s *script) { s.commit("a", 4, 11, committed); s.join("a", 4, "0123", 11) }},
		{"G2", "a generation starts after its refusal", "", func(s *script) { s.commit("a", 4, 11, refused); s.join("a", 4, "0123", 10) }},
		{"G1", "a leave before the first join returns generation 1", "", func(s *script) {
			s.do("n1", msg.Leave{Group: "h", Member: "a"}, msg.Assigned{Generation: 1})
			s.do("n1", msg.Join{Group: "h", Member: "a"}, msg.Assigned{Generation: 1})
		}},
		{"G1", "a leave after the first join keeps generation 1", "a leave must", func(s *script) {
			s.do("n1", msg.Join{Group: "h", Member: "a"}, msg.Assigned{Generation: 1})
			s.do("n1", msg.Leave{Group: "h", Member: "a"}, msg.Assigned{Generation: 1})
		}},
		{"G3", "an old commit changes nothing", "", func(s *script) { s.commit("a", 3, 5, msg.Committed{Seq: 10}) }},
		{"G3", "a cursor moves back", "already returned 10", func(s *script) { s.commit("a", 3, 5, msg.Committed{Seq: 5}) }},
		{"G3", "a commit is ignored", "but returned the cursor 10", func(s *script) { s.commit("a", 3, 11, msg.Committed{Seq: 10}) }},
		{"G3", "a refused commit takes effect", "no commit of that position", func(s *script) { s.commit("a", 2, 11, refused); s.join("b", 4, "0", 11) }},
		{"G4", "the survivors share the shards", "", final("02", "13", 0)},
		{"G4", "a silent member keeps a shard", "owns A/2", final("03", "1", 0)},
		{"G4", "the shares are uneven", "differ by at most 1", final("012", "3", 0)},
		{"G4", "heartbeats raise the generation", "no member had come or gone", final("02", "13", 1)},
	})
}

func TestGenerationsAndAssignmentsFollowTheMembers(t *testing.T) {
	// In generation 2, a and b own two shards each.
	start := func(s *script) {
		s.join("a", 1, "0123", 0)
		s.join("b", 2, "23", 0)
		s.join("a", 2, "01", 0)
	}
	// heartbeats lets a join n times, at intervals of 500 ms, while b is silent.
	heartbeats := func(s *script, n int) {
		for range n {
			s.now += 480 * time.Millisecond
			s.join("a", 2, "01", 0)
		}
	}
	for _, c := range []struct {
		name, want string // want is "" for a pass
		play       func(*script)
	}{
		{"a member leaves twice", "", func(s *script) { s.leave("b", 3); s.leave("b", 3); s.join("a", 3, "0123", 0) }},
		{"the second leave starts a generation", "no member", func(s *script) { s.leave("b", 3); s.leave("b", 4) }},
		{"a stranger's leave starts a generation", "no member", func(s *script) { s.leave("c", 3) }},
		{"a heartbeat starts a generation", "no member", func(s *script) { s.join("a", 3, "01", 0) }},
		{"a session ends after 2 s", "", func(s *script) { heartbeats(s, 4); s.join("a", 3, "0123", 0) }},
		{"a session ends after 1.5 s", "no member", func(s *script) { heartbeats(s, 3); s.join("a", 3, "0123", 0) }},
		{"a session lasts 4.5 s", "", func(s *script) { heartbeats(s, 9) }},
		{"a session lasts 5.5 s", "no member owns A/2", func(s *script) { heartbeats(s, 11) }},
		{"a commit renews a session", "", func(s *script) { heartbeats(s, 4); s.commit("b", 2, 0, msg.Refused{}); heartbeats(s, 7) }},
		{"a shard has no owner", "no member owns A/3", func(s *script) { s.leave("b", 3); s.join("a", 3, "012", 0) }},
		{"a session ends during a fault", "", func(s *script) {
			s.Windows = []history.Window{{Kind: "clock", End: s.now, Took: true}}
			s.join("a", 3, "0123", 0)
		}},
		{"a session from a clock fault outlasts the run", "no member owns A/0", func(s *script) {
			s.Windows = []history.Window{{Kind: "clock", End: s.now, Took: true}}
			s.now += 16 * time.Second
			s.join("c", 3, "3", 0)
		}},
		{"duplicates of a join renew a session for 20 s", "", func(s *script) {
			s.Windows, s.Healed = []history.Window{{Kind: "duplicate", Form: "late", End: s.now, Took: true}}, time.Minute
			heartbeats(s, 40)
		}},
		{"an unanswered join takes effect late", "", func(s *script) {
			s.do("n1", msg.Join{Group: "g", Member: "c"}, wire.Error{Code: wire.Timeout})
			heartbeats(s, 14)
			s.join("a", 3, "01", 0)
		}},
	} {
		s := &script{stage: 3, phase: history.Safety}
		start(s)
		c.play(s)
		r := setups()[2].index(&s.History).followsMembers()
		if (r.Verdict == history.Fail) != (c.want != "") || !strings.Contains(r.Reason, c.want) {
			t.Errorf("%s: %v: %s, want %q", c.name, r.Verdict, r.Reason, c.want)
		}
	}
}

func TestMirrorGuaranteesJudgeSmallHistories(t *testing.T) {
	mirrorReads := func(wait time.Duration, end int, faults ...history.Window) func(*script) {
		return func(s *script) {
			s.now, s.Windows = s.now+wait, faults
			for range 5 {
				s.read("n4", end)
			}
		}
	}
	latencies := func(sendInB, read time.Duration) func(*script) {
		return func(s *script) {
			for n := range 30 {
				s.do("n4", msg.Send{Shard: "B/0", Producer: "p2", Number: n + 1}, msg.SendOK{Seq: n + 1}).Return += sendInB
				s.read("n4", 20).Return += read
				s.now += 200 * time.Millisecond
			}
		}
	}
	judge(t, 4, (*script).fill, []scenario{
		{"Q2", "a mirror may be behind", "", mirrorReads(0, 3)},
		{"Q2", "a mirror shrinks", "ends at 2", func(s *script) { s.read("n4", 3); s.read("n5", 2) }},
		{"Q2", "a mirror is ahead of its home", "ends at 20", func(s *script) { s.read("n4", 21); s.read("n1", 20) }},
		{"C1", "a mirror catches up", "", mirrorReads(6*time.Second, 20)},
		{"C1", "a mirror stays behind", "ends at 19", mirrorReads(6*time.Second, 19)},
		{"C1", "a mirror is behind after a fault", "?(0;", mirrorReads(6*time.Second, 19, history.Window{End: 2 * time.Second})},
		{"L1", "both regions are fast", "", latencies(0, 0)},
		{"L1", "one region waits for the other", "local sends in group B", latencies(80*time.Millisecond, 0)},
		{"L1", "reads go to the home", "reads of a mirror", latencies(0, 80*time.Millisecond)},
	})
}

func TestPromotionGuaranteesJudgeSmallHistories(t *testing.T) {
	promote := func(s *script, end int) {
		s.do("n4", Promote{Home: "A"}, Promoted{Ends: map[string]int{"A/0": end, "A/1": 0}})
	}
	// Epoch 2 inherits 18 of the 20 records.
	start := func(s *script) {
		s.fill()
		s.read("n4", 18)
		promote(s, 18)
		s.epoch = 2
	}
	report := func(tail ...msg.Record) func(*script) {
		return func(s *script) {
			s.do("n1", Report{Home: "A"}, Reported{Epoch: 2, Tail: []Tail{{Shard: "A/0", Records: tail}}})
		}
	}
	whole := report(record(19, 38), record(20, 40))
	// cut has sends to keyspace A at n1 and n4, and reads at n5, during a cut. The requests at one node fail.
	cut := func(failing string) func(*script) {
		return func(s *script) {
			s.Windows = []history.Window{{Kind: "partition", Form: "region", End: 10 * time.Second, Took: true}}
			for s.now < 10*time.Second {
				for _, node := range []string{"n1", "n4", "n5"} {
					op := s.ack(node, 41, 21)
					if node == "n5" {
						op.In, op.Out = msg.Read{Shard: "A/0", After: 21}, Records{End: 21, Epoch: 2}
					}
					if node == failing {
						op.Out, op.Outcome = nil, history.Unknown
					}
				}
			}
		}
	}
	// cutClient is like cut, but also cuts the link from a client to a node. Half of the node's requests come
	// from c2, and only those requests fail.
	cutClient := func(node, client string) func(*script) {
		return func(s *script) {
			first := len(s.Ops)
			cut("")(s)
			s.Windows[0].Cuts = []history.Link{{From: client, To: node}}
			for i := first; i < len(s.Ops); i += 2 {
				if op := &s.Ops[i]; op.Node == node {
					op.Client, op.Out, op.Outcome = "c2", nil, history.Unknown
				}
			}
		}
	}
	// silentNode is like cut, but every 20th read goes to n6, which does not reply until a given time.
	silentNode := func(until time.Duration) func(*script) {
		return func(s *script) {
			first := len(s.Ops)
			cut("")(s)
			for i := first + 2; i < len(s.Ops) && s.Ops[i].Call < until; i += 60 {
				op := &s.Ops[i]
				op.Node, op.Out, op.Outcome = "n6", nil, history.Unknown
			}
		}
	}
	judge(t, 5, start, []scenario{
		{"Q1", "epoch 2 reuses a position of the tail", "", func(s *script) { s.ack("n4", 41, 19) }},
		{"Q1", "epoch 2 replaces an inherited record", "position 18", func(s *script) { s.ack("n4", 41, 18) }},
		{"Q1", "a report invents a record", "no client had sent", report(record(19, 39))},
		{"Q3", "a record of the tail is sent again", "", func(s *script) { s.ack("n4", 40, 19); s.do("n4", send(38), msg.Refused{}) }},
		{"Q3", "an inherited record is stored again", "and at position 19", func(s *script) { s.ack("n4", 36, 19) }},
		{"P1", "a repeated request gets the same ends", "", func(s *script) { promote(s, 18) }},
		{"P1", "a repeated request gets other ends", "but 19", func(s *script) { promote(s, 19) }},
		{"P1", "epoch 2 lacks an inherited record", "ends at 17", func(s *script) { s.read("n4", 17) }},
		{"P1", "the mirror had more", "inherits only 18", func(s *script) { s.epoch = 1; s.read("n5", 19) }},
		{"P1", "epoch 2 copies a record of the tail", "sent the record again", func(s *script) { s.read("n4", 19, record(19, 38)) }},
		{"P1", "a retry stores a record of the tail", "", func(s *script) { s.ack("n4", 38, 19); s.read("n4", 19, record(19, 38)) }},
		{"P1", "the other keyspace changes its epoch", "keyspace B", func(s *script) { s.do("n1", msg.Read{Shard: "B/0"}, Records{Epoch: 2}) }},
		{"P1", "the other keyspace reports epoch 2", "keyspace B", func(s *script) { s.do("n4", Report{Home: "B"}, Reported{Epoch: 2}) }},
		{"P2", "the other keyspace reports epoch 1", "", func(s *script) { whole(s); s.do("n4", Report{Home: "B"}, Reported{Epoch: 1}) }},
		{"P2", "the old home serves until it learns", "", func(s *script) { s.epoch = 1; s.ack("n1", 41, 21); whole(s) }},
		{"P2", "the old home serves after it learns", "already shown", func(s *script) { whole(s); s.epoch = 1; s.ack("n2", 41, 21) }},
		{"P2", "the promoted region forwards a send", "already shown", func(s *script) { s.epoch = 1; s.ack("n5", 41, 21) }},
		{"P2", "the old home never learns", "no fault had been active", func(s *script) { s.now, s.epoch = 7*time.Second, 1; s.read("n1", 20) }},
		{"P3", "the whole tail is reported", "", whole},
		{"P3", "the end of the tail is missing", "vanished", report(record(19, 38))},
		{"P3", "the start of the tail is missing", "where position 19 belongs", report(record(20, 40))},
		{"P3", "nothing is reported", "?no report", func(*script) {}},
		{"A2", "both regions serve during the cut", "", cut("")},
		{"A2", "the promoted region does not serve", "were served", cut("n4")},
		{"A2", "the old home stops serving", "were served", cut("n1")},
		{"A2", "the mirror cannot be read", "reads of a mirror", cut("n5")},
		{"A2", "one node fails a few reads", "", silentNode(3 * time.Second)},
		{"A2", "one node fails all reads", "node n6", silentNode(10 * time.Second)},
		{"A2", "a sender is cut off", "", cutClient("n4", "c2")},
		{"A2", "a reader is cut off", "", cutClient("n5", "c2")},
		{"A2", "another sender is cut off", "were served", cutClient("n4", "c3")},
		{"A2", "another reader is cut off", "reads of a mirror", cutClient("n5", "c3")},
		{"A2", "reads of the mirror are refused", "reads of a mirror", func(s *script) {
			cut("n5")(s)
			for i := range s.Ops {
				if s.Ops[i].Node == "n5" {
					s.Ops[i].Out = msg.Refused{}
				}
			}
		}},
	})
}

func TestMalformedRepliesAreRecognized(t *testing.T) {
	read, join := msg.Read{Shard: "A/0", After: 1, Max: 1}, msg.Join{}
	second := []msg.Record{record(2, 2)}
	for _, c := range []struct {
		in, out any
		want    string
	}{
		{send(1), msg.SendOK{}, "seq must"},
		{send(1), SendOK{Seq: 1}, "epoch must"},
		{read, msg.Records{End: -1}, "negative"},
		{read, msg.Records{End: 2}, "at least one record"},
		{read, msg.Records{Records: second, End: 1}, "end must be at least"},
		{read, msg.Records{Records: []msg.Record{record(1, 1)}, End: 2}, "must have seq 2"},
		{read, Records{Records: append(slices.Clone(second), record(3, 3)), End: 3, Epoch: 1}, "more than max"},
		{join, msg.Assigned{}, "generation must"},
		{join, msg.Assigned{Generation: 1, Shards: []msg.Cursor{{Shard: "C/0"}}}, "not one of"},
		{join, msg.Assigned{Generation: 1, Shards: []msg.Cursor{{Shard: "A/0"}, {Shard: "A/0"}}}, "twice"},
		{msg.Leave{}, msg.Assigned{Generation: -1}, "not be negative"},
		{msg.Leave{}, msg.Assigned{Shards: []msg.Cursor{{Shard: "A/0"}}}, "owns no shards"},
		{Promote{Home: "A"}, Promoted{Ends: map[string]int{"A/0": 1}}, "for A/1"},
		{Report{Home: "A"}, Reported{Epoch: 1, Tail: []Tail{{Shard: "A/0", Records: second}}}, "no tail in epoch 1"},
		{Report{Home: "A"}, Reported{Epoch: 2, Tail: []Tail{{Shard: "B/0"}}}, "not one of"},
	} {
		if got := setups()[4].malformed(c.in, c.out); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %q, want %q", c.out, got, c.want)
		}
	}
}

func TestTheExamplesOfTheProtocolAreWellFormed(t *testing.T) {
	for _, stage := range Project().Stages {
		for _, e := range stage.Protocol {
			for _, reply := range e.Replies {
				if why := stage.Malformed(e.Request, reply); why != "" {
					t.Errorf("%+v: %s", reply, why)
				}
			}
		}
	}
}

func TestRepliesWithoutOwedWorkAreUnearned(t *testing.T) {
	join := msg.Join{Group: "g", Member: "m"}
	poll := func(shard string) msg.Poll { return msg.Poll{Group: "g", Member: "m", Generation: 1, Shard: shard} }
	steps := []struct {
		in, out  any
		unearned bool
	}{
		{send(2), msg.SendOK{Seq: 1}, false},
		{send(1), msg.Refused{}, false},
		{send(3), msg.Refused{}, true},
		{join, msg.Assigned{Generation: 1, Shards: []msg.Cursor{{Shard: "A/0"}}}, false},
		{poll("A/0"), msg.Records{}, true},
		{poll("A/1"), msg.Records{}, false},
		{poll("A/0"), msg.Refused{}, true},
		{poll("A/1"), msg.Refused{}, false},
		{join, msg.Assigned{}, false},
		{join, msg.Assigned{}, true},
	}
	s := &script{}
	for _, step := range steps {
		s.now += sessionMost
		s.do("n1", step.in, step.out)
	}
	unearned := Project().Stages[2].Unearned(&s.History)
	for i, step := range steps {
		if unearned(&s.Ops[i]) != step.unearned {
			t.Errorf("step %d: %+v", i, step)
		}
	}
}

func TestPromotionIsPendingOnlyDuringTheTakeover(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{In: Report{}},
		{In: Promote{}, Call: time.Second},
		{In: Promote{}, Call: time.Second + takeoverMost},
		{In: Promote{}, Call: 2*time.Second + takeoverMost},
	}}
	pending := Project().Stages[4].Pending(h)
	for i, want := range []bool{false, true, true, false} {
		if got := pending(&h.Ops[i]); got != want {
			t.Errorf("operation %d: got %v, want %v", i, got, want)
		}
	}
}
