package main

import (
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"log"
	"sync"

	"github.com/hashicorp/raft"
)

// A command is a request of a client, and an entry of the Raft log.
type command struct {
	Op              string // read, write or cas
	Key, Old, Value int
	Padding         string `json:",omitempty"` // only enlarges the entry
}

// A store is the replicated state machine. A key without a value reads as 0.
type store struct {
	mu sync.Mutex
	contents
}

// contents is the part of a store that a snapshot saves.
type contents struct {
	Index  uint64 // of the last entry that was applied
	Chain  uint32 // a checksum of all commands that were applied, in their order
	Values map[int]int
}

func (s *store) read(key int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Values[key]
}

// Apply returns the value for a read, whether the value was replaced for a cas, and nil for a write.
func (s *store) Apply(entry *raft.Log) any {
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		log.Panicf("decode entry %d: %v", entry.Index, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Index, s.Chain = entry.Index, crc32.Update(s.Chain, crc32.IEEETable, entry.Data)
	switch c.Op {
	case "read":
		return s.Values[c.Key]
	case "write":
		s.Values[c.Key] = c.Value
	case "cas":
		if s.Values[c.Key] != c.Old {
			return false
		}
		s.Values[c.Key] = c.Value
		return true
	}
	return nil
}

// encode returns the contents as JSON.
func (s *store) encode() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return json.Marshal(s.contents)
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	data, err := s.encode()
	return snapshot(data), err
}

func (s *store) Restore(from io.ReadCloser) error {
	var restored contents
	if err := json.NewDecoder(from).Decode(&restored); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.contents = restored
	return nil
}

// A snapshot is the contents of a store as JSON.
type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
