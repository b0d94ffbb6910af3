package lakehouse

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
)

// drive sends n requests of a workload in one phase, from 12 clients in turn. The function reply answers each request,
// or returns nil for a timeout.
func drive(w *workload, phase history.Phase, n int, reply func(op *history.Op) any) {
	random := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		member := nodes.Member{ID: nodes.ID(fmt.Sprint("c", 1+i%12)), Region: "A"}
		c := &labs.Client{Member: member, Number: uint64(i), Rand: random}
		request, _ := w.Next(c, phase)
		op := &history.Op{Client: string(c.ID), Node: "ea", In: request.Body, Outcome: history.OK}
		op.Out = reply(op)
		switch op.Out.(type) {
		case nil:
			op.Outcome = history.Unknown
		case replicated.Refused:
			op.Outcome = history.Failed
		}
		w.Done(c, op)
	}
}

func testWorkload(t *testing.T) *workload {
	t.Helper()
	cluster, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	return newWorkload(cluster, nil).(*workload)
}

func TestWorkloadSendsNewAppendsInRecoveryDespiteAbortedCommits(t *testing.T) {
	w := testWorkload(t)
	for i := range 100 {
		w.lost = append(w.lost, pinned{body: l.Append{ID: fmt.Sprint("c13/", i)}})
	}
	w.past = []pinned{{body: l.SQL{Text: listing}, when: time.Minute}}
	appends := 0
	drive(w, history.Recovery, 12*settled, func(op *history.Op) any {
		if repeats(op) {
			return replicated.Refused{}
		}
		if _, is := op.In.(l.Append); is {
			appends++
		}
		return nil
	})
	if appends == 0 {
		t.Error("the recovery phase has no new append")
	}
}

func TestWorkloadKeepsListingWithinResultLimit(t *testing.T) {
	rows, snapshot := 0, uint64(1)
	drive(testWorkload(t), history.Safety, 8000, func(op *history.Op) any {
		if isInvalid(op.In) {
			return replicated.Refused{}
		}
		switch in := op.In.(type) {
		case l.Append:
			rows += len(in.Rows["sales"]) + len(in.Rows["stock"])
			snapshot++
			if snapshot%10 == 0 { // the append takes effect, but its reply is lost
				return nil
			}
			return l.Committed{Snapshot: snapshot}
		case l.SQL:
			if in.Text == listing && in.At == 0 {
				return l.Rows{At: snapshot, Rows: make([][]l.Value, rows)}
			}
		}
		return nil
	})
	if rows > resultMost || rows < resultMost*3/4 {
		t.Errorf("the tables have %d rows; want 75%% to 100%% of %d", rows, resultMost)
	}
}
