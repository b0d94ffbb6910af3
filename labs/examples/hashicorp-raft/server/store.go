package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"sync"

	"github.com/hashicorp/raft"
)

// A command is a request of a client, and an entry of the Raft log.
type command struct {
	Op              string // read, write or cas
	Key, Old, Value int
}

// A store is the replicated state machine. A key without a value reads as 0.
type store struct {
	mu     sync.Mutex
	values map[int]int
}

// run returns the value for a read, whether the value was replaced for a cas, and nil for a write.
func (s *store) run(c command) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch c.Op {
	case "read":
		return s.values[c.Key]
	case "write":
		s.values[c.Key] = c.Value
	case "cas":
		if s.values[c.Key] != c.Old {
			return false
		}
		s.values[c.Key] = c.Value
		return true
	}
	return nil
}

func (s *store) Apply(entry *raft.Log) any {
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		log.Panicf("decode entry %d: %v", entry.Index, err)
	}
	return s.run(c)
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(from io.ReadCloser) error {
	values := map[int]int{}
	if err := json.NewDecoder(from).Decode(&values); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values = values
	return nil
}

// A snapshot is the values of a store as JSON.
type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
