package settlement

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	s "faultlab/nodes/settlement"
)

// This file changes what a running replica has on disk, and judges what comes of it (L25). Faults of disks break checksums, and
// so are found below the ledger; this is found by its tree and its chain alone.

// scrubAgain is how long a client waits before it repeats a scrub that found entries missing.
const scrubAgain = 500 * time.Millisecond

// repairTime returns how long a replica may take to repair a segment. It tries one of its five peers per scrub interval.
func (j *judge) repairTime() time.Duration {
	return time.Duration(len(j.layout.ledger)-1)*j.tuning.ScrubInterval + 500*time.Millisecond
}

// mended is a node that is told to read its disk until it lacks nothing.
type mended nodes.ID

// Foreign implements labs.Guest: nodes of others are not asked to harm themselves.
func (w *workload) Foreign() { w.foreign = true }

// forms are what the first replicas do to their disks, one each.
var forms = []s.FlipForm{s.FlipEntry, s.FlipCut, s.FlipHash}

// flip draws a change so near the end of a log that no compaction takes it away, or near the end of what is compacted. Entries
// are changed and cut in different shards, so that all others have what is lacking.
func (w *workload) flip(c *labs.Client, node nodes.ID) []any {
	turn := slices.Index(w.layout.ledger, node)
	if w.foreign || turn >= len(forms) {
		return nil
	}
	shards := w.layout.shards
	if forms[turn] == s.FlipHash {
		shards = slices.DeleteFunc(slices.Clone(shards), func(of shard) bool { return w.read.base[of.name] == 0 })
	}
	if len(shards) == 0 {
		return nil
	}
	back := c.Rand.Uint64N(min(s.SegmentSize, w.safeLag()))
	flip := s.Flip{Shard: shards[(w.keys+turn)%len(shards)].name, Back: back, Form: forms[turn]}
	return []any{at{node, flip}, mended(node)}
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
	r := history.Skipped("no replica scrubbed its disk after a change")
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
		scrub := &f.h.Ops[i+k]
		const missed = "completed a scrub of %s, which missed %s of %s that was changed on its disk at %s"
		entry, block, repaired := f.found(op, in)
		switch out := scrub.Out.(s.Scrubbed); {
		case entry > scrub.Return:
			return citing(byClient(scrub, missed, op.Node, "an entry", in.Shard, judging.Seconds(op.Return)), op)
		case block > scrub.Return:
			return citing(byClient(scrub, missed, op.Node, "a block", in.Shard, judging.Seconds(op.Return)), op)
		case repaired > scrub.Return && (out.Missing == 0 || out.Missing > s.SegmentSize):
			return citing(byClient(scrub, "got the reply that %s lacks %s, but it lacks one segment of %s",
				op.Node, judging.Count(out.Missing, "entry"), in.Shard), op)
		case min(repaired, f.h.End) > entry+j.repairTime() && len(f.h.Stalls) == 0:
			return history.Refuted([]int{i, i + k}, "at %s, %s found a changed entry of %s, and had not repaired it %s later",
				judging.Seconds(entry), op.Node, in.Shard, judging.Seconds(j.repairTime()))
		}
		r = history.Passed("%s found the entry and the block of %s that were changed on its disk", op.Node, in.Shard)
	}
	return r
}

// found says when a node first told, after a flip, of a changed entry, a changed block and a repair; after the end if never.
func (f *facts) found(flip *history.Op, in s.Flip) (entry, block, repaired time.Duration) {
	shard := in.Shard
	entry, block, repaired = f.h.End+1, f.h.End+1, f.h.End+1
	for _, e := range f.h.Events {
		if e.Node != flip.Node || e.At < flip.Call {
			continue
		}
		switch x := e.Event.(type) {
		case s.Damaged:
			if x.How == "changed" && x.Log == shard+".blocks" {
				block = min(block, e.At)
			} else if x.Log == fmt.Sprint(shard, ".", x.Segment) && (in.Form != s.FlipEntry || x.How == "changed" && x.Count == 1) {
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

// compactedAt is when an auditor first heard that a shard is compacted; the return of op if none had by then.
func (f *facts) compactedAt(op *history.Op, shard string) time.Duration {
	for i := range f.h.Ops[:op.Index] {
		if out, is := f.h.Ops[i].Out.(s.Entries); is && out.Shard == shard && out.Base > 0 {
			return f.h.Ops[i].Return
		}
	}
	return op.Return
}
