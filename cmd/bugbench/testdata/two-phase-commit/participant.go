package main

import (
	"log"
	"maps"
	"slices"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

const inquireEvery = 500 * time.Millisecond

// A record is a yes vote if it has lists, and otherwise a decision.
type record struct {
	decision
	Lists map[int][]any `json:",omitzero"` // the value of each locked key if the transaction commits
}

type participant struct {
	peers rpc.Client

	mu       sync.Mutex
	log      disk.Log[record]
	lists    map[int][]any
	locked   map[int]bool
	prepared map[uint64]record
}

func runParticipant() {
	p := &participant{lists: map[int][]any{}, locked: map[int]bool{}, prepared: map[uint64]record{}}
	p.log = disk.Open(p.apply)
	if bug.On("locks-not-restored") {
		clear(p.locked)
	}
	go p.resolve()
	rpc.Serve(map[string]rpc.Handler{"prepare": rpc.Handle(p.prepare), "decide": rpc.Handle(p.decide)})
}

func (p *participant) apply(r record) {
	if r.Lists != nil {
		p.prepared[r.ID] = r
		for key := range r.Lists {
			p.locked[key] = true
		}
		return
	}
	for key, list := range p.prepared[r.ID].Lists {
		if r.Commit {
			p.lists[key] = list
		}
		delete(p.locked, key)
	}
	delete(p.prepared, r.ID)
}

// prepare votes yes by returning the results of the steps.
func (p *participant) prepare(in prepareRequest) ([]step, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	vote := record{decision{ID: in.ID}, map[int][]any{}}
	for _, s := range in.Steps {
		if p.locked[s.key()] {
			return nil, rpc.Rejected("conflict")
		}
		vote.Lists[s.key()] = slices.Clone(p.lists[s.key()])
	}
	if bug.On("check-then-lock") {
		p.mu.Unlock()
		p.mu.Lock()
	}
	for i, s := range in.Steps {
		if s[0] == "append" {
			vote.Lists[s.key()] = append(vote.Lists[s.key()], s[2])
		} else {
			in.Steps[i][2] = vote.Lists[s.key()]
		}
	}
	p.log.Append(vote)
	if !bug.On("vote-not-durable") {
		p.log.Sync()
	}
	p.apply(vote)
	return in.Steps, nil
}

func (p *participant) decide(d decision) (any, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.prepared[d.ID]; ok {
		p.log.Commit(record{decision: d})
		p.apply(record{decision: d})
	}
	return nil, nil
}

// resolve inquires about each transaction that has stayed prepared for a whole interval.
func (p *participant) resolve() {
	for {
		before := p.inDoubt()
		time.Sleep(inquireEvery)
		for _, id := range p.inDoubt() {
			if slices.Contains(before, id) {
				p.inquire(id)
			}
		}
	}
}

func (p *participant) inDoubt() []uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.prepared))
}

func (p *participant) inquire(id uint64) {
	log.Printf("transaction %d is in doubt", id)
	var d decision
	if p.peers.Call(coordinatorHost, "inquire", id, &d) == nil {
		p.decide(d)
	} else if bug.On("abort-after-yes-vote") {
		p.decide(decision{id, false})
	}
}
