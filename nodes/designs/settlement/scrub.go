package settlement

import (
	"crypto/ed25519"
	"crypto/sha256"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
)

// lose marks a segment as lost and reports the damage. The segment is not served until another replica has sent it.
func (l *ledger) lose(env nodes.Env, s *segment, how string, first, count uint64) {
	if s.lost {
		return
	}
	s.lost = true
	l.intact = min(l.intact, s.number)
	l.indexed = min(l.indexed, s.number)
	if l.bug == misdirectedOK {
		return
	}
	env.Reached("settlement: a replica found " + how + " entries")
	env.Emit(Damaged{l.shard, l.segmentLog(s.number), s.number, first, count, how})
}

// recover reads all segments from disk after the tree was replaced by that of a snapshot. The snapshot is a leader's or, at
// boot, the one on disk, which always exists. The tree gives the expected number of entries and their hashes. Entries beyond it
// are yet to be applied, and are kept for comparison.
func (l *ledger) recover(env nodes.Env) {
	for n := uint64(0); n*SegmentSize < l.tree.size || l.there(env, n); n++ {
		s := l.segment(n)
		entries, leaves, err := l.read(env, n)
		first := n * SegmentSize
		should := min(max(l.tree.size, first)-first, SegmentSize)
		if first+SegmentSize <= l.base || leaves != nil {
			l.recoverBare(env, s, entries, leaves, err)
			continue
		}
		have := min(uint64(len(entries)), should)
		switch {
		case err != nil:
			l.lose(env, s, "unreadable", first+have, should-have)
		case have < should:
			l.lose(env, s, "missing", first+have, should-have)
		case should == 0:
			s.ahead = entries
		case !l.checked(env, s, entries[:have]):
		default:
			s.count = have
			s.ahead = entries[have:]
			if l.bug == indexSkips && have < SegmentSize {
				break
			}
			l.reindex(s, entries[:have])
		}
	}
	l.stripped = l.base / SegmentSize
	l.recoverBlocks(env)
	if l.base > 0 {
		l.writeBase(env)
	}
	l.checkRecovered(env)
}

func (l *ledger) there(env nodes.Env, n uint64) bool {
	snapshot, _, records, err := l.log(env, n).Read()
	return len(snapshot) > 0 || len(records) > 0 || err != nil
}

// recoverBare recovers a segment of which only hashes are needed. err is the error from reading the segment.
func (l *ledger) recoverBare(env nodes.Env, s *segment, entries [][]byte, leaves []tlog.Hash, err error) {
	for _, data := range entries {
		leaves = append(leaves, tlog.RecordHash(data))
	}
	switch s.bare = true; {
	case !l.tree.fits(s.number, leaves):
		l.lose(env, s, "missing", s.number*SegmentSize, SegmentSize)
	case err != nil: // a rollback to before the compaction leaves matching hashes
		l.lose(env, s, "unreadable", s.number*SegmentSize, SegmentSize)
	case len(entries) > 0:
		l.strip(env, s, leaves)
	}
}

// leafHashes returns [tlog.RecordHash] of each entry. It copies a batch of entries before it hashes them, so that the
// processor loads them from memory in parallel.
func leafHashes(entries [][]byte) []tlog.Hash {
	leaves, buffer := make([]tlog.Hash, 0, len(entries)), make([]byte, 0, 16<<10)
	for batch := range slices.Chunk(entries, 32) {
		records := buffer
		for _, data := range batch {
			records = append(append(records, 0), data...) // 0 marks a leaf
		}
		for _, data := range batch {
			leaves = append(leaves, sha256.Sum256(records[:1+len(data)]))
			records = records[1+len(data):]
		}
	}
	return leaves
}

// checked reports whether a segment's entries match the tree. If so, it fills in the tree's missing hashes; if not, it marks
// the segment as lost.
func (l *ledger) checked(env nodes.Env, s *segment, entries [][]byte) bool {
	leaves := leafHashes(entries)
	for i := range leaves {
		if index := s.number*SegmentSize + uint64(i); l.bug == flipLeaf && index%64 == 63 {
			leaves[i][7] ^= 1
		}
	}
	if l.tree.knows(s.number, leaves) || l.tree.fits(s.number, leaves) {
		return true
	}
	first, count := s.number*SegmentSize, uint64(len(entries))
	for i, h := range leaves { // find the damaged entry, if the tree has the leaves
		if known := l.tree.leaf(first + uint64(i)); known != (tlog.Hash{}) && known != h {
			first, count = first+uint64(i), 1
			break
		}
	}
	l.lose(env, s, "changed", first, count)
	return false
}

// recoverBlocks verifies the blocks on disk, which may be more than have been reapplied. If any is damaged, it reports that and
// rewrites all of them from the tree and the chain.
func (l *ledger) recoverBlocks(env nodes.Env) {
	_, _, records, err := l.blockLog(env).Read()
	defer l.checkBlocks(env)
	same := 0
	for same < min(len(records), len(l.blocks)) && l.isBlock(records[same], same) {
		same++
	}
	switch l.written = uint64(same); {
	case err != nil:
		l.loseBlocks(env, "unreadable")
	case same < min(len(records), len(l.blocks)):
		l.loseBlocks(env, "changed")
	default:
		l.written = uint64(len(records))
	}
	l.writeBlocks(env)
}

// isBlock reports whether rec is block n followed by a signature. It leaves the signature to auditors, because blocks on disk
// are never served.
func (l *ledger) isBlock(rec []byte, n int) bool {
	return len(rec) > ed25519.SignatureSize && blockHash(rec[:len(rec)-ed25519.SignatureSize]) == l.blocks[n].hash
}

func (l *ledger) loseBlocks(env nodes.Env, how string) {
	env.Reached("settlement: a replica found " + how + " blocks")
	env.Emit(Damaged{Shard: l.shard, Log: l.shard + ".blocks", How: how})
	l.clearBlocks(env)
	l.written = 0
}

func (l *ledger) clearBlocks(env nodes.Env) { replaceLog(l.blockLog(env), []byte{0}) }

// scrubRest verifies the blocks, the base and the consensus log, and returns the number of blocks on disk.
func (l *ledger) scrubRest(env nodes.Env) (blocks uint64) {
	if l.tree.size == 0 { // a replica that lost its Raft log has old blocks on disk, and no tree until it gets a snapshot
		return 0
	}
	_, _, records, err := l.blockLog(env).Read()
	defer l.checkBlocks(env)
	changed := func() bool {
		for i, rec := range records[:min(len(records), len(l.blocks))] {
			if !l.isBlock(rec, i) {
				return true
			}
		}
		return false
	}
	switch {
	case err != nil:
		l.loseBlocks(env, "unreadable")
	case changed():
		l.loseBlocks(env, "changed")
	}
	l.writeBlocks(env)
	if l.base > 0 {
		l.writeBase(env)
	}
	l.lookAtConsensus(env)
	return uint64(len(records))
}

// lookAtConsensus reads the consensus log back and reports damage once. The disk layer verifies the records. The repair happens
// at the next boot.
func (l *ledger) lookAtConsensus(env nodes.Env) {
	done, err := verify(env.Disk().Log(l.shard))
	l.verifying = !done
	if err != nil && !l.ill {
		l.ill = true
		env.Emit(Damaged{Shard: l.shard, Log: l.shard, How: "unreadable"})
	}
}

// A verifier is a log that checks itself without stalling the node. Verify must be repeated until it is done.
type verifier interface{ Verify() (done bool, err error) }

func verify(log nodes.Log) (done bool, err error) {
	if v, ok := log.(verifier); ok {
		return v.Verify()
	}
	_, _, _, err = log.Read()
	return true, err
}

// resume continues the work on the disk that was too large for one call.
func (l *ledger) resume(env nodes.Env) {
	l.stripCompacted(env)
	if l.signing {
		l.writeBlocks(env)
	}
	if l.verifying {
		l.lookAtConsensus(env)
	}
}

// scrub verifies the next segment, and returns the number of entries that it read.
func (l *ledger) scrub(env nodes.Env) uint64 {
	if l.cursor*SegmentSize >= l.tree.size {
		if l.scanned > 0 {
			env.Emit(Scanned{l.shard, l.scanned, l.scrubRest(env)})
		}
		l.cursor, l.scanned = 0, 0
	}
	if l.tree.size == 0 {
		return 0
	}
	s := l.segment(l.cursor)
	l.cursor++
	read := l.look(env, s)
	l.scanned += read
	return read
}

// look compares a segment on disk with the tree, and returns the number of entries that it read.
func (l *ledger) look(env nodes.Env, s *segment) uint64 {
	first := s.number * SegmentSize
	if s.lost || first >= l.tree.size {
		return 0
	}
	entries, leaves, err := l.read(env, s.number)
	switch {
	case s.bare:
		known := l.bug != compactDropsHash && l.tree.knows(s.number, leaves) // that bug also changes the tree's leaves
		if err != nil || !known && !l.tree.fits(s.number, leaves) {
			l.lose(env, s, "unreadable", first, SegmentSize)
		}
		return uint64(len(leaves))
	case err != nil || uint64(len(entries)) < s.count:
		l.lose(env, s, "unreadable", first+uint64(len(entries)), s.count-min(s.count, uint64(len(entries))))
	default:
		l.checked(env, s, entries[:s.count])
	}
	return min(s.count, uint64(len(entries)))
}

// A fullScrub is the progress of one pass for Scrub requests.
type fullScrub struct {
	Scrubbed
	clients []nodes.ID
	shard   int // the position in the layout
	segment int

	restoring string // a shard of which this node had no tree, so that it could not count the missing entries
}

// scrubNow starts to verify all of this node's segments and blocks. The requests that arrive during a pass share the
// next one.
func (n *node) scrubNow(env nodes.Env, client nodes.ID) {
	if len(n.fullScrubs) > 1 {
		n.fullScrubs[1].clients = append(n.fullScrubs[1].clients, client)
		return
	}
	n.fullScrubs = append(n.fullScrubs, &fullScrub{Scrubbed: Scrubbed{Node: env.ID()}, clients: []nodes.ID{client}})
	if len(n.fullScrubs) == 1 {
		n.continueScrub(env)
	}
}

// continueScrub takes one step of the oldest Scrub, and replies after the last step.
func (n *node) continueScrub(env nodes.Env) {
	if s := n.fullScrubs[0]; n.scrubStep(env, s) {
		var reply any = s.Scrubbed
		if s.restoring != "" {
			reply = notRestored(s.restoring)
		}
		for _, client := range s.clients {
			env.Send(client, reply)
		}
		n.fullScrubs = n.fullScrubs[1:]
	}
	if len(n.fullScrubs) > 0 {
		env.After(0, "full scrub")
	}
}

// scrubStep verifies up to segmentsPerCall segments, and reports whether the scrub is complete.
func (n *node) scrubStep(env nodes.Env, s *fullScrub) bool {
	for left := segmentsPerCall; s.shard < len(n.layout.Shards); s.shard, s.segment = s.shard+1, 0 {
		name := n.layout.Shards[s.shard].Name
		if n.groups.Restoring(name) {
			s.restoring = name
		}
		r := n.replica(name)
		if r == nil {
			continue
		}
		for ; s.segment < len(r.segments); s.segment++ {
			if left == 0 {
				return false
			}
			left--
			part := r.segments[s.segment]
			before := part.lost
			s.Entries += r.look(env, part)
			if part.lost && !before {
				s.Damaged++
			}
			if part.lost {
				s.Missing += r.expected(part)
			}
		}
		r.scrubRest(env)
		r.mend(env, r.replicas)
	}
	return true
}
