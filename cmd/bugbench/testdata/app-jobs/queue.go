package main

import (
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/store"
)

const longPoll = 5 * time.Second // the longest wait for a job

// An entry is the state of a job, and also a record of the log.
type entry struct {
	Job     job
	Visible time.Time `json:",omitzero"` // the earliest time of the next delivery
	Deleted bool      `json:",omitzero"`
}

type queue struct {
	visibility time.Duration

	mu      sync.Mutex
	log     disk.Log[entry]
	entries []entry       // in the order of their latest changes
	added   chan struct{} // closed and replaced when a job is added
}

func runQueue() {
	q := &queue{visibility: scale.Duration(), added: make(chan struct{})}
	q.log = disk.Open(q.apply)
	var results store.Client
	rpc.Serve(map[string]rpc.Handler{
		"add": rpc.Handle(q.add), "receive": rpc.Handle(q.receive), "delete": rpc.Handle(q.delete),
		"read": rpc.Handle(func(struct{}) ([]int, error) { return results.Rows() }),
	})
}

func (q *queue) apply(e entry) {
	q.entries = slices.DeleteFunc(q.entries, func(old entry) bool { return old.Job.ID == e.Job.ID })
	if !e.Deleted {
		q.entries = append(q.entries, e)
	}
}

func (q *queue) commit(e entry) {
	q.log.Commit(e)
	q.apply(e)
}

func (q *queue) add(in struct{ Value int }) (any, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.commit(entry{Job: job{ID: rand.Text(), Value: in.Value}})
	close(q.added)
	q.added = make(chan struct{})
	return nil, nil
}

func (q *queue) delete(id string) (any, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.commit(entry{Job: job{ID: id}, Deleted: true})
	return nil, nil
}

// receive returns a visible job and hides it. It returns nil if it finds no such job during a long poll.
func (q *queue) receive(struct{}) (*job, error) {
	timeout := time.After(longPoll)
	for {
		j, added := q.take()
		if j != nil {
			return j, nil
		}
		select {
		case <-added:
		case <-timeout:
			return nil, nil
		}
	}
}

func (q *queue) take() (j *job, added <-chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	for _, e := range q.entries {
		if !now.Before(e.Visible) {
			q.commit(entry{Job: e.Job, Visible: now.Add(q.visibility)})
			return &e.Job, nil
		}
	}
	return nil, q.added
}
