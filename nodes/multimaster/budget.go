package multimaster

// Moves and analytics pulls travel in parts of transfer-bytes. The sender waits for the receiver after each window of
// parts.
const (
	windowBytes    = 1 << 20
	windowPartsMax = 64

	skippedBytes = 4 // the charge for an item that is examined but not sent, which bounds the work for one part
)

// A budget counts the bytes of one part of a transfer.
type budget struct{ used, limit int }

// take reports whether an item fits in the part, and if so counts it. The first item always fits.
func (b *budget) take(bytes int, sent bool) bool {
	if !sent {
		bytes = skippedBytes
	}
	if b.used > 0 && b.used+bytes > b.limit {
		return false
	}
	b.used += bytes
	return true
}
