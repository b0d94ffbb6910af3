package raftlog

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// The storage type implements [raft.Storage] in memory. Unlike raft.MemoryStorage it takes no lock, which matters
// because raft calls it several times per message. Messages share its entries, so an entry is never overwritten.
type storage struct {
	hard     raftpb.HardState // as of the boot
	snapshot raftpb.Snapshot
	tail     uint64 // the index before the first entry
	tailTerm uint64
	entries  []raftpb.Entry
}

func (s *storage) last() uint64 { return s.tail + uint64(len(s.entries)) }

func (s *storage) FirstIndex() (uint64, error)        { return s.tail + 1, nil }
func (s *storage) LastIndex() (uint64, error)         { return s.last(), nil }
func (s *storage) Snapshot() (raftpb.Snapshot, error) { return s.snapshot, nil }

func (s *storage) InitialState() (raftpb.HardState, raftpb.ConfState, error) {
	return s.hard, s.snapshot.Metadata.ConfState, nil
}

func (s *storage) Term(index uint64) (uint64, error) {
	switch {
	case index < s.tail:
		return 0, raft.ErrCompacted
	case index == s.tail:
		return s.tailTerm, nil
	case index > s.last():
		return 0, raft.ErrUnavailable
	}
	return s.entries[index-s.tail-1].Term, nil
}

// Entries returns the entries from lo up to hi that fit into maxBytes, and at least one.
func (s *storage) Entries(lo, hi, maxBytes uint64) ([]raftpb.Entry, error) {
	switch {
	case lo <= s.tail:
		return nil, raft.ErrCompacted
	case hi > s.last()+1:
		return nil, raft.ErrUnavailable
	}
	all, bytes := s.entries[lo-s.tail-1:hi-s.tail-1], uint64(0)
	for i := 0; len(all) > 1 && i < len(all); i++ {
		if bytes += uint64(all[i].Size()); bytes > maxBytes {
			all = all[:max(i, 1)]
		}
	}
	return slices.Clip(all), nil
}

// append adds consecutive entries. They replace the entries from the same index on.
func (s *storage) append(entries []raftpb.Entry) {
	if first := entries[0].Index; first != s.last()+1 {
		s.entries = slices.Clip(s.entries[: first-s.tail-1 : len(s.entries)])
	}
	if len(s.entries)+len(entries) > cap(s.entries) { // append grows a long slice by only 25%
		s.entries = slices.Grow(s.entries, len(s.entries)+len(entries))
	}
	s.entries = append(s.entries, entries...)
}

// compact drops the entries up to the index of the base's tail, and stores the snapshot that replaces them.
func (s *storage) compact(b base, machine []byte) {
	s.entries = slices.Clone(s.entries[min(b.tail, s.last())-s.tail:])
	s.tail, s.tailTerm = b.tail, b.tailTerm
	s.snapshot = raftpb.Snapshot{Data: machine, Metadata: raftpb.SnapshotMetadata{Index: b.index, Term: b.term, ConfState: b.conf}}
}
