package multimaster

// Moves and analytics pulls travel in parts of transfer-bytes. The sender waits for the receiver after each window of
// parts.
const (
	windowBytes    = 1 << 20
	windowPartsMax = 64
)

// These charges bound the work for a part of many small items.
const (
	sentBytes    = 48 // beyond the item's size; it also covers the field names of JSON
	skippedBytes = 4  // for an item that is examined but not sent
)

// A budget counts the bytes of one part of a transfer.
type budget struct{ used, limit int }

// take reports whether an item fits in the part, and if so counts it. The first item always fits.
func (b *budget) take(bytes int, sent bool) bool {
	bytes += sentBytes
	if !sent {
		bytes = skippedBytes
	}
	if b.used > 0 && b.used+bytes > b.limit {
		return false
	}
	b.used += bytes
	return true
}
