package databases

import (
	"errors"
	"net"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
)

// A settled is a workload that has seen enough.
type settled struct{}

func (settled) Next(*labs.Client, history.Phase) (labs.Request, bool) { return labs.Request{}, true }
func (settled) Done(*labs.Client, *history.Op)                        {}
func (settled) Settled() bool                                         { return true }

func TestRecoveryWaitsForServersFirstSuccess(t *testing.T) {
	l := &load{Workload: settled{}}
	l.Done(nil, &history.Op{Outcome: history.Failed})
	if l.Settled() {
		t.Error("the recovery phase ends before anything succeeded")
	}
	l.Done(nil, &history.Op{Outcome: history.OK})
	if !l.Settled() {
		t.Error("it does not end when the workload has seen enough")
	}
	if r, _ := l.Next(nil, history.Safety); r.Deadline != answerWithin {
		t.Errorf("clients wait for %s", r.Deadline)
	}
}

func TestPoolLimitsDialsToStartingServer(t *testing.T) {
	dials, starting := 0, errors.New("the database system is starting up")
	var p pool[net.Conn]
	for range 20 {
		if _, err := p.take(func() (net.Conn, error) { dials++; return nil, starting }); err != starting {
			t.Fatal(err)
		}
	}
	if dials == 20 {
		t.Error("each of 20 requests made a connection")
	}
}

func TestUnreadableLogIsNamedInReason(t *testing.T) {
	doubts := checker.Func(func(*history.History) history.Result { return history.Doubted("the readers were slow") })
	last := history.Op{In: maelstrom.Poll{}, Phase: history.Final, Outcome: history.Failed}
	h := &history.History{Ops: []history.Op{last}}
	if r := readable(doubts).Check(h); !strings.Contains(r.Reason, "no final read got a reply (1 sent)") {
		t.Error(r.Reason)
	}
	last.Outcome = history.OK
	h.Ops = append(h.Ops, last)
	if r := readable(doubts).Check(h); r.Reason != "the readers were slow" {
		t.Error(r.Reason)
	}
}
