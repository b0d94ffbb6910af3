package main

import (
	"log"
	"sync"
	"time"

	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/service"
)

const (
	maxBatch   = 500
	retryDelay = 500 * time.Millisecond
)

// An event is a record in a shop's log: either a new order, or the number of orders that billing has acknowledged.
type event struct {
	Order     *order `json:",omitempty"`
	Delivered int    `json:",omitzero"`
}

type shop struct {
	name    string
	billing rpc.Client

	mu        sync.Mutex
	queued    *sync.Cond // signals a new order
	log       disk.Log[event]
	orders    []order
	delivered int
}

func serveShop() {
	s := &shop{name: service.Name()}
	s.queued = sync.NewCond(&s.mu)
	s.log = disk.Open(s.apply)
	go s.deliver()
	rpc.Serve(map[string]rpc.Handler{"add": service.Locked(&s.mu, s.add), "list": rpc.Handle(s.list)})
}

func (s *shop) apply(e event) {
	if e.Order != nil {
		s.orders = append(s.orders, *e.Order)
	}
	s.delivered = max(s.delivered, e.Delivered)
}

func (s *shop) commit(e event) {
	s.log.Commit(e)
	s.apply(e)
}

func (s *shop) add(value int) (any, error) {
	s.commit(event{Order: &order{ID: orderID{Shop: s.name, Sequence: len(s.orders) + 1}, Value: value}})
	s.queued.Signal()
	return nil, nil
}

func (s *shop) list(any) (charged []int, err error) {
	err = s.billing.Call("billing", "list", nil, &charged)
	return charged, err
}

// deliver sends the orders to billing in sequence. It does not return.
func (s *shop) deliver() {
	for {
		batch := s.nextBatch()
		if err := s.billing.Call("billing", "charge", batch, nil); err != nil {
			log.Printf("deliver %d orders: %v", len(batch), err)
			time.Sleep(retryDelay)
			continue
		}
		s.mu.Lock()
		s.commit(event{Delivered: s.delivered + len(batch)})
		s.mu.Unlock()
	}
}

// nextBatch returns the oldest unacknowledged orders, and waits if there are none.
func (s *shop) nextBatch() []order {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.delivered == len(s.orders) {
		s.queued.Wait()
	}
	return s.orders[s.delivered:min(len(s.orders), s.delivered+maxBatch)]
}
