package multimaster

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
)

// The latency budgets of O15; see "Figures" in README.md. Each leaves room for a change of leader, but not for a lost
// message that has to be sent again.
const (
	homeWithin     = 40 * time.Millisecond  // a local range takes 3 ms, and half a tick more if a redirect waits for one
	togetherWithin = 60 * time.Millisecond  // several ranges of a region take 8 ms
	farWithin      = 250 * time.Millisecond // the farthest regions are 120 ms apart
	acrossWithin   = 450 * time.Millisecond // a transaction across regions takes about 250 ms
)

// The message budgets of O15.
const (
	workMessages = 12 // per request that reaches a leader: 8 for a log entry, and 2 if a router forwards the request
	pullMessages = 20 // per range and pull interval: three replicas pull, and the range logs a new mark
	partMessages = 40 // per participant of a two-phase commit: 20 for its own part, and the rest for the record and retries

	congestedAttempts = 3 // multiplies partMessages under overload, when most attempts meet a lock
)

// heartbeatMessages returns the budget per second for heartbeats and their replies, with a margin of 10%.
func (j *judge) heartbeatMessages() int {
	followers := 0
	for _, g := range j.layout.Groups() {
		followers += len(g.Voters) - 1
	}
	return int(time.Duration(2*followers) * 1100 * time.Millisecond / j.heartbeat)
}

// rangeMessages returns the budget per second for feeding one range to the analytics replicas.
func (j *judge) rangeMessages() int { return int(pullMessages * time.Second / j.pull) }

// operationMessages returns the budget for one operation. An analytics replica answers a query without any message.
func (j *judge) operationMessages(h *history.History, op *history.Op) int {
	ranges := j.route(h, op).ranges
	switch {
	case isQuery(op):
		return 0
	case ranges > 1 && j.congested(h)[op.Index]:
		return workMessages + congestedAttempts*partMessages*ranges
	case ranges > 1:
		return workMessages + partMessages*ranges
	}
	return workMessages
}

// regions returns the regions that owned a transaction's keys at its call, or nil if an owner is unknown. It looks up each key,
// because a part split off a moved range does not move back with that range.
func (j *judge) regions(h *history.History, op *history.Op) (all []string) {
	for _, key := range keysOf(op) {
		g := j.homes(h).at(key, op.Call)
		if g == nil {
			return nil
		}
		if !slices.Contains(all, g.Region) {
			all = append(all, g.Region)
		}
	}
	return all
}

// A route describes where the keys of a client's transaction were at its call. It is zero for other operations, and while a key
// has no owner.
type route struct {
	ranges  int
	regions []string // "" stands for a range in all regions
	local   bool     // the transaction never leaves its client's region
}

func (j *judge) route(h *history.History, op *history.Op) route {
	regions := j.regions(h, op)
	if !isTxn(op) || !ordinary(op) || regions == nil {
		return route{}
	}
	return route{j.homes(h).spanned(op), regions, len(regions) == 1 && regions[0] == op.Region && !j.throughStatus(op)}
}

// budget checks that a share of a class of transactions is answered within a limit.
func (j *judge) budget(
	h *history.History, tally *exempt.Tally, class string, perMille, atLeast int, limit time.Duration, of func(route) bool,
) checker.Checker {
	return checker.Calm{Class: class, Served: j.answered(h), PerMille: perMille, AtLeast: atLeast, Within: func(op *history.Op) time.Duration {
		if !tally.Request(op, hasOwner, j.unowned(h, op)) && of(j.route(h, op)) &&
			!tally.Request(op, uncongested, j.congested(h)[op.Index]) {
			return limit
		}
		return 0
	}}
}

func localSingle(r route) bool { return r.local && r.ranges == 1 }
func localMulti(r route) bool  { return r.local && r.ranges > 1 }

// costs judges O15.
func (j *judge) costs(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	o := j.homes(h)
	return j.withLoadNote(h, checker.All{
		j.budget(h, &tally, "local single-range transactions", 900, 50, homeWithin, localSingle),
		j.budget(h, &tally, "local multi-range transactions", 500, 8, togetherWithin, localMulti),
		j.budget(h, &tally, "cross-region transactions", 500, 8, acrossWithin, func(r route) bool { return len(r.regions) > 1 }),
		checker.Calm{
			Class: "remote single-range transactions and analytics queries", Served: j.answered(h), PerMille: 900,
			Within: func(op *history.Op) time.Duration {
				switch r := j.route(h, op); {
				case isQuery(op): // it may wait for the next pull
					return max(farWithin, j.pull)
				case r.ranges == 1 && !r.local && !tally.Request(op, uncongested, j.congested(h)[op.Index]):
					return farWithin
				}
				return 0
			},
		},
		checker.Calm{
			Class: "requests", PerMille: 980,
			Served: func(op *history.Op) bool { return op.Outcome != history.Unknown },
			Within: func(op *history.Op) time.Duration {
				if !ordinary(op) || tally.Request(op, uncongested, j.congested(h)[op.Index]) {
					return 0
				}
				return 900 * time.Millisecond
			},
			PerSecond: j.heartbeatMessages() + j.rangeMessages()*len(o.ranges()),
			Each:      func(op *history.Op) int { return j.operationMessages(h, op) },
		},
	}.Check(h))
}

// The latency budgets of O24. They are close to the medians under "Figures" in README.md.
const (
	usualHome     = 4500 * time.Microsecond // the median is about 3 ms
	usualTogether = 10 * time.Millisecond   // the median is about 8 ms
	usualFar      = 10 * time.Millisecond   // beyond the round trip
)

// usual judges O24.
func (j *judge) usual(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	return j.withLoadNote(h, checker.All{
		j.budget(h, &tally, "local single-range transactions", 750, 50, usualHome, localSingle),
		j.budget(h, &tally, "local multi-range transactions", 500, 8, usualTogether, localMulti),
		checker.Calm{
			Class: "transactions on a range in another region", Served: j.answered(h), PerMille: 500, AtLeast: 20,
			Within: func(op *history.Op) time.Duration {
				if tally.Request(op, uncongested, j.congested(h)[op.Index]) {
					return 0
				}
				at := j.route(h, op).regions
				if len(at) != 1 || at[0] == "" || at[0] == op.Region || len(j.layout.Participants(steps(op))) > 1 {
					return 0
				}
				return j.apart(at[0], op.Region) + usualFar
			},
		},
	}.Check(h))
}
