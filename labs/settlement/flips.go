package settlement

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/settlement"
)

// This file changes what a running replica has on disk, and judges what comes of it (L25). Faults of disks break checksums, and
// so are found below the ledger; this is found by its tree and its chain alone.

const (
	mendedWithin = 3 * time.Second
	scrubAgain   = 500 * time.Millisecond
)

// mended is a node that is told to read its disk until it lacks nothing.
type mended nodes.ID

// Foreign implements labs.Guest: nodes of others are not asked to harm themselves.
func (w *workload) Foreign() { w.foreign = true }

// flip draws a change so near the end of a log that no compaction takes it away.
func (w *workload) flip(c *labs.Client, node nodes.ID) []any {
	if w.foreign {
		return nil
	}
	return []any{at{node, s.Flip{Shard: w.shard(c.Rand), Back: c.Rand.Uint64N(s.SegmentSize)}}, mended(node)}
}

// flipped says whether a node had been asked to change its disk by then.
func (f *facts) flipped(node string, by time.Duration) bool {
	for i := len(f.h.Ops) - 1; i >= 0 && f.h.Ops[i].Phase == history.Final; i-- {
		if _, is := f.h.Ops[i].In.(s.Flip); is && f.h.Ops[i].Node == node && f.h.Ops[i].Call <= by {
			return true
		}
	}
	return false
}

// flipsFound judges L25.
func (j *judge) flipsFound(f *facts) history.Result {
	r := history.Skipped("no replica had its disk changed and read it afterwards")
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, is := op.In.(s.Flip)
		if !is || op.Outcome != history.OK {
			continue
		}
		k := slices.IndexFunc(f.h.Ops[i:], func(o history.Op) bool {
			_, read := o.Out.(s.Scrubbed)
			return read && o.Node == op.Node && op.Before(&o)
		})
		if k < 0 {
			continue
		}
		scrub, both := &f.h.Ops[i+k], []int{i, i + k}
		entry, block, repaired := f.found(op, in.Shard)
		switch out := scrub.Out.(s.Scrubbed); {
		case entry > scrub.Return:
			return history.Refuted(both, "an entry of %s was changed on the disk of %s, which has read all of it since and found nothing", in.Shard, op.Node)
		case block > scrub.Return:
			return history.Refuted(both, "a block of %s was changed on the disk of %s, which has read all of it since and found nothing", in.Shard, op.Node)
		case repaired > scrub.Return && (out.Missing == 0 || out.Missing > s.SegmentSize):
			return history.Refuted(both, "%s lacks one segment, of %s, and says that it lacks %d entries", op.Node, in.Shard, out.Missing)
		case min(repaired, f.h.End) > entry+mendedWithin && len(f.h.Stalls) == 0:
			return history.Refuted(both, "%s found a changed entry of %s, and had not repaired it %s later", op.Node, in.Shard, mendedWithin)
		}
		r = history.Passed("%s found the entry and the block of %s that were changed on its disk", op.Node, in.Shard)
	}
	return r
}

// found says when a node first told, after a flip, of a changed entry, a changed block and a repair; after the end if never.
func (f *facts) found(flip *history.Op, shard string) (entry, block, repaired time.Duration) {
	entry, block, repaired = f.h.End+1, f.h.End+1, f.h.End+1
	for _, e := range f.h.Events {
		if e.Node != flip.Node || e.At < flip.Call {
			continue
		}
		switch x := e.Event.(type) {
		case s.Damaged:
			if x.How == "changed" && x.Log == shard+".blocks" {
				block = min(block, e.At)
			} else if x.How == "changed" && x.Shard == shard && x.Count == 1 {
				entry = min(entry, e.At)
			}
		case s.Repaired:
			if x.Shard == shard {
				repaired = min(repaired, e.At)
			}
		}
	}
	return entry, block, repaired
}
