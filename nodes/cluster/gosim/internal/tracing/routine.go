package tracing

import "time"

// This file recognizes keep-alive traffic: small messages of one shape that repeat at a steady pace between two machines.

const (
	maxRoutineSize = 512 // bytes
	minPeriod      = 5 * time.Millisecond
	maxRhythms     = 1 << 14 // all are forgotten when there are more

	// Each kind of message has a score, and counts as periodic from routineScore on. An interval within 5% of the
	// previous interval adds 3. An interval within a factor of two adds 1, because some timers have jitter. Any other
	// interval subtracts 3; two thirds of random intervals do so.
	routineScore, maxScore = 6, 12
)

type rhythms map[rhythmKey]rhythm

type rhythmKey struct {
	from, to    *Machine
	kind, shape string
}

type rhythm struct {
	last, interval time.Duration
	score          int
}

// beat notes a message, and reports whether messages with the same key recur periodically.
func (all *rhythms) beat(key rhythmKey, now time.Duration) bool {
	if *all == nil || len(*all) > maxRhythms {
		*all = rhythms{}
	}
	r, known := (*all)[key]
	interval := now - r.last
	switch {
	case !known || interval < 0: // the clock starts again after start-up
		interval = r.interval
	case interval < minPeriod || interval >= 2*r.interval || r.interval >= 2*interval:
		r.score = max(r.score-3, 0)
	case (interval - r.interval).Abs() <= interval/20:
		r.score = min(r.score+3, maxScore)
	default:
		r.score = min(r.score+1, maxScore)
	}
	(*all)[key] = rhythm{now, interval, r.score}
	return r.score >= routineScore
}
