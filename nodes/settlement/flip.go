package settlement

import (
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
)

// Flip asks a replica to do to its own disk what an intruder might: entries, or what is left of them, and the first block become
// others, with checksums that are right. The replica takes no note of it. Answered with Done, or with Refused where it has no such
// entry or no block.
type Flip struct {
	Shard string   `json:"shard"`
	Back  uint64   `json:"back"`
	Form  FlipForm `json:"form,omitempty"`
}

// A FlipForm is what becomes of entries.
type FlipForm string

const (
	FlipEntry FlipForm = ""     // one is changed, which Back others follow
	FlipCut   FlipForm = "cut"  // its segment ends before it
	FlipHash  FlipForm = "hash" // the hash of a compacted one is changed, which Back others follow
)

func (l *ledger) flip(env nodes.Env, b Flip) any {
	end := l.tree.size
	if b.Form == FlipHash {
		end = l.base
	}
	n, at := (end-b.Back-1)/SegmentSize, (end-b.Back-1)%SegmentSize
	_, _, blocks, _ := l.blockLog(env).Read()
	if b.Back >= end || l.segment(n).lost || len(blocks) == 0 {
		return Refused{Why: "this replica has no such entry, or no block"}
	}
	switch entries, leaves, _ := l.read(env, n); {
	case b.Form == FlipHash && at < uint64(len(leaves)):
		leaves[at] = tlog.RecordHash(nil)
		l.rewrite(env, n, nil, leaves)
	case b.Form == FlipCut && at < uint64(len(entries)):
		l.rewrite(env, n, entries[:at], nil)
	case b.Form == FlipEntry && at < uint64(len(entries)):
		l.rewrite(env, n, changed(entries, at), nil)
	default:
		return Refused{Why: "this replica has no such entry, or no block"}
	}
	l.clearBlocks(env)
	for _, block := range changed(blocks, 0) {
		l.blockLog(env).Append(block)
	}
	return Done{}
}

// changed returns records of which one has a byte more.
func changed(records [][]byte, at uint64) [][]byte {
	all := slices.Clone(records)
	all[at] = append(slices.Clip(all[at]), '?')
	return all
}
