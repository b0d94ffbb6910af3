package settlement

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The known bugs. Each is one branch in the code, at the place of the real bug.
const (
	unlockBeforeRead   = "unlock-before-read"
	fundsUnchecked     = "funds-unchecked"
	idemCheckThenAct   = "idem-check-then-act"
	idemInMemory       = "idem-in-memory"
	idemIgnoresBody    = "idem-ignores-body"
	idemIgnoresClient  = "idem-ignores-client"
	idemExpiresEarly   = "idem-expires-early"
	revertTwice        = "revert-not-exclusive"
	batchRerun         = "batch-rerun-new-ids"
	keepsReserve       = "timeout-keeps-reserve"
	windowSkipped      = "window-skipped-on-reserved-path"
	windowCloseAsync   = "window-close-async"
	notifyForEver      = "notify-for-ever"
	flipLeaf           = "flip-leaf-before-integrate"
	indexBeforeCommit  = "index-before-commit"
	indexSkips         = "index-skips-on-restart"
	fxLegSeparate      = "fx-leg-separate-commit"
	quoteReused        = "quote-reused-after-retry"
	failOpen           = "compliance-fail-open"
	syncBreaksChain    = "state-sync-breaks-chain"
	misdirectedOK      = "misdirected-write-ok"
	decideBeforeLog    = "decide-before-log"
	ackInOneCloud      = "ack-in-one-cloud"
	balanceFromReplica = "balance-from-replica"
	compactDropsHash   = "compact-drops-hashes"
	reconcileRewrites  = "reconcile-rewrites"
	asksEveryShard     = "asks-every-shard"
	retentionFromFirst = "retention-from-first-entry"
	rulesAckedEarly    = "rules-acked-by-one-shard"
	payerRulesOnly     = "rules-of-payer-only"
	sourceLimitsOnly   = "limits-of-source-only"
	compactUnexported  = "compact-before-export"
	wallClockPeriods   = "periods-by-wall-clock"
)

var bugs = []nodes.Bug{
	{
		Name: unlockBeforeRead,
		About: "the leader checks funds when it proposes a payment, not when the entry is applied, so two " +
			"payments spend the same balance (Formance #1135)",
		Refutes: []string{"L8"}, Seeds: 2,
	}, {
		Name: idemCheckThenAct,
		About: "the leader checks that a key is new when it proposes a payment, not when the entry is applied " +
			"(Formance #1633)",
		Refutes: []string{"L3"}, Seeds: 2,
	}, {
		Name: idemInMemory,
		About: "only the leader that accepted a payment knows its key, so a retry at the next leader is paid " +
			"again (Midaz #1974)",
		Refutes: []string{"L3"}, Seeds: 2,
	}, {
		Name: idemIgnoresBody,
		About: "a request that reuses a key with a different body gets the reply of the first request (Formance " +
			"#921)",
		Refutes: []string{"L3"}, Seeds: 2,
	}, {
		Name:    idemIgnoresClient,
		About:   "all clients of a shard share one set of keys, so a payment conflicts with that of another client",
		Refutes: []string{"L3"}, Seeds: 2,
	}, {
		Name:    idemExpiresEarly,
		About:   "a key is forgotten after 90% of the idempotency window, so a late retry is paid again",
		Refutes: []string{"L3"}, Seeds: 2, Set: "idempotency-window=20s",
	}, {
		Name: revertTwice,
		About: "a payment is marked as reversed only when its reversal is posted, so two concurrent reversals " +
			"both succeed (Formance, 4a13ed468)",
		Refutes: []string{"L2"}, Seeds: 2,
	}, {
		Name: batchRerun,
		About: "a scheduler that takes over settles its windows again, under new order numbers (Santander, 25 " +
			"December 2021)",
		Refutes: []string{"L11"}, Seeds: 2,
	}, {
		Name:    keepsReserve,
		About:   "an expired payment does not release its reserved funds (Mojaloop #868)",
		Refutes: []string{"L13"}, Seeds: 2,
	}, {
		Name:    windowSkipped,
		About:   "a payment that was prepared first is posted without a settlement window (Mojaloop #2526)",
		Refutes: []string{"L11"}, Seeds: 2,
	}, {
		Name:    windowCloseAsync,
		About:   "a window is reported as closed and settled when it only starts to close (Mojaloop #2105)",
		Refutes: []string{"L11"}, Seeds: 2,
	}, {
		Name:    notifyForEver,
		About:   "a leader repeats the notification that a payment ended at every tick (Mojaloop #2810)",
		Refutes: []string{"L27"}, Seeds: 2,
		Unobservable: "notifications are events of the nodes, and no client receives them",
	}, {
		Name:    flipLeaf,
		About:   "a bit of a leaf hash flips before the hash enters the tree, on every replica alike (Yeti 2022)",
		Refutes: []string{"L5"}, Seeds: 2,
	}, {
		Name:    indexBeforeCommit,
		About:   "statements show prepared payments as if they were posted (Radix archive)",
		Refutes: []string{"L9"}, Seeds: 2,
	}, {
		Name: indexSkips,
		About: "after a restart, the statement index lacks the entries of the segment that was not yet full at the " +
			"last snapshot (Radix archive)",
		Refutes: []string{"L9"}, Seeds: 5,
	}, {
		Name:    fxLegSeparate,
		About:   "each shard commits its legs of a currency exchange as soon as it prepares them",
		Refutes: []string{"L2"}, Seeds: 2,
	}, {
		Name:    quoteReused,
		About:   "a quote is not marked as used, so a client's next payment can use it again",
		Refutes: []string{"L10"}, Seeds: 2,
	}, {
		Name: failOpen,
		About: "a payment is allowed if it has no compliance verdict in time, even if its screening still waits for " +
			"a quote",
		Refutes: []string{"L12"}, Seeds: 3,
	}, {
		Name:    syncBreaksChain,
		About:   "a replica that catches up from a snapshot restarts its chain of blocks (TigerBeetle #1598)",
		Refutes: []string{"L4"}, Seeds: 5,
	}, {
		Name: misdirectedOK,
		About: "a damaged segment is silently replaced with the first peer's copy, which is not verified " +
			"(TigerBeetle #2711)",
		Refutes: []string{"L6", "L25"}, Seeds: 6, Nemesis: "disk",
		Unobservable: "peers send correct copies, so only the report of the damage is missing",
	}, {
		Name: decideBeforeLog,
		About: "the coordinator sends its decision to post before it logs it, so the payment may still expire, or " +
			"the next leader may decide differently",
		Refutes: []string{"L2"}, Seeds: 2,
	}, {
		Name: ackInOneCloud,
		About: "the leader acknowledges a payment before it is logged in any cloud, under an id that another payment " +
			"may get",
		Refutes: []string{"L7"}, Seeds: 2,
	}, {
		Name:    balanceFromReplica,
		About:   "a node serves balances from its own replica, which may be stale (VoltDB 6.3)",
		Refutes: []string{"L9"}, Seeds: 2,
	}, {
		Name:    compactDropsHash,
		About:   "compaction drops the leaf hashes with the entries, so later proofs contain placeholders",
		Refutes: []string{"L5", "L15"}, Seeds: 2,
	}, {
		Name:    reconcileRewrites,
		About:   "reconciliation removes a discrepancy from its list without posting a compensating entry",
		Refutes: []string{"L14"}, Seeds: 2,
	}, {
		Name:    asksEveryShard,
		About:   "a shard looks up the key of every payment in all other shards",
		Refutes: []string{"L16"}, Seeds: 2,
		Unobservable: "the lookups are messages between nodes, and the payment does not wait for their replies",
	}, {
		Name:    retentionFromFirst,
		About:   "a segment's age is that of its first entry, so its later entries are compacted within the retention period",
		Refutes: []string{"L28"}, Seeds: 4,
	}, {
		Name: rulesAckedEarly,
		About: "a change of rules is acknowledged once the region's first shard has it, while other shards still " +
			"accept payments under the old rules",
		Refutes: []string{"L29"}, Seeds: 4,
	}, {
		Name:    payerRulesOnly,
		About:   "both regions screen a cross-border payment by the rules of the payer's region",
		Refutes: []string{"L12", "L29"}, Seeds: 2,
	}, {
		Name: sourceLimitsOnly,
		About: "only the source amount is screened, so a cross-border payment evades a region's limit on the " +
			"destination amount",
		Refutes: []string{"L12", "L29"}, Seeds: 2,
	}, {
		Name:    compactUnexported,
		About:   "an audited shard compacts entries that no auditor has exported",
		Refutes: []string{"L28"}, Seeds: 4,
	}, {
		Name: wallClockPeriods,
		About: "periods are measured by the leader's wall clock, so after a jump forward a shard forgets idempotency " +
			"keys early, and a retry is paid again",
		Refutes: []string{"L3"}, Seeds: 2, Nemesis: "clock:jump:offset=15m",
	},
	replicated.Mistake(replicated.AckBeforeSync, "", 1, "L4", "L7", "L9"),
	{
		Name:    fundsUnchecked,
		About:   "a shard does not check the payer's funds, so a single payment can overdraw an account",
		Refutes: []string{"L8"}, Seeds: 2,
	},
}
