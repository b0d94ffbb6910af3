// API servers issue order numbers from a counter in a store. Each request reads and writes the counter under a lease,
// which the API server collects from a majority of three independent lock servers, as in Redlock. The scale is the
// length of the lease.
package main

import (
	"errors"
	"os"
	"strings"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/store"
)

const (
	counterKey = "counter"
	workTime   = 5 * time.Millisecond // stands for the business logic between the read and the write
)

func unfenced() bool {
	return bug.On("unfenced")
}

func main() {
	switch host := os.Getenv("HOSTNAME"); {
	case host == store.Host:
		store.Serve()
	case strings.HasPrefix(host, "lock"):
		runLockServer()
	default:
		a := &api{locks: locker{hosts: []string{"lock1", "lock2", "lock3"}, ttl: scale.Duration()}}
		rpc.Serve(map[string]rpc.Handler{"generate": rpc.Handle(a.generate)})
	}
}

type api struct {
	locks locker
	store store.Client
}

func (a *api) generate(struct{}) (int, error) {
	finish, err := a.locks.acquire()
	if err != nil {
		return 0, err
	}
	item, err := a.store.Get(counterKey)
	if err != nil {
		finish(true)
		return 0, rpc.Rejected("read the counter: " + err.Error())
	}
	time.Sleep(workTime)
	number := item.Value + 1
	if unfenced() {
		err = a.store.Put(counterKey, number)
	} else {
		err = a.store.PutIfVersion(counterKey, number, item.Version)
	}
	// A write with an unknown outcome may still be in flight, so its lease is left to expire.
	_, rejected := errors.AsType[rpc.Rejected](err)
	finish(err == nil || rejected)
	return number, err
}
