package multimaster

// These texts are values of TxnAborted.Reason. Histories store them and checkers match them, so they must not change.
// Any other reason of these nodes is a conflict with another transaction. Third-party nodes may use their own words.
const (
	AbortCAS          = "cas: "      // a prefix, followed by the key whose value differed and a space
	AbortTransfer     = "transfer: " // a prefix, followed by the key that held too little and a space
	AbortFind         = "find: "     // a prefix: a transaction with a find step spans several ranges
	AbortNegative     = AbortTransfer + "less than nothing"
	AbortStaleSession = "the session has moved on"
	AbortVoteTimeout  = "not all participants voted in time"
	AbortQueried      = "a participant waited too long"
)
