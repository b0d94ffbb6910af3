package multimaster

import "strings"

// A Cause says why a transaction aborted.
type Cause string

const (
	CauseCAS          Cause = "cas"                // a compare-and-set found another value
	CauseFunds        Cause = "insufficient_funds" // the source of a transfer held too little
	CauseNegative     Cause = "negative_amount"    // a transfer had a negative amount
	CauseFind         Cause = "find_spans_ranges"  // a transaction with a find step spanned several ranges
	CauseStaleSession Cause = "stale_session"      // the session had used a higher number
	CauseTimeout      Cause = "timeout"            // two-phase commit took too long
	CauseConflict     Cause = "conflict"           // another transaction, a move or a split was in the way
)

// These texts are the form in which logs and snapshots store the cause of an abort, and in which histories of earlier
// releases have it. They must not change. Only [TxnAborted.WithCause] reads them.
const (
	AbortCAS          = "cas: "      // a prefix, followed by the key whose value differed and a space
	AbortTransfer     = "transfer: " // a prefix, followed by the key that held too little and a space
	AbortFind         = "find: "     // a prefix: a transaction with a find step spans several ranges
	AbortNegative     = AbortTransfer + "less than nothing"
	AbortStaleSession = "the session has moved on"
	AbortVoteTimeout  = "not all participants voted in time"
	AbortQueried      = "a participant waited too long"
)

// abortOlderLock is the reason of a wait-die rejection. The participant's log then already shows that the attempt is over.
const abortOlderLock = "met the lock of an older transaction"

// WithCause returns the abort with its Cause and Key. If Cause is empty, both are derived from Reason, and an unknown
// reason is a conflict.
func (a TxnAborted) WithCause() TxnAborted {
	if a.Cause != "" {
		return a
	}
	keyAfter := func(prefix string) string {
		if key, _, ended := strings.Cut(a.Reason[len(prefix):], " "); ended {
			return key
		}
		return ""
	}
	switch a.Key = ""; {
	case strings.HasPrefix(a.Reason, AbortCAS):
		a.Cause, a.Key = CauseCAS, keyAfter(AbortCAS)
	case a.Reason == AbortNegative:
		a.Cause = CauseNegative
	case strings.HasPrefix(a.Reason, AbortTransfer):
		a.Cause, a.Key = CauseFunds, keyAfter(AbortTransfer)
	case strings.HasPrefix(a.Reason, AbortFind):
		a.Cause = CauseFind
	case a.Reason == AbortStaleSession:
		a.Cause = CauseStaleSession
	case a.Reason == AbortVoteTimeout, a.Reason == AbortQueried:
		a.Cause = CauseTimeout
	default:
		a.Cause = CauseConflict
	}
	return a
}
