package queuestages

import (
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// An operator promotes one keyspace once in a run, and requests reports from the keyspace's old home. It acts through
// the clients of the producers.
type operator struct {
	home  string        // the keyspace
	delay time.Duration // from the end of the warm-up to the promotion
	due   time.Duration

	requested, waiting, promoted bool
}

func newOperator(r *rand.Rand) *operator {
	return &operator{home: pick(r, []string{"A", "B"}), delay: 4*time.Second + time.Duration(r.Int64N(int64(time.Second)))}
}

// next returns the operator's request for a client of a group, or nil.
func (o *operator) next(c *labs.Client, group string, phase history.Phase, now time.Duration) any {
	if phase == history.WarmUp {
		return nil
	}
	if o.due == 0 {
		o.due = now + o.delay
	}
	switch {
	case group == o.home && o.requested && phase != history.Recovery: // a node that a fault isolates may give a stale report
		if percent(c.Rand, 20) {
			return o.request(group)
		}
	case group == o.home || o.promoted:
		if percent(c.Rand, 5) {
			return o.routine(c, group)
		}
	case (!o.waiting || c.Contending()) && (now >= o.due || phase == history.Recovery):
		o.requested, o.waiting = true, true
		return o.request(group)
	}
	return nil
}

// routine is like request, but sometimes requests the report of the keyspace that is not promoted.
func (o *operator) routine(c *labs.Client, group string) any {
	if group != o.home && o.promoted && percent(c.Rand, 25) {
		return Report{Home: group}
	}
	return o.request(group)
}

// request returns the operator's request about the promoted keyspace for a group.
func (o *operator) request(group string) any {
	if group == o.home {
		return Report{Home: o.home}
	}
	return Promote{Home: o.home}
}

func (o *operator) done(op *history.Op) {
	if _, ok := op.In.(Promote); ok {
		o.waiting, o.promoted = false, o.promoted || op.Outcome == history.OK
	}
}
