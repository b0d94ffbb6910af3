package settlement

import (
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
)

// Flip makes a replica tamper with its own disk, as an intruder might. It alters an entry or a compacted hash, and the first
// block, and leaves valid checksums. The replica's memory is not updated. The reply is Done, or Refused if the replica has no
// such entry or no block.
type Flip struct {
	Shard string   `json:"shard"`
	Back  uint64   `json:"back"`
	Form  FlipForm `json:"form,omitempty"`
}

// A FlipForm selects how entries are tampered with.
type FlipForm string

const (
	FlipEntry FlipForm = ""     // change the entry that is Back entries before the last
	FlipCut   FlipForm = "cut"  // truncate that entry's segment before it
	FlipHash  FlipForm = "hash" // change the compacted hash that is Back hashes before the last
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

// changed returns a copy of records in which the record at index at has an extra byte.
func changed(records [][]byte, at uint64) [][]byte {
	all := slices.Clone(records)
	all[at] = append(slices.Clip(all[at]), '?')
	return all
}
