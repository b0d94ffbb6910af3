package main

import (
	"log"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

type viewService struct {
	mu       sync.Mutex
	log      disk.Log[view]
	view     view
	acked    bool // whether the backup of the view is known to have the primary's state
	lastPing map[string]time.Time
}

func runViewService() {
	s := &viewService{lastPing: map[string]time.Time{}}
	s.log = disk.Open(func(v view) { s.view = v })
	s.lastPing[s.view.Primary] = time.Now()
	s.lastPing[s.view.Backup] = time.Now()
	rpc.Serve(map[string]rpc.Handler{
		"ping":   rpc.Handle(s.ping),
		"leader": rpc.Handle(func(struct{}) (bool, error) { return false, nil }),
	})
}

func (s *viewService) dead(name string) bool {
	return name == "" || time.Since(s.lastPing[name]) > deadAfter
}

// ping gives the sender a vacant role if it can take one, and returns the current view.
func (s *viewService) ping(in ping) (view, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastPing[in.From] = time.Now()
	switch v := s.view; {
	case v.Number == 0:
		s.change(in.From, "")
	case in.From == v.Primary:
		s.acked = s.acked || in.Acked == v.Number
		if v.Backup != "" && s.dead(v.Backup) {
			s.change(v.Primary, "")
		}
	case in.From == v.Backup:
		if s.dead(v.Primary) && (s.acked || bug.On("promotion-without-state")) {
			s.change(v.Backup, "")
		}
	case v.Backup == "" && !s.dead(v.Primary):
		s.change(v.Primary, in.From)
	}
	return s.view, nil
}

func (s *viewService) change(primary, backup string) {
	s.view = view{s.view.Number + 1, primary, backup}
	s.acked = false
	s.log.Commit(s.view)
	log.Printf("view %d has primary %q and backup %q", s.view.Number, primary, backup)
}
