package main

import (
	"crypto/sha256"
	"encoding/hex"
	"math/bits"
	"slices"
)

// A Hash is a SHA-256 hash.
type Hash [sha256.Size]byte

// MarshalText makes JSON encode a hash in hexadecimal.
func (h Hash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// A Tree is an RFC 6962 Merkle tree. Its methods take ranges of leaves, from lo up to but not including hi.
type Tree struct {
	size     int
	complete map[[2]int]Hash // by range, the hashes of subtrees whose size is a power of two; these never change
}

// add appends a leaf.
func (t *Tree) add(data []byte) {
	if t.complete == nil {
		t.complete = map[[2]int]Hash{}
	}
	t.complete[[2]int{t.size, t.size + 1}] = sha256.Sum256(append([]byte{0}, data...))
	t.size++
}

// split returns the start of the right subtree of a range with at least two leaves.
func split(lo, hi int) int { return lo + 1<<(bits.Len(uint(hi-lo-1))-1) }

// hash returns the root hash of a range.
func (t *Tree) hash(lo, hi int) Hash {
	if lo == hi {
		return sha256.Sum256(nil)
	}
	if h, ok := t.complete[[2]int{lo, hi}]; ok {
		return h
	}
	mid := split(lo, hi)
	left, right := t.hash(lo, mid), t.hash(mid, hi)
	h := sha256.Sum256(slices.Concat([]byte{1}, left[:], right[:]))
	if mid-lo == hi-mid {
		t.complete[[2]int{lo, hi}] = h
	}
	return h
}

// path returns the audit path of a leaf within a range.
func (t *Tree) path(index, lo, hi int) []Hash {
	if hi-lo == 1 {
		return []Hash{}
	}
	mid := split(lo, hi)
	if index < mid {
		return append(t.path(index, lo, mid), t.hash(mid, hi))
	}
	return append(t.path(index, mid, hi), t.hash(lo, mid))
}

// consistency returns the part within a range of the proof that the first old leaves are a prefix of the tree.
func (t *Tree) consistency(old, lo, hi int) []Hash {
	if old == hi && lo == 0 {
		return []Hash{} // the verifier has this hash: it is the old root
	}
	if old == hi {
		return []Hash{t.hash(lo, hi)}
	}
	mid := split(lo, hi)
	if old <= mid {
		return append(t.consistency(old, lo, mid), t.hash(mid, hi))
	}
	return append(t.consistency(old, mid, hi), t.hash(lo, mid))
}
