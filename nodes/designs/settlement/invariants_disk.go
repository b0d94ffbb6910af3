package settlement

import (
	"bytes"
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/spacing"
	"faultlab/nodes/pack"
)

// This file checks the invariants of a replica's disk; see invariants.go.

// checkCompacted panics if compacted entries are still present, or if the base on disk is wrong.
func (m *machine) checkCompacted(env nodes.Env) {
	if m.bug != "" {
		return
	}
	for _, s := range m.segments[:m.stripped] {
		if !s.bare && !s.lost {
			panic(fmt.Sprintf("compacted segment %d of %s still has its entries", s.number, m.Name))
		}
	}
	there, _, _, err := env.Disk().Log(m.Name + ".base").Read()
	if err != nil {
		return
	}
	var base uint64
	var opening []SavedBalance
	pack.Read(there, func(p *pack.Pack) {
		if p.Number(&base); p.Left() {
			pack.List(p, &opening, (*SavedBalance).pack)
		}
	})
	if base != m.base || !slices.Equal(opening, m.opening) {
		panic(fmt.Sprintf("the base of %s is %d with %d balances on disk, but %d with %d in memory",
			m.Name, base, len(opening), m.base, len(m.opening)))
	}
}

// checkMended panics if the entries of a segment that was repaired are not on disk.
func (l *ledger) checkMended(env nodes.Env, n uint64, entries [][]byte) {
	if should := min(l.tree.size-n*SegmentSize, SegmentSize); uint64(len(entries)) != should {
		panic(fmt.Sprintf("repaired segment %d of %s should have %d entries, but has %d", n, l.shard, should, len(entries)))
	}
	if there, _, err := l.read(env, n); err == nil && !slices.EqualFunc(there, entries, bytes.Equal) {
		panic(fmt.Sprintf("repaired segment %d of %s differs on disk: %d entries there, %d in memory", n, l.shard, len(there), len(entries)))
	}
}

// checkRecovered panics if a replica's view of its disk after recovery differs from the disk's content.
func (l *ledger) checkRecovered(env nodes.Env) {
	if l.bug != "" || !spacing.Due(0, int(l.tree.size/entriesPerItem)) {
		return
	}
	for _, s := range l.segments {
		if s.lost {
			continue
		}
		entries, leaves, _ := l.read(env, s.number)
		if s.bare && (len(entries) > 0 || !l.tree.knows(s.number, leaves)) || !s.bare && (s.number < l.base/SegmentSize || uint64(len(entries)) != s.count+uint64(len(s.ahead))) {
			panic(fmt.Sprintf("segment %d of %s (compacted: %t) has %d entries and %d hashes on disk, but the replica counts %d",
				s.number, l.shard, s.bare, len(entries), len(leaves), s.count+uint64(len(s.ahead))))
		}
	}
	if entries, leaves, _ := l.read(env, uint64(len(l.segments))); len(entries)+len(leaves) > 0 {
		panic(fmt.Sprintf("the replica did not recover segment %d of %s from its disk", len(l.segments), l.shard))
	}
}

// checkBlocks panics if the number of blocks on disk differs from the replica's count.
func (l *ledger) checkBlocks(env nodes.Env) {
	if _, _, records, err := l.blockLog(env).Read(); err == nil && uint64(len(records)) != l.written {
		panic(fmt.Sprintf("%s has %d blocks on disk, but the replica counts %d", l.shard, len(records), l.written))
	}
}

// checkSynced panics if a segment is reported as repaired before it is synced.
func (l *ledger) checkSynced(env nodes.Env, s *segment) {
	if nodes.Unsynced(env.Disk(), l.segmentLog(s.number)) {
		panic(fmt.Sprintf("segment %d of %s is reported as repaired before it is synced", s.number, l.shard))
	}
}
