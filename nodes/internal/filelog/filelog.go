// Package filelog names the optional methods that a real node's logs have for large snapshots.
package filelog

import "io"

// A Log is a nodes.Log that writes and reads a snapshot without holding it in memory. Package host documents the methods.
type Log interface {
	PrepareSnapshot(upTo uint64, write func(io.Writer))
	SnapshotPrepared() bool
	CommitSnapshot()
	ReadSnapshot(offset, size int) []byte
}
