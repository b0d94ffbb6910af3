package multimaster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/nodes/replicated"
)

// expectPanic must be deferred.
func expectPanic(t *testing.T, text string) {
	if got := fmt.Sprint(recover()); !strings.Contains(got, text) {
		t.Errorf("the panic is %s, want %q", got, text)
	}
}

func TestUnsortedIndexViolatesInvariant(t *testing.T) {
	defer expectPanic(t, "not sorted")
	s := emptyStore(indexUnsigned, nil)
	s.put("a", &cell{value: -1})
	s.put("b", &cell{value: 1})
	s.blocks[0].check(savedRange{})
}

func TestPartThatAppliesTwiceViolatesInvariant(t *testing.T) {
	defer expectPanic(t, "repeated or obsolete")
	env := newPaper()
	m := newReplica(env)
	stuck := rangePart{Range: "A1", Epoch: 1, Data: m.state()} // it does not advance the progress
	apply(env, m, repeatEvery, &command{Kind: receive, Epoch: 1, State: marshal(stuck)})
}

// waitingReplica returns a range at whose leader a request waits for a transaction that is not committed.
func waitingReplica(env *paper) *machine {
	m := newReplica(env)
	m.submit(env, replicated.Asker{}, Txn{"s", 1, []Op{{F: Write, Key: "A1/a", Value: 1}}})
	return m
}

// checkWaiters checks all waiting requests as if they had waited for an hour.
func checkWaiters(env *paper, g *group) {
	g.lead.Late(env, 0, func(name string, w *replicated.Waiter) any {
		w.Ticks = periods(time.Hour, tick)
		g.checkWaiter(name, w)
		return nil
	})
}

func TestRequestMayWaitLongForCommit(t *testing.T) {
	env := newPaper()
	m := waitingReplica(env)
	checkWaiters(env, m.group)
	if !m.lead.begun(ID{"s", 1}, []Op{{F: Write, Key: "A1/a", Value: 1}}) {
		t.Error("the request no longer waits")
	}
}

func TestUnansweredRequestViolatesInvariant(t *testing.T) {
	defer expectPanic(t, "the transaction has ended")
	env := newPaper()
	m := waitingReplica(env)
	m.group.Do(env, &command{Kind: forget}) // takes the place of the transaction's command, and sends no reply
	checkWaiters(env, m.group)
}
