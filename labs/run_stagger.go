package labs

import (
	"context"
	"math/rand/v2"
	"time"
)

// A stagger is the one sequence of requests that all clients share; see Defaults.Staggered. The gaps between requests are
// uniform between 0 and twice the mean. A request that finds every client busy waits, and so delays all later requests.
type stagger struct {
	e       *engine
	rand    *rand.Rand
	next    time.Duration // when the next request is due
	blocked bool          // it is overdue, and waits for a client
}

// schedule sets the timer of the next request.
func (s *stagger) schedule() {
	s.e.sendAfter(max(0, s.next-s.e.cluster.Now()), s.due)
}

// due assigns the next request to a random idle client.
func (s *stagger) due() {
	if !s.e.loading {
		return
	}
	var free []*client
	for _, c := range s.e.clients {
		if !c.busy && c.overdue == 0 && !c.manual {
			free = append(free, c)
		}
	}
	if s.blocked = len(free) == 0; s.blocked {
		return
	}
	if c := free[s.rand.IntN(len(free))]; c.crashed == 0 && s.e.idle == 0 && !s.e.thinsOut(c) {
		c.overdue = 1
		c.proceed()
	}
	s.next += time.Duration(s.rand.Int64N(2*int64(time.Second)/int64(s.e.o.Rate) + 1))
	s.schedule()
}

// freed is called when an operation has returned. It resumes the requests if they were waiting for an idle client. s
// may be nil.
func (s *stagger) freed() {
	if s != nil && s.blocked {
		s.blocked, s.next = false, s.e.cluster.Now()+time.Nanosecond
		s.schedule()
	}
}

// runIdleRecovery runs the recovery phase of a run with Defaults.Staggered. After the last operation has returned, it
// waits for the duration "rest", unless the workload reports that it has settled. Stalls of a busy machine extend the
// wait by at most 2*rest.
func (e *engine) runIdleRecovery(ctx context.Context, rest, end time.Duration) error {
	if err := e.stopLoad(ctx, end); err != nil {
		return err
	}
	if s, ok := e.work.(Settler); ok && s.Settled() {
		return nil
	}
	start := e.cluster.Now()
	for ctx.Err() == nil && !e.tooManyCrashes() {
		now, to := e.cluster.Now(), start+rest+min(e.stalledSince(start), 2*rest)
		if now >= to {
			break
		}
		if err := e.step(min(now+checkInterval, to), end); err != nil {
			return err
		}
	}
	return nil
}
