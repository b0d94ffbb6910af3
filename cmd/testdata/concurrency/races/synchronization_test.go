package races

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestLazyInitialization(t *testing.T) {
	var instance *replica
	get := func() *replica {
		if instance == nil {
			instance = new(replica)
		}
		return instance
	}
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { use(get()) })
	}
	wg.Wait()
}

func TestDoubleCheckedLocking(t *testing.T) {
	var mu sync.Mutex
	var instance *replica
	get := func() *replica {
		if instance == nil {
			mu.Lock()
			defer mu.Unlock()
			if instance == nil {
				instance = new(replica)
			}
		}
		return instance
	}
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { use(get()) })
	}
	wg.Wait()
}

func TestWriteUnderReadLock(t *testing.T) {
	var mu sync.RWMutex
	hits := 0
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			mu.RLock()
			defer mu.RUnlock()
			hits++
		})
	}
	wg.Wait()
}

func TestTwoDifferentLocks(t *testing.T) {
	var depositMu, withdrawMu sync.Mutex
	balance := 100
	add := func(mu *sync.Mutex, amount int) {
		mu.Lock()
		defer mu.Unlock()
		balance += amount
	}
	var wg sync.WaitGroup
	wg.Go(func() { add(&depositMu, 20) })
	wg.Go(func() { add(&withdrawMu, -30) })
	wg.Wait()
}

func TestCopiedMutex(t *testing.T) {
	var mu sync.Mutex
	total := 0
	add := func(mu sync.Mutex, n int) {
		mu.Lock()
		defer mu.Unlock()
		total += n
	}
	var wg sync.WaitGroup
	wg.Go(func() { add(mu, 1) })
	wg.Go(func() { add(mu, 2) })
	wg.Wait()
}

func TestMixedAtomicAndPlainAccess(t *testing.T) {
	var sent int64
	var wg sync.WaitGroup
	wg.Go(func() { atomic.AddInt64(&sent, 512) })
	wg.Go(func() { use(sent) })
	wg.Wait()
	use(atomic.LoadInt64(&sent))
}

func TestSleepAsSynchronization(t *testing.T) {
	result := 0
	go func() {
		result = 42
	}()
	time.Sleep(time.Second)
	use(result)
}

func TestBufferedChannelAsRendezvous(t *testing.T) {
	ready := make(chan struct{}, 1)
	result := 0
	var wg sync.WaitGroup
	wg.Go(func() {
		result = 42
		<-ready
	})
	ready <- struct{}{}
	use(result)
	wg.Wait()
}

func TestSpinLoopOnPlainFlag(t *testing.T) {
	ready := false
	go func() {
		ready = true
	}()
	for !ready {
		runtime.Gosched()
	}
}

func TestReadOnTimeoutBranch(t *testing.T) {
	progress := 0
	done := make(chan struct{})
	go func() {
		defer close(done)
		time.Sleep(100 * time.Millisecond)
		progress = 100
	}()
	select {
	case <-done:
	case <-time.After(10 * time.Millisecond):
		use(progress)
	}
	<-done
}

// The mutex orders the two accesses unless the reader takes it first.
func TestLockOrdersOnlySomeInterleavings(t *testing.T) {
	var mu sync.Mutex
	leader, events := 0, 0
	record := func() {
		mu.Lock()
		defer mu.Unlock()
		events++
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		record()
		use(leader)
	})
	wg.Go(func() {
		leader = 3
		record()
	})
	wg.Wait()
}
