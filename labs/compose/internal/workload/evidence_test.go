package workload

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestTheEvidenceIsTheEarliestViolation(t *testing.T) {
	type exchange [2]any
	wrote := func(key, value int64) exchange { return exchange{write{key, value}, acknowledged{}} }
	saw := func(key int64, value *int64) exchange { return exchange{read{Key: key}, found{value}} }
	for _, tc := range []struct {
		exchanges []exchange // one per second
		ops       []int
		reason    string
	}{
		{
			[]exchange{wrote(1, 1), wrote(2, 2), wrote(2, 3), wrote(2, 4), saw(2, nil), saw(1, nil), saw(2, nil)},
			[]int{3, 4}, "key 2 is not linearizable: read(2) returned null, but n2 had acknowledged write(2, 4) at 3.100 s, " +
				"before the read started; n1 answered the read (#4) at 4.100 s, 1.60 s after kill of n3 ended",
		},
		{
			[]exchange{wrote(1, 1), wrote(1, 2), wrote(1, 3), saw(1, new(int64(1))), saw(1, new(int64(1)))},
			[]int{0, 2, 3}, "write(1, 3) at 2.100 s, before the read started; 1 is an older value, from 0.100 s; n2 answered",
		},
		{
			[]exchange{wrote(1, 1), wrote(2, 2), saw(2, new(int64(9))), saw(1, nil)},
			[]int{2}, "no client wrote 9; n1 answered the read (#2) at 2.100 s, during kill of n3",
		},
	} {
		h := &history.History{Windows: []history.Window{
			{Kind: "kill", Nodes: []string{"n3"}, Start: 2 * time.Second, End: 2500 * time.Millisecond, Took: true},
			{Kind: "pause", Start: 4200 * time.Millisecond, End: 5 * time.Second, Took: true},
		}}
		for i, e := range tc.exchanges {
			call := time.Duration(i) * time.Second
			h.Ops = append(h.Ops, history.Op{
				Index: i, Client: "c1", Node: []string{"n1", "n2"}[i%2], In: e[0], Out: e[1],
				Call: call, Return: call + 100*time.Millisecond, Outcome: history.OK,
			})
		}
		r := trial{workload: "lin-kv"}.lab(t).Internal.Demanded(nodes.Topology{}, labs.Demands{})[0].Checker.Check(h)
		if r.Verdict != history.Fail || !slices.Equal(r.Ops, tc.ops) || !strings.Contains(r.Reason, tc.reason) {
			t.Errorf("got %s %v: %s\nwant %v: %s", r.Verdict, r.Ops, r.Reason, tc.ops, tc.reason)
		}
		if page, err := labs.Drawn(r.Picture); err != nil || len(page) == 0 {
			t.Errorf("no picture: %v", err)
		}
	}
}

func TestStaleSetReadIsAttributedToItsNode(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{Node: "n1", In: add{Value: 1}, Out: acknowledged{}},
		{Node: "n2", In: read{}, Out: elements{}},
		{Node: "n3", In: read{}, Out: elements{Values: []int64{1}}},
	}}
	for i := range h.Ops {
		op := &h.Ops[i]
		op.Index = i
		op.Outcome = history.OK
		op.Call = time.Duration(i) * time.Second
		op.Return = op.Call + time.Millisecond
	}
	lab := trial{workload: "set", config: Config{Consistency: strong}}.lab(t)
	r := lab.Internal.Demanded(nodes.Topology{}, labs.Demands{})[0].Checker.Check(h)
	if want := "n2 answered the read (#1)"; r.Verdict != history.Fail || !strings.Contains(r.Reason, want) {
		t.Errorf("got %s: %s; want a violation with %q", r.Verdict, r.Reason, want)
	}
}

func TestAsCallShowsClientReturnValue(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		w, _ := Named(name)
		run := trial{workload: name, behavior: correct()}.run(t)
		for _, op := range run.History.Ops {
			function, _, result := run.Display.AsCall(&op)
			if reply, err := w.Reply(op.In, result); op.Out != nil && (err != nil || encode(reply) != encode(op.Out)) {
				t.Fatalf("%s returned %s, but the report would show %s: %v", function, encode(op.Out), result, err)
			}
		}
	})
}
