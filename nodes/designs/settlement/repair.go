package settlement

import (
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
)

// This file fetches lost segments from other replicas. A peer answers a Fetch with one window of parts, and keeps no
// state. All replicas have the same entries, so any peer can continue a transfer that a fault has interrupted.
//
// A segment becomes a hole once every peer has replied that it lacks the segment too. A hole holds up neither other
// repairs nor the replica's vote. A peer that does not reply may have the only copy, so timeouts never make a hole.

// fetchesInFlight is the number of a shard's segments that a replica fetches at a time.
const fetchesInFlight = 4

// A download holds the parts of a lost segment that have arrived. They are verified once the segment is complete.
type download struct {
	entries [SegmentSize][]byte
	leaves  [SegmentSize]Hash
	bare    bool // the last part had leaf hashes
	awaited bool // it was requested in this scrub interval
	asked   int  // segment.asked when the last new part arrived
}

// has reports whether the item at an offset has arrived.
func (d *download) has(offset uint64) bool {
	if d.bare {
		return d.leaves[offset] != Hash{}
	}
	return d.entries[offset] != nil
}

// gap returns the offset of the first item that has not arrived.
func (d *download) gap() (offset uint64) {
	for offset < SegmentSize && d.has(offset) {
		offset++
	}
	return offset
}

// Complete reports whether this replica has all entries of its tree, except holes. A learner gets no vote until then.
func (l *ledger) Complete() bool {
	s := l.firstLost()
	return s == nil || s.number*SegmentSize >= l.tree.size
}

// repairable reports whether a segment is lost, and is not a hole.
func (s *segment) repairable() bool { return s.lost && !s.hole }

// firstLost returns the first repairable segment, or nil.
func (l *ledger) firstLost() *segment {
	for ; l.intact < uint64(len(l.segments)); l.intact++ {
		if s := l.segments[l.intact]; s.repairable() {
			return s
		}
	}
	return nil
}

// nextLost returns the first fetchesInFlight repairable segments.
func (l *ledger) nextLost() (lost []*segment) {
	if l.firstLost() == nil {
		return nil
	}
	for _, s := range l.segments[l.intact:] {
		if s.repairable() {
			lost = append(lost, s)
		}
		if len(lost) == fetchesInFlight {
			break
		}
	}
	return lost
}

// expected returns the number of entries that a segment has in the tree.
func (l *ledger) expected(s *segment) uint64 {
	return min(l.tree.size-s.number*SegmentSize, SegmentSize)
}

// lags reports whether this replica has yet to apply the first entry of a segment, or its compaction.
func (l *ledger) lags(segment uint64) bool {
	if segment >= (l.tree.size+SegmentSize-1)/SegmentSize {
		return true
	}
	s := l.segment(segment)
	return s.lost && s.bare && segment >= l.base/SegmentSize
}

// mend requests the shard's first lost segment, and one hole, from their next peers. The node calls it once per scrub
// interval.
func (l *ledger) mend(env nodes.Env, all []nodes.ID) {
	l.peers = slices.DeleteFunc(slices.Clone(all), func(id nodes.ID) bool { return id == env.ID() })
	l.holes = slices.DeleteFunc(l.holes, func(s *segment) bool { return !s.hole })
	if len(l.holes) > 0 { // a peer may have got the entries since, for example from a backup
		l.askNext(env, l.holes[0])
		l.holes = append(l.holes[1:], l.holes[0])
	}
	lost := l.nextLost()
	if len(lost) == 0 || l.mendAlone(env, lost[0]) {
		return
	}
	for _, s := range lost {
		if s.download != nil {
			s.download.awaited = false
		}
	}
	s := lost[0]
	if len(l.peers) == 0 {
		return
	}
	unanswered := s.asked
	if s.download != nil {
		unanswered -= s.download.asked
	}
	if unanswered >= 2*len(l.peers) && !s.told {
		env.Logf("%s: no replica has sent segment %d; this node waits for %v", l.shard, s.number, l.mayHave(s))
		l.halt(env, s)
	}
	l.askNext(env, s)
}

func (l *ledger) askNext(env nodes.Env, s *segment) {
	s.asked++
	l.request(env, s, l.peers[(s.asked+int(s.number))%len(l.peers)])
}

// halt emits Halted for a segment, once.
func (l *ledger) halt(env nodes.Env, s *segment) {
	if !s.told {
		s.told = true
		env.Reached("settlement: a replica halted, since nobody has what it lacks")
		env.Emit(Halted{l.shard, s.number})
	}
}

// mayHave returns the peers that have not replied that they lack a segment.
func (l *ledger) mayHave(s *segment) []nodes.ID {
	return slices.DeleteFunc(slices.Clone(l.peers), func(id nodes.ID) bool { return slices.Contains(s.lacking, id) })
}

// noteLacking records that a peer lacks a lost segment too, and asks another peer. After the last one, the segment is
// a hole.
func (l *ledger) noteLacking(env nodes.Env, s *segment, peer nodes.ID) {
	if l.lags(s.number) || !slices.Contains(l.mayHave(s), peer) || l.mendAlone(env, s) {
		return
	}
	s.lacking = append(s.lacking, peer)
	if others := l.mayHave(s); len(others) > 0 {
		l.request(env, s, others[0])
		return
	}
	s.hole = true
	l.holes = append(l.holes, s)
	first := s.number * SegmentSize
	env.Logf("%s: entries %d to %d are missing on every replica", l.shard, first, first+l.expected(s)-1)
	l.halt(env, s)
	l.requestNext(env, peer)
}

// mendAlone repairs a segment that was lost before its first entry was written, and reports whether it did.
func (l *ledger) mendAlone(env nodes.Env, s *segment) bool {
	complete := len(s.held) > 0 && uint64(len(s.held)) == l.expected(s)
	if complete {
		l.mended(env, s, s.held, leafHashes(s.held))
	}
	return complete
}

// request fetches the part of a lost segment that has not arrived.
func (l *ledger) request(env nodes.Env, s *segment, peer nodes.ID) {
	if s.download == nil {
		s.download = new(download)
	}
	s.download.awaited = true
	offset := s.download.gap()
	if offset > 0 {
		env.Reached("settlement: an interrupted repair was resumed")
	}
	env.Send(peer, Fetch{l.shard, s.number, offset, l.partBytes})
}

// fetch replies to a replica that lacks a segment. The reply is empty if this replica lacks it too. A replica that lags
// does not reply, because it may have the segment soon.
func (l *ledger) fetch(env nodes.Env, b Fetch, from nodes.ID) {
	if l.lags(b.Segment) {
		return
	}
	f := Fetched{Shard: l.shard, Segment: b.Segment}
	first := b.Segment * SegmentSize
	if !l.segments[b.Segment].lost {
		if l.segments[b.Segment].bare || first < l.base {
			f.Leaves = l.tree.leaves(first, first+SegmentSize)
		} else {
			f.Entries, _ = l.entries(env, first, SegmentSize)
		}
	}
	count := f.end()
	if count == 0 {
		env.Send(from, f)
		return
	}
	for at, window := min(b.Offset, count-1), windowBytes(b.Bytes); at < count && window > 0; {
		part := Fetched{Shard: l.shard, Segment: b.Segment, Offset: at, Count: count}
		var size int
		if f.Leaves != nil {
			part.Leaves, size = prefix(f.Leaves[at:], b.Bytes, func(Hash) int { return hashBytes })
		} else {
			part.Entries, size = prefix(f.Entries[at:], b.Bytes, length)
		}
		at = part.end()
		window -= max(size, b.Bytes)
		part.More = window <= 0 && at < count
		env.Send(from, part)
	}
}

// end returns the offset after a part's last item.
func (f *Fetched) end() uint64 { return f.Offset + uint64(len(f.Entries)+len(f.Leaves)) }

// fetched stores a part of a lost segment. After a repair, it requests the next lost segments from the same peer.
func (l *ledger) fetched(env nodes.Env, f Fetched, from nodes.ID) {
	count := max(f.Count, f.end())
	if count > SegmentSize || f.Segment >= uint64(len(l.segments)) || !l.segments[f.Segment].lost {
		return
	}
	s, bare := l.segments[f.Segment], len(f.Entries) == 0
	switch {
	case f.end() == f.Offset:
		l.noteLacking(env, s, from)
		return
	case bare && (s.number+1)*SegmentSize > l.base:
		return // this replica has yet to apply that compaction
	case count+uint64(len(s.held)) < l.expected(s):
		return // the peer lags
	}
	if s.download == nil {
		s.download = new(download)
	}
	d := s.download
	d.bare = bare
	isNew := !d.has(f.end() - 1)
	if isNew {
		d.asked = s.asked
	}
	copy(d.entries[f.Offset:], f.Entries)
	copy(d.leaves[f.Offset:], f.Leaves)
	if d.gap() < count {
		env.Reached("settlement: a segment arrived in several parts")
		if f.More && isNew {
			env.Send(from, Fetch{l.shard, s.number, f.end(), l.partBytes})
		}
		return
	}
	s.download = nil
	if d.bare {
		f.Leaves = d.leaves[:count]
	} else {
		f.Entries = d.entries[:count]
	}
	l.repair(env, s, f, from)
	if !s.lost {
		l.requestNext(env, from)
	}
}

// requestNext requests those of the first lost segments that are not awaited yet.
func (l *ledger) requestNext(env nodes.Env, peer nodes.ID) {
	for _, next := range l.nextLost() {
		if !l.mendAlone(env, next) && (next.download == nil || !next.download.awaited) {
			l.request(env, next, peer)
		}
	}
}

// repair stores a peer's whole copy of a lost segment if the copy matches the tree.
func (l *ledger) repair(env nodes.Env, s *segment, f Fetched, from nodes.ID) {
	leaves := make([]tlog.Hash, 0, SegmentSize)
	should := l.expected(s)
	entries := f.Entries[:min(uint64(len(f.Entries)), should)] // the peer may be ahead
	for i, data := range entries {
		leaves = append(leaves, tlog.RecordHash(data))
		if index := s.number*SegmentSize + uint64(i); l.bug == flipLeaf && index%64 == 63 {
			leaves[i][7] ^= 1
		}
	}
	for _, h := range f.Leaves {
		leaves = append(leaves, tlog.Hash(h))
	}
	if len(leaves) == 0 {
		return // the tree has no entry of the segment yet
	}
	for _, data := range s.held[max(0, len(s.held)-max(0, int(should)-len(leaves))):] { // the entries after the peer's last
		entries = append(entries, data)
		leaves = append(leaves, tlog.RecordHash(data))
	}
	if !l.tree.fits(s.number, leaves) && l.bug != misdirectedOK {
		env.Reached("settlement: another replica sent what does not fit")
		return
	}
	l.mended(env, s, entries, leaves)
	env.Disk().Sync()
	l.checkSynced(env, s)
	if l.bug != misdirectedOK {
		env.Reached("settlement: a segment was repaired from another replica")
		env.Emit(Repaired{l.shard, s.number, from})
	}
	l.writeBlocks(env)
}

// mended writes all entries of a repaired segment to disk. For a compacted segment it writes the hashes, which other replicas
// may request.
func (l *ledger) mended(env nodes.Env, s *segment, entries [][]byte, leaves []tlog.Hash) {
	if (s.number+1)*SegmentSize <= l.base {
		l.strip(env, s, leaves)
		return
	}
	l.rewrite(env, s.number, entries, nil)
	l.checkMended(env, s.number, entries)
	l.reindex(s, entries)
	*s = segment{number: s.number, count: uint64(len(entries)), time: s.time, postings: s.postings, bytes: s.bytes}
}
