package settlement

// This file holds the limits on the size of a transfer, and on the work in one call of the node.

const (
	lineBytes     = 64      // the approximate size of a line of a statement
	maxReplyBytes = 8 << 20 // of the lines or balances in the reply to a request that is not paged

	segmentsPerCall = 64   // segments that one call strips, scrubs, or adds up for a compaction
	blocksPerCall   = 1024 // blocks that one call signs
)

// windowBytes returns how much data a node sends to another in reply to one request: 64 parts of a transfer, but fewer
// if they exceed 256 KiB. With one small part for each round trip, a repair between regions would take minutes.
func windowBytes(partBytes int) int { return max(partBytes, min(64*partBytes, 256<<10)) }

// prefix returns the first items whose sizes add up to at most limit, and that sum. It returns at least one item,
// unless the list is empty.
func prefix[T any](all []T, limit int, size func(T) int) (first []T, bytes int) {
	for i, item := range all {
		if i > 0 && bytes+size(item) > limit {
			return all[:i:i], bytes
		}
		bytes += size(item)
	}
	return all, bytes
}

func length(data []byte) int { return len(data) }

func (b SavedBalance) bytes() int { return nameBytes(b.Account) }
