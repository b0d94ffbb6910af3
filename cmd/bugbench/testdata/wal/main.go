// The server stores a list of values in a write-ahead log, which it compacts into a snapshot.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"slices"
	"sync"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

const snapshotEvery = 100 // records

var snapshotFile = disk.Dir + "/snapshot"

type record struct{ Index, Value int }

type store struct {
	mu     sync.Mutex
	log    disk.Log[record]
	values []int
}

func main() {
	s := &store{}
	if data, err := os.ReadFile(snapshotFile); !errors.Is(err, os.ErrNotExist) {
		disk.Check(err)
		disk.Check(json.Unmarshal(data, &s.values))
	}
	s.log = disk.Open(func(r record) {
		// After a crash during compaction, the log repeats the end of the snapshot.
		if r.Index >= len(s.values) || bug.On("replay-overlaps-snapshot") {
			s.values = append(s.values, r.Value)
		}
	})
	rpc.Serve(map[string]rpc.Handler{"append": rpc.Handle(s.append), "read": rpc.Handle(s.read)})
}

func (s *store) read(struct{}) ([]int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values, nil
}

func (s *store) append(in struct{ Value int }) (any, error) {
	before, _ := s.read(struct{}{})
	s.mu.Lock()
	defer s.mu.Unlock()
	if bug.On("append-not-atomic") {
		s.values = slices.Clip(before)
	}
	s.log.Append(record{len(s.values), in.Value})
	switch {
	case bug.On("no-fsync"):
	case bug.On("ack-before-fsync"):
		go s.log.Sync()
	default:
		s.log.Sync()
	}
	s.values = append(s.values, in.Value)
	if len(s.values)%snapshotEvery == 0 {
		s.compact()
	}
	return nil, nil
}

func (s *store) compact() {
	if bug.On("truncate-before-snapshot") {
		s.log.Clear()
		s.writeSnapshot()
	} else {
		s.writeSnapshot()
		s.log.Clear()
	}
	log.Printf("compacted the log at index %d", len(s.values))
}

func (s *store) writeSnapshot() {
	file, err := os.Create(snapshotFile + ".tmp")
	disk.Check(err)
	disk.Check(json.NewEncoder(file).Encode(s.values))
	if !bug.On("snapshot-not-synced") {
		disk.Check(file.Sync())
	}
	disk.Check(file.Close())
	disk.Check(os.Rename(file.Name(), snapshotFile))
	disk.SyncDir()
}
