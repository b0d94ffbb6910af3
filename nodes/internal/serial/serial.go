// Package serial numbers a node's periodic messages, so that a receiver can drop a duplicate that arrives after a newer
// message. It needs no clock and no disk.
package serial

import "math/rand/v2"

// A serial number consists of a random prefix, which identifies one boot of the sender, and a counter. It fits in a
// JSON number.
const bootBits, countBits = 24, 28

// A Counter returns the serial numbers of one boot of a node. The zero value is ready to use.
type Counter struct{ last uint64 }

// Next returns the next serial number. The first call picks the prefix from r.
func (c *Counter) Next(r *rand.Rand) uint64 {
	if c.last == 0 {
		c.last = r.Uint64N(1<<bootBits) << countBits
	}
	c.last++
	return c.last
}

// A Filter remembers the highest serial number from each boot of each sender. The zero value is ready to use.
type Filter[Sender comparable] struct{ highest map[boot[Sender]]uint64 }

type boot[Sender comparable] struct {
	sender Sender
	prefix uint64
}

// Fresh reports whether a number is higher than all that came from the same boot of its sender, and remembers it.
//
// A filter does not survive a restart of the receiver, which may then accept a few old messages, in their original order.
func (f *Filter[Sender]) Fresh(from Sender, number uint64) bool {
	key := boot[Sender]{from, number >> countBits}
	if number <= f.highest[key] {
		return false
	}
	if f.highest == nil {
		f.highest = map[boot[Sender]]uint64{}
	}
	f.highest[key] = number
	return true
}
