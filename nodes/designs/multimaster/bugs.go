package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The known bugs. Each is one branch in the code of this package, of replicated or of raftlog.
const (
	readLocal          = replicated.ReadLocal
	readLocalOnTimeout = "read-local-on-timeout"
	readPastLocks      = "read-past-locks"
	iteratesMap        = "apply-iterates-map"
	blindRetry         = "blind-retry-on-conflict"
	retryAsNew         = replicated.RetryAsNew
	dedupInMemory      = replicated.DedupInMemory
	decideBeforeLog    = "decide-before-log"
	voteNotPersisted   = "vote-not-persisted"
	noGlobalOrder      = "no-global-order-across-groups"
	stuckElection      = "stuck-election"
	rejoinsAsVoter     = "reformat-rejoins-as-voter"
	serveBeforeMove    = "serve-before-move-ts"
	serveAfterMove     = "serve-after-move"
	writePastSplit     = "write-past-split"
	noWriteFence       = "no-write-fence"
	leaseOnWallClock   = "lease-on-wall-clock"
	visibleOnArrival   = "replica-visibility-by-arrival"
	closesOverPrepared = "replica-closes-over-prepared"
	forgetsSession     = "replica-forgets-session"
	feedHidesTrim      = "trimmed-feed-claims-complete"
	resumesPastGap     = "transfer-resumes-past-gap"
	oneLogForAll       = "one-log-for-all"
	indexSkipsPageEnd  = "index-skips-page-end"
	indexUnsigned      = "index-unsigned-compare"
)

var bugs = []nodes.Bug{
	{
		Name:    readLocal,
		About:   "a router reads from its local replica without contacting a quorum (VoltDB 6.3)",
		Refutes: []string{"O1", "O2"}, Seeds: 1,
	}, {
		Name:    readPastLocks,
		About:   "a read does not wait for the locks of a prepared transaction, so it may miss an acknowledged write",
		Refutes: []string{"O1", "O2", "O14"}, Seeds: 4,
	}, {
		Name:    iteratesMap,
		About:   "transactions that wait for a lock resume in map iteration order, which differs between replicas (Weave on Tendermint)",
		Refutes: []string{"O1", "O2", "O4", "O11"}, Nemesis: "kill", Seeds: 5,
	}, {
		Name:    blindRetry,
		About:   "a transaction that is retried after a conflict reuses the reads of its first attempt (TiDB #10075)",
		Refutes: []string{"O2"}, Seeds: 1,
	}, {
		Name:    retryAsNew,
		About:   "a router that gets no reply retries the transaction under a new id (MongoDB SERVER-48307, TiDB #26359)",
		Refutes: []string{"O7"}, Seeds: 1,
	}, {
		Name: dedupInMemory,
		About: "a leader recognizes a retry only while the transaction waits in its memory, so a retry after the " +
			"reply or at the next leader is applied again (Midaz #1974)",
		Refutes: []string{"O7"}, Seeds: 1,
	}, {
		Name:    decideBeforeLog,
		About:   "a coordinator announces its decision before logging it, so the next leader may decide differently",
		Refutes: []string{"O3", "O5", "O7"}, Nemesis: "steps", Seeds: 3,
	}, {
		Name: voteNotPersisted,
		About: "a participant votes before its prepare is logged, so its keys are not locked yet, and the next " +
			"leader does not know of the vote (TigerBeetle #2996)",
		Refutes: []string{"O3", "O5"}, Seeds: 2,
	}, {
		Name:    noGlobalOrder,
		About:   "prepared transactions do not wait for conflicting locks, so two groups may order them differently (SLOG, Detock)",
		Refutes: []string{"O2"}, Seeds: 1,
	}, {
		Name:    stuckElection,
		About:   "election timeouts have no jitter, so candidates keep splitting the vote (YugabyteDB 1.1.9)",
		Refutes: []string{"A1", "O9", "R1"}, Seeds: 2,
	}, {
		Name:    rejoinsAsVoter,
		About:   "a node that lost its disk rejoins as a voter under its old id, without its votes and acknowledged entries (TigerBeetle's format in place of recover)",
		Refutes: []string{"A1", "O1", "O2", "O4", "O5", "O9", "O11", "O23", "R1"}, Nemesis: "wipe", Seeds: 4,
	}, {
		Name: serveBeforeMove,
		About: "the new owner of a range starts from the state at the start of the move, and misses the old owner's " +
			"last writes (Dgraph #4496)",
		Refutes: []string{"O2", "O5"}, Seeds: 2,
	}, {
		Name:    serveAfterMove,
		About:   "the old owner of a moved range keeps serving reads from its stale data (Dgraph #4538)",
		Refutes: []string{"O1", "O2", "O12"}, Seeds: 6,
	}, {
		Name: writePastSplit,
		About: "a range checks its bounds when it logs a transaction but not when it applies it, so a write that is " +
			"ordered after a split is acknowledged and lost",
		Refutes: []string{"O1", "O2", "O5"}, Seeds: 2,
	}, {
		Name: noWriteFence,
		About: "a fence or the handover of a range is kept in the leader's memory and not logged, so the next leader " +
			"continues under the old epoch (GitHub, October 2018)",
		Refutes: []string{"O8"}, Seeds: 2,
	}, {
		Name: leaseOnWallClock,
		About: "a leader serves reads without a quorum under a lease that it measures by its wall clock, and keeps " +
			"the lease when it steps down (YugabyteDB #975)",
		Refutes: []string{"O1", "O2"}, Seeds: 1,
	}, {
		Name:    visibleOnArrival,
		About:   "an analytics replica shows the changes of each range as they arrive, not as of one watermark (RDS PostgreSQL 17.4)",
		Refutes: []string{"O11"}, Seeds: 1,
	}, {
		Name: closesOverPrepared,
		About: "a range declares a logical timestamp complete although a prepared transaction may still commit at " +
			"it, so an analytics replica shows part of that transaction",
		Refutes: []string{"O11"}, Seeds: 2,
	}, {
		Name:    forgetsSession,
		About:   "an analytics replica answers from a watermark below the one that the session has seen at another replica",
		Refutes: []string{"O11"}, Seeds: 2,
	}, {
		Name:    feedHidesTrim,
		About:   "a range trims its change feed but still reports it as complete, so an analytics replica that lags misses changes",
		Refutes: []string{"O11"}, Nemesis: "pause", Set: "feed-retention=32", Seeds: 3,
	}, {
		Name: resumesPastGap,
		About: "an interrupted transfer to an analytics replica resumes after the last part that arrived, although an " +
			"earlier part was lost",
		Refutes: []string{"O11"}, Nemesis: "loss", Set: "transfer-bytes=512", Seeds: 3,
	}, {
		Name: oneLogForAll,
		About: "one cross-region Raft group orders every transaction, even those on a single range (Calvin's global " +
			"log, which SLOG was made to avoid)",
		Refutes: []string{"A3", "O13"}, Nemesis: "partition", Seeds: 1,
	}, {
		Name:    indexSkipsPageEnd,
		About:   "a predicate read omits the last row of a full page, and the next page starts after that row (FaunaDB 2.5.4)",
		Refutes: []string{"O14"}, Seeds: 1,
	}, {
		Name:    indexUnsigned,
		About:   "the index compares negative integers as unsigned ones, so a predicate read from below zero misses rows (FaunaDB 2.5.4)",
		Refutes: []string{"O14"}, Seeds: 1,
	},
	replicated.Mistake(replicated.AckBeforeSync, "", 1, "O1", "O2", "O3", "O4", "O5"),
	{
		Name:    readLocalOnTimeout,
		About:   "a node that gets no reply from the leader answers a read from its own replica, which may be stale",
		Refutes: []string{"O1", "O2"}, Nemesis: "partition", Seeds: 2,
	},
}
