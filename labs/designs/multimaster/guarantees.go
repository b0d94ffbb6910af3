package multimaster

import (
	"fmt"
	"slices"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/replicated"
)

// A judge holds what the checks of one run share.
type judge struct {
	limits
	topology nodes.Topology
	layout   *places
	lists    *checker.Transactions
	banks    [][]string
	indexes  indexes

	groupLists map[groupSet][]standard.Group // the results of groupsIn
}

func newJudge(t nodes.Topology) *judge {
	return &judge{
		limits: newLimits(t), topology: t, layout: newPlaces(t), groupLists: map[groupSet][]standard.Group{},
		lists: &checker.Transactions{View: listView}, banks: newWorkload(t, nil).(*workload).banks,
	}
}

func guarantees(t nodes.Topology) []labs.Guarantee {
	j := newJudge(t)
	checks := j.checks()
	for i := range checks {
		checks[i].Tier = labs.TierImplementation
	}
	all := append(j.safety(), checks...)
	for i := range all {
		all[i].Under = labs.SafetyFaults
	}
	serial := func(g labs.Guarantee) int { n, _ := strconv.Atoi(g.ID[1:]); return n }
	slices.SortFunc(all, func(a, b labs.Guarantee) int { return serial(a) - serial(b) })
	return append(append(all, j.availability()...), j.progress(), j.recovery(), j.cleansUp(), j.groupsCommit())
}

// safety returns the guarantees about data.
func (j *judge) safety() []labs.Guarantee {
	// Every transaction preserves these invariants, so a read that violates one has no place in any serial order. A read
	// with a wrong total also shows only one of the two writes of some transfer.
	totals := checker.Bank{View: bankView(j.banks), Totals: j.totals(), Partial: true, Moves: transfers}
	banks := totals
	banks.Limit = func(string) int64 { return 0 }
	invariants := judging.First{explainedBank(banks), checker.Func(onCall)}
	return []labs.Guarantee{
		{
			ID: "O1", Name: "linearizable-partition", Class: labs.ClassSafety, Basic: true,
			Statement: "Operations on one key range are linearizable.",
			Checker: checker.Linearizable[linear.CellState]{
				Model: linear.Cell(), View: cellView, Pure: true, Lists: j.lists, Effects: touchesRegister,
			},
		}, {
			ID: "O2", Name: "strict-serializable", Class: labs.ClassSafety, Basic: true,
			Statement: "Committed transactions have a serial order that respects real time.",
			Checker:   alsoRefutedBy(judging.First{checker.Isolation{Of: j.lists}, checker.Func(balances)}, invariants),
		}, {
			ID: "O3", Name: "atomic-across-shards", Class: labs.ClassSafety,
			Statement: "Every reader sees either all writes of a transaction or none of them.",
			Checker:   alsoRefutedBy(checker.Atomic{Of: j.lists}, explainedBank(totals)),
		}, {
			ID: "O5", Name: "durable-ack", Class: labs.ClassSafety, AfterLoss: true,
			Statement: "An acknowledged write survives crashes and power loss on all nodes, and disk loss or " +
				"corruption on a minority of each Raft group.",
			Checker: checker.Func(j.durable),
		}, {
			ID: "O6", Name: "outcomes-stick", Class: labs.ClassSafety,
			Statement: "The outcome of a transaction never changes: an aborted transaction is never visible, " +
				"and a timed-out transaction that was once visible stays visible.",
			Checker: checker.Outcomes{Of: j.lists},
		}, {
			ID: "O7", Name: "exactly-once-submit", Class: labs.ClassSafety,
			Statement: "A transaction is applied at most once, however often it is retried and whichever nodes receive it. " +
				"A transaction that reuses its number for other steps is not acknowledged.",
			Checker: judging.First{checker.Duplicates{Of: j.lists}, checker.Func(resubmitted)},
		}, {
			// Clients cannot tell which keys a fence covers, because a range may split by itself. The protocol also lets a
			// node omit the epoch from its results.
			ID: "O8", Name: "write-fence", Class: labs.ClassSafety, Inside: true,
			Statement: "Fencing a key range raises its epoch. No transaction that starts after a successful fence is " +
				"acknowledged under a lower epoch of that range.",
			Checker: checker.Func(j.fences),
		}, {
			ID: "O10", Name: "application-invariants", Class: labs.ClassSafety,
			Statement: "The workload's invariants hold: each bank's total is constant, no balance is negative, and " +
				"one doctor of each pair stays on call (no write skew).",
			Checker: invariants,
		}, {
			ID: "O11", Name: "analytics-replica", Class: labs.ClassSafety,
			Statement: fmt.Sprintf("An analytics query reads one consistent snapshot of all key ranges. A session's "+
				"snapshots never go back in time. Without faults, a snapshot is at most %s stale.",
				judging.Limit(j.stale)),
			Assumptions: exempt.Assuming(recoveredReplica),
			Checker:     checker.Func(j.analytics),
		}, {
			ID: "O14", Name: "predicate-reads", Class: labs.ClassSafety,
			Statement: "A predicate read (a search of keys by value) is linearizable: it returns exactly the matching " +
				"rows, in order, with no phantoms.",
			Checker: checker.Func(j.searches),
		}, {
			ID: "O25", Name: "answer-to-its-question", Class: labs.ClassSafety, Since: 3,
			Statement: "The reply to a transaction has one result per step, and the result of a step that does not read " +
				"is empty. An invalid request is not acknowledged. A final reply to an admin request is true at some " +
				"time during the request, under faults too.",
			Checker: alsoRefutedBy(checker.Func(fits), checker.Func(j.adminReplies)),
		},
	}
}

// alsoRefutedBy returns a checker that fails if either checker fails. Otherwise its result is that of the first
// checker, so a pass needs no evidence for the second.
func alsoRefutedBy(first, second checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := first.Check(h)
		if r.Verdict != history.Fail {
			if other := second.Check(h); other.Verdict == history.Fail {
				return other
			}
		}
		return r
	})
}

// checks returns the implementation checks, except R2 and R4.
func (j *judge) checks() []labs.Guarantee {
	limit := judging.Limit
	recovered := "From " + limit(judging.Recovery) + " after the last fault, "
	elections := standard.Raft(j.topology, nil, standard.RaftIDs{Elections: "O26"})[0]
	elections.Since = 4
	elections.Statement += " A leader that crashes while no other fault is active is replaced within " + limit(j.failover) + "."
	elections.Assumptions = append(elections.Assumptions, judging.IsolatedCrash)
	elections.Checker = checker.All{
		elections.Checker, checker.Func(func(h *history.History) history.Result { return standard.Succeeded(h, j.failover) }),
	}
	return []labs.Guarantee{
		elections, {
			ID: "O4", Name: "deterministic-apply", Class: labs.ClassSafety, Inside: true,
			Statement: "All replicas of a Raft group have the same state at the same log index, even after a restart.",
			Checker:   checker.Func(j.digests),
		}, {
			ID: "O9", Name: "bounded-blocking", Class: labs.ClassLiveness, Inside: true,
			Statement: fmt.Sprintf("A two-phase commit participant that can reach its coordinator's Raft group "+
				"releases each lock within %s, not counting elections. A region that is cut off takes no new locks "+
				"for cross-region transactions.", limit(j.lock)),
			Assumptions: exempt.Assuming(canRelease),
			Checker:     checker.Func(j.locks),
		}, {
			ID: "O12", Name: "range-move", Class: labs.ClassSafety, Inside: true,
			Statement: "In each epoch, one Raft group owns a key range. Once a key has been served under an epoch, no " +
				"later transaction on that key is served under a lower epoch, even if the range moves or splits.",
			Checker: checker.Func(j.moves),
		}, {
			ID: "O13", Name: "independent-shards", Class: labs.ClassSafety, Inside: true,
			Statement: "A transaction on one key range involves only the node that routes it and the Raft group of " +
				"that range.",
			Checker: checker.Func(j.independent),
		}, {
			ID: "O15", Name: "bounded-cost", Class: labs.ClassBudget, Since: 1, Timed: true,
			Statement: fmt.Sprintf("%sthe p90 latency of single-range transactions is at most %s in the client's "+
				"region and %s in other regions. The median latency of multi-range transactions is at most %s within "+
				"a region and %s across regions. Nodes exchange at most %d messages per second, plus %d per second "+
				"for each range, %d per request other than an analytics query, and %d per range of a multi-range transaction.",
				recovered, limit(homeWithin), limit(farWithin), limit(togetherWithin), limit(acrossWithin),
				j.heartbeatMessages(), j.rangeMessages(), workMessages, partMessages),
			Assumptions: exempt.Assuming(hasOwner, uncongested),
			Checker:     checker.Func(j.costs),
		}, {
			ID: "O16", Name: "refused-with-cause", Class: labs.ClassSafety, Since: 1, Inside: true,
			Statement: "A transaction is aborted only because of its own failed condition, a conflict, a range move or split, or a fault.",
			Checker:   checker.Func(j.caused),
		}, {
			ID: "O17", Name: "orders-are-done", Class: labs.ClassLiveness, Since: 1, Inside: true,
			Statement: fmt.Sprintf("%san admin request completes within %s. A valid one is never refused, and an "+
				"acknowledged one has taken effect. A key range that moves within its region is without an owner for "+
				"at most %s. A range that gets %d requests per second is split into two equally loaded halves "+
				"within %s. The upper half then moves to another Raft group within %s.",
				recovered, limit(j.admin), limit(movedWithin), j.hotRate, limit(j.splitWithin), limit(j.spreadWithin)),
			Assumptions: exempt.Assuming(steadyHotRange),
			Checker:     checker.All{checker.Func(j.ordered), checker.Func(j.hotRangeSplit)},
		}, {
			ID: "O18", Name: "repairs-memory", Class: labs.ClassSafety, Since: 1, Inside: true,
			Statement: "Replicas periodically compare state checksums. A bit flip in a replica's memory is detected " +
				"within two comparisons after the key is next written. No client reads the corrupt value after that. " +
				"The replica is repaired within two more comparisons.",
			Checker: checker.Func(j.memory),
		}, {
			ID: "O19", Name: "waits-for-locks-alone", Class: labs.ClassBudget, Since: 2, Timed: true, Inside: true,
			Statement: fmt.Sprintf("From %s after the last fault, a transaction, fence or range move in the client's "+
				"region is answered within %s. A request to one range in another region may take %d more round trips. "+
				"A request to a range replicated across regions may take %s. Time spent waiting for locks is not "+
				"counted. Each further leader change allows the same time again.",
				limit(j.settle), limit(localWithin), remoteHops, limit(globalWithin)),
			Assumptions: exempt.Assuming(hasOwner, notMoved, noRetry, noSplit, notDiverged),
			Checker:     checker.Func(j.waits),
		}, {
			ID: "O20", Name: "one-leader-a-term", Class: labs.ClassSafety, Since: 2, Inside: true,
			Statement: "Each Raft term has at most one leader, and the terms in which a node leads only increase.",
			Checker:   checker.Func(standard.OneLeader),
		}, {
			ID: "O21", Name: "members-keep-up", Class: labs.ClassBudget, Since: 2, Timed: true, Inside: true,
			Statement: fmt.Sprintf("%severy replica applies a log entry within %s of the first replica, or %s across "+
				"regions. Leaders change only on request. A replica compacts its log within 1 s once the log holds "+
				"over %d entries.",
				recovered, limit(nearBehind+j.heartbeat), limit(farBehind+j.heartbeat), judging.LogLimit(j.snapshotEntries, 0)),
			Assumptions: exempt.Assuming(judging.LogOutweighsSnapshot, judging.NoDownload, stableMembers),
			Checker:     checker.Func(j.keepUp),
		}, {
			ID: "O22", Name: "locks-are-brief", Class: labs.ClassBudget, Since: 2, Timed: true, Inside: true,
			Statement: fmt.Sprintf("%s75%% of multi-range transactions hold each lock for at most %s, or %s across regions.",
				recovered, limit(heldHome), limit(heldFar)),
			Assumptions: exempt.Assuming(rangesAtHome),
			Checker:     checker.Func(j.brief),
		}, {
			ID: "O23", Name: "votes-are-kept", Class: labs.ClassSafety, Since: 2, Inside: true,
			Statement: "A node that lost its disk does not vote until it has caught up. " +
				"A node that only crashed or lost power keeps its vote.",
			Checker: checker.Func(j.seats),
		}, {
			ID: "O24", Name: "usual-cost", Class: labs.ClassBudget, Since: 2, Timed: true,
			Statement: fmt.Sprintf("%sthe p75 latency of local single-range transactions is at most %s. The median "+
				"latency of local multi-range transactions is at most %s. The median latency for a range in another "+
				"region is at most one round trip plus %s.",
				recovered, limit(usualHome), limit(usualTogether), limit(usualFar)),
			Assumptions: exempt.Assuming(hasOwner, uncongested),
			Checker:     checker.Func(j.usual),
		}, {
			ID: "O27", Name: "all-answered", Class: labs.ClassLiveness, Since: 4, Timed: true,
			Statement: recovered + "every request gets a reply within 1 s. Multi-range transactions are exempt, and " +
				"so are transactions whose session has already used a higher sequence number.",
			Assumptions: exempt.Assuming(uncongested, currentNumber, singleRange),
			Checker:     checker.Func(j.answers),
		},
	}
}

// cleansUp returns R2.
func (j *judge) cleansUp() labs.Guarantee {
	return standard.CleansUp(
		"no locks or records of finished transactions remain. Every key range has exactly one owner, and every Raft "+
			"voter can vote again.",
		j.leftLocked, j.unforgotten, j.ownerless, func(h *history.History) []string { return labs.Vacant(h, j.voters) })
}

// groupsCommit returns R4.
func (j *judge) groupsCommit() labs.Guarantee { return standard.GroupsCommit(j.raftGroups()) }

func (j *judge) raftGroups() (groups []replicated.Group) {
	for _, g := range j.layout.Groups() {
		groups = append(groups, replicated.Group{Name: g.Name, Voters: g.Voters, Spares: spares(j.topology, g)})
	}
	return groups
}

func (j *judge) totals() map[string]int64 {
	totals := map[string]int64{}
	for _, accounts := range j.banks {
		totals[accounts[0]] = int64(len(accounts)) * deposit
	}
	return totals
}

func transfers(op *history.Op) bool {
	return op.Outcome == history.OK && len(steps(op)) > 0 && steps(op)[0].F == mm.Transfer
}

// touchesRegister reports whether a transaction may have an effect that no list shows.
func touchesRegister(op *history.Op) bool {
	return slices.ContainsFunc(steps(op), func(o mm.Op) bool {
		kind := kindOf(o.Key)
		if kind == mixedKind {
			return changesInteger(o, o.Key)
		}
		return o.F != mm.Read && !isList(o.Key) && kind != rowKind && kind != memoryKind
	})
}

// digests judges O4. It leaves to O18 the digests that a replica reports between an injected bit flip and its detection.
func (j *judge) digests(h *history.History) history.Result {
	changed := j.flippings(h)
	return checker.Digests{View: func(e *history.Event) (checker.Digest, bool) {
		d, ok := e.Event.(mm.Digest)
		if !ok || harmed(changed, e, d.Group) {
			return checker.Digest{}, false
		}
		return checker.Digest{Group: d.Group, Index: d.Index, Sum: strconv.FormatUint(d.Sum, 16)}, true
	}}.Check(h)
}

// voters returns the initial voters of a group, or nil if there is no such group.
func (j *judge) voters(group string) []nodes.ID {
	if g := j.layout.Group(group); g != nil {
		return g.Voters
	}
	return nil
}
