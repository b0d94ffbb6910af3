// Package standard builds the guarantees that every design has: availability while a node or a region fails, recovery
// after the last fault, and the implementation checks of Raft. A lab describes its requests and gets the statement, the
// bounds and the checker.
package standard

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Requests describes the client requests that an availability or recovery guarantee covers.
type Requests struct {
	Name   string                                        // a plural noun: "transactions"
	Of     func(h *history.History, op *history.Op) bool // selects them; nil: all operations
	Served func(op *history.Op) bool                     // reports that one was answered; nil: [labs.Answered]
	Writes func(op *history.Op) []string                 // see [checker.Availability.Writes]

	Exempt exempt.Rules // for the requests that Of selects

	Deadline time.Duration // a later answer does not count; 0: 1 s
	AtLeast  int           // the number of requests that a pass needs; 0: 50
}

// Matching adapts a predicate that does not need the history to [Requests.Of].
func Matching(is func(op *history.Op) bool) func(*history.History, *history.Op) bool {
	return func(_ *history.History, op *history.Op) bool { return is(op) }
}

func (r Requests) has(h *history.History, op *history.Op) bool { return r.Of == nil || r.Of(h, op) }

func (r Requests) served() func(*history.Op) bool {
	if r.Served == nil {
		return labs.Answered
	}
	return r.Served
}

// An Outage is a guarantee about the requests that are made while one kind of fault is active.
type Outage struct {
	ID, Name, Statement string
	Exercised           func(nemesis.Schedule) (why string)
	Requests            Requests

	// Scope returns the part of the system that the active faults make unavailable, such as a region's name. ok is
	// false if the guarantee does not apply to these faults.
	Scope func(h *history.History, f checker.Faults) (scope string, ok bool)
	// Unless lists the faults under which the guarantee does not apply, although Scope accepts them.
	Unless []FaultRule
	// Covers selects the requests that the guarantee covers, given the scope and the active faults. If it is nil, all
	// of Requests are covered.
	Covers func(h *history.History, op *history.Op, scope string, f checker.Faults) bool
	// Except exempts some of the covered requests, given the same arguments as Covers.
	Except []ScopedRule
	// Per assigns each request to a category. Gaps in service are measured separately for each category; see
	// [checker.Availability.Per].
	Per func(op *history.Op) string

	Refuse   bool          // no covered request may succeed
	Settle   time.Duration // time after the fault starts in which nothing is required, such as [judging.Failover]
	Grace    time.Duration // time after a heal in which the fault still counts: [judging.Failover]; 0: 3 s
	Gap      time.Duration // the longest time without an answer; 0: 2 s
	PerMille int           // the share that must be answered; 0: 990
	Least    time.Duration // see [checker.Availability.Least]

	during func(checker.Faults) bool
}

// Guarantee returns the outage as a guarantee.
func (o Outage) Guarantee() labs.Guarantee {
	return labs.Guarantee{
		ID: o.ID, Name: o.Name, Statement: o.Statement, Under: labs.SafetyFaults, Exercised: o.Exercised,
		Assumptions: o.assumptions(), Liveness: true, Checker: o,
	}
}

// Check judges the requests that were made during the outage.
func (o Outage) Check(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	scopeOf := o.cachedScope(h)
	inScenario := make(map[int]bool)
	a := checker.Availability{
		Class: o.Requests.Name,
		When: func(f checker.Faults) bool {
			_, ok := o.Scope(h, f)
			return ok && !slices.ContainsFunc(o.Unless, func(r FaultRule) bool { return r.Broken(h, f) })
		},
		Of: func(op *history.Op, f checker.Faults) bool {
			inScenario[op.Index] = true
			covered := o.Requests.has(h, op) && (o.Covers == nil || o.Covers(h, op, scopeOf(f), f))
			excepts := func(r ScopedRule) bool { return tally.Request(op, r.Assumption, r.Broken(h, op, scopeOf(f), f)) }
			return covered && !slices.ContainsFunc(o.Except, excepts) && !tally.Exempts(h, op, o.Requests.Exempt)
		},
		During: o.during, Per: o.Per, Refuse: o.Refuse, Settle: o.Settle, Gap: o.Gap, PerMille: o.PerMille, Least: o.Least,
		Deadline: o.Requests.Deadline, AtLeast: o.Requests.AtLeast, Grace: o.Grace,
	}
	if !o.Refuse {
		a.Served, a.Writes = o.Requests.served(), o.Requests.Writes
	}
	if o.Refuse && o.Settle == 0 { // no time limit is involved, so no stall can explain a success
		h = soften.With(h, nil)
	}
	result = a.Check(h)
	o.countOutside(h, inScenario, &tally)
	return result
}

// cachedScope returns a function that calls Scope once for each period of equal faults, because Scope may read all
// windows of the history. The operations of a period get the same slices of faults, so their addresses identify it.
func (o Outage) cachedScope(h *history.History) func(checker.Faults) string {
	type identity struct {
		first *history.Window
		count int
	}
	identify := func(windows []history.Window) identity {
		if len(windows) == 0 {
			return identity{}
		}
		return identity{&windows[0], len(windows)}
	}
	scopes := map[[2]identity]string{}
	return func(f checker.Faults) string {
		period := [2]identity{identify(f.Active), identify(f.Recent)}
		scope, known := scopes[period]
		if !known {
			scope, _ = o.Scope(h, f)
			scopes[period] = scope
		}
		return scope
	}
}

// OneNodeDown returns A1: requests are answered while one node is down, frozen or cut off. It is also enforced while no
// node is down. A heal may need an election just as a failure does, so both get the failover time.
func OneNodeDown(t nodes.Topology, r Requests) Outage {
	failover := judging.Failover(t)
	return Outage{
		ID: "A1", Name: "available-one-node-down",
		Statement: fmt.Sprintf("Starting %s after one node crashes, pauses or is cut off, "+
			"99%% of %s are answered, and no outage exceeds 2 s.",
			judging.Limit(failover), r.Name),
		Exercised: labs.DownsOne, Requests: r, Settle: failover, Grace: failover, during: judging.NodeDown,
		Scope: func(_ *history.History, f checker.Faults) (string, bool) {
			return "", labs.OneDown(len(t.Members), labs.Harmful(f.All()))
		},
		Unless: []FaultRule{{noFlapping, func(_ *history.History, f checker.Faults) bool {
			return slices.ContainsFunc(labs.Harmful(f.All()), func(w history.Window) bool { return !w.Steady() })
		}}},
	}
}

// RegionCut returns an outage in which one region is cut off and no other harmful fault is active or was just healed. The
// scope is that region. covers may be [Inside], [Outside] or nil. The statement is prefixed with the condition.
func RegionCut(
	t nodes.Topology, id, name, claim string, r Requests,
	covers func(*history.History, *history.Op, string, checker.Faults) bool,
) Outage {
	return Outage{
		ID: id, Name: name, Statement: "While one region is cut off, " + claim,
		Exercised: labs.CutsRegion, Requests: r, Covers: covers, Least: 3 * time.Second, Grace: judging.Failover(t),
		Scope: func(h *history.History, f checker.Faults) (string, bool) {
			return labs.OnlyCutOff(h.Members, f.Active, f.Recent)
		},
	}
}

// Inside covers the requests of clients in the region that is cut off.
func Inside(_ *history.History, op *history.Op, region string, _ checker.Faults) bool {
	return op.Region == region
}

// Outside covers the requests of clients in the other regions.
func Outside(_ *history.History, op *history.Op, region string, _ checker.Faults) bool {
	return op.Region != region
}

// RoleDown returns an [Outage] in which the only harmful faults are those that take down all nodes of one role, and no
// other node. Unlike [RegionCut], it adds no prefix to the statement.
func RoleDown(t nodes.Topology, id, name, statement string, r Requests, role labs.Crew) Outage {
	return Outage{
		ID: id, Name: name, Statement: statement, Requests: r, Least: 2 * time.Second, Grace: judging.Failover(t),
		Exercised: labs.Lacks(`no fault of this run stops the nodes with the role "`+role.Role+`"`, func(f nemesis.Fault) bool {
			return f.Role == role.Role && judging.Crashes.Has(f.Kind)
		}),
		Scope: func(h *history.History, f checker.Faults) (string, bool) {
			other := func(w history.Window) bool {
				return slices.ContainsFunc(h.Members, func(m history.Member) bool {
					return role.Has(nodes.ID(m.ID)) != slices.Contains(w.Down, m.ID)
				})
			}
			faults := labs.Harmful(f.All())
			return role.Role, len(faults) > 0 && !slices.ContainsFunc(faults, other)
		},
	}
}
