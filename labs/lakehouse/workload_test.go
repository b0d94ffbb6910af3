package lakehouse

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	l "faultlab/nodes/lakehouse"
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
