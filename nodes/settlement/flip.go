package settlement

import (
	"slices"

	"faultlab/nodes"
)

// Flip asks a replica to do to its own disk what an intruder might: one entry, which Back others follow, and the first block
// become others, with checksums that are right. The replica takes no note of it. Answered with Done, or with Refused where it
// has no such entry or no block.
type Flip struct {
	Shard string `json:"shard"`
	Back  uint64 `json:"back"`
}

func (l *ledger) flip(env nodes.Env, b Flip) any {
	index := l.tree.size - b.Back - 1
	entries, _ := l.entries(env, index-index%SegmentSize, SegmentSize)
	_, _, blocks, _ := l.blockLog(env).Read()
	if index%SegmentSize >= uint64(len(entries)) || len(blocks) == 0 {
		return Refused{Why: "this replica has no such entry, or no block"}
	}
	l.rewrite(env, index/SegmentSize, changed(entries, index%SegmentSize), nil)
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
