package linear

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

// one is a history and what is said of it.
type one struct {
	name string
	ops  []Op
	want string // in the reason; "" for a pass
	few  []int
}

func say[S comparable](t *testing.T, m Model[S], all []one) {
	t.Helper()
	for _, c := range all {
		t.Run(m.Name+": "+c.name, func(t *testing.T) {
			r := Check(m, c.ops, Budget{})
			if (r.Verdict == history.Fail) != (c.want != "") || !strings.Contains(r.Reason, c.want) || !slices.Equal(r.Ops, c.few) {
				t.Errorf("%s by %s: %s %v", r.Verdict, r.Engine, r.Reason, r.Ops)
			}
			var page bytes.Buffer
			if r.Verdict == history.Fail && (r.Result().Picture(&page) != nil || page.Len() == 0) {
				t.Error("no picture")
			}
		})
	}
}

func TestReasonNamesRejectedWriteOfReadValue(t *testing.T) {
	failed := func(in any, call int) Op {
		o := at(0, "1", call, call+5, in, nil)
		o.Outcome = history.Failed
		return o
	}
	for _, c := range []struct {
		name  string
		write Op
		want  string // "" if the reason must name no rejected write
	}{
		{"failed write", failed(Write{"x", "3"}, 0), "; write x=3 (client 1, 0.005 s) was rejected"},
		{"refused swap", at(0, "1", 0, 5, CAS{"x", "9", "3"}, false), "; compare-and-set x=9 to 3 (client 1, 0.005 s) was rejected"},
		{"other value", failed(Write{"x", "4"}, 0), ""},
		{"other key", failed(Write{"y", "3"}, 0), ""},
		{"after the read", failed(Write{"x", "3"}, 30), ""},
	} {
		r := Check(CASRegister("0"), []Op{c.write, at(1, "2", 10, 20, Read{"x"}, "3")}, Budget{})
		named := strings.Contains(r.Reason, "was rejected")
		if r.Verdict != history.Fail || named != (c.want != "") || !strings.Contains(r.Reason, c.want) {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestEachModelHasMinimalFailureAndNearMiss(t *testing.T) {
	write, read, cas := func(v string) Write { return Write{"x", v} }, Read{"x"}, func(a, b string) CAS { return CAS{"x", a, b} }
	say(t, Register("0"), []one{
		{"a stale read", []Op{at(0, "1", 0, 10, write("3"), nil), at(1, "2", 1090, 1100, write("5"), nil), at(2, "4", 1190, 1200, read, "3")},
			"read x=3 (client 4, 1.200 s) cannot happen: x was 5 from 1.100 s, when client 2's write returned, and no client wrote 3 after it", []int{0, 1, 2}},
		{"a read that overlaps the write", []Op{at(0, "1", 0, 10, write("3"), nil), at(1, "2", 1090, 1190, write("5"), nil), at(2, "4", 1190, 1200, read, "3")}, "", nil},
		{"a value of nobody", []Op{at(0, "1", 0, 10, read, "7")}, "no client wrote 7", []int{0}},
		{"the initial value again", []Op{at(0, "1", 0, 10, write("3"), nil), at(1, "1", 11, 12, read, "0")}, "0 was never written back", []int{0, 1}},
		{"an unknown write that lands late", []Op{at(0, "1", 0, -1, write("3"), nil), at(1, "2", 10, 20, read, "0"), at(2, "2", 30, 40, read, "3")}, "", nil},
		{"an unknown write that lands and is gone", []Op{at(0, "1", 0, -1, write("3"), nil), at(1, "2", 10, 20, read, "3"), at(2, "2", 30, 40, read, "0")}, "0 was never written back", []int{0, 1, 2}},
		{"a failed write never lands", []Op{{Index: 0, In: write("3"), Outcome: history.Failed}, at(1, "2", 10, 20, read, "3")}, "no client wrote 3", []int{1}},
		{"nothing but failures", []Op{{Index: 0, In: write("3"), Outcome: history.Failed}}, "", nil},
	})
	say(t, CASRegister("0"), []one{
		{"one value set twice", []Op{at(0, "1", 0, 10, cas("0", "1"), true), at(1, "2", 0, 10, cas("0", "2"), true)}, "cannot happen: x is", []int{0, 1}},
		{"one value set once", []Op{at(0, "1", 0, 10, cas("0", "1"), true), at(1, "2", 0, 10, cas("0", "2"), false)}, "", nil},
	})
	say(t, KeyValue("null"), []one{
		{"deleted and read", []Op{at(0, "1", 0, 10, write("1"), nil), at(1, "1", 11, 12, Delete{"x"}, nil), at(2, "2", 13, 14, read, "1")}, "x is null after delete x", []int{0, 1, 2}},
		{"keys apart", []Op{at(0, "1", 0, 10, write("1"), nil), at(1, "1", 11, 12, Delete{"y"}, nil), at(2, "2", 13, 14, read, "1")}, "", nil},
	})
	set := RegisterSteps{{"x", true, "1"}, {"y", true, "1"}}
	get := RegisterSteps{{Key: "x"}, {Key: "y"}}
	say(t, MultiRegister(map[string]string{"x": "0", "y": "0"}, "0"), []one{
		{"half a write", []Op{at(0, "1", 0, 10, set, []RegisterRead{{}, {}}), at(1, "2", 0, 10, get, []RegisterRead{{true, "1"}, {true, "0"}})}, "read x=1, read y=0", []int{0, 1}},
		{"all of it", []Op{at(0, "1", 0, 10, set, []RegisterRead{{}, {}}), at(1, "2", 0, 10, get, []RegisterRead{{true, "1"}, {true, "1"}})}, "", nil},
	})
	put, take := func(v string) Enqueue { return Enqueue{"", v} }, Dequeue{}
	say(t, FIFOQueue(), []one{
		{"out of order", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "1", 11, 12, put("b"), nil), at(2, "2", 13, 14, take, "b"), at(3, "2", 15, 16, take, "a")},
			"dequeue b (client 2, 0.014 s) cannot happen: a was enqueued (client 1, 0.010 s) before the enqueue of b started, and the dequeue of a did not start until 0.015 s", []int{0, 1, 2, 3}},
		{"overlapping", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "3", 10, 12, put("b"), nil), at(2, "2", 13, 14, take, "b"), at(3, "2", 15, 16, take, "a")}, "", nil},
		{"twice", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "2", 13, 14, take, "a"), at(2, "2", 15, 16, take, "a")}, "dequeued twice", []int{0, 1, 2}},
		{"lost", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "1", 11, 12, put("b"), nil), at(2, "2", 13, 14, take, "b")}, "no client ever dequeued a", []int{0, 1, 2}},
		{"lost to an unknown dequeue", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "3", 5, -1, take, nil), at(2, "1", 11, 12, put("b"), nil), at(3, "2", 13, 14, take, "b")}, "", nil},
		{"lost, and an unknown dequeue too late", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "1", 11, 12, put("b"), nil), at(2, "2", 13, 14, take, "b"), at(3, "3", 15, -1, take, nil)}, "no client ever dequeued a", []int{0, 1, 2, 3}},
		{"empty and not", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "2", 11, 12, take, Empty{}), at(2, "2", 13, 14, take, "a")}, "throughout the call", []int{0, 1, 2}},
		{"empty in between", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "2", 10, 12, take, Empty{}), at(2, "2", 13, 14, take, "a")}, "", nil},
	})
	say(t, UnorderedQueue(), []one{
		{"any order", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "1", 11, 12, put("b"), nil), at(2, "2", 13, 14, take, "b"), at(3, "2", 15, 16, take, "a")}, "", nil},
		{"twice", []Op{at(0, "1", 0, 10, put("a"), nil), at(1, "2", 13, 14, take, "a"), at(2, "2", 15, 16, take, "a")}, "dequeued twice", []int{0, 1, 2}},
	})
	say(t, Stack(), []one{
		{"first in first out", []Op{at(0, "1", 0, 10, Push{"", "a"}, nil), at(1, "1", 11, 12, Push{"", "b"}, nil), at(2, "2", 13, 14, Pop{}, "a"), at(3, "2", 15, 16, Pop{}, "b")}, "b is on top", []int{0, 1, 2, 3}},
		{"last in first out", []Op{at(0, "1", 0, 10, Push{"", "a"}, nil), at(1, "1", 11, 12, Push{"", "b"}, nil), at(2, "2", 13, 14, Pop{}, "b"), at(3, "2", 15, 16, Pop{}, "a")}, "", nil},
	})
	say(t, Set(), []one{
		{"lost", []Op{at(0, "1", 0, 10, Add{"", "a"}, nil), at(1, "2", 11, 12, Members{}, []string{})}, "must be ordered after it", []int{0, 1}},
		{"an addition under way", []Op{at(0, "1", 0, 10, Add{"", "a"}, nil), at(1, "2", 10, 12, Members{}, []string{})}, "", nil},
		{"two reads that disagree", []Op{at(0, "1", 0, 90, Add{"", "a"}, nil), at(1, "2", 0, 90, Add{"", "b"}, nil), at(2, "3", 0, 90, Members{}, []string{"a"}), at(3, "4", 0, 90, Members{}, []string{"b"})}, "two reads disagree", []int{0, 1, 2, 3}},
		{"there, then not", []Op{at(0, "1", 0, 90, Add{"", "a"}, nil), at(1, "2", 0, 10, Contains{"", "a"}, true), at(2, "2", 11, 12, Contains{"", "a"}, false)}, "contains a (refused)", []int{0, 1, 2}},
		{"removed", []Op{at(0, "1", 0, 90, Add{"", "a"}, nil), at(1, "2", 0, 10, Contains{"", "a"}, true), at(2, "3", 0, -1, Remove{"", "a"}, nil), at(3, "2", 11, 12, Contains{"", "a"}, false)}, "", nil},
	})
	say(t, Mutex(), []one{
		{"held by two", []Op{at(0, "1", 0, 10, Acquire{}, true), at(1, "2", 0, 10, Acquire{}, true)}, "the lock is held after acquire", []int{0, 1}},
		{"handed over by an unknown release", []Op{at(0, "1", 0, 10, Acquire{}, true), at(1, "1", 11, -1, Release{}, nil), at(2, "2", 12, 13, Acquire{}, true)}, "", nil},
		{"released by another", []Op{at(0, "1", 0, 10, Acquire{"", "p"}, true), at(1, "2", 11, 12, Release{"", "q"}, true)}, "after acquire p", []int{0, 1}},
	})
	say(t, FencedLease(), []one{
		{"a token used after a greater one", []Op{at(0, "1", 0, 10, Take{}, int64(1)), at(1, "2", 11, 12, Take{}, int64(2)), at(2, "2", 13, 14, Use{"", 2}, true), at(3, "1", 15, 16, Use{"", 1}, true)}, "token 2 has been used", []int{0, 1, 2, 3}},
		{"a token refused after a greater one", []Op{at(0, "1", 0, 10, Take{}, int64(1)), at(1, "2", 11, 12, Take{}, int64(2)), at(2, "2", 13, 14, Use{"", 2}, true), at(3, "1", 15, 16, Use{"", 1}, false)}, "", nil},
		{"one token twice", []Op{at(0, "1", 0, 10, Take{}, int64(1)), at(1, "2", 0, 10, Take{}, int64(1))}, "token 1 has been issued", []int{0, 1}},
	})
	say(t, BoundedCounter(0, 10), []one{
		{"below its bound", []Op{at(0, "1", 0, 10, Increment{"", 5}, int64(5)), at(1, "1", 11, 12, Increment{"", -7}, true)}, "the counter is 5", []int{0, 1}},
		{"at its bound", []Op{at(0, "1", 0, 10, Increment{"", 5}, int64(5)), at(1, "1", 11, 12, Increment{"", -5}, true)}, "", nil},
		{"refused without need", []Op{at(0, "1", 0, 10, Increment{"", 5}, false)}, "add 5 (refused)", []int{0}},
	})
	say(t, AppendLog(), []one{
		{"lost", []Op{at(0, "1", 0, 10, Append{"", "a"}, nil), at(1, "2", 11, 12, Entries{}, []string{})}, "the reads show the opposite order", []int{0, 1}},
		{"under way", []Op{at(0, "1", 0, 10, Append{"", "a"}, nil), at(1, "2", 10, 12, Entries{}, []string{})}, "", nil},
		{"two orders", []Op{at(0, "1", 0, 90, Append{"", "a"}, nil), at(1, "2", 0, 90, Append{"", "b"}, nil), at(2, "3", 0, 90, Entries{}, []string{"b"}), at(3, "4", 0, 90, Entries{}, []string{"a", "b"})}, "disagree about order", []int{0, 1, 2, 3}},
	})
}

func TestExhaustedBudgetGivesUnknown(t *testing.T) {
	ops := casHistory(1, 300, 10, 0)
	for _, b := range []Budget{{Steps: 100}, {States: 10}} {
		if r := Check(CASRegister("0"), ops, b); r.Verdict != history.Undetermined || !strings.Contains(r.Reason, "gave up after") {
			t.Errorf("%+v: %s: %s", b, r.Verdict, r.Reason)
		}
	}
	if r := Check(CASRegister("0"), nil, Budget{}); r.Verdict != history.NotJudged {
		t.Errorf("no operations: %s", r.Verdict)
	}
	if r := (Report{}); r.Result().Picture != nil {
		t.Error("a picture of nothing")
	}
}

// The report must not depend on which object happened to be judged first.
func TestTheFirstObjectThatFailsIsReported(t *testing.T) {
	var ops []Op
	for k := range 40 {
		key := string(rune('A' + k))
		ops = append(ops, at(2*k, "1", 10*k, 10*k+1, Write{key, "1"}, nil), at(2*k+1, "1", 10*k+2, 10*k+3, Read{key}, "0"))
	}
	first := Check(Register("0"), ops, Budget{})
	for range 20 {
		if r := Check(Register("0"), ops, Budget{}); r.Key != "A" || r.Reason != first.Reason || r.Steps != first.Steps {
			t.Fatalf("%s: %s", r.Key, r.Reason)
		}
	}
}

func TestACounterexampleInALongHistoryIsShort(t *testing.T) {
	for _, clients := range []int{10, 25} {
		ops := casHistory(3, 10_000, clients, 0)
		for i := 5_000; ; i++ {
			if _, ok := ops[i].In.(Read); ok {
				ops[i].Out = "9"
				break
			}
		}
		r := Check(CASRegister("0"), ops, Budget{})
		if r.Verdict != history.Fail || len(r.Ops) != 1 || !strings.Contains(r.Reason, "no client wrote 9") {
			t.Errorf("%d clients: %s %v %s", clients, r.Verdict, r.Ops, r.Reason)
		}
	}
}

func TestClientWithNameOfItsNodeIsCalledClient(t *testing.T) {
	o := From(&history.Op{Client: "c3.1", Node: "c3", Outcome: history.OK}, Read{Key: "x"}, "0")
	if got := who(&o); !strings.HasPrefix(got, "client c3.1 via node c3") {
		t.Errorf("got %q", got)
	}
}

func TestAStaleReadNamesItsNode(t *testing.T) {
	from := func(i int, node string, in, out any) Op {
		call := time.Duration(i+1) * time.Second
		return From(&history.Op{Index: i, Client: "c1", Node: node, Call: call, Return: call + time.Millisecond, Outcome: history.OK}, in, out)
	}
	r := Check(Register("0"), []Op{from(0, "n1", Write{Key: "x", Value: "5"}, nil), from(1, "n2", Read{Key: "x"}, "0")}, Budget{})
	if want := "read x=0 (client c1 via node n2, 2.001 s)"; !strings.Contains(r.Reason, want) {
		t.Errorf("%q lacks %q", r.Reason, want)
	}
}
