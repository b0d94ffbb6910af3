package settlement

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// guarantees returns the guarantees and the implementation checks, in the order of their ids.
func guarantees(t nodes.Topology) []labs.Guarantee {
	j := newJudge(t)
	all := slices.Concat(j.ledgerGuarantees(), j.implementationChecks())
	number := func(g labs.Guarantee) int { n, _ := strconv.Atoi(g.ID[1:]); return n }
	slices.SortFunc(all, func(a, b labs.Guarantee) int { return cmp.Compare(number(a), number(b)) })
	all = append(all, j.available()...)
	for i := range all {
		all[i].Under = labs.SafetyFaults
	}
	return all
}

// ledgerGuarantees returns the claims of the design. All of them are judged from the clients' history alone. L28
// and L29 are marked Inside because the protocol of third-party nodes has neither retention nor published rules.
func (j *judge) ledgerGuarantees() []labs.Guarantee {
	check := j.facts.Judge
	return []labs.Guarantee{
		{
			ID: "L1", Name: "double-entry", Class: labs.ClassSafety,
			Statement: "The debits and credits of every ledger entry sum to zero in each currency.",
			Checker:   check(j.doubleEntry),
		}, {
			ID: "L2", Name: "all-legs-or-none", Class: labs.ClassSafety,
			Statement: "A payment is atomic across shards: either all its debits and credits are posted exactly once, " +
				"or none is. No payment is posted after it expires, give or take the clocks' error.",
			Checker: check(j.atomic),
		}, {
			ID: "L3", Name: "idempotent-write", Class: labs.ClassSafety, Basic: true,
			Statement: fmt.Sprintf("Until %s after a payment ends, a retry with its idempotency key returns the same "+
				"payment. A different request with that key is rejected as a conflict. A clock that runs fast "+
				"shortens that time by its drift, but no jump does.",
				judging.Limit(j.tuning.KeyWindow)),
			Checker: check(j.idempotent),
		}, {
			ID: "L4", Name: "append-only", Class: labs.ClassSafety,
			Statement: "A shard's log is append-only. All nodes always serve the same entry at an index, and the same " +
				"Merkle root and block hash for a given log size.",
			Checker: check(j.appendOnly),
		}, {
			ID: "L5", Name: "verifiable-receipt", Class: labs.ClassSafety,
			Statement: "Every receipt and consistency proof verifies against a signed Merkle root, and that root matches the " +
				"entries that clients read.",
			Checker: check(j.verifiable),
		}, {
			ID: "L7", Name: "multi-cloud-durability", Class: labs.ClassSafety, AfterLoss: true,
			Statement: "No acknowledged payment or payment outcome is lost or overwritten, even if all disks of one " +
				"cloud are wiped.",
			Checker: check(j.durable),
		}, {
			ID: "L8", Name: "no-overdraft", Class: labs.ClassSafety,
			Statement: "No customer's available balance is ever negative. No payment fails for insufficient funds " +
				"when the funds are available.",
			Checker: check(j.noOverdraft),
		}, {
			ID: "L9", Name: "strict-ledger-honest-index", Class: labs.ClassSafety,
			Statement: "Balance reads are linearizable. An account statement may be stale, but it matches the log " +
				"exactly up to the position that it reports.",
			Checker: judging.First{check(j.strictBalances), check(j.linearizable), check(j.honestStatements)},
		}, {
			ID: "L10", Name: "fx-conservation", Class: labs.ClassSafety,
			Statement: "Every currency exchange uses its own signed, unexpired rate quote, give or take the clocks' " +
				"error. The posted amounts, including the rounding remainder, match that quote exactly.",
			Checker: check(j.exchanged),
		}, {
			ID: "L11", Name: "window-integrity", Class: labs.ClassSafety,
			Statement: "Every posted payment enters exactly one open settlement window in each of its regions. Each " +
				"window is settled once, for the sum of its payments.",
			Checker: check(j.windowed),
		}, {
			ID: "L12", Name: "compliance-gate", Class: labs.ClassSafety,
			Statement: "A payment is posted only after the compliance service of each of its regions has allowed it.",
			Checker:   check(j.gated),
		}, {
			ID: "L13", Name: "accepted-finishes", Class: labs.ClassLiveness, AfterLoss: true,
			Statement: "By the end of recovery, every accepted payment has a final state and holds no reserved funds.",
			Checker:   check(j.finished),
		}, {
			ID: "L14", Name: "reconciliation", Class: labs.ClassSafety,
			Statement: "Reconciliation corrects every injected discrepancy between two shards with exactly one " +
				"compensating entry, and reports no other discrepancy.",
			Checker: check(j.reconciled),
		}, {
			ID: "L17", Name: "good-payments-posted", Class: labs.ClassLiveness, Since: 1,
			Statement: "After the last heal, every valid payment is posted: within a shard, between shards, between " +
				"currencies, and as a reversal.",
			Assumptions: exempt.Assuming(payable),
			Checker:     check(j.validArePosted),
		}, {
			ID: "L18", Name: "answers-fit", Class: labs.ClassSafety, Since: 1,
			Statement: "Every reply matches its request. Invalid requests are rejected. Valid requests are rejected only for " +
				"a cause that the history shows. A final reply to an admin request is true at some time during the " +
				"request, under faults too.",
			Checker: check(j.answersFit),
		}, {
			ID: "L20", Name: "operators-served", Class: labs.ClassLiveness, Since: 1,
			Statement: "After recovery, every admin request completes, and its effect is visible to later reads. Settlement " +
				"windows close automatically.",
			Checker: check(j.operated),
		}, {
			ID: "L28", Name: "retention", Class: labs.ClassSafety, Since: retentionEdition, Inside: true,
			Statement: fmt.Sprintf("Shards automatically compact entries, but none younger than %s. "+
				"A clock that runs fast shortens that time by its drift, but no jump does. "+
				"Audited shards compact only exported entries. Receipts for compacted entries verify under new tree heads.",
				judging.Limit(j.tuning.RetentionPeriod)),
			Assumptions: exempt.Assuming(observedEnd, agedInUptime, segmentExported),
			Checker:     check(j.retained),
		}, {
			ID: "L29", Name: "regional-rules", Class: labs.ClassSafety, Since: retentionEdition, Inside: true,
			Statement: "A posted payment satisfies each of its regions' rules, in the last version that its home shard " +
				"logged before accepting it. An acknowledged change binds all later payments.",
			Checker: check(j.regulated),
		},
	}
}

// implementationChecks returns the checks that are specific to the lab's own nodes.
func (j *judge) implementationChecks() []labs.Guarantee {
	check, recovery := j.facts.Judge, judging.Limit(judging.Recovery)
	elections := standard.Raft(j.topology, j.layout.groups(), standard.RaftIDs{Elections: "L24"})[0]
	elections.Since = 3
	loaded := fmt.Sprintf("Above %d requests per second, the bounds that involve a leader double.", highLoad)
	all := []labs.Guarantee{
		{
			ID: "L6", Name: "tamper-evidence", Class: labs.ClassSafety, Inside: true, Exercised: damagesDisks,
			Statement: fmt.Sprintf("A replica never serves damaged data. It reports the damage within %s of its next boot, "+
				"and repairs it from another replica.", judging.Limit(s.TScrub)),
			Checker: check(j.tamperEvident),
		}, {
			ID: "L15", Name: "compaction", Class: labs.ClassSafety, Inside: true,
			Statement: "Compaction replaces old ledger entries with account balances on every replica, and Merkle " +
				"proofs stay valid. Replicas have the same state at the same log index.",
			Checker: checker.All{
				check(j.compacted), judging.Naming(anomaly.DivergentReplicas, checker.Digests{View: digest}.Check),
			},
		}, {
			ID: "L16", Name: "shard-independence", Class: labs.ClassSafety, Inside: true,
			Statement: "A payment whose client and accounts are in one shard sends no message to another shard.",
			Checker:   check(j.independent),
		}, {
			ID: "L19", Name: "prompt-in-calm", Class: labs.ClassBudget, Since: 1, Timed: true,
			Statement: fmt.Sprintf("From %s after the last heal, 99%% of requests meet the latency bound for their "+
				"type, and nodes stay within their message budget. 95%% of two-phase commit decisions reach the "+
				"participating shards within %s. %s",
				recovery, judging.Limit(resolvedWithin), loaded),
			Checker: checker.All{check(j.withinBudgets), check(j.soonEverywhere)},
		}, {
			ID: "L21", Name: "all-answered", Class: labs.ClassBudget, Since: 2, Timed: true, Inside: true,
			Statement: "After recovery, every request gets a reply. While no fault is active, 95% of the requests of " +
				"each type meet the latency bound for that type. " + loaded,
			Assumptions: exempt.Assuming(notReadingEntries, oneReconciliation, fewHandOvers),
			Checker:     check(j.allAnswered),
		}, {
			ID: "L22", Name: "each-step-once", Class: labs.ClassBudget, Since: 2, Timed: true, Inside: true,
			Statement: "While no fault is active, 95% of messages between shards are resent no more often than the " +
				"retry timers require, and leaders do not change. A replica with an intact disk remains a Raft voter.",
			Checker: check(j.stepsOnce),
		}, {
			ID: "L23", Name: "upkeep", Class: labs.ClassBudget, Since: 2, Timed: true, Inside: true,
			Statement: fmt.Sprintf("Replicas scrub their disks automatically, and compact a Raft log within 1 s once it "+
				"holds over %d entries. No quote uses an exchange rate that is more than %s old.",
				judging.LogLimit(int(j.tuning.SnapshotEntries), 0), judging.Limit(j.tuning.RateLifetime)),
			Assumptions: exempt.Assuming(judging.LogOutweighsSnapshot, judging.NoDownload, healthyEngine, knownSource, undamaged, canScrub),
			Checker:     check(j.upkeep),
		},
		elections,
		{
			ID: "L25", Name: "changes-are-found", Class: labs.ClassSafety, Since: 4, Inside: true,
			Statement: fmt.Sprintf("If entries, hashes or blocks on a replica's disk are tampered with, the next "+
				"scrub detects it even if the file checksums are valid. The replica repairs the entries within %s.",
				judging.Limit(j.repairTime())),
			Checker: check(j.flipsFound),
		}, {
			ID: "L26", Name: "durable-before-ack", Class: labs.ClassSafety, Inside: true,
			Statement: "Before a leader acknowledges a payment, it reports the payment as stored on its own disk and in at " +
				"least two clouds.",
			Checker: check(j.durableBeforeAck),
		}, {
			ID: "L27", Name: "events-match-log", Class: labs.ClassSafety, Inside: true,
			Statement: "The blocks, quotes, compliance verdicts and notifications that nodes report agree with the " +
				"log. A leader sends at most one notification that a payment has ended.",
			Checker: check(j.eventsMatchLog),
		},
	}
	for i := range all {
		all[i].Tier = labs.TierImplementation
	}
	return all
}

// retentionEdition is the first edition in which operators publish rules and clients renew receipts.
const retentionEdition = 6

// progressEdition is the first edition whose runs record the strength of their faults.
const progressEdition = 7

// A search looks for one kind of violation. bad reports whether it found one.
type search func(f *facts) (r history.Result, bad bool)

// first returns the first violation that the searches find.
func (f *facts) first(searches ...search) (r history.Result, bad bool) {
	for _, find := range searches {
		if r, bad := find(f); bad {
			return r, true
		}
	}
	return r, false
}
