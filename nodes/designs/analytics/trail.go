package analytics

import (
	"golang.org/x/mod/sumdb/tlog"
)

// A trail is a region's audit log. It stores the hashes of a Merkle tree in the layout of package tlog. It does not
// store the text of the entries, which is derived from the region's state.
type trail struct {
	Size   int
	Hashes []tlog.Hash
}

// ReadHashes implements tlog.HashReader.
func (t *trail) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	found := make([]tlog.Hash, len(indexes))
	for i, at := range indexes {
		found[i] = t.Hashes[at]
	}
	return found, nil
}

// add appends an entry, and returns its index.
func (t *trail) add(entry string) int { return t.addHash(tlog.RecordHash([]byte(entry))) }

func (t *trail) addHash(leaf tlog.Hash) int {
	more, err := tlog.StoredHashesForRecordHash(int64(t.Size), leaf, t)
	must(err)
	t.Hashes = append(t.Hashes, more...)
	t.Size++
	return t.Size - 1
}

// rewrite replaces an entry and rebuilds the tree. Only the bug trail-is-updated calls it.
func (t *trail) rewrite(index int, entry string) {
	var anew trail
	for n := range t.Size {
		leaf := t.Hashes[tlog.StoredHashIndex(0, int64(n))]
		if n == index {
			leaf = tlog.RecordHash([]byte(entry))
		}
		anew.addHash(leaf)
	}
	*t = anew
}

// prove returns an inclusion proof for the entry at index. If since is positive, it adds a proof that the tree extends
// the earlier tree of that size.
func (t *trail) prove(entry string, index, since int) Proven {
	size := int64(t.Size)
	root, err := tlog.TreeHash(size, t)
	must(err)
	path, err := tlog.ProveRecord(size, int64(index), t)
	must(err)
	p := Proven{Entry: entry, Index: index, Size: t.Size, Root: root[:], Path: plain(path)}
	if since > 0 {
		old, err := tlog.ProveTree(size, int64(since), t)
		must(err)
		p.Consistent = plain(old)
	}
	return p
}

func plain(proof []tlog.Hash) (all [][]byte) {
	for _, h := range proof {
		all = append(all, h[:])
	}
	return all
}
