package main

import (
	"crypto/rand"
	"encoding/json"
	"log"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

const pollEvery = 100 * time.Millisecond // also the delay before a retry

// An outboxRecord adds a message, or marks the oldest message as sent.
type outboxRecord struct {
	Add  message `json:",omitzero"`
	Sent bool    `json:",omitzero"`
}

type producer struct {
	peers rpc.Client

	mu     sync.Mutex
	log    disk.Log[outboxRecord]
	unsent []message
}

func runProducer() {
	p := &producer{}
	p.log = disk.Open(p.apply)
	go p.relay()
	rpc.Serve(map[string]rpc.Handler{"append": rpc.Handle(p.append), "read": rpc.Handle(p.read)})
}

func (p *producer) apply(r outboxRecord) {
	if r.Sent {
		p.unsent = p.unsent[1:]
	} else {
		p.unsent = append(p.unsent, r.Add)
	}
}

func (p *producer) commit(r outboxRecord) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.log.Commit(r)
	p.apply(r)
}

func (p *producer) append(in struct{ Value int }) (any, error) {
	p.commit(outboxRecord{Add: message{rand.Text(), in.Value}})
	return nil, nil
}

func (p *producer) read(struct{}) (values json.RawMessage, err error) {
	err = p.peers.Call(consumerHost, "read", nil, &values)
	return values, err
}

func (p *producer) relay() {
	used := time.Now()
	for range time.Tick(pollEvery) {
		p.mu.Lock()
		batch := p.unsent
		p.mu.Unlock()
		if len(batch) == 0 && time.Since(used) > 3*time.Second && bug.On("idle-relay-exits") {
			return
		}
		for _, m := range batch {
			used = time.Now()
			if bug.On("marked-sent-before-delivery") {
				p.commit(outboxRecord{Sent: true})
				p.deliver(m)
			} else {
				p.deliver(m)
				p.commit(outboxRecord{Sent: true})
			}
		}
	}
}

// deliver sends the message until the consumer acknowledges it.
func (p *producer) deliver(m message) {
	for {
		err := p.peers.Call(consumerHost, "deliver", m, nil)
		if err == nil {
			return
		}
		log.Printf("deliver value %d: %v", m.Value, err)
		time.Sleep(pollEvery)
		if bug.On("retry-with-new-key") {
			m.Key = rand.Text()
		}
	}
}
