package raftlog

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// The storage type implements [raft.Storage]. It caches the first and the last index, because raft requests them
// several times per message, and raft.MemoryStorage takes a lock each time.
type storage struct {
	*raft.MemoryStorage
	first, last uint64
	term        uint64 // of the last entry
}

func (s *storage) FirstIndex() (uint64, error) { return s.first, nil }
func (s *storage) LastIndex() (uint64, error)  { return s.last, nil }

func (s *storage) Term(index uint64) (uint64, error) {
	if index == s.last {
		return s.term, nil
	}
	return s.MemoryStorage.Term(index)
}

func (s *storage) Append(entries []raftpb.Entry) error {
	return s.changed(s.MemoryStorage.Append(entries))
}

func (s *storage) ApplySnapshot(snap raftpb.Snapshot) error {
	return s.changed(s.MemoryStorage.ApplySnapshot(snap))
}

func (s *storage) Compact(tail uint64) error { return s.changed(s.MemoryStorage.Compact(tail)) }

// changed updates the cached values after a change, and returns err.
func (s *storage) changed(err error) error {
	s.first, _ = s.MemoryStorage.FirstIndex()
	s.last, _ = s.MemoryStorage.LastIndex()
	s.term, _ = s.MemoryStorage.Term(s.last)
	return err
}
