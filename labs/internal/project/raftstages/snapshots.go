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
		ID: "B1", Name: "bounded-log", Since: 1,
		Statement: fmt.Sprintf("At some time in the last %d s of a run, the files of each node total at most %d bytes.",
			lastSeconds, storedBytes),
		Checker: checker.Func(func(h *history.History) history.Result {
			sizes := map[string][]int64{}
			for _, d := range h.Disks {
				if d.At >= max(h.Healed, h.End-lastSeconds*time.Second) {
					sizes[d.Node] = append(sizes[d.Node], d.Bytes)
				}
			}
			for _, m := range h.Members {
				if len(sizes[m.ID]) == 0 || slices.Max(sizes[m.ID]) == 0 {
					return history.Doubted("lab measured no files of %s at the end of the run", m.ID)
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

// changedPadding returns the first value that a node applied with another padding than its client sent. Without this
// check, a node could satisfy B1 by storing only the values.
func changedPadding(h *history.History) (first report[placement], found bool) {
	sent := map[int]uint32{} // by value
	for i := range h.Ops {
		if in, ok := h.Ops[i].In.(ListAppend); ok {
			sent[in.Value] = checksum(in.Padding)
		}
	}
	for _, r := range reports[Applied](h) {
		a := r.body
		for i, value := range a.Values[:min(len(a.Values), len(a.Checksums))] {
			if want, ok := sent[value]; ok && a.Checksums[i] != want {
				return report[placement]{r.at, placement{a.Node, a.First + i, value}}, true
			}
		}
	}
	return first, false
}

// installedSnapshots counts the snapshots that moved a running node forward. A node that restores its own snapshot
// after a restart starts from length 0.
//
// A report counts only if the snapshot covers an acknowledged append that the node did not get in another way: no
// message brought it the append, it never applied the value, and no earlier snapshot covered it.
func installedSnapshots(h *history.History) (n int) {
	type holding struct {
		node  string
		value int
	}
	has := map[holding]bool{}
	t, _ := trafficOf(h)
	for node, values := range t.Values {
		for _, value := range values {
			has[holding{node, value}] = true
		}
	}
	for _, r := range placements(h) {
		has[holding{r.body.node, r.body.value}] = true
	}
	acked := acknowledged(h)
	for _, r := range reports[Restored](h) {
		s := r.body
		if s.From <= 0 || s.To <= s.From {
			continue
		}
		needed := false
		for _, a := range acked {
			if key := (holding{s.Node, a.body.value}); s.From < a.body.position && a.body.position <= s.To && !has[key] {
				needed, has[key] = true, true
			}
		}
		if needed {
			n++
		}
	}
	return n
}
