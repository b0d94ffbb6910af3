// API servers keep values in a store, and read them through a shared cache. A read that misses fills the cache, and a
// write invalidates the cached value after it has changed the store. The scale is the TTL of a cached value.
package main

import (
	"fmt"
	"os"
	"strconv"

	"textbook/internal/rpc"
	"textbook/internal/store"
)

const (
	cacheHost    = "cache"
	readAttempts = 3
)

func main() {
	switch os.Getenv("HOSTNAME") {
	case store.Host:
		store.Serve()
	case cacheHost:
		runCache()
	default:
		a := &api{}
		rpc.Serve(map[string]rpc.Handler{"read": rpc.Handle(a.read), "write": rpc.Handle(a.write)})
	}
}

type api struct {
	cache rpc.Client
	store store.Client
}

// read returns only values that the cache has accepted, so that no later read returns an older value.
func (a *api) read(in struct{ Key int }) (int, error) {
	key := strconv.Itoa(in.Key)
	for range readAttempts {
		var cached entry
		if err := a.cache.Call(cacheHost, "get", key, &cached); err != nil || cached.Filled {
			return cached.Value, err
		}
		item, err := a.store.Get(key)
		if err != nil {
			return 0, err
		}
		var accepted bool
		request := fillRequest{Key: key, Value: item.Value, Token: cached.Token}
		if err := a.cache.Call(cacheHost, "fill", request, &accepted); err != nil || accepted {
			return item.Value, err
		}
	}
	return 0, rpc.Rejected("the key changes too often")
}

func (a *api) write(in struct{ Key, Value int }) (any, error) {
	key := strconv.Itoa(in.Key)
	if err := a.store.Put(key, in.Value); err != nil {
		return nil, err
	}
	if err := a.cache.Call(cacheHost, "invalidate", key, nil); err != nil {
		// The store has changed, so the error must not wrap a rejection.
		return nil, fmt.Errorf("invalidate key %s: %v", key, err)
	}
	return nil, nil
}
