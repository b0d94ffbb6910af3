package raftlog

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A storage is the log as raft reads it. Raft asks where it begins and ends several times for each message, and its own storage
// takes a lock to answer; this one knows.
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

// changed notes both ends after a change, and passes its error on.
func (s *storage) changed(err error) error {
	s.first, _ = s.MemoryStorage.FirstIndex()
	s.last, _ = s.MemoryStorage.LastIndex()
	s.term, _ = s.MemoryStorage.Term(s.last)
	return err
}
