//go:build linux

package native

import "testing"

func TestRoundStartsAtTheSameInstructionWhereverTheTraceStarts(t *testing.T) {
	for name, c := range map[string]struct {
		addresses []uint64
		start     int // -1 if the loop must be refused
	}{
		"one instruction":         {[]uint64{7}, 0},
		"repeated lowest address": {[]uint64{1, 5, 1, 3, 9}, 2},
		"longest loop":            {[]uint64{4, 5, 6, 1, 2, 3}, 3},
		"too long":                {[]uint64{1, 2, 3, 4, 5, 6, 7}, -1},
		"ambiguous start":         {[]uint64{2, 1, 2, 1}, -1},
	} {
		length := len(c.addresses)
		for first := range length {
			trace := make([]registers, 12)
			for i := range trace {
				at := (first + i) % length
				trace[i] = registers{Rip: c.addresses[at], Rax: uint64(at)}
			}
			period, start := findRound(trace)
			found := period == length && (first+len(trace)+start)%length == c.start
			if c.start < 0 && period != 0 || c.start >= 0 && !found {
				t.Errorf("%s, from instruction %d: period %d and start %d", name, first, period, start)
			}
		}
	}
}
