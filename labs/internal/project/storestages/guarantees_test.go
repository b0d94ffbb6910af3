package storestages

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

func read(key string) Op            { return Op{F: stepRead, Key: key} }
func add(key string, v int64) Op    { return Op{F: stepAppend, Key: key, Value: v} }
func expect(key string, n int) Op   { return Op{F: stepExpect, Key: key, Length: n} }
func numbered(n int, ops ...Op) Txn { return Txn{Session: "s", Number: n, Ops: ops} }

// committed returns txn_ok with one result for each list.
func committed(lists ...[]int64) TxnOK {
	var reply TxnOK
	for _, list := range lists {
		reply.Results = append(reply.Results, Result{List: list})
	}
	return reply
}

// A script builds a history in which each operation ends before the next one starts.
type script struct {
	history.History
	phase history.Phase
}

// call adds an operation at n1 that takes 1 ms. A nil reply is a timeout.
func (s *script) call(in, out any) *history.Op {
	op := history.Op{Index: len(s.Ops), Client: "c1", Node: "n1", In: in, Out: out, Call: s.End, Phase: s.phase, Outcome: history.OK}
	switch e, isError := out.(wire.Error); {
	case out == nil, isError && !e.Code.Definite():
		op.Outcome = history.Unknown
	case isError, rejected(in, out):
		op.Outcome = history.Failed
	}
	op.Return, s.End = op.Call+time.Millisecond, op.Call+100*time.Millisecond
	s.Ops = append(s.Ops, op)
	return &s.Ops[op.Index]
}

// sound returns a correct history with enough samples for S1 to S5. It uses the keys A/8 and B/8, and the session "base".
func sound() *script {
	s := &script{phase: history.Safety}
	var list []int64
	for n := 1; n <= 60; n++ {
		list = append(slices.Clone(list), int64(n))
		t := Txn{"base", n, []Op{add("A/8", int64(n)), add("B/8", int64(n)), read("B/8"), read("A/8"), expect("A/8", n)}}
		s.call(t, committed(nil, nil, list, list, nil))
		s.call(t, committed(nil, nil, list, list, nil))
	}
	return s
}

// judge returns the result of a guarantee of the last stage.
func judge(id string, s *script) history.Result {
	lab := Project().Labs()[4]
	topology, _ := lab.Topology(0)
	all := lab.Guarantees(topology)
	return all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == id })].Checker.Check(&s.History)
}

func TestSafetyGuaranteesJudgeSmallHistories(t *testing.T) {
	var (
		write, look = numbered(1, add("A/1", 7)), numbered(2, read("A/1"))
		wrote       = committed(nil)
		seven       = []int64{7}
		guarded     = numbered(3, read("A/1"), expect("A/1", 1), add("A/1", 8))
		lone        = func(n int) Txn { return numbered(3, expect("A/1", n), add("B/1", 8)) }
		both, after = committed(nil, nil), numbered(4, read("B/1"))
		stale       = wire.Error{Code: wire.Precondition}
		refused     = wire.Error{Code: wire.Unavailable}
	)
	for _, test := range []struct {
		name     string
		calls    [][2]any
		violates string // ids; all others must pass
	}{
		{"a read sees an append", [][2]any{{write, wrote}, {look, committed(seven)}}, ""},
		{"a stale read", [][2]any{{write, wrote}, {look, committed(nil)}, {numbered(3, add("A/1", 8), read("A/1")), committed(nil, []int64{7, 8})}}, "S1"},
		{"a lost append", [][2]any{{write, wrote}, {look, committed(nil)}}, "S1 S2"},
		{"a timeout commits late", [][2]any{{write, nil}, {look, committed(nil)}, {numbered(3, read("A/1")), committed(seven)}}, ""},
		{"a refused transaction is visible", [][2]any{{write, refused}, {look, committed(seven)}}, "S1 S3"},
		{"a refused transaction commits when it is resent", [][2]any{{write, refused}, {write, wrote}, {look, committed(seven)}}, ""},
		{"a resend is refused after a timeout", [][2]any{{write, nil}, {write, refused}, {look, committed(seven)}}, ""},
		{"a resend times out after a refusal", [][2]any{{write, refused}, {write, nil}, {look, committed(seven)}}, ""},
		{"half a transaction", [][2]any{
			{numbered(1, add("A/1", 7), add("B/1", 7)), nil}, {numbered(2, read("A/1"), read("B/1")), committed(seven, nil)},
		}, "S1 S3"},
		{"a resend is applied again", [][2]any{{write, wrote}, {write, wrote}, {look, committed([]int64{7, 7})}}, "S1 S4"},
		{"a resend gets other reads", [][2]any{
			{numbered(1, read("A/1"), add("A/1", 7)), committed(nil, nil)},
			{numbered(1, read("A/1"), add("A/1", 7)), committed(seven, nil)}, {look, committed(seven)},
		}, "S4"},
		{"a resend is aborted after a commit", [][2]any{{write, wrote}, {write, TxnAborted{}}, {look, committed(seven)}}, "S4"},
		{"error 22 for an old number", [][2]any{{write, wrote}, {look, committed(seven)}, {write, stale}}, ""},
		{"error 22 for the latest number", [][2]any{{write, wrote}, {write, stale}, {look, committed(seven)}}, "S4"},
		{"a failed expect step aborts", [][2]any{{guarded, TxnAborted{}}}, ""},
		{"a failed expect step commits", [][2]any{{guarded, committed(nil, nil, nil)}, {numbered(4, read("A/1")), committed([]int64{8})}}, "S5"},
		{"an expect step that holds aborts", [][2]any{{write, wrote}, {look, committed(seven)}, {guarded, TxnAborted{}}}, "S5"},
		{"an unknown append explains an abort", [][2]any{
			{write, wrote}, {numbered(2, add("A/1", 9)), nil}, {guarded, TxnAborted{}}, {numbered(4, read("A/1")), committed([]int64{7, 9})},
		}, ""},
		{"a lone expect step holds", [][2]any{{write, wrote}, {look, committed(seven)}, {lone(1), both}, {after, committed([]int64{8})}}, ""},
		{"a lone expect step is too long", [][2]any{{write, wrote}, {look, committed(seven)}, {lone(2), both}, {after, committed([]int64{8})}}, "S5"},
		{"a lone expect step is too short", [][2]any{
			{numbered(1, add("A/1", 6), add("A/1", 7), read("A/1")), committed(nil, nil, []int64{6, 7})}, {lone(1), both}, {after, committed([]int64{8})},
		}, "S5"},
		{"a failed expect step commits without a reply", [][2]any{{lone(1), nil}, {after, committed([]int64{8})}}, "S5"},
		{"a failed expect step gets no reply", [][2]any{{lone(1), nil}, {after, committed(nil)}}, ""},
		{"a later read shows that an expect step failed", [][2]any{
			{write, nil}, {lone(1), both}, {after, committed([]int64{8})}, {numbered(5, read("A/1")), committed(nil)},
		}, "S5"},
		{"an earlier read shows that an expect step held", [][2]any{{write, nil}, {look, committed(seven)}, {lone(1), TxnAborted{}}}, "S5"},
		{"one of two expect steps explains an abort", [][2]any{
			{write, wrote}, {look, committed(seven)}, {numbered(3, expect("A/1", 1), expect("B/1", 1), add("B/1", 8)), TxnAborted{}},
		}, ""},
		{"an abort without an expect step", [][2]any{{write, TxnAborted{}}}, "S5"},
	} {
		s := sound()
		for _, c := range test.calls {
			s.call(c[0], c[1])
		}
		for _, g := range safety() {
			want := history.Pass
			if strings.Contains(test.violates, g.ID) {
				want = history.Fail
			}
			if got := judge(g.ID, s); got.Verdict != want {
				t.Errorf("%s: %s is %v (%s), want %v", test.name, g.ID, got.Verdict, got.Reason, want)
			}
		}
	}
}

// TestConcurrentExpectStepsMustFitOneOrder starts with one element in each of A/1 and B/1. One transaction appends 3 and
// another appends 4, at the same time. Both commit.
func TestConcurrentExpectStepsMustFitOneOrder(t *testing.T) {
	for _, test := range []struct {
		name        string
		three, four []Op
		a, b        []int64
		violates    string
	}{
		{"write skew", []Op{expect("B/1", 1), add("A/1", 3)}, []Op{expect("A/1", 1), add("B/1", 4)}, []int64{1, 3}, []int64{2, 4}, "S1"},
		{"each sees the other", []Op{expect("B/1", 2), add("A/1", 3)}, []Op{expect("A/1", 2), add("B/1", 4)}, []int64{1, 3}, []int64{2, 4}, "S1"},
		{"one sees the other", []Op{expect("B/1", 1), add("A/1", 3)}, []Op{expect("A/1", 2), add("B/1", 4)}, []int64{1, 3}, []int64{2, 4}, ""},
		{"a lost update", []Op{expect("A/1", 1), add("A/1", 3)}, []Op{expect("A/1", 1), add("A/1", 4)}, []int64{1, 3, 4}, []int64{2}, "S5"},
		{"two updates", []Op{add("A/1", 3), expect("A/1", 2)}, []Op{expect("A/1", 2), add("A/1", 4)}, []int64{1, 3, 4}, []int64{2}, ""},
	} {
		for _, reply := range []any{committed(nil, nil), nil} {
			s := sound()
			s.call(numbered(1, add("A/1", 1), add("B/1", 2)), committed(nil, nil))
			start := s.End
			s.call(numbered(2, test.three...), committed(nil, nil))
			s.End = start
			s.call(numbered(3, test.four...), reply).Client = "c2"
			s.call(numbered(4, read("A/1"), read("B/1")), committed(test.a, test.b))
			for _, g := range safety() {
				if got := judge(g.ID, s); (got.Verdict == history.Fail) != (g.ID == test.violates) {
					t.Errorf("%s, with the reply %v: %s is %v (%s)", test.name, reply, g.ID, got.Verdict, got.Reason)
				}
			}
		}
	}
}

func TestAReplyNeedsOneResultForEachStep(t *testing.T) {
	for results, want := range []history.Verdict{history.Fail, history.Pass, history.Fail} {
		s := &script{}
		s.call(numbered(1, read("A/1")), TxnOK{make([]Result, results)})
		if got := judge("M1", s); got.Verdict != want {
			t.Errorf("%d results: M1 is %v (%s), want %v", results, got.Verdict, got.Reason, want)
		}
	}
}

func TestOnlyAReadStepReturnsAList(t *testing.T) {
	for step, want := range map[Op]history.Verdict{read("A/1"): history.Pass, add("A/1", 7): history.Fail} {
		s := &script{}
		s.call(numbered(1, step), committed([]int64{7}))
		if got := judge("M1", s); got.Verdict != want {
			t.Errorf("%s: M1 is %v (%s), want %v", step.F, got.Verdict, got.Reason, want)
		}
	}
}

func TestAKeyThatRefusesEveryFinalTryIsLocked(t *testing.T) {
	for timeouts, want := range map[int]history.Verdict{finalTries - 1: history.Pass, finalTries: history.Fail} {
		s := &script{phase: history.Final}
		s.call(numbered(1, add("A/1", 1)), committed(nil))
		for n := range finalTries + 1 {
			if request := numbered(2+n, add("B/1", int64(n))); n < timeouts {
				s.call(request, nil)
			} else {
				s.call(request, committed(nil))
			}
		}
		if got := judge("S6", s); got.Verdict != want {
			t.Errorf("%d timeouts: S6 is %v (%s), want %v", timeouts, got.Verdict, got.Reason, want)
		}
	}
}

func TestALockMustNotOutliveACrashedMember(t *testing.T) {
	const crash = time.Second
	for _, test := range []struct {
		name     string
		down     []string
		from     time.Duration
		served   time.Duration // when the keys are served once; 0 for never
		timeouts int
		want     history.Verdict
	}{
		{"a later lock stays", []string{"n2"}, faultGrace, 2 * crash, stuckAfter, history.Fail},
		{"a later lock is released", []string{"n2"}, faultGrace, 2 * crash, stuckAfter - 1, history.Pass},
		{"the lock of the crash stays", []string{"n2"}, faultGrace, crash / 2, stuckSinceCrash, history.Fail},
		{"the lock of the crash is released", []string{"n2"}, faultGrace, crash / 2, stuckSinceCrash - 1, history.Pass},
		{"the keys are new", []string{"n2"}, faultGrace, 0, stuckSinceCrash, history.Pass},
		{"the crash is recent", []string{"n2"}, 0, crash / 2, stuckAfter, history.Pass},
		{"a group has no majority", []string{"n4", "n5"}, faultGrace, crash / 2, stuckAfter, history.Pass},
	} {
		s := &script{phase: history.Safety}
		s.Windows = []history.Window{{Kind: "kill", Start: crash, End: time.Minute, Down: test.down, Took: true}}
		if test.served > 0 {
			s.End = test.served
			s.call(numbered(98, read("A/1"), read("B/1")), committed(nil, nil))
		}
		s.End = crash + test.from
		for n := range test.timeouts {
			s.call(numbered(n, read("A/1"), read("A/1"), read("B/1")), nil)
		}
		s.phase = history.Final
		s.call(numbered(99, add("A/1", 1)), committed(nil))
		if got := judge("S6", s); got.Verdict != test.want {
			t.Errorf("%s: S6 is %v (%s), want %v", test.name, got.Verdict, got.Reason, test.want)
		}
	}
}

func TestABurstOfConflictsCountsAsOneUnservedTransaction(t *testing.T) {
	for bursts, want := range map[int]history.Verdict{stuckAfter - 1: history.Pass, stuckAfter: history.Fail} {
		s := &script{phase: history.Safety}
		for range bursts {
			for range 5 {
				op := s.call(numbered(len(s.Ops), read("A/1"), read("B/1")), wire.Error{Code: wire.Conflict})
				s.End = op.Call + burstWidth/5
			}
			s.End += time.Second
		}
		s.phase = history.Final
		s.call(numbered(99, add("A/1", 1)), committed(nil))
		if got := judge("S6", s); got.Verdict != want {
			t.Errorf("%d bursts: S6 is %v (%s), want %v", bursts, got.Verdict, got.Reason, want)
		}
	}
}

func TestRequiredGroupsFollowLocksAndRangeMoves(t *testing.T) {
	s := &script{}
	want := map[int]string{}
	use := func(groups string, ops ...Op) { want[s.call(numbered(len(s.Ops), ops...), nil).Index] = groups }
	use("B", read("B/1"))
	use("A B", read("B/1"), read("A/1"))
	use("A B", read("B/2"), read("B/1"))
	use("B", read("B/2"))
	use("A", read("M/1"))
	s.call(moveTo(2), nil)
	use("", read("M/1"))
	s.call(moveTo(2), MoveRangeOK{})
	use("", read("M/1"))
	s.End += moveGrace
	s.call(moveTo(2), MoveRangeOK{}) // a resend changes nothing
	use("B", read("M/1"))
	p := placementOf(&s.History)
	for i := range s.Ops {
		if got := strings.Join(p.needs(&s.Ops[i]), " "); got != want[i] {
			t.Errorf("operation %d, %+v, needs %q, want %q", i, s.Ops[i].In, got, want[i])
		}
	}
}

// afterMove returns a history in which n4 gets requests for a key for 10 s, after range M has moved to its group.
func afterMove(key string, reply any, latency time.Duration) *script {
	s := &script{phase: history.Safety}
	s.call(moveTo(2), MoveRangeOK{})
	for n := range 100 {
		op := s.call(numbered(n, read(key)), reply)
		op.Node, op.Return = "n4", op.Call+latency
	}
	return s
}

func TestALocalTransactionMustBeFasterThanARoundTrip(t *testing.T) {
	for latency, want := range map[time.Duration]history.Verdict{79 * time.Millisecond: history.Pass, 80 * time.Millisecond: history.Fail} {
		if got := judge("S7", afterMove("M/1", committed(nil), latency)); got.Verdict != want {
			t.Errorf("%v: S7 is %v (%s), want %v", latency, got.Verdict, got.Reason, want)
		}
	}
}

func TestTheOwnerMustServeARangeWhileTheOtherGroupIsDown(t *testing.T) {
	for _, test := range []struct {
		key   string
		reply any
		want  history.Verdict
	}{
		{"M/1", committed(nil), history.Pass},
		{"M/1", nil, history.Fail},
		{"B/1", wire.Error{Code: wire.Conflict}, history.Fail},
		{"B/1", TxnAborted{}, history.Fail},
		{"B/1", wire.Error{Code: wire.Precondition}, history.Fail},
		{"A/1", nil, history.Undetermined},
	} {
		s := afterMove(test.key, test.reply, time.Millisecond)
		s.Windows = []history.Window{{Kind: "kill", End: s.End, Down: []string{"n1", "n2", "n3"}, Took: true}}
		if got := judge("A1", s); got.Verdict != test.want {
			t.Errorf("%s answered with %v: A1 is %v (%s), want %v", test.key, test.reply, got.Verdict, got.Reason, test.want)
		}
	}
}

func TestOnlyAnAbortWithACauseCountsAsRecovery(t *testing.T) {
	for length, want := range map[int]history.Verdict{60: history.Fail, 61: history.Pass} {
		s := sound()
		for n := range 60 {
			s.call(numbered(n, read("A/8"), expect("A/8", length)), TxnAborted{})
		}
		if got := judge("R1", s); got.Verdict != want {
			t.Errorf("aborts that expect %d of 60 elements: R1 is %v (%s), want %v", length, got.Verdict, got.Reason, want)
		}
	}
}

func TestAbortsWithACauseDoNotMakeTheFirstCommitLate(t *testing.T) {
	for length, want := range map[int]history.Verdict{60: history.Fail, 61: history.Pass} {
		s := sound()
		s.Healed = s.End
		for n := range 50 { // 5 s
			s.call(numbered(n+1, expect("A/8", length), add("B/1", int64(100+n))), TxnAborted{})
		}
		s.call(numbered(51, add("A/1", 200), add("B/1", 200)), committed(nil, nil))
		if got := judge("R1", s); got.Verdict != want {
			t.Errorf("aborts that expect %d of 60 elements: R1 is %v (%s), want %v", length, got.Verdict, got.Reason, want)
		}
	}
}
