package correct

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

func TestMutex(t *testing.T) {
	var mu sync.Mutex
	var entries []int
	var wg sync.WaitGroup
	for n := range 3 {
		wg.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			entries = append(entries, n)
		})
	}
	wg.Wait()
	expect(t, len(entries), 3)
}

func TestTryLock(t *testing.T) {
	var mu sync.Mutex
	var entries []int
	var wg sync.WaitGroup
	for n := range 3 {
		wg.Go(func() {
			for !mu.TryLock() {
				runtime.Gosched()
			}
			defer mu.Unlock()
			entries = append(entries, n)
		})
	}
	wg.Wait()
	expect(t, len(entries), 3)
}

func TestRWMutex(t *testing.T) {
	var mu sync.RWMutex
	table := map[int]int{0: 7}
	var wg sync.WaitGroup
	for n := range 3 {
		wg.Go(func() {
			mu.RLock()
			defer mu.RUnlock()
			expect(t, table[0], 7)
		})
		wg.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			table[n+1] = n
		})
	}
	wg.Wait()
}

func TestCondBroadcast(t *testing.T) {
	turned := sync.NewCond(new(sync.Mutex))
	turn := 0
	var wg sync.WaitGroup
	for id := range 4 {
		wg.Go(func() {
			turned.L.Lock()
			defer turned.L.Unlock()
			for turn != id {
				turned.Wait()
			}
			turn++
			turned.Broadcast()
		})
	}
	wg.Wait()
	expect(t, turn, 4)
}

func TestOnceAndOnceValue(t *testing.T) {
	var once sync.Once
	var name string
	limits := sync.OnceValue(func() map[string]int { return map[string]int{"files": 64} })
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			once.Do(func() { name = "node" })
			expect(t, name, "node")
		})
		wg.Go(func() { expect(t, limits()["files"], 64) })
	}
	wg.Wait()
}

func TestPoolTransfersOwnership(t *testing.T) {
	pool := sync.Pool{New: func() any { return new([4]int) }}
	var wg sync.WaitGroup
	for id := range 20 {
		wg.Go(func() {
			scratch := pool.Get().(*[4]int)
			defer pool.Put(scratch)
			scratch[0] = id
			expect(t, scratch[0], id)
		})
	}
	wg.Wait()
}

func TestSyncMapPublishesValue(t *testing.T) {
	var registry sync.Map
	go func() {
		port := new(int)
		*port = 8080
		registry.Store("web", port)
	}()
	for {
		if port, ok := registry.Load("web"); ok {
			expect(t, *port.(*int), 8080)
			return
		}
		runtime.Gosched()
	}
}

func TestAtomicFunctionsAsSpinLock(t *testing.T) {
	var locked int32
	var finished uint64
	count := 0
	for range 3 {
		go func() {
			for !atomic.CompareAndSwapInt32(&locked, 0, 1) {
				runtime.Gosched()
			}
			count++
			atomic.StoreInt32(&locked, 0)
			atomic.AddUint64(&finished, 1)
		}()
	}
	for atomic.LoadUint64(&finished) < 3 {
		runtime.Gosched()
	}
	expect(t, count, 3)
}

func TestTypedAtomicFlags(t *testing.T) {
	var ready atomic.Bool
	var flags atomic.Uint32
	var first, second int
	go func() {
		first = 1
		ready.Swap(true)
		second = 2
		flags.Or(4)
	}()
	for !ready.Load() {
		runtime.Gosched()
	}
	expect(t, first, 1)
	for flags.Load() == 0 {
		runtime.Gosched()
	}
	expect(t, second, 2)
}

func TestAtomicPointerAndValue(t *testing.T) {
	var pointer atomic.Pointer[int]
	var value atomic.Value
	go func() {
		version := 5
		pointer.Store(&version)
		value.Store(map[string]int{"retries": 3})
	}()
	for pointer.Load() == nil {
		runtime.Gosched()
	}
	expect(t, *pointer.Load(), 5)
	for value.Load() == nil {
		runtime.Gosched()
	}
	expect(t, value.Load().(map[string]int)["retries"], 3)
}
