package judging_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/analytics"
	"faultlab/labs/designs/cdn"
	"faultlab/labs/designs/controlplane"
	"faultlab/labs/designs/edge"
	"faultlab/labs/designs/graph"
	"faultlab/labs/designs/identity"
	"faultlab/labs/designs/lakehouse"
	"faultlab/labs/designs/multicloud"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/recommender"
	"faultlab/labs/designs/rollout"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/designs/training"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	mm "faultlab/nodes/designs/multimaster"
	q "faultlab/nodes/designs/queue"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/replicated"
)

func TestNoDesignPassesWithoutEvidence(t *testing.T) {
	refused := replicated.Refused{}
	for _, c := range []struct {
		lab       labs.Lab
		writes    string // the request types that a read-only system would reject
		rejection any    // a reply that counts as an answer
	}{
		{analytics.Lab(), "Events", refused},
		{cdn.Lab(), "Publish Purge", refused},
		{controlplane.Lab(), "Store", refused},
		{edge.Lab(), "KVPut", refused},
		{graph.Lab(), "Link", refused},
		{identity.Lab(), "Token", refused},
		{lakehouse.Lab(), "Append Delete", refused},
		{multicloud.Lab(), "Create Delete", refused},
		{multimaster.Lab(), "Txn", mm.TxnAborted{Reason: "cas: rejected"}},
		{queue.Lab(), "Send", q.Refused{}},
		{recommender.Lab(), "Click", refused},
		{rollout.Lab(), "Publish Freeze", refused},
		{settlement.Lab(), "Pay", s.Refused{}},
		{training.Lab(), "Submit Save", refused},
	} {
		t.Run(c.lab.Name, func(t *testing.T) {
			t.Parallel()
			trial := labstest.Trial{Lab: c.lab, Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }}
			run := trial.Do(t, labs.Options{Seed: 1, Time: 5 * time.Second, Nemesis: []string{"none"}})
			for _, j := range run.Judged {
				aboutAFault := j.ID == "R1" || j.ID == "A1" && strings.HasSuffix(j.Name, "-down")
				if aboutAFault && j.Verdict != history.NotJudged {
					t.Errorf("without a fault, %s is %v: %s", j.ID, j.Verdict, j.Reason)
				}
			}
			listsGap := slices.ContainsFunc(run.Judged, func(j labs.Judged) bool {
				return j.ID == "B2" && j.Chance && j.Verdict == history.NotJudged
			})
			if run.Verdict == history.Fail || c.lab.Name == "graph" && !listsGap {
				t.Errorf("a run of 5 s is %v", run.Verdict)
			}

			readOnly := *run.History
			readOnly.Ops = slices.Clone(readOnly.Ops)
			for i := range readOnly.Ops {
				op := &readOnly.Ops[i]
				if op.Call >= readOnly.Healed && slices.Contains(strings.Fields(c.writes), reflect.TypeOf(op.In).Name()) {
					op.Outcome, op.Out = history.Failed, c.rejection
				}
			}
			r1 := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == "R1" })]
			r := r1.Checker.Check(&readOnly)
			unserved := r.Verdict == history.Fail && strings.Contains(r.Reason, "was served") // the rejections had no cause
			if r.Verdict <= history.Pass || !unserved && !strings.Contains(r.Reason, "acknowledged") {
				t.Errorf("with writes rejected, R1 is %v: %s", r.Verdict, r.Reason)
			}
		})
	}
}

func TestASetWithoutFaultsDoesNotMissTheGuaranteesAboutFaults(t *testing.T) {
	set, err := labs.DoSet(t.Context(), recommender.Lab(), labs.Options{
		Seed: 1, Nemesis: []string{"none"}, Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
	}, 1, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if set.Verdict != history.Pass {
		t.Errorf("%v: %s", set.Verdict, set.Reason)
	}
}
