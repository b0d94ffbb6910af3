package settlement

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// This file tampers with the disk of a running replica, and judges the result (L25). Disk faults break checksums, so a layer
// below the ledger detects them. Only the ledger's tree and chain can detect this tampering.

// scrubAgain is how long a client waits before it repeats a scrub that found entries missing.
const scrubAgain = 500 * time.Millisecond

// repairTime returns how long a replica may take to repair a segment. It tries one of its five peers per scrub interval.
func (j *judge) repairTime() time.Duration {
	return time.Duration(len(j.layout.ledger)-1)*j.tuning.ScrubInterval + 500*time.Millisecond
}

// A mended is a node that is sent Scrub until it reports no missing entries.
type mended nodes.ID

// Foreign implements labs.Guest. Third-party nodes are not asked to tamper with their disks, to publish rules or to
// renew receipts.
func (w *workload) Foreign() { w.foreign = true }

// forms lists the ways in which the first replicas tamper with their disks, one each.
var forms = []s.FlipForm{s.FlipEntry, s.FlipCut, s.FlipHash}

// flip generates a change near the end of a log, where no compaction removes it, or near the end of the compacted part. Each
// replica changes a different shard, so that all other replicas have the data that it lacks.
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

// flipped reports whether a node had been asked to tamper with its disk by the given time.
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
	r := history.Skipped("no replica scrubbed its disk after the workload had tampered with it")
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
		const missed = "had node %s scrub its disk, but the scrub missed %s of shard %s that was tampered with on that disk at %s"
		entry, block, repaired := f.found(op, in)
		switch out := scrub.Out.(s.Scrubbed); {
		case entry > scrub.Return:
			return citing(byClient(scrub, missed, op.Node, "an entry", in.Shard, judging.Seconds(op.Return)), op).
				As(anomaly.UndetectedDamage)
		case block > scrub.Return:
			return citing(byClient(scrub, missed, op.Node, "a block", in.Shard, judging.Seconds(op.Return)), op).
				As(anomaly.UndetectedDamage)
		case repaired > scrub.Return && (out.Missing == 0 || out.Missing > s.SegmentSize):
			return citing(byClient(scrub, "got the reply that node %s lacks %s, but the node really lacks one segment of shard %s",
				op.Node, plural.Count(out.Missing, "entry"), in.Shard), op).As(anomaly.WrongReply)
		case min(repaired, f.h.End) > entry+j.repairTime():
			end := min(repaired, f.h.End)
			r = r.Or(history.Refuted([]int{i, i + k}, "at %s, node %s found a tampered entry of shard %s, but had not repaired it %s later",
				judging.Seconds(entry), op.Node, in.Shard, judging.Seconds(j.repairTime())).
				As(anomaly.UnrepairedDamage).Late(entry, end, end-entry-j.repairTime()))
		}
		r = r.Or(history.Passed("%s detected the entry and the block of shard %s that were tampered with on its disk",
			op.Node, in.Shard))
	}
	return r
}

// found returns when a node first reported a changed entry, a changed block and a repair after a flip. A time after the end of
// the run means never.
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

// compactedAt returns when a client first saw that a shard is compacted, or the return of op if none had before op.
func (f *facts) compactedAt(op *history.Op, shard string) time.Duration {
	for i := range f.h.Ops[:op.Index] {
		if out, is := f.h.Ops[i].Out.(s.Entries); is && out.Shard == shard && out.Base > 0 {
			return f.h.Ops[i].Return
		}
	}
	return op.Return
}
