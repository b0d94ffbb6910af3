package queue

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The known bugs. Each is one branch in this package or in package replicated, at the point where the real bug was.
const (
	ackBeforeSync          = replicated.AckBeforeSync
	ackBeforeQuorum        = "ack-before-quorum"
	dedupResetOnEpochBump  = "dedup-reset-on-epoch-bump"
	dedupNotInSnapshot     = "dedup-not-in-snapshot"
	dedupUnorderedCache    = "dedup-unordered-cache"
	producerExpiresEarly   = "producer-expires-early"
	retryAsNew             = replicated.RetryAsNew
	refuseUnknown          = replicated.RefuseUnknown
	readPastApplied        = "read-past-applied"
	childBeforeParentEnd   = "child-before-parent-end"
	opensAfterOneParent    = "opens-after-one-parent"
	parentAcceptsAfterSeal = "parent-accepts-after-seal"
	adoptAgain             = "adopt-again"
	zombieCommits          = "zombie-commits"
	cursorGoesBack         = "cursor-goes-back"

	promoteWithoutFence  = "promote-without-fence"
	healDiscardsMinority = "heal-discards-minority"
	keepsBeyondDeclared  = "keep-beyond-declared"
	reportForgets        = "report-forgets"
	resendsAsNew         = "resend-as-new"
	copyGoesOn           = "mirror-skips"
	copyUncommitted      = "mirror-uncommitted"
	geoDedup             = "geo-dedup-ignores-producer"
	dedupNotCopied       = "dedup-not-copied"
	sinkNotIdempotent    = "sink-not-idempotent"
)

var bugs = []nodes.Bug{
	{
		Name:    ackBeforeSync,
		About:   "the log is written without fsync, so a send is acknowledged before it is durable (the default of NATS JetStream 2.12.1)",
		Refutes: []string{"Q1", "Q2"}, Seeds: 2,
	}, {
		Name:    ackBeforeQuorum,
		About:   "a leader acknowledges a send as soon as it has proposed it, without waiting for a quorum (acks=1)",
		Refutes: []string{"Q1", "Q2"}, Seeds: 2,
	}, {
		Name:    dedupResetOnEpochBump,
		About:   "the child of a split or merge does not inherit the deduplication state, so a retry is appended again (Redpanda #3039)",
		Refutes: []string{"Q5"}, Seeds: 5,
	}, {
		Name:    dedupNotInSnapshot,
		About:   "snapshots omit the deduplication state, so after a restart a retry is appended again (Redpanda #5355, Pulsar #25861)",
		Refutes: []string{"Q5"}, Seeds: 5,
	}, {
		Name:    dedupUnorderedCache,
		About:   "the deduplication window evicts a random send instead of the oldest, so the retry of an appended send is refused (Redpanda #5356)",
		Refutes: []string{"Q6", "Q15", "Q16"}, Seeds: 5,
	}, {
		Name:    producerExpiresEarly,
		About:   "a shard counts a producer's expiry from its first send instead of its last, so it forgets an active producer",
		Refutes: []string{"Q5", "Q6"}, Seeds: 3, Set: "producer-expiry=25s",
	}, {
		Name:    retryAsNew,
		About:   "after a timeout, a gateway retries a send under a new producer name (MongoDB SERVER-48307)",
		Refutes: []string{"Q1", "Q2", "Q5", "Q6"}, Seeds: 1,
	}, {
		Name:    refuseUnknown,
		About:   "after a timeout, a gateway reports a send as refused, although the send may have been appended",
		Refutes: []string{"Q6"}, Seeds: 2,
	}, {
		Name:    readPastApplied,
		About:   "a poll returns records that the leader has proposed but not committed (Redpanda #10671)",
		Refutes: []string{"Q2", "Q6"}, Seeds: 5,
	}, {
		Name:    childBeforeParentEnd,
		About:   "the child of a split or merge does not know its parents, so a group can read it before finishing them (a rule that Kinesis leaves to consumers)",
		Refutes: []string{"Q9"}, Seeds: 2,
	}, {
		Name:    opensAfterOneParent,
		About:   "a leader opens a merged shard to a group that has finished only the first of its two parents",
		Refutes: []string{"Q9"}, Seeds: 20,
	}, {
		Name:    parentAcceptsAfterSeal,
		About:   "a sealed shard still accepts sends for keys that have moved to another group (Dgraph #4496)",
		Refutes: []string{"Q1", "Q2", "Q9"}, Seeds: 1,
	}, {
		Name:    adoptAgain,
		About:   "when a new shard is handed over to its Raft group a second time, the group resets the shard to empty",
		Refutes: []string{"Q1", "Q2"}, Seeds: 5,
	}, {
		Name:    zombieCommits,
		About:   "a commit from an old generation is accepted, so an expelled consumer moves its successor's cursor",
		Refutes: []string{"Q8"}, Seeds: 5,
	}, {
		Name:    cursorGoesBack,
		About:   "a delayed commit moves the cursor back",
		Refutes: []string{"Q8"}, Seeds: 1,
	}, {
		Name:    promoteWithoutFence,
		About:   "the old serving region ignores a promotion and keeps acknowledging sends (GitHub 2018)",
		Refutes: []string{"Q13", "Q14"}, Seeds: 1,
	}, {
		Name: healDiscardsMinority,
		About: "a region that rejoins after a failover discards the acknowledged records that the new region lacks " +
			"(RabbitMQ autoheal #123)",
		Refutes: []string{"Q13", "Q14"}, Seeds: 6,
	}, {
		Name: keepsBeyondDeclared,
		About: "a region that rejoins after a failover keeps records in its mirror that the failover left out of " +
			"the log",
		Refutes: []string{"Q11", "Q13", "Q14"}, Seeds: 6,
	}, {
		Name:    reportForgets,
		About:   "a region deletes the records that a failover left out after reporting them once",
		Refutes: []string{"Q13", "Q14"}, Seeds: 6,
	}, {
		Name: resendsAsNew,
		About: "the records that a failover left out are resent under new producer names, so they cannot be " +
			"deduplicated",
		Refutes: []string{"Q6"}, Seeds: 6,
	}, {
		Name:    copyGoesOn,
		About:   "a mirror appends a batch without checking that the batch starts where the mirror ends",
		Refutes: []string{"Q2", "Q11", "Q14"}, Seeds: 2,
	}, {
		Name:    copyUncommitted,
		About:   "a mirror receives records that the serving leader has proposed but may never commit",
		Refutes: []string{"Q2", "Q11", "Q14"}, Seeds: 5,
	}, {
		Name:    geoDedup,
		About:   "a mirror drops a record as a duplicate by comparing its number with that of another producer's record (Pulsar #23697, #20128)",
		Refutes: []string{"Q2", "Q11", "Q14"}, Seeds: 1,
	}, {
		Name:    dedupNotCopied,
		About:   "a mirror does not update the deduplication state, so after a promotion a retry is appended again (Pulsar #25861)",
		Refutes: []string{"Q5"}, Seeds: 2,
	}, {
		Name:    sinkNotIdempotent,
		About:   "the sink applies every delivery, so a redelivered record takes effect twice",
		Refutes: []string{"Q15"}, Seeds: 1,
	},
}
