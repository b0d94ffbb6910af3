package memory

import (
	"context"
	"os"
	"runtime/debug"
	"time"
)

// PaceNode tunes the garbage collector of a node's process until ctx ends, unless GOGC is set.
func PaceNode(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	defer debug.SetGCPercent(debug.SetGCPercent(Generous))
	last := Generous
	for tick := time.Tick(100 * time.Millisecond); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
		if percent := nodePercent(bytesOf("/gc/heap/live"), bytesOf("/gc/scan/heap")); percent != last {
			debug.SetGCPercent(percent)
			last = percent
		}
	}
}

// nodePercent returns the GC percentage, in steps of 10, for a live heap of which scanned bytes hold pointers. Only
// those bytes make a collection expensive, so a heap of large values is collected after less growth.
func nodePercent(live, scanned uint64) int {
	growth := 32<<20 + live/4 + min(scanned, live)
	return int(min(Generous, 10*growth/max(live, 1)*10))
}
