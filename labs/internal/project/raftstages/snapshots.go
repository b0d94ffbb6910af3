package raftstages

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

const (
	paddingBytes = 100 // in each append, so that the size of a log depends little on its encoding
	storedBytes  = 12_000
	lastSeconds  = 4
)

// boundedLog ignores the sizes during faults, because a node cannot discard entries that are not committed.
func boundedLog() labs.Guarantee {
	return labs.Guarantee{
		ID: "B1", Name: "bounded-log",
		Statement: fmt.Sprintf("At some time in the last %d s of a run, the files of each node total at most %d bytes.",
			lastSeconds, storedBytes),
		Checker: checker.Func(func(h *history.History) history.Result {
			sizes := map[string][]int{}
			for _, r := range reports[Stored](h) {
				if r.at >= max(h.Healed, h.End-lastSeconds*time.Second) {
					sizes[r.body.Node] = append(sizes[r.body.Node], r.body.Bytes)
				}
			}
			for _, m := range h.Members {
				if len(sizes[m.ID]) == 0 || slices.Max(sizes[m.ID]) == 0 {
					return history.Doubted("%s reported no files at the end of the run", m.ID)
				}
				if least := slices.Min(sizes[m.ID]); least > storedBytes {
					return history.Refuted(nil, "the files of %s still had %d bytes at the end; the limit is %d",
						m.ID, least, storedBytes)
				}
			}
			appends := replicatedAppends(h)
			if appends*paddingBytes <= storedBytes {
				return history.Skipped("only %d appends succeeded, so even the whole log may be within the limit", appends)
			}
			return history.Passed("the files of all nodes were within the limit after %d appends", appends)
		}),
	}
}

// installedSnapshots counts the snapshots that moved a running node forward. A node that restores its own snapshot
// after a restart starts from length 0.
func installedSnapshots(h *history.History) (n int) {
	for _, r := range reports[Restored](h) {
		if 0 < r.body.From && r.body.From < r.body.To {
			n++
		}
	}
	return n
}
