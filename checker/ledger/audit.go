package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker/merkle"
)

// A Fault is a defect in the data on a disk.
type Fault struct {
	Node  string
	Shard string
	Entry uint64
	File  string
	What  string
}

func (f Fault) String() string {
	return fmt.Sprintf("%s, entry %d of %s, in %s: %s", f.Node, f.Entry, f.Shard, f.File, f.What)
}

// An Audit is the result of checking the disks of a run.
type Audit struct {
	Nodes   []string
	Entries map[string]uint64 // by shard: the length of the longest replica
	Read    int               // the number of entries read, over all replicas
	Blocks  int
	Faults  []Fault // ordered by node, shard and entry; then the breaches of Book
	Book    *Book   // built from the longest replicas
	roots   map[string]map[uint64]Hash
	config  Config
}

// A Stored is a log on a node's disk.
type Stored struct {
	Node     string
	Log      string // "EU1.3"
	File     string
	Snapshot []byte
	Records  [][]byte
	Damage   error // describes corruption; the other fields then hold the data before it
}

func (s *Stored) empty() bool { return len(s.Snapshot) == 0 && len(s.Records) == 0 && s.Damage == nil }

// A replica is one node's stored copy of a shard.
type replica struct {
	node, shard string
	leaves      []Hash
	entries     []*Entry  // nil where only the hash is stored
	files       []*Stored // by entry
	blocks      *Stored
	base        uint64
	opening     map[string]int64
	left        *Stored // the log that holds the opening balances
}

// Disks audits the disks of nodes. It recomputes the leaf hashes from the entries' bytes. Blocks must be signed and chained,
// and must have the roots of those leaves. Replicas must agree, and the entries must follow the rules.
//
// For each shard, a disk has one log per segment of entries, one log of blocks and, after a compaction, one log of balances.
func (c Config) Disks(stored []*Stored) *Audit {
	a := &Audit{config: c.withDefaults(), Entries: map[string]uint64{}, roots: map[string]map[uint64]Hash{}}
	byNode := map[string][]*Stored{}
	for _, f := range stored {
		byNode[f.Node] = append(byNode[f.Node], f)
	}
	shards := map[string][]*replica{}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		names := shardsOf(byNode[node])
		for _, shard := range names {
			shards[shard] = append(shards[shard], a.replica(node, shard, byNode[node]))
		}
		if len(names) > 0 {
			a.Nodes = append(a.Nodes, node)
		}
	}
	var logs []*Log
	for _, shard := range slices.Sorted(maps.Keys(shards)) {
		logs = append(logs, a.shard(shard, shards[shard]))
	}
	a.Book = c.NewBook(logs)
	for _, b := range a.Book.Breaches {
		if shards[b.Shard] == nil { // the entry names a shard that does not exist, which is a separate breach
			continue
		}
		r := longest(shards[b.Shard])
		f := Fault{Node: r.node, Shard: b.Shard, Entry: b.Index, What: b.What}
		if b.Index < uint64(len(r.files)) {
			f.File = r.files[b.Index].File
		}
		a.Faults = append(a.Faults, f)
	}
	return a
}

// shardsOf returns the sorted names of the shards that the files belong to.
func shardsOf(files []*Stored) []string {
	found := map[string]bool{}
	for _, f := range files {
		if shard, part, ok := strings.Cut(f.Log, "."); ok {
			if _, err := strconv.ParseUint(part, 10, 64); err == nil || part == "blocks" {
				found[shard] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func (a *Audit) fault(r *replica, entry uint64, f *Stored, format string, args ...any) {
	path := ""
	if f != nil {
		path = f.File
	}
	a.Faults = append(a.Faults, Fault{r.node, r.shard, entry, path, fmt.Sprintf(format, args...)})
}

// replica reads one node's copy of a shard.
func (a *Audit) replica(node, shard string, files []*Stored) *replica {
	r := &replica{node: node, shard: shard, opening: map[string]int64{}}
	segments := map[uint64]*Stored{}
	last := int64(-1)
	for _, f := range files {
		name, part, _ := strings.Cut(f.Log, ".")
		if name != shard {
			continue
		}
		switch n, err := strconv.ParseUint(part, 10, 32); {
		case err == nil:
			segments[n] = f
			last = max(last, int64(n))
		case part == "blocks":
			r.blocks = f
			if f.Damage != nil {
				a.fault(r, uint64(len(f.Records))*a.config.BlockSize, f, "%v", f.Damage)
			}
		case part == "base":
			a.base(r, f)
		case f.Damage != nil: // the consensus log
			a.fault(r, 0, f, "%v", f.Damage)
		}
	}
	// A node that boots looks for a further segment, which creates an empty log.
	for last > 0 && segments[uint64(last)].empty() && segments[uint64(last-1)] != nil {
		last--
	}
	for n := range uint64(last + 1) {
		f := segments[n]
		if f == nil {
			a.fault(r, n*a.config.SegmentSize, nil, "the file of the segment that starts here is missing (%d entries)", a.config.SegmentSize)
			return r
		}
		if !a.segment(r, n, f, n == uint64(last)) {
			return r
		}
	}
	return r
}

// base reads the opening balances, which replace the entries that compaction removed.
func (a *Audit) base(r *replica, f *Stored) {
	if f.Damage != nil {
		a.fault(r, 0, f, "%v", f.Damage)
	}
	if len(f.Snapshot) < 2 {
		return
	}
	in := reader{data: f.Snapshot}
	r.base, r.left = in.number(), f
	sums := map[string]int64{}
	for range in.count() {
		account, posted := in.text(), in.signed()
		r.opening[account] = posted
		sums[Currency(account)] += posted
	}
	if err := in.end("balances"); err != nil {
		a.fault(r, r.base, f, "%v", err)
	}
	for _, currency := range sorted(sums) {
		if sums[currency] != 0 {
			a.fault(r, r.base, f, "the compacted balances sum to %d %s, not to 0", sums[currency], currency)
		}
	}
}

// segment reads the entries of one segment, or their hashes.
func (a *Audit) segment(r *replica, n uint64, f *Stored, last bool) bool {
	first := n * a.config.SegmentSize
	add := func(data []byte) {
		index := uint64(len(r.leaves))
		e, err := Decode(data)
		switch {
		case err != nil:
			a.fault(r, index, f, "%v", err)
		case e.Index != index || e.Shard != r.shard:
			a.fault(r, index, f, "the entry is labelled as entry %d of %s", e.Index, e.Shard)
		}
		r.leaves, r.entries, r.files = append(r.leaves, e.Leaf), append(r.entries, e), append(r.files, f)
		a.Read++
	}
	if s := f.Snapshot; len(s) > 1 {
		in := reader{data: s[1:]}
		for range in.count() {
			if s[0] == 2 {
				r.leaves, r.entries, r.files = append(r.leaves, in.hash()), append(r.entries, nil), append(r.files, f)
				continue
			}
			add([]byte(in.text()))
		}
		if err := in.end("segment"); err != nil {
			a.fault(r, first, f, "%v", err)
			return false
		}
	}
	for _, data := range f.Records {
		if len(data) > 1 { // a shorter record only marks that the log was rewritten
			add(data)
		}
	}
	have := uint64(len(r.leaves)) - first
	switch {
	case f.Damage != nil:
		a.fault(r, first+have, f, "%v", f.Damage)
		return false
	case have > a.config.SegmentSize || have < a.config.SegmentSize && !last:
		a.fault(r, first+have, f, "the segment has a length of %d, not %d", have, a.config.SegmentSize)
		return false
	}
	return true
}

func longest(list []*replica) *replica {
	return slices.MaxFunc(list, func(a, b *replica) int { return cmp.Compare(len(a.leaves), len(b.leaves)) })
}

// shard compares the replicas of a shard, and returns the log of the longest.
func (a *Audit) shard(shard string, list []*replica) *Log {
	whole := longest(list)
	a.Entries[shard] = uint64(len(whole.leaves))
	for index := range whole.leaves { // the majority's entry at each index counts as correct
		votes := map[Hash]int{}
		for _, r := range list {
			if index < len(r.leaves) {
				votes[r.leaves[index]]++
			}
		}
		if len(votes) == 1 {
			continue
		}
		for _, r := range list {
			if index < len(r.leaves) && 2*votes[r.leaves[index]] < len(list) {
				a.fault(r, uint64(index), r.files[index], "the entry differs from that of the other replicas")
			}
		}
	}
	for _, r := range list {
		a.chain(r)
		same, other := 0, 0
		for _, o := range list {
			if r.base > 0 && o.base == r.base {
				if maps.Equal(o.opening, r.opening) {
					same++
				} else {
					other++
				}
			}
		}
		if other > 0 && same <= other {
			a.fault(r, r.base, r.left, "the compacted balances differ from those of the other replicas")
		}
	}
	roots := map[uint64]Hash{0: merkle.Empty()}
	var b merkle.Builder
	for i, leaf := range whole.leaves {
		b.Add(leaf)
		roots[uint64(i)+1] = b.Root()
	}
	a.roots[shard] = roots
	log := &Log{Shard: shard, Opening: whole.opening}
	for i, e := range whole.entries {
		if e == nil {
			log.First = uint64(i) + 1
		}
	}
	log.Entries = whole.entries[log.First:]
	for _, r := range list { // entries compacted on one replica may still exist on another
		if early := slices.Index(r.entries, nil); early < 0 && len(r.entries) >= len(whole.entries) {
			log.First, log.Entries, log.Opening = 0, r.entries, map[string]int64{}
		}
	}
	if log.First != whole.base && log.First > 0 {
		a.fault(whole, log.First, whole.files[log.First-1], "the compacted hashes end here, but the base of the log is entry %d", whole.base)
	}
	return log
}

// chain checks a replica's blocks. Each block must be signed by the replica's node, link to the previous block, and
// have the Merkle root of the replica's entries.
func (a *Audit) chain(r *replica) {
	if r.blocks == nil {
		if uint64(len(r.leaves)) >= a.config.BlockSize {
			a.fault(r, 0, nil, "the log of blocks is missing")
		}
		return
	}
	key := Key(r.node)
	var b merkle.Builder
	var prev Hash
	n := uint64(0)
	for _, data := range r.blocks.Records {
		if len(data) <= 1 {
			continue
		}
		first := n * a.config.BlockSize
		canonical, err := SignedBlock(data, key)
		if err != nil {
			a.fault(r, first, r.blocks, "block %d: %v", n, err)
			return
		}
		block, err := DecodeBlock(canonical)
		switch {
		case err != nil:
			a.fault(r, first, r.blocks, "block %d: %v", n, err)
			return
		case block.Shard != r.shard || block.Number != n || block.Size != first+a.config.BlockSize:
			a.fault(r, first, r.blocks, "block %d is labelled as block %d of %s, ending at size %d",
				n, block.Number, block.Shard, block.Size)
			return
		case block.Prev != prev:
			a.fault(r, first, r.blocks, "block %d does not have the hash of the previous block", n)
			return
		}
		prev = BlockHash(canonical)
		n++
		if block.Size > uint64(len(r.leaves)) {
			a.fault(r, first, r.blocks, "block %d ends at size %d, but the log has size %d",
				block.Number, block.Size, len(r.leaves))
			return
		}
		for b.Size() < block.Size {
			b.Add(r.leaves[b.Size()])
		}
		last := r.entries[block.Size-1]
		switch {
		case b.Root() != block.Root:
			a.fault(r, first, r.files[first], "the entries up to size %d do not hash to the root of block %d in %s",
				block.Size, block.Number, r.blocks.File)
			return
		case last != nil && last.Time != block.Time:
			a.fault(r, block.Size-1, r.files[block.Size-1], "block %d and its last entry have different times", block.Number)
			return
		}
		a.Blocks++
	}
	if r.blocks.Damage == nil && n != uint64(len(r.leaves))/a.config.BlockSize {
		a.fault(r, n*a.config.BlockSize, r.blocks, "the blocks end at block %d, but the log has size %d", n, len(r.leaves))
	}
}

// Root returns the root of a shard's Merkle tree when it had the given number of leaves. ok is false if the disks have
// no root for that size.
func (a *Audit) Root(shard string, size uint64) (root Hash, ok bool) {
	root, ok = a.roots[shard][size]
	return root, ok
}
