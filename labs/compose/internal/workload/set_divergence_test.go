package workload

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestSetDivergenceNamesNodeAndFirstIncompleteRead(t *testing.T) {
	h := &history.History{}
	record := func(node string, in, out any) {
		at := time.Duration(len(h.Ops)) * time.Second
		h.Ops = append(h.Ops, history.Op{
			Index: len(h.Ops), Client: "c1", Node: node, In: in, Out: out, Outcome: history.OK, Call: at, Return: at + 1e6,
		})
	}
	record("n1", add{1}, nil)
	record("n1", add{2}, nil)
	for range 3 {
		record("n1", read{}, elements{[]int64{1, 2}})
		record("n2", read{}, elements{[]int64{1}})
	}
	r := setGuarantees(settings{Consistency: strong})[0].Checker.Check(h)
	const want = "n2 lacks the value in all of its 3 reads from 3.000 s on, while the last read of n1 has it"
	if r.Verdict != history.Fail || !strings.Contains(r.Reason, want) || !slices.Equal(r.Ops, []int{1, 3}) {
		t.Errorf("the verdict is %s, with the operations %v: %s", r.Verdict, r.Ops, r.Reason)
	}
}
