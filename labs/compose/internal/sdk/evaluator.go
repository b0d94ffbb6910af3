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
	Timeout time.Duration // of one call
	Retry   time.Duration // for how long lab repeats the last evaluation if it ends with an error
	// AfterLoad is the least time from the end of the load to the last evaluation, in a run with faults.
	AfterLoad time.Duration
	// Request returns the request that calls a check. The alteration is 0 for the true history. The reply is an Evaluation
	// with only Condition, Details, Cites and Exited set.
	Request func(c Check, h *history.History, alteration int) any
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
	last              map[place]Evaluation    // the last call
	isFalse           map[place]bool          // the last result
	erringSince       map[place]time.Duration // the first of the consecutive errors after the final reads
	finals            []task                  // the calls of final checks that lab has yet to make
	finishing         bool                    // finals has been filled
	waiting, done     bool                    // waiting: a result of this round requires another round
}

// A place is a check on one node.
type place struct {
	check string
	node  nodes.ID
}

// A task is one call of a round.
type task struct {
	Check
	node       nodes.ID
	others     []nodes.ID // to try in turn after an error
	alteration int        // see Checks.Request
}

const tick = 250 * time.Millisecond

// maxCites is the number of cited operations that an evaluation keeps.
const maxCites = 100

// Evaluate implements the evaluator of package labs.
func (c Checks) Evaluate(cluster labs.Cluster, h *history.History, o nodes.Observer,
	ends func() (load, reads time.Duration)) (done func() bool) {
	e := &evaluator{Checks: c, cluster: cluster, history: h, observer: o, ends: ends}
	e.last, e.isFalse, e.erringSince = map[place]Evaluation{}, map[place]bool{}, map[place]time.Duration{}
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
	var round []task
	for _, c := range e.All {
		refuted := func(node nodes.ID) bool { return e.isFalse[place{c.Name, node}] }
		switch {
		case c.Kind == Always && !slices.ContainsFunc(c.Nodes, refuted):
			round = append(round, e.tasks(c)...)
		case c.Kind == Eventually && load > 0: // it comes first, so that the invariants see the state in which it held
			round = slices.Insert(round, 0, e.tasks(c)...)
			if now < load+c.Wait {
				e.due = min(e.due, load+c.Wait)
			}
		}
	}
	e.call(round)
}

// mayBeLast reports whether this round is late enough to be the last one.
func (e *evaluator) mayBeLast() bool {
	return e.readsEnd > 0 && (len(e.history.Windows) == 0 || e.started >= e.loadEnd+e.AfterLoad)
}

// tasks returns the calls of a check in this round. The last round calls every node, and an eventual check calls every node
// on which it does not hold yet. Otherwise the nodes take turns.
func (e *evaluator) tasks(c Check) (all []task) {
	turns := c.Nodes
	if c.Kind != Always || e.mayBeLast() {
		turns = c.obliged(e.history)
	}
	for _, node := range turns {
		if e.mayBeLast() || c.Kind == Eventually && !e.last[place{c.Name, node}].Condition {
			all = append(all, task{Check: c, node: node})
		}
	}
	if all != nil {
		return all
	}
	turn := e.rounds % len(turns)
	return []task{{Check: c, node: turns[turn], others: slices.Concat(turns[turn+1:], turns[:turn])}}
}

// endRound schedules the next round. After the last round, it calls the final checks.
func (e *evaluator) endRound() {
	if e.readsEnd > 0 && !e.waiting && !e.mayBeLast() {
		e.due = min(e.due, e.loadEnd+e.AfterLoad)
	}
	if e.waiting || !e.mayBeLast() {
		e.cluster.After(tick, e.startRound)
		return
	}
	for _, c := range e.All {
		if c.Kind == Final && !e.finishing {
			e.finals = append(e.finals, e.tasks(c)...)
		}
	}
	finals := e.finals
	e.finals, e.finishing = nil, true
	if e.done = len(finals) == 0; !e.done {
		e.call(finals)
	}
}

// call makes the remaining calls of a round.
func (e *evaluator) call(round []task) {
	if len(round) == 0 {
		e.endRound()
		return
	}
	t := round[0]
	result := Evaluation{Kind: t.Kind, Message: t.Name, Last: e.readsEnd > 0, Altered: t.alteration > 0}
	if e.loadEnd > 0 {
		result.Waited = e.cluster.Now() - e.loadEnd
	}
	from := nodes.Member{ID: tracetext.Checks, Region: e.history.Members[0].Region, Zone: e.history.Members[0].Zone}
	called := e.cluster.Now()
	timeout := cmp.Or(t.Timeout, e.Timeout)
	e.cluster.Call(from, t.node, e.Request(t.Check, e.history, t.alteration), timeout, func(reply any, _ bool) {
		switch reply := reply.(type) {
		case Evaluation:
			result.Hit, result.Exited = !reply.Exited, reply.Exited
			result.Condition, result.Details = reply.Condition, cut(reply.Details, maxDetails)
			result.Cites = reply.Cites[:min(len(reply.Cites), maxCites)]
		case wire.Error:
			result.Details = cut(reply.Text, maxDetails)
		default:
			result.Details = "no reply within " + timeout.String()
		}
		if !result.Hit {
			result.Took = e.cluster.Now() - called
		}
		e.observer.Event(e.cluster.Now(), t.node, result)
		e.call(e.next(t, result, round[1:]))
	})
}

// next records the result of a task, and returns the calls that the round has left.
func (e *evaluator) next(t task, result Evaluation, rest []task) []task {
	if !result.Altered {
		at := place{t.Name, t.node}
		if e.last[at] = result; result.Hit {
			e.isFalse[at] = !result.Condition
			delete(e.erringSince, at)
		}
		if !result.Hit && len(t.others) > 0 {
			t.node, t.others = t.others[0], t.others[1:]
			return slices.Insert(rest, 0, t)
		}
		if result.Violated() || t.unfinished(result) { // another node would add nothing
			return slices.DeleteFunc(rest, func(other task) bool { return other.Name == t.Name })
		}
		mayHold := t.Kind == Eventually && e.isFalse[at] && result.Waited < t.Wait
		mayAnswer := !result.Hit && result.Last && e.retry(at)
		if mayAnswer && t.Kind == Final {
			e.finals = append(e.finals, t)
		}
		e.waiting = e.waiting || mayHold || mayAnswer
	}
	// The altered histories come after all other calls, because they may upset the client.
	pending := func(other task) bool { return other.Name == t.Name }
	if result.Condition && t.alteration < t.Alterations && !slices.ContainsFunc(slices.Concat(rest, e.finals), pending) {
		t.alteration++
		e.finals = append(e.finals, t)
	}
	return rest
}

// retry schedules an early round after an error, and reports false if the errors have lasted too long. After a long
// rest, a server may have closed the client's connection.
func (e *evaluator) retry(at place) bool {
	now := e.cluster.Now()
	e.erringSince[at] = cmp.Or(e.erringSince[at], now)
	if now >= e.erringSince[at]+e.Retry {
		return false
	}
	e.due = min(e.due, now+time.Second)
	return true
}
