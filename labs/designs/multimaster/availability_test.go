package multimaster_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

func TestTheDefaultPartitionRunJudgesARegionCutFromTheHistoryAlone(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"partition"}})
	cut := run.History.Windows[0]
	// thirdParty returns the history without events and with other reasons. change is applied to the operations in the cut.
	thirdParty := func(change func(op *history.Op)) *history.History {
		h := *run.History
		h.Events, h.Ops = nil, slices.Clone(h.Ops)
		for i := range h.Ops {
			op := &h.Ops[i]
			if _, aborted := op.Out.(mm.TxnAborted); aborted {
				op.Out = mm.TxnAborted{Reason: "no"}
			}
			if cut.Start < op.Call && op.Return < cut.End {
				change(op)
			}
		}
		return &h
	}
	unchanged := thirdParty(func(*history.Op) {})
	down := thirdParty(func(op *history.Op) { op.Outcome, op.Out = history.Unknown, nil })
	split := thirdParty(func(op *history.Op) { op.Outcome, op.Out = history.OK, mm.TxnOK{} })
	for id, broken := range map[string]*history.History{"A2": down, "A3": down, "A4": split, "A5": down, "A6": down, "R1": nil} {
		j := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })]
		if r := j.Judge(unchanged); j.Verdict != history.Pass || r.Verdict != history.Pass {
			t.Errorf("%s is %v (%s), and %v for third-party nodes (%s)", id, j.Verdict, j.Reason, r.Verdict, r.Reason)
		}
		if broken == nil {
			continue
		}
		if r := j.Judge(broken); r.Verdict != history.Fail {
			t.Errorf("%s is %v for nodes that violate it: %s", id, r.Verdict, r.Reason)
		}
		reordered := *broken
		reordered.Windows = append(slices.Clone(broken.Windows),
			history.Window{Kind: "reorder", Form: "all", Start: cut.Start, End: cut.End, Took: true})
		if r := j.Judge(&reordered); (r.Verdict == history.Fail) == (id == "A5") {
			t.Errorf("%s is %v while messages are reordered, which excuses only A5: %s", id, r.Verdict, r.Reason)
		}
	}
}

// withoutWork gives an operation a prompt reply: an abort that blames the transaction's own steps, or an empty result.
func withoutWork(op *history.Op) {
	switch in := op.In.(type) {
	case mm.Txn:
		op.Out, op.Outcome = mm.TxnAborted{Cause: mm.CauseFind}, history.Failed
	case mm.Scan:
		op.Out, op.Outcome = mm.Scanned{Watermark: in.After, Pages: make([][]mm.Row, len(in.Spans))}, history.OK
	case mm.Aggregate:
		op.Out, op.Outcome = mm.Aggregated{Watermark: in.After}, history.OK
	}
	op.Return = op.Call + time.Millisecond
}

func TestPromptRepliesWithoutWorkAreNoService(t *testing.T) {
	plan := nemesis.Schedule{
		{Kind: "kill", Form: "one", At: time.Second, For: 9 * time.Second, Nodes: []nodes.ID{"b1"}},
	}
	crash := trial.Do(t, labs.Options{Seed: 1, Plan: plan, Time: 11 * time.Second})
	cut := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"partition"}, Time: 15 * time.Second})
	inFault := func(h *history.History, op *history.Op) bool {
		return h.Windows[0].Start < op.Call && op.Call < h.Windows[0].End
	}
	crossRegion := func(h *history.History, op *history.Op) bool {
		txn, _ := op.In.(mm.Txn)
		return inFault(h, op) && slices.ContainsFunc(txn.Ops, func(s mm.Op) bool {
			return s.Key[0] != txn.Ops[0].Key[0] || s.F == mm.Transfer && s.To[0] != s.Key[0]
		})
	}
	for _, c := range []struct {
		run      *labs.Run
		idle     func(*history.History, *history.Op) bool
		violates string
	}{
		{crash, inFault, "A1 A7"},
		{crash, crossRegion, "A1 A7"},
		{cut, inFault, "A2 A3 A5 A6 A7"},
		{crash, func(h *history.History, op *history.Op) bool { return op.Call >= h.Healed }, "A7 R1"},
	} {
		h := *c.run.History
		h.Ops = slices.Clone(h.Ops)
		for i := range h.Ops {
			if c.idle(&h, &h.Ops[i]) {
				withoutWork(&h.Ops[i])
			}
		}
		for _, id := range strings.Fields(c.violates) {
			j := c.run.Judged[slices.IndexFunc(c.run.Judged, func(j labs.Judged) bool { return j.ID == id })]
			if r := j.Judge(&h); j.Verdict != history.Pass || r.Verdict != history.Fail {
				t.Errorf("%s is %v (%s), and %v without work (%s)", id, j.Verdict, j.Reason, r.Verdict, r.Reason)
			}
		}
	}
}

func TestClockJumpsAffectNeitherSafetyNorService(t *testing.T) {
	top, _ := trial.Lab.Topology(0)
	var plan nemesis.Schedule
	for _, targets := range [][]nodes.ID{{"a1"}, top.IDs()} {
		for _, offset := range []time.Duration{24 * time.Hour, -24 * time.Hour, 11 * time.Minute} {
			at := time.Duration(len(plan)) * 5 * time.Second
			plan = append(plan, nemesis.Fault{Kind: "clock", Form: "jump", At: at, For: 4 * time.Second, Nodes: targets, Offset: offset})
		}
	}
	run := trial.Do(t, labs.Options{Seed: 1, Plan: plan, Time: 30 * time.Second})
	for _, j := range run.Judged {
		if j.Verdict == history.Fail || j.Verdict != history.Pass && slices.Contains([]string{"O2", "O7", "A7", "R1"}, j.ID) {
			t.Errorf("%s is %v: %s", j.ID, j.Verdict, j.Reason)
		}
	}
}

func TestOverloadAndFewClientsCauseNoFailure(t *testing.T) {
	loads := []labs.Options{{Clients: 1}}
	if !testing.Short() {
		loads = append(loads, labs.Options{Clients: 360, Rate: 20000})
	}
	for _, o := range loads {
		o.Seed, o.Nemesis, o.Time, o.Calm = 1, []string{"none"}, 5*time.Second, time.Second
		run := trial.Do(t, o)
		for _, j := range run.Judged {
			if j.Verdict == history.Fail {
				t.Errorf("%d clients: %s: %s", o.Clients, j.ID, j.Reason)
			}
		}
		if !slices.ContainsFunc(run.History.Ops, func(op history.Op) bool { return op.Region == "C" }) {
			t.Errorf("%d clients: region C sent no request", o.Clients)
		}
	}
}
