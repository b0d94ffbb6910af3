package settlement

import (
	"bytes"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// What always holds of a replica's disk, and of what is served from it: as in invariants.go.

// checkCompacted panics if entries are still there that were dropped, or if too many were.
func (m *machine) checkCompacted(env nodes.Env) {
	if m.bug != "" {
		return
	}
	m.checkSaved()
	if full := m.tree.size / SegmentSize; m.base > (full-min(full, keptMarks-1))*SegmentSize {
		panic(fmt.Sprintf("the last %d full segments are kept: of %s, with %d entries, the first %d are gone", keptMarks-1, m.Name, m.tree.size, m.base))
	}
	for _, s := range m.segments[:m.base/SegmentSize] {
		if !s.bare && !s.lost {
			panic(fmt.Sprintf("a log that is compacted keeps hashes alone: segment %d of %s has its entries", s.number, m.Name))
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
		panic(fmt.Sprintf("what a log was compacted to is on disk: that of %s says %d, with %d balances, and it is %d, with %d", m.Name, base, len(opening), m.base, len(m.opening)))
	}
}

// checkMended panics if the entries of a segment that was repaired are not on disk.
func (l *ledger) checkMended(env nodes.Env, n uint64, entries [][]byte) {
	if should := min(l.tree.size-n*SegmentSize, SegmentSize); uint64(len(entries)) != should {
		panic(fmt.Sprintf("a segment that was repaired is whole: segment %d of %s has %d entries, and %d are there", n, l.shard, should, len(entries)))
	}
	if there, _, err := l.read(env, n); err == nil && !slices.EqualFunc(there, entries, bytes.Equal) {
		panic(fmt.Sprintf("a segment that was repaired is on disk: segment %d of %s has %d entries there, and %d", n, l.shard, len(there), len(entries)))
	}
}

// checkLost panics if what is told to be lost of a segment is no part of it, or is there.
func (l *ledger) checkLost(env nodes.Env, s *segment, first, count uint64) {
	if s.bare && l.bug == "" {
		if _, leaves, err := l.read(env, s.number); err == nil && l.tree.fits(s.number, leaves) {
			panic(fmt.Sprintf("%s: what is told to be lost is not there: segment %d, which was compacted, is", l.shard, s.number))
		}
	}
	if begin := s.number * SegmentSize; first < begin || first+count > begin+SegmentSize {
		panic(fmt.Sprintf("%s: what is lost of a segment lies in it: of segment %d that is not entry %d and %d more", l.shard, s.number, first, count))
	}
}

// checkScanned panics if a round has read more than there is.
func (l *ledger) checkScanned() {
	if l.scanned > l.tree.size {
		panic(fmt.Sprintf("%s: a round reads each entry once: this one has read %d of %d", l.shard, l.scanned, l.tree.size))
	}
}

// checkTurn panics if nobody notes that a replica was asked for a segment: the next one would not be.
func (l *ledger) checkTurn(s *segment) {
	if s.asked == 0 {
		panic(fmt.Sprintf("replicas are asked for a segment in turn: for segment %d of %s one is all the time", s.number, l.shard))
	}
}

// checkHalts panics if a replica says twice that nobody has a segment, or before it has asked all.
func (l *ledger) checkHalts(s *segment, peers int) {
	if s.told || s.asked < peers {
		panic(fmt.Sprintf("a replica halts once, when all were asked: for segment %d of %s %d of %d were", s.number, l.shard, s.asked, peers))
	}
}

// checkRecovered panics if a replica that has read its disk takes it to hold something else than it does.
func (l *ledger) checkRecovered(env nodes.Env) {
	if l.bug != "" {
		return
	}
	for _, s := range l.segments {
		if s.lost {
			continue
		}
		entries, leaves, _ := l.read(env, s.number)
		if s.bare && (len(entries) > 0 || !l.tree.knows(s.number, leaves)) || !s.bare && (s.number < l.base/SegmentSize || uint64(len(entries)) != s.count+uint64(len(s.ahead))) {
			panic(fmt.Sprintf("a replica knows what is on its disk: of segment %d of %s (compacted: %t) it has %d entries and %d hashes, and knows of %d entries",
				s.number, l.shard, s.bare, len(entries), len(leaves), s.count+uint64(len(s.ahead))))
		}
	}
	if entries, leaves, _ := l.read(env, uint64(len(l.segments))); len(entries)+len(leaves) > 0 {
		panic(fmt.Sprintf("a replica knows what is on its disk: not segment %d of %s", len(l.segments), l.shard))
	}
}

// rewritesBlocks notes that the log of blocks is written anew.
func (l *ledger) rewritesBlocks() { l.rewrites++ }

// checkBlocks panics if blocks that could not be read, with that error, were not written anew, or if a replica has lost count of
// them. They had been written anew so often before.
func (l *ledger) checkBlocks(env nodes.Env, found error, before int) {
	if found != nil && l.rewrites == before {
		panic(fmt.Sprintf("blocks that cannot be read are written anew: those of %s are not", l.shard))
	}
	if _, _, records, err := l.blockLog(env).Read(); err == nil && uint64(len(records)) != l.written {
		panic(fmt.Sprintf("a replica knows how many blocks are on its disk: %s has %d there, and counts %d", l.shard, len(records), l.written))
	}
}

// checkSigned panics if the signature of a block would not cover it.
func (b *Block) checkSigned() {
	if b.Number == 0 && !bytes.HasSuffix(BlockSigBytes(b), b.Canonical()) {
		panic("a signature is one of all of its block: that of the first of " + b.Shard + " is not")
	}
}

// checkRoot panics if a head is to be signed whose root is not known.
func (h *Head) checkRoot() {
	if h.Root == (Hash{}) && h.Size > 0 {
		panic(fmt.Sprintf("a head has the root of its tree: that of %d entries of %s has none", h.Size, h.Shard))
	}
}

// checkServed panics if a statement is to rest on a segment that is lost.
func (s *segment) checkServed() {
	if s.lost {
		panic(fmt.Sprintf("nothing is served of what is lost: segment %d is", s.number))
	}
}

// checkStripped panics if a segment that was compacted counts as lost though all that is needed of it is known.
func (l *ledger) checkStripped(n uint64, leaves []tlog.Hash) {
	if l.segments[n].lost && l.tree.fits(n, leaves) {
		panic(fmt.Sprintf("of what is compacted the hashes are enough: segment %d of %s has them, and counts as lost", n, l.shard))
	}
}

// checkBase panics if a log that was never compacted is to say what it was compacted to.
func (l *ledger) checkBase() {
	if l.base == 0 {
		panic("a log has a base once it is compacted: that of " + l.shard + " is not")
	}
}

// checkChanged panics if one entry is said to be changed, and that is not one which is known to be.
func (l *ledger) checkChanged(s *segment, leaves []tlog.Hash, first, count uint64) {
	if known := l.tree.leaf(first); count == 1 && len(leaves) > 1 && (known == tlog.Hash{} || known == leaves[first-s.number*SegmentSize]) {
		panic(fmt.Sprintf("who tells of a changed entry tells which: %d of %s is not known to be", first, l.shard))
	}
}

// checkFetched panics if what another replica has sent and what was written since are all of a segment, and come to another
// number of entries.
func (s *segment) checkFetched(f Fetched, have int, should uint64) {
	if uint64(len(f.Entries)+len(f.Leaves)+len(s.held)) >= should && uint64(have) != should {
		panic(fmt.Sprintf("a segment is what another replica has, and what followed: %d and %d entries of segment %d come to %d, and there are %d", len(f.Entries), len(s.held), s.number, have, should))
	}
}

// checkSynced panics if a segment is said to be repaired that may yet be lost again.
func (l *ledger) checkSynced(env nodes.Env, s *segment) {
	if nodes.Unsynced(env.Disk(), l.segmentLog(s.number)) {
		panic(fmt.Sprintf("a segment is repaired once it is on disk: %d of %s is not synced", s.number, l.shard))
	}
}

// lostSegments counts them.
func (l *ledger) lostSegments() (n int) {
	for _, s := range l.segments {
		if s.lost {
			n++
		}
	}
	return n
}

// checkDamaged panics if a scrub tells of another number of damaged segments than were lost by it.
func (l *ledger) checkDamaged(before, told int) {
	if found := l.lostSegments() - before; found != told {
		panic(fmt.Sprintf("a scrub tells what it has found: of %s that is %d segments, and it tells of %d", l.shard, found, told))
	}
}
