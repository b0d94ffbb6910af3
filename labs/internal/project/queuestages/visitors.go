package queuestages

import (
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
)

// This file has the consumer group of the visitors. A visitor is a consumer that joins once and then crashes. So sessions
// end throughout a run, and the other groups still get their work done.

const (
	visitorGroup = "audit"
	visitEvery   = 3 * time.Second
)

// visitors sends its requests through the clients of the producers.
type visitors struct {
	count int // of the requests so far
	due   time.Duration
}

// next returns the request that is due, or nil. The first request is a leave, when the group does not exist yet.
func (v *visitors) next(c *labs.Client, w *workload, phase history.Phase) any {
	if v.count == 0 {
		return msg.Leave(v.join())
	}
	if phase != history.Safety || w.now < v.due || c.Contending() {
		return nil
	}
	v.due = w.now + visitEvery
	join := v.join()
	if others := w.members[consumerGroups()[0]]; v.count%2 == 1 && len(others) > 0 {
		join.Member = pick(c.Rand, others).name() // a name is unique only within its group
	}
	return join
}

// final returns the requests that show whether all visitors have been removed. The last one must get all shards.
func (v *visitors) final() []any {
	join := v.join()
	return []any{msg.Leave(join), join}
}

// join returns the join of a new visitor.
func (v *visitors) join() msg.Join {
	v.count++
	return msg.Join{Group: visitorGroup, Member: fmt.Sprint("v", v.count)}
}

func isVisit(op *history.Op) bool {
	id, _ := consumerOf(op.In)
	return id.group == visitorGroup
}
