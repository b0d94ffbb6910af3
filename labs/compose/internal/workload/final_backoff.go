package workload

import (
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// This file slows down the final reads of a client while they fail.

const (
	maxBackoff = 4 * time.Second
	// limitLead is how long before a time limit a client repeats its read.
	limitLead = 100 * time.Millisecond
)

// A backoff holds, by client, the start of the first of its consecutive final reads that did not succeed.
type backoff map[nodes.ID]time.Duration

func (b backoff) observe(client nodes.ID, op *history.Op) {
	if op.Outcome == history.OK {
		delete(b, client)
	} else if b[client] == 0 {
		b[client] = op.Call
	}
}

// RetryDelay implements the retryPacer of package labs. The delay is 25% of the time for which the client's reads have
// failed. It never spans a limit on which a verdict depends, so a system that recovers just in time is read in time.
func (d *driver) RetryDelay(client nodes.ID, now time.Duration) time.Duration {
	s, elapsed := d.settings, now-d.reading.start
	if d.total[reads] == 0 && elapsed < s.RecoverWithin {
		return 0 // the recovery phase has not waited for a read, so R1 times these reads
	}
	delay := min((now-d.backoff[client])/4, maxBackoff)
	for _, limit := range []time.Duration{s.RecoverWithin, s.settle(), s.wait()} {
		if elapsed < limit {
			delay = min(delay, limit-limitLead-elapsed)
		}
	}
	return delay
}
