package sdk

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Checks extends a lab's assertions with those of its client.
type Checks struct {
	labs.Assertions
	All     []Check
	Nodes   []nodes.ID
	Timeout time.Duration // of one call
	Retry   time.Duration // for how long lab repeats the last evaluation if it ends with an error
	// AfterLoad is the least time from the end of the load to the last evaluation, in a run with faults.
	AfterLoad time.Duration
	// Request returns the request that calls a check. Its reply is an Evaluation with only Condition, Details and
	// Cites set.
	Request func(Check, *history.History) any
}

// An evaluator calls the checks of one run in rounds, one call at a time. The calls are events and not operations, so
// the checkers of the workload do not see them.
type evaluator struct {
	Checks
	cluster  labs.Cluster
	history  *history.History
	observer nodes.Observer
	ends     func() (load, reads time.Duration)

	loadEnd, readsEnd time.Duration // at the start of the round
	started, due      time.Duration // the starts of this round and of the next
	rounds            int
	isFalse           map[string]bool          // by check: its last result
	erringSince       map[string]time.Duration // by check: the first of its consecutive errors after the final reads
	finals            []Check                  // the final checks that lab has yet to call
	waiting, done     bool                     // waiting: a result of this round requires another round
}

const tick = 250 * time.Millisecond

// maxCites is the number of cited operations that an evaluation keeps.
const maxCites = 100

// Evaluate implements the evaluator of package labs.
func (c Checks) Evaluate(cluster labs.Cluster, h *history.History, o nodes.Observer,
	ends func() (load, reads time.Duration)) (done func() bool) {
	e := &evaluator{Checks: c, cluster: cluster, history: h, observer: o, ends: ends, isFalse: map[string]bool{}}
	e.erringSince = map[string]time.Duration{}
	e.finals = slices.DeleteFunc(slices.Clone(c.All), func(c Check) bool { return c.Kind != Final })
	cluster.After(tick, e.startRound)
	return func() bool { return e.done }
}

// startRound waits until a round is due, or until the load or the final reads end.
func (e *evaluator) startRound() {
	now := e.cluster.Now()
	load, reads := e.ends()
	if now < e.due && load == e.loadEnd && reads == e.readsEnd {
		e.cluster.After(tick, e.startRound)
		return
	}
	e.loadEnd, e.readsEnd = load, reads
	e.waiting = false
	e.started = now
	e.rounds++
	// A check usually reads all data, so rounds become rarer as the data grows.
	e.due = now + max(time.Second, time.Duration(len(e.history.Ops))*time.Millisecond)
	if load > 0 {
		e.due = now + (now-load)/2
	}
	var round []Check
	for _, c := range e.All {
		switch {
		case c.Kind == Always && !e.isFalse[c.Name]:
			round = append(round, c)
		case c.Kind == Eventually && load > 0: // it comes first, so that the invariants see the state in which it held
			round = slices.Insert(round, 0, c)
			if now < load+c.Wait {
				e.due = min(e.due, load+c.Wait)
			}
		}
	}
	e.call(round, 0)
}

// endRound schedules the next round. After the last round, it calls the final checks.
func (e *evaluator) endRound() {
	last := e.readsEnd > 0 && !e.waiting
	earliest := e.loadEnd + e.AfterLoad
	if last && len(e.history.Windows) > 0 && e.started < earliest {
		last = false
		e.due = min(e.due, earliest)
	}
	switch finals := e.finals; {
	case !last:
		e.cluster.After(tick, e.startRound)
	case len(finals) > 0:
		e.finals = nil
		e.call(finals, 0)
	default:
		e.done = true
	}
}

// call evaluates the rest of a round. tried is the number of nodes on which its first check has ended with an error.
func (e *evaluator) call(round []Check, tried int) {
	if len(round) == 0 {
		e.endRound()
		return
	}
	c, node := round[0], e.Nodes[(e.rounds+tried)%len(e.Nodes)]
	result := Evaluation{Kind: c.Kind, Message: c.Name, Last: e.readsEnd > 0}
	if e.loadEnd > 0 {
		result.Waited = e.cluster.Now() - e.loadEnd
	}
	from := nodes.Member{ID: tracetext.Checks, Region: e.history.Members[0].Region, Zone: e.history.Members[0].Zone}
	called := e.cluster.Now()
	timeout := cmp.Or(c.Timeout, e.Timeout)
	e.cluster.Call(from, node, e.Request(c, e.history), timeout, func(reply any, _ bool) {
		switch reply := reply.(type) {
		case Evaluation:
			result.Hit = true
			result.Condition, result.Details = reply.Condition, cut(reply.Details, maxDetails)
			result.Cites = reply.Cites[:min(len(reply.Cites), maxCites)]
			e.isFalse[c.Name] = !reply.Condition
			delete(e.erringSince, c.Name)
		case wire.Error:
			result.Details = cut(reply.Text, maxDetails)
		default:
			result.Details = "no reply within " + timeout.String()
		}
		if !result.Hit {
			result.Took = e.cluster.Now() - called
		}
		e.observer.Event(e.cluster.Now(), node, result)
		repeat := !result.Hit && !c.outOfTime(result)
		if repeat && tried+1 < len(e.Nodes) {
			e.call(round, tried+1)
			return
		}
		mayHold := c.Kind == Eventually && e.isFalse[c.Name] && result.Waited < c.Wait
		mayAnswer := repeat && result.Last && e.retry(c)
		if mayAnswer && c.Kind == Final {
			e.finals = append(e.finals, c)
		}
		e.waiting = e.waiting || mayHold || mayAnswer
		e.call(round[1:], 0)
	})
}

// retry schedules an early round after an error, and reports false if the errors have lasted too long. After a long
// rest, a server may have closed the client's connection.
func (e *evaluator) retry(c Check) bool {
	now := e.cluster.Now()
	e.erringSince[c.Name] = cmp.Or(e.erringSince[c.Name], now)
	if now >= e.erringSince[c.Name]+e.Retry {
		return false
	}
	e.due = min(e.due, now+time.Second)
	return true
}
