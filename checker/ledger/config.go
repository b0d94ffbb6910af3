package ledger

import (
	"cmp"
	"time"
)

// A Config holds the parameters of a ledger that its logs do not state.
type Config struct {
	KeyWindow   time.Duration // ledger time after a payment's end at which its key may be reused; 0: never
	BlockSize   uint64        // entries in a block; 0: 32
	SegmentSize uint64        // entries in a segment on disk; 0: 256
}

func (c Config) withDefaults() Config {
	c.BlockSize, c.SegmentSize = cmp.Or(c.BlockSize, 32), cmp.Or(c.SegmentSize, 256)
	return c
}
