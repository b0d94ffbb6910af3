package queuestages

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// This file generates the fields of requests. Most values are ordinary, and a few are at the limits of the protocol.

const (
	largestMax   = 10_000    // a node may allocate this many records
	farBeyondEnd = 1_000_000 // a position
)

// readMax returns the field max of a read or a poll. It is usually at most usual, so that a client needs several requests.
func readMax(r *rand.Rand, usual int) int {
	if percent(r, 8) {
		return pick(r, []int{usual + 1 + r.IntN(100), largestMax})
	}
	return 1 + r.IntN(usual)
}

// shortValue returns the value of a record.
func shortValue(r *rand.Rand) string {
	if percent(r, 10) {
		return pick(r, []string{"", "", "two\nlines", `"größe" \ 队列`, " \x00\t\r\n", "<&>\u2028\U0001F4E8", "null"})
	}
	return fmt.Sprintf("v%04x", r.IntN(1<<16))
}

// A longValue is the one value of a run that exceeds a common size of buffer. Few runs have one, because it costs CPU time.
type longValue struct {
	bytes  int // 0 if the run has none
	before int // the number of records that still precede it
}

func newLongValue(r *rand.Rand) longValue {
	v := longValue{before: r.IntN(30)}
	switch r.IntN(16) {
	case 0:
		v.bytes = 66_000
	case 1, 2:
		v.bytes = 4200
	}
	return v
}

// or counts a new record. It returns the long value if that is due, and otherwise short.
func (v *longValue) or(short string) string {
	v.before--
	if v.before != -1 || v.bytes == 0 {
		return short
	}
	return strings.Repeat("0123456789", v.bytes/10)
}
