package settlement

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file judges L28: shards compact by themselves, neither early nor late, and receipts outlive their entries.

// compactWithin is how long a shard may take to log a compaction that is due, while no fault is active.
const compactWithin = 5 * time.Second

// retained judges L28.
func (j *judge) retained(f *facts) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	if f.garbled != nil {
		return *f.garbled
	}
	compactions := f.compactions()
	automatic, due := 0, false
	var late history.Result
	for _, shard := range f.book.Shards {
		for _, e := range compactions[shard] {
			if r, bad := f.compactedUnexported(e); bad {
				return r
			}
			if e.Why != s.RetentionEnded {
				continue
			}
			automatic++
			if r, bad := f.compactedEarly(e); bad {
				return r
			}
		}
		log := f.book.Logs[shard]
		late = late.Or(f.compactedLate(log, compactions[shard], &tally))
		oldest, _ := f.dueSegment(log, compactions[shard], f.h.End, new(exempt.Tally))
		due = due || oldest != nil
	}
	r, renewed := j.renewedReceipts(f, compactions)
	r = r.Or(late)
	switch {
	case r.Verdict == history.Fail:
		return r
	case automatic+renewed == 0 && due:
		return history.Skipped("the run ended before a shard logged the compaction that was due")
	case automatic+renewed == 0:
		return judging.Inapplicable("the run was too short or its load too low for a compaction to be due")
	}
	r = history.Passed("shards made %s in time, and %s for compacted entries verified under a later tree head",
		plural.Count(automatic, "automatic compaction"), plural.Count(renewed, "receipt")).
		Summarized("%s, %s", plural.Count(automatic, "compaction"), plural.Count(renewed, "old receipt"))
	r.Evidence = map[string]any{"automatic": automatic, "renewed": renewed}
	return r
}

// compactedEarly checks that an automatic compaction drops no entry of the retention period or of the kept segments.
func (f *facts) compactedEarly(e *ledger.Entry) (r history.Result, bad bool) {
	if e.Size+f.tuning.KeptSegments*s.SegmentSize > e.Index {
		return f.byEntry(e, "the shard compacted the entries below %d by itself, but must keep %s",
			e.Size, plural.Count(f.tuning.KeptSegments, "full segment")).As(anomaly.DroppedEarly), true
	}
	last := f.entry(e.Shard, e.Size-1)
	if last == nil {
		return r, false
	}
	age := time.Duration(e.Time - last.Time)
	if from, to := f.earliest(last), f.latest(e); !f.mayElapse(f.tuning.RetentionPeriod, from, to) {
		age = min(age, to-from)
	}
	if age < f.tuning.RetentionPeriod {
		r = f.byEntry(e, "the shard compacted entry %d by itself after %s, but the retention period is %s",
			last.Index, judging.Seconds(age), judging.Limit(f.tuning.RetentionPeriod)).As(anomaly.DroppedEarly)
		r.Keys = slices.Insert(r.Keys, 0, entryKey(last))
		return judging.Against(f.h, r, f.causeOf(last)), true
	}
	return r, false
}

// compactedLate returns a violation if the final log has not compacted a segment, although that was due compactWithin before
// a client read the end of the log.
func (f *facts) compactedLate(log *ledger.Log, compactions []*ledger.Entry, tally *exempt.Tally) (r history.Result) {
	end := f.endOf(log)
	if tally.Case(observedEnd, log.Open || end == nil || end.Call < f.h.Healed+judging.Recovery+compactWithin) {
		return r
	}
	at := end.Call - compactWithin
	oldest, age := f.dueSegment(log, compactions, at, tally)
	if oldest == nil {
		return r
	}
	r = f.byEntry(oldest, "the entry ends a segment and was at least %s old at %s, but was never compacted; the "+
		"retention period is %s", judging.Seconds(age), judging.Seconds(at), judging.Limit(f.tuning.RetentionPeriod)).
		As(anomaly.KeptTooLong)
	return citing(r, end).Late(f.latest(oldest), end.Return, compactWithin-f.tuning.ScrubInterval)
}

// dueSegment returns the last entry of the oldest segment that was never compacted, and the shard's uptime from that entry
// to the time t. The entry is nil unless the segment was then due: not a kept segment, not waiting for an export, and
// 25% older than the retention period.
func (f *facts) dueSegment(
	log *ledger.Log, compactions []*ledger.Entry, t time.Duration, tally *exempt.Tally,
) (*ledger.Entry, time.Duration) {
	base := log.First
	for _, e := range compactions {
		base = max(base, e.Size)
	}
	last := log.At(base + s.SegmentSize - 1)
	if last == nil || f.sizeBefore(log.Shard, t) < base+(1+f.tuning.KeptSegments)*s.SegmentSize {
		return nil, 0
	}
	age := f.uptime(log.Shard, f.latest(last), t)
	limit := f.tuning.RetentionPeriod * 5 / 4
	if t-f.latest(last) <= limit || tally.Case(agedInUptime, age <= limit) ||
		tally.Case(segmentExported, f.mayAwaitExport(log.Shard, base+s.SegmentSize, t)) {
		return nil, 0
	}
	return last, age
}

// uptime returns how much of a period the monotonic clocks of a shard's leaders must have measured. It leaves out each
// pause of the log in which the shard may have changed its leader: a new leader cannot tell that pause from a clock jump.
func (f *facts) uptime(shard string, from, to time.Duration) time.Duration {
	const pause = 500 * time.Millisecond // compactWithin covers the shorter pauses of leadership transfers
	steady := judging.FaultFree{Of: judging.Harmful | judging.Administers, Grace: judging.Recovery}
	lost, _ := f.drift(from, to)
	seen, handedOver := f.timelines[shard].seen, f.handedOver()
	for i, m := range seen {
		next := f.h.End
		if i+1 < len(seen) {
			next = seen[i+1].at
		}
		if next-m.at > pause && (next > handedOver || !steady.Between(f.h, m.at, next)) {
			lost += max(0, min(to, next)-max(from, m.at))
		}
	}
	return to - from - lost
}

// renewedReceipts checks that the entry of an earlier receipt verifies with each new proof, and that a recovered replica
// does not refuse the proof of a compacted entry. It counts the proofs that a replica served after the compaction.
func (j *judge) renewedReceipts(f *facts, compactions map[string][]*ledger.Entry) (r history.Result, renewed int) {
	receipts := map[s.GetProof]*history.Op{}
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
					"verify at size %d", op.Node, in.Index, in.Shard, head.Size), receipts[in]).
					As(anomaly.InvalidProof), 0
			}
			if at >= 0 && compactions[in.Shard][at].Index < head.Size {
				renewed++
			}
		case s.Refused:
			if at >= 0 && !f.causes.recovering(op) && !f.causes.notOnReplica(op) {
				return citing(byClient(op, "holds a receipt for the compacted entry %d of shard %s, but node %s refused to "+
					"prove that entry: %s", in.Index, in.Shard, op.Node, out.Why), receipts[in]).
					As(anomaly.FalseRejection), 0
			}
		}
	}
	return r, renewed
}
