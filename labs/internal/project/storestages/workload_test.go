package storestages

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// TestWorkloadMatchesHandout checks the properties of requests that solutions and checkers rely on.
func TestWorkloadMatchesHandout(t *testing.T) {
	for i, stage := range Project().Stages {
		r := rand.New(rand.NewPCG(1, 2))
		w, c := stage.Workload(r), &labs.Client{ID: "c1", Zone: "n1", Rand: r}
		sent, numbers, writers := map[txnID]Txn{}, map[string]int{}, map[int64]txnID{}
		resends, across, epoch := 0, 0, 1
		for n := range 1000 {
			request, _ := w.Next(c, history.Safety)
			w.Done(c, &history.Op{In: request.Body, Outcome: history.OK, Return: time.Duration(n) * 30 * time.Millisecond})
			if move, isMove := request.Body.(MoveRange); isMove {
				if move.Epoch > epoch+1 {
					t.Fatalf("stage %d: %+v skips an epoch", i+1, move)
				}
				epoch = max(epoch, move.Epoch)
				continue
			}
			next := request.Body.(Txn)
			if first, resent := sent[next.id()]; resent {
				if resends++; !next.appends() || !reflect.DeepEqual(first, next) {
					t.Fatalf("stage %d: %+v is resent as %+v", i+1, first, next)
				}
			}
			if _, resent := sent[next.id()]; !resent {
				if before := numbers[next.Session]; next.Number <= before || before == 0 && next.Number != 1 {
					t.Fatalf("stage %d: %+v follows number %d", i+1, next, before)
				}
				numbers[next.Session] = next.Number
			}
			sent[next.id()] = next
			if ranges := next.ranges(); len(ranges) > 1 {
				if across++; ranges[len(ranges)-1] == movable {
					t.Fatalf("stage %d: %+v uses the movable range with another one", i+1, next)
				}
			}
			for _, step := range next.Ops {
				if step.F == stepExpect && (!next.appends() || step.Length < 1) {
					t.Fatalf("stage %d: %+v has an invalid expect step", i+1, next)
				}
				if step.F != stepAppend {
					continue
				}
				if writer, used := writers[step.Value]; used && writer != next.id() || step.Value < 1 || step.Value >= 1<<53 {
					t.Fatalf("stage %d: %+v has an invalid value", i+1, next)
				}
				writers[step.Value] = next.id()
			}
		}
		if resends == 0 || (across > 0) != (i >= 3) || (epoch > 1) != (i == 4) {
			t.Errorf("stage %d has %d resends, %d transactions across ranges, and reaches epoch %d", i+1, resends, across, epoch)
		}
	}
}

// TestAFewFailedRequestsDoNotPreventMoves uses a node that refuses 1 in 20 transactions, which A1 and R1 allow.
func TestAFewFailedRequestsDoNotPreventMoves(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	w, c := Project().Stages[4].Workload(r), &labs.Client{ID: "c1", Zone: "n1", Rand: r}
	n, epoch := 0, 1
	for _, step := range []struct {
		phase history.Phase
		epoch int // after 7.5 s in the phase
	}{{history.Safety, 2}, {history.Recovery, 5}} {
		for range 250 {
			request, _ := w.Next(c, step.phase)
			op := history.Op{In: request.Body, Outcome: history.OK, Return: time.Duration(n) * 30 * time.Millisecond}
			if move, isMove := request.Body.(MoveRange); isMove {
				epoch = max(epoch, move.Epoch)
			} else if n%20 == 0 {
				op.Out, op.Outcome = wire.Error{Code: wire.Conflict}, history.Failed
			}
			w.Done(c, &op)
			n++
		}
		if epoch != step.epoch {
			t.Errorf("after the phase %v, the range is in epoch %d, want %d", step.phase, epoch, step.epoch)
		}
	}
}

func TestTheFinalPhaseStartsWithAnUnacknowledgedMove(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	w, c := Project().Stages[4].Workload(r), &labs.Client{ID: "c1", Zone: "n1", Rand: r}
	for s := (&script{phase: history.Recovery}); s.End < 2*moveEvery; {
		request, _ := w.Next(c, s.phase)
		w.Done(c, s.call(request.Body, nil))
	}
	if request, _ := w.Next(c, history.Final); !reflect.DeepEqual(request.Body, moveTo(2)) {
		t.Errorf("the first final request is %+v, want the move to epoch 2", request.Body)
	}
}

// TestRefusingARareRequestViolatesR1 uses a node that serves the whole load, and then refuses some final requests.
func TestRefusingARareRequestViolatesR1(t *testing.T) {
	across := func(t Txn) bool { return len(t.ranges()) > 1 }
	mustAbort := func(t Txn) bool { return slices.ContainsFunc(t.Ops, func(op Op) bool { return op.F == stepExpect }) }
	for name, refuses := range map[string]func(t Txn, resent bool) bool{
		"nothing":              func(Txn, bool) bool { return false },
		"one key":              func(t Txn, _ bool) bool { return len(t.Ops) > 0 && t.Ops[0].Key == "B/1" },
		"resends":              func(t Txn, resent bool) bool { return resent && t.appends() },
		"reads across ranges":  func(t Txn, _ bool) bool { return across(t) && !t.appends() },
		"aborts across ranges": func(t Txn, resent bool) bool { return across(t) && mustAbort(t) && !resent },
		"old moves":            func(t Txn, _ bool) bool { return t.Ops == nil },
	} {
		r := rand.New(rand.NewPCG(1, 2))
		w, c := Project().Stages[4].Workload(r), &labs.Client{ID: "c1", Zone: "n1", Rand: r}
		s, sent := &script{phase: history.Recovery}, map[txnID]bool{}
		for request, ok := w.Next(c, s.phase); ok; request, ok = w.Next(c, s.phase) {
			txn, isTxn := request.Body.(Txn)
			var reply any = MoveRangeOK{}
			if s.phase == history.Final && refuses(txn, sent[txn.id()]) {
				reply = wire.Error{Code: wire.Unavailable}
			} else if isTxn {
				reply = TxnOK{make([]Result, len(txn.Ops))}
			}
			sent[txn.id()] = true
			w.Done(c, s.call(request.Body, reply))
			if len(s.Ops) == 300 {
				s.phase = history.Final
			}
		}
		if got := judge("R1", s); (got.Verdict == history.Fail) == (name == "nothing") {
			t.Errorf("the node refuses %s: R1 is %v (%s)", name, got.Verdict, got.Reason)
		}
	}
}

func TestAnAbortedTransactionIsResentOnceItWouldCommit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	w, s := newWorkload(nil, mix{}), &script{}
	c := &labs.Client{ID: "c1", Rand: r}
	w.clients[c.ID] = &clientState{}
	guarded := w.submit(c, []Op{expect("A/1", 1), add("A/2", 7)})
	w.Done(c, s.call(guarded, TxnAborted{}))
	for length, want := range []bool{false, true, false} {
		w.lengths["A/1"] = min(length, 1)
		if got, found := w.resendAborted(); found != want || found && got.id() != guarded.id() {
			t.Errorf("call %d: resendAborted returns %+v and %v, want %v", length+1, got, found, want)
		}
	}
}
