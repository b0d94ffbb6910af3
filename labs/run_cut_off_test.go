package labs_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A readingLoad is the register's workload with a read for cut-off nodes. Only the keeper n1 has the number, so every
// read at another node is stale.
type readingLoad struct{ labs.Workload }

func (readingLoad) ReadsAfter(*history.Op) []any { return []any{register.Get{}} }

type writingLoad struct{ readingLoad }

func (writingLoad) NewWrite(*labs.Client) any   { return register.Put{N: 1} }
func (writingLoad) FollowUps(*history.Op) []any { return []any{register.Get{}} }

// cutOffRun returns a run of the register in which n3 has a fault for 3 s, and the operations of the extra clients.
func cutOffRun(t *testing.T, kind string, writes bool) (lab labs.Lab, run *labs.Run, extra []history.Op) {
	t.Helper()
	lab = labWithClientForms(nil)
	lab.Replies.CheckLate = true
	workload := lab.Workload
	lab.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload {
		if writes {
			return writingLoad{readingLoad{workload(t, r)}}
		}
		return readingLoad{workload(t, r)}
	}
	o := options()
	o.Plan = nemesis.Schedule{{Kind: kind, At: time.Second, For: 3 * time.Second, Nodes: []nodes.ID{"n3"}}}
	if kind == "partition" {
		o.Plan[0].Links = []nodes.Link{{From: "n1", To: "n3"}, {From: "n2", To: "n3"}}
	}
	run = mustDo(t, lab, o)
	extra = slices.DeleteFunc(slices.Clone(run.History.Ops), func(op history.Op) bool { return op.ClientFault != "cut-off" })
	return lab, run, extra
}

func TestCutOffNodeGetsReadsAfterAWriteThatItMissed(t *testing.T) {
	for _, kind := range []string{"partition", "pause"} {
		for writes, want := range map[bool]int{false: 2, true: 5} { // each of the three follow-ups adds a read
			lab, run, extra := cutOffRun(t, kind, writes)
			reads := slices.DeleteFunc(extra, func(op history.Op) bool { return op.Node != "n3" })
			if len(reads) != want || run.Verdict != history.Fail {
				t.Fatalf("%s, extra writes %t: got %s with the reads %+v", kind, writes, run.Verdict, reads)
			}
			cut := run.History.Windows[0].Start
			missed := func(op history.Op) bool { return isPut(&op) && op.Call >= cut && op.Before(&reads[0]) }
			if !slices.ContainsFunc(run.History.Ops, missed) || reads[0].Call > cut+500*time.Millisecond {
				t.Errorf("%s, extra writes %t: the first read is at %s", kind, writes, reads[0].Call)
			}
			o := run.Again()
			o.Start = start
			if again := mustDo(t, lab, o); !maps.Equal(repeated(t, lab, run), repeated(t, lab, again)) {
				t.Errorf("%s, extra writes %t: the replay differs", kind, writes)
			}
		}
	}
}

func TestKilledNodeGetsNoExtraRequests(t *testing.T) {
	if _, run, extra := cutOffRun(t, "kill", true); len(extra) > 0 || run.Verdict != history.Pass {
		t.Errorf("got %s with %+v", run.Verdict, extra)
	}
}
