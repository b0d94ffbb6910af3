package leaks

import (
	"runtime"
	"sync"
	"testing"
	"time"
)

// Both goroutines leak if each takes its first lock before either takes its
// second. Otherwise neither does.
func TestLockOrderDeadlock(t *testing.T) {
	var checking, savings sync.Mutex
	transfer := func(from, to *sync.Mutex) {
		from.Lock()
		defer from.Unlock()
		runtime.Gosched()
		to.Lock()
		defer to.Unlock()
	}
	go transfer(&checking, &savings)
	go transfer(&savings, &checking)
	time.Sleep(10 * time.Millisecond)
}

func TestDoubleLock(t *testing.T) {
	var mu sync.Mutex
	var queue []int
	size := func() int {
		mu.Lock()
		defer mu.Unlock()
		return len(queue)
	}
	go func() {
		mu.Lock()
		defer mu.Unlock()
		queue = append(queue, size())
	}()
	time.Sleep(10 * time.Millisecond)
}

// The reader and the writer both leak.
func TestRecursiveReadLockWithWriter(t *testing.T) {
	var mu sync.RWMutex
	go func() {
		mu.RLock()
		defer mu.RUnlock()
		go func() {
			mu.Lock()
			defer mu.Unlock()
		}()
		for mu.TryRLock() { // until the writer is waiting
			mu.RUnlock()
			time.Sleep(time.Millisecond)
		}
		mu.RLock()
		defer mu.RUnlock()
	}()
	time.Sleep(10 * time.Millisecond)
}

func TestWaitGroupWithoutDone(t *testing.T) {
	var wg sync.WaitGroup
	results := make(chan string, 2)
	for _, name := range []string{"", "config"} {
		wg.Add(1)
		go func() {
			if name == "" {
				return
			}
			results <- name
			wg.Done()
		}()
	}
	go func() {
		wg.Wait()
		close(results)
	}()
	<-results
}

func TestLostCondSignal(t *testing.T) {
	ready := sync.NewCond(new(sync.Mutex))
	ready.Signal()
	go func() {
		ready.L.Lock()
		defer ready.L.Unlock()
		ready.Wait()
	}()
	time.Sleep(10 * time.Millisecond)
}

var registryMu sync.Mutex

// The mutex stays reachable, so reachability alone cannot prove this leak.
func TestPackageLevelMutexNeverUnlocked(t *testing.T) {
	register := func(name string) {
		registryMu.Lock()
		if name == "" {
			return
		}
		registryMu.Unlock()
	}
	go func() {
		register("")
		register("metrics")
	}()
	time.Sleep(10 * time.Millisecond)
}

func TestRecursiveOnce(t *testing.T) {
	var once sync.Once
	var load func()
	load = func() {
		once.Do(func() { load() })
	}
	go load()
	time.Sleep(10 * time.Millisecond)
}
