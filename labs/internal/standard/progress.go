package standard

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A category of requests is stuck if this many due requests in a row fail, over more than this time.
const (
	stuckRequests = 8
	stuckTime     = 2 * time.Second
)

// Within sustainedTime, a system may be stuck once. It must do the remaining share of its due requests, which is 90%.
const (
	sustainedTime     = 20 * time.Second
	sustainedPerMille = int(1000 * (sustainedTime - stuckTime) / sustainedTime)
)

// Progress is the guarantee that a system does the work that the faults leave possible. A request is due if its client could
// reach all groups that the request needs, from Settle before the call until the deadline. The recorded faults
// decide that, never the nodes' own reports. The wait for Settle ends early once the groups have done a request of the
// same kind through the same node.
//
// Single due requests may fail, for example in a conflict. A category of due requests violates the guarantee if it is
// stuck, or if significantly more than half of its requests fail. So do all due requests together, if significantly
// fewer than sustainedPerMille are done over sustainedTime.
type Progress struct {
	ID, Name string
	Work     string // says when a request is done: "a transaction commits"
	Requests string // a plural noun: "transactions"

	// Needs returns the groups that an operation needs, or nil if the guarantee does not cover the operation.
	Needs func(h *history.History, op *history.Op) []Group
	// Exempt lists the exemptions of the design.
	Exempt exempt.Rules
	// Done reports whether the work that an operation requests was done in time. A prompt reply is not enough.
	Done func(h *history.History, op *history.Op) bool
	// Conflicts exempts the requests that may have lost to concurrent ones, but only from the sustained share.
	Conflicts exempt.Rules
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
	conflicts := ""
	if p.Conflicts != nil {
		conflicts = ", not counting conflicts"
	}
	return labs.Guarantee{
		ID: p.ID, Name: p.Name, Under: labs.SafetyFaults, Class: labs.ClassLiveness, Checker: p,
		Statement: fmt.Sprintf("While faults leave the required nodes healthy and connected, %s within %s. This holds for %s of "+
			"the requests in any %s%s, and for most requests of each kind. No kind fails %d times in a row for over %s.",
			p.Work, judging.Limit(cmp.Or(p.Deadline, time.Second)), judging.Percent(sustainedPerMille), judging.Limit(sustainedTime),
			conflicts, stuckRequests, judging.Limit(stuckTime)),
		Assumptions: p.assumptions(),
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

// listIn returns the list of a key, which it adds if necessary. The caller can append to the list without a second lookup.
func listIn[K comparable, T any](lists map[K]*[]T, key K) *[]T {
	list := lists[key]
	if list == nil {
		list = new([]T)
		lists[key] = list
	}
	return list
}

type dueRequest struct {
	*history.Op
	done     bool
	lossy    bool // it would be due but for light loss
	lossless int  // if lossy: see [Reachability.lossless]
}

// Check judges the requests of the fault phase and of the recovery phase. Its evidence has the time in which any fault
// was active, and the part of that time in which a due request was between its call and its deadline.
func (p Progress) Check(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	p.Deadline = cmp.Or(p.Deadline, time.Second)
	reach, despiteLoss := p.Reachability(h), p.reachability(h, lightLossPerMille)
	obstacles, lowLoss := p.obstacles(), p.lowLoss()
	sustained := make([]dueRequest, 0, len(h.Ops))
	due := make([]dueRequest, 0, len(h.Ops))
	categories := map[category]*[]int32{} // positions in due
	samples := history.Samples{What: p.Requests + " were due", Minimum: 20}
	successes := map[route]*[]*history.Op{}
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
		if groups == nil || tally.Request(op, clientWaits, gaveUp) || tally.Exempts(h, op, p.Exempt) {
			continue
		}
		request := dueRequest{Op: op, done: p.Done(h, op)}
		kind, from := p.Kind(h, op), op.Call
		for _, g := range groups {
			earlier := listIn(successes, route{kind, op.Node, g.Name})
			from = min(from, max(op.Call-p.Settle, lastCall(*earlier, op.Call)))
			if request.done && op.Outcome == history.OK {
				*earlier = append(*earlier, op)
			}
		}
		if !reach.Reaches(op, groups, from, deadline) {
			if o := despiteLoss.obstacle(op, groups, from, deadline); tally.Request(op, obstacles[o], o != noObstacle) {
				continue
			}
			request.lossy, request.lossless = true, despiteLoss.lossless(from, deadline)
		}
		add := func(c category) {
			positions := listIn(categories, c)
			*positions = append(*positions, int32(len(due)))
		}
		add(category{kind: kind})
		add(category{kind: kind, region: op.Region})
		for _, g := range groups {
			add(category{kind: kind, group: g.Name})
		}
		due = append(due, request)
		if tally.Request(op, lowLoss, request.lossy) || tally.Exempts(h, op, p.Conflicts) {
			continue
		}
		if request.done {
			done++
		}
		sustained = append(sustained, request)
		samples.Add(h, op.Call)
		judged += reach.faultTime(max(op.Call, judgedUntil), deadline)
		judgedUntil = deadline
	}

	var found history.Result
	var requests []dueRequest
	for _, c := range slices.SortedFunc(maps.Keys(categories), func(a, b category) int { return cmp.Compare(a.String(), b.String()) }) {
		requests = requests[:0]
		for _, i := range *categories[c] {
			requests = append(requests, due[i])
		}
		lossy := p.judgeLossy(c, requests)
		requests = slices.DeleteFunc(requests, func(r dueRequest) bool { return r.lossy })
		found = found.Or(p.judge(c, requests)).Or(lossy)
	}
	found = found.Or(p.judgeSustained(sustained))
	faulty := reach.faultTime(0, h.End)
	r := history.Passed("%d of %d due %s were done", done, samples.Count, p.Requests)
	if faulty > 0 {
		r = history.Passed("%s; some were due for %d%% of the time under faults", r.Reason, 100*judged/faulty)
	}
	r = r.Summarized("%d of %d served", done, samples.Count)
	r = found.Or(r).Sampled(samples)
	r.Evidence = map[string]any{"done": done, "fault_ms": faulty.Milliseconds(), "judged_fault_ms": judged.Milliseconds()}
	return r
}

// streaks yields each series of at least stuckRequests failures among requests, which are in call order. It also yields
// the length of the series, without the periods in which no request was waiting.
func (p Progress) streaks(requests []dueRequest) iter.Seq2[[]dueRequest, time.Duration] {
	return func(yield func([]dueRequest, time.Duration) bool) {
		first, length := 0, time.Duration(0)
		for i, request := range requests {
			if request.done {
				first, length = i+1, 0
				continue
			}
			if i > first {
				length += p.gap(requests, i)
			}
			ends := i+1 == len(requests) || requests[i+1].done
			if ends && i+1-first >= stuckRequests && !yield(requests[first:i+1], length) {
				return
			}
		}
	}
}

// gap returns the time from the call before requests[i] to its own call, but at most the deadline.
func (p Progress) gap(requests []dueRequest, i int) time.Duration {
	return min(requests[i].Call-requests[i-1].Call, p.Deadline)
}

// judge returns the violations among the due requests of a category.
func (p Progress) judge(c category, requests []dueRequest) (found history.Result) {
	for streak, length := range p.streaks(requests) {
		if length > stuckTime {
			found = found.Or(p.violation(c, streak, len(streak), length-stuckTime))
		}
	}
	return found.Or(p.judgeShare(c, requests, 500))
}

// judgeLossy returns the series of failures that light loss cannot explain. Loss may cost one failover, and any request
// that loses a message. At 3%, that explains 8 failures in a row, and at 10% it explains 53.
func (p Progress) judgeLossy(c category, requests []dueRequest) (found history.Result) {
	for streak, length := range p.streaks(requests) {
		chance := 1000
		for _, request := range streak {
			if request.lossy {
				chance = min(chance, request.lossless)
			}
		}
		if excess := length - stuckTime - p.Settle; excess > 0 && checker.BelowShare(0, len(streak), chance) {
			found = found.Or(p.violation(c, streak, len(streak), excess))
		}
	}
	return found
}

// judgeSustained returns the periods of sustainedTime in which too few requests were done. A period starts every stuckTime.
// Time in which no request was due does not count.
func (p Progress) judgeSustained(requests []dueRequest) (found history.Result) {
	elapsed := make([]time.Duration, len(requests))
	for i := 1; i < len(requests); i++ {
		elapsed[i] = elapsed[i-1] + p.gap(requests, i)
	}
	for start := time.Duration(0); ; start += stuckTime {
		first, _ := slices.BinarySearch(elapsed, start)
		end, _ := slices.BinarySearch(elapsed, start+sustainedTime)
		if end == len(requests) {
			return found
		}
		found = found.Or(p.judgeShare(category{kind: p.Requests}, requests[first:end], sustainedPerMille))
	}
}

// judgeShare returns a violation if significantly fewer than perMille of the requests were done.
func (p Progress) judgeShare(c category, requests []dueRequest, perMille int) history.Result {
	var failed []dueRequest
	for _, request := range requests {
		if !request.done {
			failed = append(failed, request)
		}
	}
	if !checker.BelowShare(len(requests)-len(failed), len(requests), perMille) {
		return history.Result{}
	}
	tolerated := (failed[len(failed)-1].Call - failed[0].Call) * time.Duration(1000-perMille) / 1000
	return p.violation(c, failed, len(requests), tolerated/2)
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
