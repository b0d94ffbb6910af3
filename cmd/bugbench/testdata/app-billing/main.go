// Two shops queue their orders on disk, and send them in batches to a billing service until it acknowledges them.
// Billing charges each order once: it remembers the ids of the orders that it has seen within a deduplication window.
package main

import (
	"maps"
	"os"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/service"
)

func main() {
	switch os.Args[1] {
	case "shop":
		serveShop()
	case "billing":
		serveBilling()
	}
}

type orderID struct {
	Shop     string
	Sequence int // counts the orders of the shop, from 1
}

type order struct {
	ID    orderID
	Value int
}

// A charge is a record in billing's log. It has the new orders of one batch.
type charge struct {
	Orders []order
	At     time.Time
}

type billing struct {
	mu      sync.Mutex
	log     disk.Log[charge]
	charged []int
	recent  map[orderID]time.Time // when each order in the window was charged
	highest map[string]int        // the highest sequence number of each shop that was charged
}

func serveBilling() {
	b := &billing{recent: map[orderID]time.Time{}, highest: map[string]int{}}
	b.log = disk.Open(b.apply)
	go service.Repeat("expire order ids", b.expire)
	rpc.Serve(map[string]rpc.Handler{
		"charge": service.Locked(&b.mu, b.charge),
		"list":   service.Locked(&b.mu, func(any) ([]int, error) { return b.charged, nil }),
	})
}

func (b *billing) apply(c charge) {
	for _, o := range c.Orders {
		b.charged = append(b.charged, o.Value)
		b.recent[o.ID] = c.At
		b.highest[o.ID.Shop] = o.ID.Sequence
	}
}

func (b *billing) charge(batch []order) (any, error) {
	c := charge{At: time.Now()}
	for _, o := range batch {
		if !b.duplicate(o.ID) {
			c.Orders = append(c.Orders, o)
		}
	}
	b.log.Commit(c)
	b.apply(c)
	return nil, nil
}

func (b *billing) duplicate(id orderID) bool {
	if !bug.On("forgets-order-id") && id.Sequence <= b.highest[id.Shop] {
		return true
	}
	// The bug: a shop retries without a limit, so a retry can arrive after its id has left the window.
	_, seen := b.recent[id]
	return seen
}

func (b *billing) expire() error {
	cutoff := time.Now().Add(-scale.Duration())
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.recent, func(_ orderID, at time.Time) bool { return at.Before(cutoff) })
	return nil
}
