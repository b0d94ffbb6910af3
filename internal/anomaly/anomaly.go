// Package anomaly names the ways in which the three main designs can violate a guarantee; see history.Result.Anomaly.
// A name says what the harm is, and not which check found it. Signatures contain the names, so they must not change.
package anomaly

import "cmp"

// The anomalies of checks that other labs use too.
const (
	TwoLeaders      = "two-leaders"
	FailedElections = "failed-elections"
	SlowElection    = "slow-election"
	LostVote        = "lost-vote"
	UnsafeVote      = "unsafe-vote"
	StuckLock       = "stuck-lock"
	LockWhileCutOff = "lock-while-cut-off"
)

// The anomalies of the designs' own checks.
const (
	// Replies.
	WrongReply           = "wrong-reply"
	FalseRejection       = "false-rejection"
	InvalidAccepted      = "invalid-accepted"
	RejectedButApplied   = "rejected-but-applied"
	AppliedTwice         = "applied-twice"
	NoEffect             = "no-effect"
	NoReply              = "no-reply"
	StaleRead            = "stale-read"
	NonmonotonicRead     = "nonmonotonic-read"
	InconsistentSnapshot = "inconsistent-snapshot"
	WriteSkew            = "write-skew"

	// Progress and cost.
	Unfinished         = "unfinished"
	HighLatency        = "high-latency"
	ExtraMessages      = "extra-messages"
	NeedlessElection   = "needless-election"
	NeedlessResharding = "needless-resharding"
	Imbalance          = "imbalance"

	// Replicas and storage.
	DivergentReplicas = "divergent-replicas"
	ReplicaLag        = "replica-lag"
	ConflictingOwners = "conflicting-owners"
	UnfencedWrite     = "unfenced-write"
	UncompactedLog    = "uncompacted-log"
	DroppedEarly      = "dropped-early"
	KeptTooLong       = "kept-too-long"
	UndetectedDamage  = "undetected-damage"
	UnrepairedDamage  = "unrepaired-damage"
	FalseAlarm        = "false-alarm"
	WrongEvent        = "wrong-event"

	// Logs.
	WrongRecord    = "wrong-record"
	TruncatedLog   = "truncated-log"
	RewrittenLog   = "rewritten-log"
	InvalidEntry   = "invalid-entry"
	OutOfOrder     = "out-of-order"
	CursorAhead    = "cursor-ahead"
	LossyFailover  = "lossy-failover"
	UnreportedLoss = "unreported-loss"
	WrongRoot      = "wrong-root"
	InvalidProof   = "invalid-proof"

	// Money.
	WrongBalance       = "wrong-balance"
	StalePosition      = "stale-position"
	WrongStatement     = "wrong-statement"
	WrongTotal         = "wrong-total"
	WrongAmount        = "wrong-amount"
	Overdraft          = "overdraft"
	DuplicatePayment   = "duplicate-payment"
	DoubleCharge       = "double-charge"
	ForgottenKey       = "forgotten-key"
	WrongPayment       = "wrong-payment"
	PartialPayment     = "partial-payment"
	ConflictingOutcome = "conflicting-outcome"
	InvalidReversal    = "invalid-reversal"
	WrongExpiry        = "wrong-expiry"
	LeakedReservation  = "leaked-reservation"
	InvalidQuote       = "invalid-quote"
	ReusedQuote        = "reused-quote"
	WrongWindow        = "wrong-window"
	UnapprovedPayment  = "unapproved-payment"
	WrongVerdict       = "wrong-verdict"
	StaleRules         = "stale-rules"
)

var sharedWords = map[string]string{
	TwoLeaders:      "two nodes led the same Raft term, or a term was used again",
	FailedElections: "too many elections ended without a leader",
	SlowElection:    "a failed leader was replaced too late",
	LostVote:        "a replica with an intact disk lost its vote",
	UnsafeVote:      "a replica kept its vote after it had lost its disk",
	StuckLock:       "a lock was held for too long",
	LockWhileCutOff: "a region that was cut off took locks for a cross-region transaction",
}

var ownWords = map[string]string{
	WrongReply:           "a reply contradicts its request or the state of the system",
	FalseRejection:       "a valid request was rejected without a cause",
	InvalidAccepted:      "a request succeeded that had to be rejected",
	RejectedButApplied:   "a rejected request took effect",
	AppliedTwice:         "a request or one of its steps took effect twice",
	NoEffect:             "an acknowledged admin request had no effect",
	NoReply:              "a request got no reply",
	StaleRead:            "a read missed a write that it had to include",
	NonmonotonicRead:     "a read returned an older state than an earlier read",
	InconsistentSnapshot: "two reads of the same snapshot differ",
	WriteSkew:            "concurrent transactions together violated an invariant",

	Unfinished:         "a request or a background task did not complete in time",
	HighLatency:        "replies took too long",
	ExtraMessages:      "the nodes sent messages that the protocol does not need",
	NeedlessElection:   "a leader was replaced without a cause",
	NeedlessResharding: "a shard was split or merged without a cause",
	Imbalance:          "shards or load were divided unevenly",

	DivergentReplicas: "replicas have different data",
	ReplicaLag:        "a replica was too far behind",
	ConflictingOwners: "nodes disagree on the owner of some data",
	UnfencedWrite:     "a write was accepted after its shard or region had been fenced",
	UncompactedLog:    "a Raft log grew beyond its limit",
	DroppedEarly:      "data was dropped before its time",
	KeptTooLong:       "data was kept beyond its time",
	UndetectedDamage:  "damaged data was not detected",
	UnrepairedDamage:  "damaged data was not repaired",
	FalseAlarm:        "a node reported damage or a discrepancy that did not exist",
	WrongEvent:        "an event that a node reported contradicts the log",

	WrongRecord:    "a read returned other data than was written",
	TruncatedLog:   "a log ends before an acknowledged record",
	RewrittenLog:   "an entry of a log changed",
	InvalidEntry:   "an entry of a log is malformed, or does not match its request",
	OutOfOrder:     "records were stored or delivered in the wrong order",
	CursorAhead:    "a committed offset is beyond all commits",
	LossyFailover:  "a failover lost records that it had to keep",
	UnreportedLoss: "a failover lost an acknowledged record, and no report lists it",
	WrongRoot:      "a Merkle root or a block hash does not match the entries",
	InvalidProof:   "a proof or a signature does not verify",

	WrongBalance:       "a read returned a balance that the account did not have at that time",
	StalePosition:      "a reply has the right balance, but an outdated position in the log",
	WrongStatement:     "an account statement differs from the log",
	WrongTotal:         "amounts do not add up to the required total",
	WrongAmount:        "an account was changed by the wrong amount",
	Overdraft:          "an account was overdrawn",
	DuplicatePayment:   "one idempotency key started two payments",
	DoubleCharge:       "one idempotency key started two payments, and both were posted",
	ForgottenKey:       "an idempotency key was forgotten too early",
	WrongPayment:       "a request was answered with the payment of another request",
	PartialPayment:     "the postings of a payment do not match its outcome",
	ConflictingOutcome: "a payment has two different outcomes",
	InvalidReversal:    "a payment was reversed that could not be reversed in that way",
	WrongExpiry:        "a payment expired too early, or was posted after it had expired",
	LeakedReservation:  "funds stayed reserved after their payment had ended",
	InvalidQuote:       "a currency exchange had no valid quote",
	ReusedQuote:        "two payments used the same quote",
	WrongWindow:        "a payment or a settlement is in the wrong settlement window",
	UnapprovedPayment:  "a payment was posted without the approval of a region",
	WrongVerdict:       "a compliance verdict does not follow from the region's rules",
	StaleRules:         "a payment was accepted or screened under the wrong version of the rules",
}

// Words describes an anomaly without any data of a run. It returns "" if the name is not from this package.
func Words(name string) string { return cmp.Or(sharedWords[name], ownWords[name]) }
