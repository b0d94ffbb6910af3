// A grow-only set on the servers in NODES. A server acknowledges an element when a majority has stored it. Each server
// regularly fetches the elements of the others, so reads may be stale.
package main

import (
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

const (
	writeDelay = 10 * time.Millisecond // of the bug ack-before-write
	fetchEvery = time.Second
)

type server struct {
	peers      []string
	client     rpc.Client
	unreadable bool // no run can then show whether writes were lost

	mu       sync.Mutex
	log      disk.Log[[]int]
	elements []int
	has      map[int]bool
}

func main() {
	s := &server{has: map[int]bool{}}
	s.peers = slices.DeleteFunc(strings.Fields(os.Getenv("NODES")), func(node string) bool {
		return node == os.Getenv("HOSTNAME")
	})
	s.log = disk.Open(s.apply)
	s.unreadable = len(s.elements) > 0 && os.Getenv("UNREADABLE_AFTER_RESTART") != ""
	for _, peer := range s.peers {
		go s.fetch(peer)
	}
	rpc.Serve(map[string]rpc.Handler{"add": rpc.Handle(s.add), "read": rpc.Handle(s.read), "store": rpc.Handle(s.store)})
}

func (s *server) apply(elements []int) {
	for _, element := range elements {
		s.has[element] = true
	}
	s.elements = append(s.elements, elements...)
}

func (s *server) read(struct{}) ([]int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unreadable {
		return nil, rpc.Rejected("the server is recovering")
	}
	if bug.On("invents-element") && len(s.elements) > 0 {
		return append(slices.Clip(s.elements), 1<<30), nil
	}
	return s.elements, nil
}

func (s *server) add(in struct{ Value int }) (any, error) {
	elements := []int{in.Value}
	if _, err := s.store(elements); err != nil {
		return nil, err
	}
	results := make(chan error, len(s.peers))
	for _, peer := range s.peers {
		go func() { results <- s.client.Call(peer, "store", elements, nil) }()
	}
	missing := (len(s.peers) + 1) / 2
	for i := 0; i < len(s.peers) && missing > 0; i++ {
		if <-results == nil {
			missing--
		}
	}
	if missing > 0 {
		return nil, errors.New("no majority")
	}
	return nil, nil
}

// store makes those of the elements durable that the server lacks.
func (s *server) store(elements []int) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	added := slices.DeleteFunc(slices.Clone(elements), func(element int) bool { return s.has[element] })
	switch {
	case len(added) == 0:
	case bug.On("ack-before-write"):
		time.AfterFunc(writeDelay, func() { s.log.Commit(added) })
	case bug.On("replicas-without-fsync"):
		s.log.Append(added)
	default:
		s.log.Commit(added)
	}
	s.apply(added)
	return nil, nil
}

func (s *server) fetch(peer string) {
	for ; ; time.Sleep(fetchEvery) {
		var elements []int
		if s.client.Call(peer, "read", nil, &elements) == nil {
			s.store(elements)
		}
	}
}
