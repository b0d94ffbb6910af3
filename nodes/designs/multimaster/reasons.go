package multimaster

import (
	"strings"

	"faultlab/nodes/replicated"
)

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
	CauseOverflow     Cause = "overflow"           // the destination of a transfer would exceed the largest integer
	CauseReused       Cause = "reused_number"      // the session had used the number for other steps
	CauseLimit        Cause = "limit"              // a size limit or a quota would be exceeded, or the number was 0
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

	abortDiffers   = " holds another value"              // follows the key
	abortTooLittle = " holds too little"                 // follows the key
	abortTooMuch   = " would exceed 9223372036854775807" // follows the key
	abortFindSpans = AbortFind + "not all that the transaction touches is in one range"
	abortReused    = "the session has used this number for a transaction with other steps"
	abortNoNumber  = "its number is 0, and those of a session begin with 1"
	abortList      = "a list would exceed the limit of 100000 values"
	abortResults   = "the results would exceed the limit of 4 MiB"
)

// abortOlderLock is the reason of a wait-die rejection. The participant's log then already shows that the attempt is over.
const abortOlderLock = "met the lock of an older transaction"

// WithCause returns the abort with its Cause and Key. If Cause is empty, both are derived from Reason, and an unknown
// reason is a conflict.
func (a TxnAborted) WithCause() TxnAborted {
	if a.Cause != "" {
		return a
	}
	keyAfter := func(prefix, suffix string) string {
		if key, ended := strings.CutSuffix(a.Reason[len(prefix):], suffix); ended { // the key may contain spaces
			return key
		}
		if key, _, ended := strings.Cut(a.Reason[len(prefix):], " "); ended {
			return key
		}
		return ""
	}
	switch a.Key = ""; {
	case strings.HasPrefix(a.Reason, AbortCAS):
		a.Cause, a.Key = CauseCAS, keyAfter(AbortCAS, abortDiffers)
	case a.Reason == AbortNegative:
		a.Cause = CauseNegative
	case strings.HasPrefix(a.Reason, AbortTransfer) && strings.HasSuffix(a.Reason, abortTooMuch):
		a.Cause, a.Key = CauseOverflow, keyAfter(AbortTransfer, abortTooMuch)
	case strings.HasPrefix(a.Reason, AbortTransfer):
		a.Cause, a.Key = CauseFunds, keyAfter(AbortTransfer, abortTooLittle)
	case strings.HasPrefix(a.Reason, AbortFind):
		a.Cause = CauseFind
	case a.Reason == AbortStaleSession:
		a.Cause = CauseStaleSession
	case a.Reason == AbortVoteTimeout, a.Reason == AbortQueried:
		a.Cause = CauseTimeout
	case a.Reason == abortReused:
		a.Cause = CauseReused
	case a.Reason == abortNoNumber, a.Reason == abortList, a.Reason == abortResults,
		strings.HasPrefix(a.Reason, replicated.QuotaExceeded):
		a.Cause = CauseLimit
	default:
		a.Cause = CauseConflict
	}
	return a
}
