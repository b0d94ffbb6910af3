package standard

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A category of requests is stuck if this many due requests in a row fail, over more than this time.
const (
	stuckRequests = 8
	stuckTime     = 2 * time.Second
)

// Progress is the guarantee that a system does its work under any mix of faults. A request is due if its client could
// reach all groups that the request needs, from Settle before the call until the deadline. The recorded faults
// decide that, never the nodes' own reports. The wait for Settle ends early once the groups have done a request of the
// same kind through the same node.
//
// Single due requests may fail, for example in a conflict. A category of due requests violates the guarantee if it is
// stuck, or if significantly more than half of its requests fail.
type Progress struct {
	ID, Name, Statement string
	Requests            string // a plural noun: "transactions"

	// Needs returns the groups that an operation needs, or nil if the guarantee does not cover the operation.
	Needs func(h *history.History, op *history.Op) []Group
	// Done reports whether the work that an operation requests was done in time. A prompt reply is not enough.
	Done func(h *history.History, op *history.Op) bool
	// Kind names the kind of an operation, as a plural noun: "payments between shards". The categories are each kind as
	// a whole, each kind on each group, and each kind from each region.
	Kind func(h *history.History, op *history.Op) string
	// Impairs, if not nil, returns the nodes that an admin operation or a clock fault may keep from working.
	Impairs func(w history.Window) []string

	Settle   time.Duration // the time that a group needs to replace its leader
	Deadline time.Duration // the time in which the work must be done; 0: 1 s
	MaxDelay time.Duration // the added delay of a link or a disk that leaves enough time; 0: Deadline/20
}

// A Group is a set of nodes that can work while a quorum of them is connected.
type Group struct {
	Name    string // identifies Members and Quorum: "shard US1"
	Members []nodes.ID
	Quorum  int // 0: a majority
}

// Guarantee returns the rule as a guarantee.
func (p Progress) Guarantee() labs.Guarantee {
	return labs.Guarantee{
		ID: p.ID, Name: p.Name, Statement: p.Statement, Under: labs.SafetyFaults, Class: labs.ClassLiveness, Checker: p,
	}
}

// A category has the due requests of one kind, possibly narrowed to a group or to the clients of a region.
type category struct{ kind, group, region string }

func (c category) String() string {
	switch {
	case c.group != "":
		return c.kind + " on " + c.group
	case c.region != "":
		return c.kind + " from " + c.region
	}
	return c.kind
}

// A route leads one kind of request through a node to a group.
type route struct{ kind, node, group string }

// lastCall returns the last call among the operations that had returned before the given time, or 0.
func lastCall(ops []*history.Op, before time.Duration) time.Duration {
	for _, op := range slices.Backward(ops) {
		if op.Return < before {
			return op.Call
		}
	}
	return 0
}

type dueRequest struct {
	*history.Op
	done bool
}

// Check judges the requests of the fault phase and of the recovery phase. Its evidence has the time in which any fault
// was active, and the part of that time in which a due request was between its call and its deadline.
func (p Progress) Check(h *history.History) history.Result {
	p.Deadline = cmp.Or(p.Deadline, time.Second)
	reach := p.Reachability(h)
	categories := map[category][]dueRequest{}
	samples := history.Samples{What: p.Requests + " were due", Minimum: 20}
	successes := map[route][]*history.Op{}
	var done int
	var judged, judgedUntil time.Duration
	for i := range h.Ops {
		op := &h.Ops[i]
		deadline := op.Call + p.Deadline
		if op.Phase == history.WarmUp || op.Phase == history.Final || deadline > h.End {
			continue
		}
		groups := p.Needs(h, op)
		gaveUp := op.ClientFault == nemesis.Retry || op.ClientFault == nemesis.Pipeline // it did not await the reply
		if groups == nil || gaveUp {
			continue
		}
		request := dueRequest{op, p.Done(h, op)}
		kind, from := p.Kind(h, op), op.Call
		for _, g := range groups {
			key := route{kind, op.Node, g.Name}
			from = min(from, max(op.Call-p.Settle, lastCall(successes[key], op.Call)))
			if request.done && op.Outcome == history.OK {
				successes[key] = append(successes[key], op)
			}
		}
		if !reach.Reaches(op, groups, from, deadline) {
			continue
		}
		if request.done {
			done++
		}
		samples.Add(h, op.Call)
		judged += reach.faultTime(max(op.Call, judgedUntil), deadline)
		judgedUntil = deadline

		add := func(c category) { categories[c] = append(categories[c], request) }
		add(category{kind: kind})
		add(category{kind: kind, region: op.Region})
		for _, g := range groups {
			add(category{kind: kind, group: g.Name})
		}
	}

	var found history.Result
	for _, c := range slices.SortedFunc(maps.Keys(categories), func(a, b category) int { return cmp.Compare(a.String(), b.String()) }) {
		found = found.Or(p.judge(c, categories[c]))
	}
	faulty := reach.faultTime(0, h.End)
	r := history.Passed("%d of %d due %s were done", done, samples.Count, p.Requests)
	if faulty > 0 {
		r = history.Passed("%s; some were due for %d%% of the time under faults", r.Reason, 100*judged/faulty)
	}
	r = found.Or(r).Sampled(samples)
	r.Evidence = map[string]any{"done": done, "fault_ms": faulty.Milliseconds(), "judged_fault_ms": judged.Milliseconds()}
	return r
}

// judge returns the violations among the due requests of a category, which are in call order.
func (p Progress) judge(c category, requests []dueRequest) (found history.Result) {
	var failed, streak []dueRequest
	var length time.Duration // of the streak, without the periods in which no request was waiting
	for i, request := range requests {
		if request.done {
			streak, length = streak[:0], 0
			continue
		}
		if len(streak) > 0 {
			length += min(request.Call-requests[i-1].Call, p.Deadline)
		}
		failed, streak = append(failed, request), append(streak, request)
		ends := i+1 == len(requests) || requests[i+1].done
		if ends && len(streak) >= stuckRequests && length > stuckTime {
			found = found.Or(p.violation(c, streak, len(streak), length-stuckTime))
		}
	}
	if checker.BelowShare(len(requests)-len(failed), len(requests), 500) {
		found = found.Or(p.violation(c, failed, len(requests), (failed[len(failed)-1].Call-failed[0].Call)/4))
	}
	return found
}

// violation reports the failed requests among a number of due ones. Losing the time excess could explain it.
func (p Progress) violation(c category, failed []dueRequest, due int, excess time.Duration) history.Result {
	var examples []int
	for _, request := range failed[:min(5, len(failed))] {
		examples = append(examples, request.Index)
	}
	from, to := failed[0].Call, failed[len(failed)-1].Call+p.Deadline
	return history.Refuted(examples, "from %s to %s, %d of %d %s were not done, although their clients could reach "+
		"the nodes that they needed", history.Seconds(from), history.Seconds(to), len(failed), due, c.String()).
		As("no-progress").Late(from-p.Settle, to, excess)
}
