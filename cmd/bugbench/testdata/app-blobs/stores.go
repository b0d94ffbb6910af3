package main

import (
	"slices"
	"sync"
	"time"

	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/service"
)

// A change is a record in the log of either store. It adds one file or removes several.
type change struct {
	Add    int       `json:",omitzero"`
	Remove []int     `json:",omitempty"`
	At     time.Time `json:",omitzero"`
}

// A query selects the uploads that are at least MinAge old, oldest first, without the first Skip uploads.
type query struct {
	Skip   int
	MinAge time.Duration
}

// A store is a durable set of files.
type store struct {
	mu      sync.Mutex
	log     disk.Log[change]
	added   []change     // oldest first
	present map[int]bool // false for a removed file
}

func openStore() *store {
	s := &store{present: map[int]bool{}}
	s.log = disk.Open(s.apply)
	return s
}

func (s *store) apply(c change) {
	if c.Add != 0 {
		s.added = append(s.added, c)
		s.present[c.Add] = true
	}
	for _, file := range c.Remove {
		s.present[file] = false
	}
}

func (s *store) commit(c change) {
	s.log.Commit(c)
	s.apply(c)
}

// add rejects a name that has been added or removed before.
func (s *store) add(file int) (any, error) {
	if _, used := s.present[file]; used {
		return nil, rpc.Rejected("the name is taken")
	}
	s.commit(change{Add: file, At: time.Now()})
	return nil, nil
}

func (s *store) remove(files []int) ([]int, error) {
	if len(files) > 0 {
		s.commit(change{Remove: files})
	}
	return files, nil
}

func (s *store) absent(files []int) []int {
	return slices.DeleteFunc(files, func(file int) bool { return s.present[file] })
}

func (s *store) history(q query) (files []int, err error) {
	cutoff := time.Now().Add(-q.MinAge)
	for _, c := range s.added[q.Skip:] {
		if q.MinAge > 0 && c.At.After(cutoff) {
			break
		}
		files = append(files, c.Add)
	}
	return files, nil
}

func serveBlobs() {
	s := openStore()
	rpc.Serve(map[string]rpc.Handler{
		"put":     service.Locked(&s.mu, s.add),
		"delete":  service.Locked(&s.mu, s.remove),
		"uploads": service.Locked(&s.mu, s.history),
		"missing": service.Locked(&s.mu, func(files []int) ([]int, error) { return s.absent(files), nil }),
	})
}

func serveCatalog() {
	s := openStore()
	rpc.Serve(map[string]rpc.Handler{
		"publish":     service.Locked(&s.mu, s.add),
		"list":        service.Locked(&s.mu, s.history),
		"unpublished": service.Locked(&s.mu, func(files []int) ([]int, error) { return s.absent(files), nil }),
		// abandon also returns the unpublished files, and makes sure that they are never published.
		"abandon": service.Locked(&s.mu, func(files []int) ([]int, error) { return s.remove(s.absent(files)) }),
	})
}
