package settlement_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/settlement"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// Containers on one machine answer a hundred times faster than regions do, so the final phase needs more polls.
func TestFinalPhaseFinishesOnAFastNetwork(t *testing.T) {
	near := trial
	near.Lab.Topology = func(n int) (nodes.Topology, error) {
		topology, err := trial.Lab.Topology(n)
		for i := range topology.RoundTrips {
			topology.RoundTrips[i].Time = time.Millisecond
		}
		return topology, err
	}
	for seed := range uint64(3) {
		run := near.Do(t, labs.Options{Seed: seed + 1, Nemesis: []string{"none"}, Time: 5 * time.Second})
		for _, j := range run.Judged {
			if (j.ID == "L7" || j.ID == "L13") && j.Verdict == history.Undetermined && !j.Chance {
				t.Errorf("seed %d: %s is unknown: %s", seed+1, j.ID, j.Reason)
			}
		}
		var last s.Service
		for _, op := range run.History.Ops {
			if in, is := op.In.(s.Service); is {
				last = in
			}
		}
		if last.Be != "up" {
			t.Errorf("seed %d: the last request left the source of rates %q", seed+1, last.Be)
		}
	}
}

// If the auditors cannot read a log to its end, a correct run does not fail. It is judged by the entries that were
// read.
func TestUnreadLogSuffixCausesNoFailure(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 3, Nemesis: []string{"ops:close-window"}, Time: 30 * time.Second})
	guarantees := settlement.Lab().Guarantees(run.Topology)
	for _, shard := range []string{"EU1", "EU2", "US1"} {
		ends := uint64(0)
		for i := range run.History.Ops {
			if out, ok := run.History.Ops[i].Out.(s.Entries); ok && out.Shard == shard {
				ends = max(ends, out.First+uint64(len(out.Entries)))
			}
		}
		for tenths := uint64(1); tenths < 10; tenths += 4 {
			h := *run.History
			h.Ops = nil
			for _, op := range run.History.Ops {
				if out, ok := op.Out.(s.Entries); ok && out.Shard == shard && out.First+uint64(len(out.Entries)) > ends*tenths/10 {
					op.Out, op.Outcome = nil, history.Unknown
				}
				h.Ops = append(h.Ops, op)
			}
			for _, g := range guarantees {
				if r := g.Checker.Check(&h); r.Verdict == history.Fail {
					t.Errorf("%s read to %d of %d: %s fails: %s", shard, ends*tenths/10, ends, g.ID, r.Reason)
				}
			}
		}
	}
}

// If a log is compacted before the auditors have read its start, the run is judged by the rest.
func TestUnreadCompactedPrefixCausesNoFailure(t *testing.T) {
	run := trial.Do(t, labs.Options{
		Seed: 3, Nemesis: []string{"ops:compact"}, Time: 40 * time.Second, Demands: settings(map[string]string{"kept-segments": "1"}),
	})
	guarantees := settlement.Lab().Guarantees(run.Topology)
	judged := 0
	for _, shard := range []string{"EU1", "EU2", "US1", "AP1"} {
		h := *run.History
		h.Ops = slices.Clone(h.Ops)
		for i := range h.Ops {
			if out, ok := h.Ops[i].Out.(s.Entries); ok && out.Shard == shard && out.First < s.SegmentSize {
				h.Ops[i].Out, h.Ops[i].Outcome = nil, history.Unknown
			}
		}
		for _, g := range guarantees {
			r := g.Checker.Check(&h)
			if r.Verdict == history.Fail {
				t.Errorf("without the start of %s, %s fails: %s", shard, g.ID, r.Reason)
			}
			if g.ID == "L13" && r.Verdict == history.Pass {
				judged++
			}
		}
	}
	if judged < 2 {
		t.Errorf("the rest of the log was judged for only %d shards", judged)
	}
}
