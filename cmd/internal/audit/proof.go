package audit

import (
	"crypto/ed25519"
	"fmt"
	"math/bits"
	"slices"

	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/nodes/designs/settlement"
)

// verify checks the proof of one entry or one full segment, which starts at the index first.
func verify(p settlement.Proof, shard string, first uint64, entries ...settlement.Entry) error {
	switch e := entries[0]; {
	case len(p.Head.Sig) == 0:
		return fmt.Errorf("the proof %w: the signature of its tree head is missing", ErrInvalid)
	case !signed(p.Head):
		return fmt.Errorf("the signature of the tree head %w", ErrInvalid)
	case p.Head.Shard != shard:
		return fmt.Errorf("the tree head %w: it belongs to shard %.40q, not %.40q", ErrInvalid, p.Head.Shard, shard)
	case e.Shard != shard || e.Index != first:
		return fmt.Errorf("the content %w: it starts at entry %d of %.40q, not at entry %d of %s",
			ErrInvalid, e.Index, e.Shard, first, shard)
	case len(p.Path) == 0 && p.Head.Size > 1:
		return fmt.Errorf("the proof %w: its audit path is missing", ErrInvalid)
	case !included(p, e) || !included(p, entries...):
		return fmt.Errorf("the content or its audit path %w under the Merkle root of %s", ErrInvalid, shard)
	}
	return nil
}

func signed(head settlement.Head) bool {
	return ed25519.Verify(ledger.Key(string(head.Node)), settlement.HeadBytes(&head), head.Sig)
}

// included reports whether a proof leads from one entry or one full segment to its root. Both are subtrees, so the upper
// part of the first entry's audit path proves all the entries.
func included(p settlement.Proof, entries ...settlement.Entry) bool {
	var subtree merkle.Builder
	for _, e := range entries {
		subtree.Add(merkle.Leaf(e.Canonical()))
	}
	height := bits.TrailingZeros64(subtree.Size())
	var path []merkle.Hash
	for _, h := range p.Path[min(height, len(p.Path)):] {
		path = append(path, merkle.Hash(h))
	}
	index, size := entries[0].Index>>height, (p.Head.Size-1)>>height+1
	fits := entries[0].Index < p.Head.Size && subtree.Size() <= p.Head.Size-entries[0].Index
	return fits && merkle.Included(subtree.Root(), index, size, path, merkle.Hash(p.Head.Root))
}

// A span is the subtree of the entries from first to end-1.
type span struct {
	shard      string
	first, end uint64
}

// A claim is the hash that a source gives for a span.
type claim struct {
	hash   merkle.Hash
	source string
}

// claims holds the hashes in verified proofs. It exposes proofs that are each valid, but belong to different logs.
type claims map[span]claim

// add records the verified proof of an entry. It returns ErrInvalid if the proof contradicts an earlier one.
func (c claims) add(source string, p settlement.Proof, e settlement.Entry) error {
	var halves [][2]span // from the root down to the entry
	for at := (span{e.Shard, 0, p.Head.Size}); at.end-at.first > 1; {
		middle := at.first + 1<<(bits.Len64(at.end-at.first-1)-1)
		left, right := span{e.Shard, at.first, middle}, span{e.Shard, middle, at.end}
		halves = append(halves, [2]span{left, right})
		at = left
		if e.Index >= middle {
			at = right
		}
	}
	slices.Reverse(halves)
	hash := merkle.Leaf(e.Canonical())
	for level, pair := range halves {
		hashes := []merkle.Hash{hash, merkle.Hash(p.Path[level])}
		if e.Index >= pair[1].first {
			slices.Reverse(hashes)
		}
		for i, s := range pair {
			if earlier, known := c[s]; known && earlier.hash != hashes[i] {
				return fmt.Errorf("the log %w: %s and %s differ in the entries %d to %d",
					ErrInvalid, earlier.source, source, s.first, s.end-1)
			}
			c[s] = claim{hashes[i], source}
		}
		hash = merkle.Node(hashes[0], hashes[1])
	}
	return nil
}
