package settlement

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/settlement"
)

// This file judges L28: shards compact by themselves, neither early nor late, and receipts outlive their entries.

// compactWithin is how long a shard may take to log a compaction that is due, while no fault is active.
const compactWithin = 5 * time.Second

// retained judges L28.
func (j *judge) retained(f *facts) history.Result {
	if f.garbled != nil {
		return *f.garbled
	}
	compactions := f.compactions()
	automatic, due := 0, false
	for _, shard := range f.book.Shards {
		for _, e := range compactions[shard] {
			if e.Why != s.RetentionEnded {
				continue
			}
			automatic++
			if r, bad := f.compactedEarly(e); bad {
				return r
			}
		}
		log := f.book.Logs[shard]
		if r, bad := f.compactedLate(log, compactions[shard]); bad {
			return r
		}
		oldest, _ := f.dueSegment(log, compactions[shard], log.End())
		due = due || oldest != nil
	}
	r, renewed := j.renewedReceipts(f, compactions)
	switch {
	case r.Verdict == history.Fail:
		return r
	case automatic+renewed == 0 && due:
		return history.Skipped("the run ended before a shard logged the compaction that was due")
	case automatic+renewed == 0:
		r = history.Skipped("the run was too short or its load too low for a compaction to be due")
		r.Evidence = map[string]any{"fault_absent": true} // so a set of such runs does not need L28 to be judged
		return r
	}
	r = history.Passed("shards made %s in time, and %s for compacted entries verified under a later tree head",
		judging.Count(automatic, "automatic compaction"), judging.Count(renewed, "receipt"))
	r.Evidence = map[string]any{"automatic": automatic, "renewed": renewed}
	return r
}

// compactedEarly checks that an automatic compaction drops no entry of the retention period or of the kept segments.
func (f *facts) compactedEarly(e *ledger.Entry) (r history.Result, bad bool) {
	if e.Size+f.tuning.KeptSegments*s.SegmentSize > e.Index {
		return f.byEntry(e, "the shard compacted the entries below %d by itself, but must keep %s",
			e.Size, judging.Count(f.tuning.KeptSegments, "full segment")), true
	}
	if last := f.entry(e.Shard, e.Size-1); last != nil && e.Time-last.Time < int64(f.tuning.RetentionPeriod) {
		return f.byEntry(e, "the shard compacted entry %d by itself after %s, but the retention period is %s",
			last.Index, ledgerSeconds(e.Time-last.Time), judging.Limit(f.tuning.RetentionPeriod)), true
	}
	return r, false
}

// compactedLate finds a segment that the final log has not compacted, although it was due compactWithin before a client
// read the end of that log.
func (f *facts) compactedLate(log *ledger.Log, compactions []*ledger.Entry) (r history.Result, bad bool) {
	end := f.endOf(log)
	if log.Open || end == nil || end.Call < f.h.Healed+judging.Recovery+compactWithin {
		return r, false
	}
	size := f.sizeBefore(log.Shard, end.Call-compactWithin)
	oldest, age := f.dueSegment(log, compactions, size)
	if oldest == nil {
		return r, false
	}
	r = citing(f.byEntry(oldest, "the entry ends a segment and was %s old at log size %d, but was never compacted; the "+
		"retention period is %s", ledgerSeconds(age), size, judging.Limit(f.tuning.RetentionPeriod)), end)
	return judging.UnlessStalled(f.h, end.Call-compactWithin, end.Return, r), true
}

// dueSegment returns the last entry of the oldest segment that was never compacted, and its age in nanoseconds when the log
// had the given size. The entry is nil unless the segment was then due: not a kept segment, and 25% older than the
// retention period. Ages are differences between the times of entries, so clock faults do not matter.
func (f *facts) dueSegment(log *ledger.Log, compactions []*ledger.Entry, size uint64) (last *ledger.Entry, age int64) {
	base := log.First
	for _, e := range compactions {
		base = max(base, e.Size)
	}
	last, newest := log.At(base+s.SegmentSize-1), log.At(size-1)
	if last == nil || newest == nil || size < base+(1+f.tuning.KeptSegments)*s.SegmentSize {
		return nil, 0
	}
	age = newest.Time - last.Time
	if age <= int64(f.tuning.RetentionPeriod)*5/4 {
		return nil, 0
	}
	return last, age
}

// renewedReceipts checks that the entry of an earlier receipt verifies with each new proof, and that a recovered replica
// does not refuse the proof of a compacted entry. It counts the proofs that a replica served after the compaction.
func (j *judge) renewedReceipts(f *facts, compactions map[string][]*ledger.Entry) (r history.Result, renewed int) {
	receipts := map[s.GetProof]*history.Op{}
	causes := j.causes(f)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(s.Receipt); ok {
			receipts[s.GetProof{Shard: out.Entry.Shard, Index: out.Entry.Index}] = op
		}
		in, ok := op.In.(s.GetProof)
		if !ok || receipts[in] == nil {
			continue
		}
		at := slices.IndexFunc(compactions[in.Shard], func(e *ledger.Entry) bool { return e.Size > in.Index })
		switch out := op.Out.(type) {
		case s.Proof:
			entry, head := receipts[in].Out.(s.Receipt).Entry, out.Head
			if !merkle.Included(leafOf(&entry), in.Index, head.Size, plain(out.Path), merkle.Hash(head.Root)) {
				return citing(byClient(op, "got a proof from node %s with which the receipt for entry %d of shard %s does not "+
					"verify at size %d", op.Node, in.Index, in.Shard, head.Size), receipts[in]), 0
			}
			if at >= 0 && compactions[in.Shard][at].Index < head.Size {
				renewed++
			}
		case s.Refused:
			if at >= 0 && !causes.recovering(op) && !causes.notOnReplica(op) {
				return citing(byClient(op, "holds a receipt for the compacted entry %d of shard %s, but node %s refused to "+
					"prove that entry: %s", in.Index, in.Shard, op.Node, out.Why), receipts[in]), 0
			}
		}
	}
	return r, renewed
}
