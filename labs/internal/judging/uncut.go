package judging

import (
	"time"

	"faultlab/checker/history"
)

// compactionGrace is how long a replica's log may exceed its length limit. A healed partition delivers hundreds of
// entries at once, and the replica applies them all before it compacts its log.
const compactionGrace = time.Second

// Uncut records, by node and group, the time since which a replica has kept too many log entries.
type Uncut map[[2]string]time.Duration

// Exceeds records the number of log entries that a replica reports keeping. The second result is true if that number
// has been over the limit for longer than [compactionGrace].
func (u Uncut) Exceeds(e *history.Event, group string, kept, limit int) (since time.Duration, long bool) {
	me := [2]string{e.Node, group}
	if kept <= limit {
		delete(u, me)
		return 0, false
	}
	if _, is := u[me]; !is {
		u[me] = e.At
	}
	return u[me], e.At > u[me]+compactionGrace
}
