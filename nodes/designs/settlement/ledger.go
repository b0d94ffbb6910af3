package settlement

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A ledger is a shard's entries on one replica. The tree over them is part of the replicated state. The entries themselves are
// on disk, where they may be damaged or missing; see scrub.go. An entry from disk is served only if its hash matches the tree.
type ledger struct {
	signer
	shard    string
	bug      string
	tree     tree
	blocks   []sealed // all, in order
	written  uint64   // blocks on disk
	segments []*segment
	base     uint64         // entries below are compacted
	opening  []SavedBalance // the balances at the base
	cursor   uint64         // the segment to be scrubbed next
	scanned  uint64         // entries read in the current scrub round
	ill      bool           // damage to the consensus log has been reported

	// Segment numbers at which searches continue, so that no search reads all segments.
	intact   uint64 `inspect:"-"` // no segment below is lost, except holes
	indexed  uint64 `inspect:"-"` // no segment from the base up to this one is lost or bare
	stripped uint64 `inspect:"-"` // every segment below is bare or lost

	peers []nodes.ID `inspect:"-"` // the other replicas, as of the last call of mend
	holes []*segment `inspect:"-"` // lost segments that all peers lack too, in the order of their next requests

	signing    bool                 `inspect:"-"` // writeBlocks has left blocks for its next call
	verifying  bool                 `inspect:"-"` // the consensus log is being read in the background
	activities map[string]*activity `inspect:"-"` // by account
	partBytes  int                  `inspect:"-"` // of a transfer
	entryBytes int                  `inspect:"-"` // of the indexed entries
	blockSize  uint64               // entries in a block
}

// A sealed is the stored part of a block. Its root is computed from the tree.
type sealed struct {
	hash Hash
	time int64
}

// A segment is SegmentSize entries in a log of their own. A segment above the base is bare if the replica has restarted from a
// snapshot that precedes a compaction, and has not applied that compaction again.
type segment struct {
	number uint64
	count  uint64 // valid entries on disk
	ahead  [][]byte
	time   int64    // the ledger time of its last indexed entry
	lost   bool     // some of its entries on disk are missing or damaged
	held   [][]byte // entries appended while it is lost
	bare   bool     // it holds leaf hashes in place of entries
	asked  int      // Fetch requests sent for it
	told   bool     // Halted has been emitted for it

	lacking []nodes.ID `inspect:"-"` // the peers that have replied that they lack it too
	hole    bool       `inspect:"-"` // all peers lack it

	postings []posting `inspect:"-"` // the index
	bytes    int       `inspect:"-"` // of the indexed entries
	download *download `inspect:"-"` // nil unless it is being fetched
}

// The first octet of a snapshot in a segment's log.
const (
	snapEntries = 1 // a list of entries
	snapLeaves  = 2 // leaf hashes
)

func (l *ledger) log(env nodes.Env, segment uint64) nodes.Log {
	return env.Disk().Log(l.segmentLog(segment))
}

func (l *ledger) segmentLog(segment uint64) string {
	return l.shard + "." + strconv.FormatUint(segment, 10)
}

func (l *ledger) segment(n uint64) *segment {
	for uint64(len(l.segments)) <= n {
		l.segments = append(l.segments, &segment{number: uint64(len(l.segments))})
	}
	return l.segments[n]
}

// append adds an entry to the tree, and to the disk unless it is already there from before a restart.
func (l *ledger) append(env nodes.Env, e *Entry) {
	data := e.Canonical()
	index := l.tree.size
	leaf := tlog.RecordHash(data)
	if l.bug == flipLeaf && index%64 == 63 {
		leaf[7] ^= 1
	}
	l.tree.grow(leaf)
	s := l.segment(index / SegmentSize)
	l.store(env, s, data)
	l.index(s, e, len(data))
	if l.tree.size%l.blockSize == 0 {
		l.seal(env, e.Time)
	}
}

func (l *ledger) store(env nodes.Env, s *segment, data []byte) {
	switch {
	case s.lost:
		s.held = append(s.held, data)
	case len(s.ahead) == 0:
		l.log(env, s.number).Append(data)
		s.count++
	case bytes.Equal(s.ahead[0], data):
		s.ahead = s.ahead[1:]
		s.count++
	default: // the entry on disk does not belong to this log
		s.ahead = nil
		l.lose(env, s, "changed", l.tree.size-1, 1)
		s.held = append(s.held, data)
	}
}

// posts reports whether the legs of this kind of entry change posted balances.
func posts(k Kind) bool {
	switch k {
	case KindPosted, KindSettled, KindPlanted, KindCorrected:
		return true
	}
	return false
}

// seal ends a block.
func (l *ledger) seal(env nodes.Env, time int64) {
	b := l.block(uint64(len(l.blocks)), time)
	l.blocks = append(l.blocks, sealed{b.Hash(), time})
	env.Emit(Sealed{l.shard, b.Number, b.Size, b.Root, l.chain(l.tree.size)})
	l.writeBlocks(env)
}

// block builds the block with the given number from the tree.
func (l *ledger) block(number uint64, time int64) *Block {
	b := &Block{Shard: l.shard, Number: number, Size: (number + 1) * l.blockSize, Time: time}
	b.Root, _ = l.tree.root(b.Size)
	if number > 0 {
		b.Prev = l.blocks[number-1].hash
	}
	return b
}

// writeBlocks writes up to blocksPerCall pending blocks to disk, as far as the tree knows their roots.
func (l *ledger) writeBlocks(env nodes.Env) {
	end := min(l.written+blocksPerCall, uint64(len(l.blocks)))
	l.signing = end < uint64(len(l.blocks))
	for ; l.written < end; l.written++ {
		if _, err := l.tree.root((l.written + 1) * l.blockSize); err != nil {
			return
		}
		b := l.block(l.written, l.blocks[l.written].time)
		l.blockLog(env).Append(append(b.Canonical(), l.sign(env, BlockSigBytes(b))...))
	}
}

func (l *ledger) blockLog(env nodes.Env) nodes.Log { return env.Disk().Log(l.shard + ".blocks") }

// chain returns the hash of the last block that ends at or below size.
func (l *ledger) chain(size uint64) Hash {
	if n := size / l.blockSize; n > 0 {
		return l.blocks[n-1].hash
	}
	return Hash{}
}

// head signs the head of the tree as it was with size entries.
func (l *ledger) head(env nodes.Env, size uint64) (Head, error) {
	root, err := l.tree.root(size)
	if err != nil {
		return Head{}, err
	}
	h := Head{Shard: l.shard, Size: size, Root: root, Chain: l.chain(size), Node: env.ID()}
	if n := size / l.blockSize; n > 0 {
		h.Time = l.blocks[n-1].time
	}
	h.Sig = l.sign(env, HeadBytes(&h))
	return h, nil
}

// A signer caches its node's key, which takes as long to derive as a signature. It also caches recent signatures,
// because many queries get the same head.
type signer struct {
	key    ed25519.PrivateKey
	recent map[string][]byte `inspect:"-"` // by message
}

const recentSignatures = 256

func (s *signer) sign(env nodes.Env, what []byte) []byte {
	if s.key == nil {
		s.key = keyOf(env.ID())
	}
	if s.recent == nil || len(s.recent) == recentSignatures {
		s.recent = map[string][]byte{}
	}
	if s.recent[string(what)] == nil {
		s.recent[string(what)] = ed25519.Sign(s.key, what)
	}
	return slices.Clone(s.recent[string(what)])
}

func keyOf(id nodes.ID) ed25519.PrivateKey {
	seed := SeedOf(id)
	return ed25519.NewKeyFromSeed(seed[:])
}

// read returns the entries of a segment that are on disk. For a compacted segment, it returns the leaf hashes and no entries.
func (l *ledger) read(env nodes.Env, n uint64) (entries [][]byte, leaves []tlog.Hash, err error) {
	snapshot, _, records, err := l.log(env, n).Read()
	if mark := func(r []byte) bool { return len(r) <= 1 }; slices.ContainsFunc(records, mark) { // see replaceLog
		records = slices.DeleteFunc(slices.Clone(records), mark)
	}
	if len(snapshot) == 0 {
		return records, nil, err
	}
	pack.Read(snapshot[1:], func(p *pack.Pack) {
		if snapshot[0] == snapLeaves {
			pack.List(p, &leaves, func(h *tlog.Hash, p *pack.Pack) { (*Hash)(h).pack(p) })
			return
		}
		pack.List(p, &entries, packBytes)
	})
	return append(entries, records...), leaves, err
}

func packBytes(b *[]byte, p *pack.Pack) {
	pack.Count(p, b)
	p.Octets(*b)
}

// rewrite replaces a segment on disk.
func (l *ledger) rewrite(env nodes.Env, n uint64, entries [][]byte, leaves []tlog.Hash) {
	data := pack.Bytes(func(p *pack.Pack) {
		kind := byte(snapEntries)
		if leaves != nil {
			kind = snapLeaves
		}
		p.Octet(&kind)
		if leaves != nil {
			pack.List(p, &leaves, func(h *tlog.Hash, p *pack.Pack) { (*Hash)(h).pack(p) })
		} else {
			pack.List(p, &entries, packBytes)
		}
	})
	replaceLog(l.log(env, n), data)
}

// entries returns up to count verified entries from first on, all from one segment. It returns an error if they are compacted
// or damaged, and nothing if first is beyond the end of the log.
func (l *ledger) entries(env nodes.Env, first, count uint64) ([][]byte, error) {
	n := first / SegmentSize
	switch {
	case first < l.base:
		return nil, fmt.Errorf("entries below %d are compacted", l.base)
	case first >= l.tree.size:
		return nil, nil
	case l.segment(n).lost:
		return nil, fmt.Errorf("segment %d is being repaired", n)
	case l.segment(n).bare:
		return nil, fmt.Errorf("segment %d is compacted", n)
	}
	all, _, err := l.read(env, n)
	from := first % SegmentSize
	end := min(from+count, l.tree.size-n*SegmentSize, SegmentSize)
	if err != nil || uint64(len(all)) < end {
		l.lose(env, l.segment(n), "unreadable", n*SegmentSize+uint64(len(all)), end-min(end, uint64(len(all))))
		return nil, fmt.Errorf("segment %d is being repaired", n)
	}
	for i := from; i < end; i++ {
		if index := n*SegmentSize + i; l.bad(index, all[i]) {
			l.lose(env, l.segment(n), "changed", index, 1)
			return nil, fmt.Errorf("segment %d is being repaired", n)
		}
	}
	return slices.Clone(all[from:end]), nil
}

// bad reports whether data does not match the tree's hash of the entry at index.
func (l *ledger) bad(index uint64, data []byte) bool {
	if l.bug == flipLeaf && index%64 == 63 {
		return false
	}
	return tlog.RecordHash(data) != l.tree.leaf(index)
}

// entry returns one entry.
func (l *ledger) entry(env nodes.Env, index uint64) (*Entry, error) {
	data, err := l.entries(env, index, 1)
	switch {
	case err != nil:
		return nil, err
	case len(data) == 0:
		return nil, fmt.Errorf("entry %d is not there yet", index)
	}
	return ParseEntry(data[0]), nil
}

// compact drops the entries of the full segments below base. opening holds the balances at base.
func (l *ledger) compact(env nodes.Env, base uint64, opening []SavedBalance) {
	l.base, l.opening = base, opening
	l.stripCompacted(env)
	l.writeBase(env)
}

// stripCompacted removes the entries of up to segmentsPerCall compacted segments from the disk. A lost segment needs only
// its hashes from now on, and is no longer lost if the tree has them. This matters when a replica restarts from a snapshot
// in the middle of a segment that all replicas have since compacted: no replica can supply the entries.
func (l *ledger) stripCompacted(env nodes.Env) {
	for end := min(l.stripped+segmentsPerCall, l.base/SegmentSize); l.stripped < end; l.stripped++ {
		s, leaves := l.segment(l.stripped), make([]tlog.Hash, SegmentSize)
		for i := range leaves {
			leaves[i] = l.tree.leaf(s.number*SegmentSize + uint64(i))
		}
		if !s.lost || l.tree.fits(s.number, leaves) {
			l.strip(env, s, leaves)
		}
	}
}

// writeBase writes the base and its balances to disk, for readers that have only the files. The node itself restores them from
// its snapshots.
func (l *ledger) writeBase(env nodes.Env) {
	data := pack.Bytes(func(p *pack.Pack) {
		p.Number(&l.base)
		pack.List(p, &l.opening, (*SavedBalance).pack)
	})
	log := env.Disk().Log(l.shard + ".base")
	there, _, _, err := log.Read()
	if err != nil {
		env.Emit(Damaged{Shard: l.shard, Log: l.shard + ".base", How: "unreadable"})
	}
	if err != nil || !bytes.Equal(there, data) {
		replaceLog(log, data)
	}
}

// strip replaces a segment's entries with their leaf hashes.
func (l *ledger) strip(env nodes.Env, s *segment, leaves []tlog.Hash) {
	if l.bug == compactDropsHash {
		for i := range leaves {
			leaves[i] = tlog.Hash{7}
			*l.tree.at(0, s.number*SegmentSize+uint64(i)) = leaves[i]
		}
		for level := 1; level < segmentLevel; level++ {
			for i := range uint64(SegmentSize >> level) {
				*l.tree.at(level, s.number*(SegmentSize>>level)+i) = tlog.Hash{7}
			}
		}
	}
	l.rewrite(env, s.number, nil, leaves)
	l.reindex(s, nil)
	*s = segment{number: s.number, bare: true}
}

// replaceLog replaces all records of a log, including damaged ones, with a snapshot. It first appends a marker, to get a record
// number beyond all others. The marker remains if power is lost before the snapshot is durable, and is not an entry.
func replaceLog(log nodes.Log, data []byte) { log.Snapshot(log.Append([]byte{0}), data) }
