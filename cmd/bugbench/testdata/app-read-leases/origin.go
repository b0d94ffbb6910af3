package main

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/service"
)

// An item is the origin's state of one key. Only the value is durable.
type item struct {
	value   int
	leases  map[string]time.Time // when the lease of each edge expires
	writers int                  // the number of writes that are recalling leases
}

type origin struct {
	edges   rpc.Client
	started time.Time

	mu    sync.Mutex
	log   disk.Log[update]
	items map[int]*item
}

func serveOrigin() {
	o := &origin{started: time.Now(), items: map[int]*item{}}
	o.log = disk.Open(func(u update) { o.item(u.Key).value = u.Value })
	rpc.Serve(map[string]rpc.Handler{"fetch": service.Locked(&o.mu, o.fetch), "write": rpc.Handle(o.write)})
}

func (o *origin) item(key int) *item {
	if o.items[key] == nil {
		it := &item{leases: map[string]time.Time{}}
		// The bug: the leases from before a restart are forgotten. Any edge may hold one for another lease period.
		if !bug.On("forgets-leases") {
			for _, edge := range service.Hosts("EDGES") {
				it.leases[edge] = o.started.Add(scale.Duration())
			}
		}
		o.items[key] = it
	}
	return o.items[key]
}

func (o *origin) fetch(in fetch) (grant, error) {
	it := o.item(in.Key)
	if it.writers > 0 {
		return grant{Value: it.value}, nil
	}
	it.leases[in.Edge] = time.Now().Add(scale.Duration())
	return grant{Value: it.value, Lease: scale.Duration()}, nil
}

func (o *origin) write(in update) (any, error) {
	o.mu.Lock()
	it := o.item(in.Key)
	it.writers++
	maps.DeleteFunc(it.leases, func(_ string, expires time.Time) bool { return time.Now().After(expires) })
	holders := slices.Sorted(maps.Keys(it.leases))
	o.mu.Unlock()

	err := o.recall(in.Key, holders)

	o.mu.Lock()
	defer o.mu.Unlock()
	it.writers--
	if err != nil {
		return nil, rpc.Rejected(err.Error())
	}
	clear(it.leases)
	o.log.Commit(in)
	it.value = in.Value
	return nil, nil
}

func (o *origin) recall(key int, holders []string) error {
	for _, edge := range holders {
		if err := o.edges.Call(edge, "recall", key, nil); err != nil {
			return fmt.Errorf("recall the lease of %s: %w", edge, err)
		}
	}
	return nil
}
