package settlement

import (
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	s "faultlab/nodes/designs/settlement"
)

// This file judges the part of L28 that is about audited shards.

// exported returns the largest sizes of a shard's export that clients had sent, and had seen acknowledged, by the time t.
func (f *facts) exported(shard string, t time.Duration) (sent, acknowledged uint64) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, ok := op.In.(s.ConfirmExport)
		if !ok || in.Shard != shard || op.Call > t {
			continue
		}
		sent = max(sent, in.Size)
		if op.Outcome == history.OK && op.Return <= t {
			acknowledged = max(acknowledged, in.Size)
		}
	}
	return sent, acknowledged
}

// compactedUnexported checks that a compaction under audited rules drops only entries whose export was confirmed.
func (f *facts) compactedUnexported(e *ledger.Entry) (r history.Result, bad bool) {
	region, version := ledger.Region(e.Shard), uint64(0)
	for _, ruled := range f.regulation().logged[[2]string{e.Shard, region}] {
		if ruled.Index < e.Index {
			version = ruled.Size
		}
	}
	if version == 0 || !f.regulation().sent[rulesVersion{region, version}].Audited {
		return r, false
	}
	if sent, _ := f.exported(e.Shard, f.latest(e)); sent < e.Size {
		r = f.byEntry(e, "the audited shard compacted the entries below %d, but only those below %d were exported",
			e.Size, sent).As(anomaly.DroppedEarly)
		return f.underRules(r, region, version), true
	}
	return r, false
}

// mayAwaitExport reports whether, at the time t, a shard may have had to keep an entry below base for its auditor.
func (f *facts) mayAwaitExport(shard string, base uint64, t time.Duration) bool {
	for version, rules := range f.regulation().sent {
		if rules.Audited && version.region == ledger.Region(shard) {
			_, acknowledged := f.exported(shard, t)
			return acknowledged < base
		}
	}
	return false
}
