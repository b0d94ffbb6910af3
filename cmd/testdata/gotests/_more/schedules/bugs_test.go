package schedules

import (
	"sync"
	"sync/atomic"
	"testing"
)

// Each test in this file fails with some orders of its goroutines.

func together(functions ...func()) {
	var all sync.WaitGroup
	for _, f := range functions {
		all.Go(f)
	}
	all.Wait()
}

func TestBugSecondWorkerGetsAJob(t *testing.T) {
	jobs := make(chan bool, 3)
	for range cap(jobs) {
		jobs <- true
	}
	close(jobs)
	var worked [2]bool
	worker := func(id int) func() {
		return func() {
			for worked[id] = range jobs {
			}
		}
	}
	if together(worker(0), worker(1)); worked[0] && worked[1] {
		t.Error("both workers got jobs")
	}
}

func TestBugLockOrder(t *testing.T) {
	var a, b sync.Mutex
	nest := func(outer, inner *sync.Mutex) {
		outer.Lock()
		inner.Lock()
		inner.Unlock()
		outer.Unlock()
	}
	together(func() { nest(&a, &b) }, func() { nest(&b, &a) })
}

func TestBugSignalWithoutLock(t *testing.T) {
	var ready atomic.Bool
	changed := sync.NewCond(new(sync.Mutex))
	together(func() {
		changed.L.Lock()
		defer changed.L.Unlock()
		for !ready.Load() {
			changed.Wait()
		}
	}, func() {
		ready.Store(true)
		changed.Signal()
	})
}

func TestBugCheckThenSend(t *testing.T) {
	slot := make(chan bool, 1)
	offer := func() {
		if len(slot) == 0 {
			slot <- true
		}
	}
	together(offer, offer)
}

func TestBugOvertakenByAPipeline(t *testing.T) {
	var configured atomic.Bool
	items := make(chan int)
	together(func() { configured.Store(true) }, func() {
		for i := range 30 {
			items <- i
		}
		close(items)
	}, func() {
		for range items {
		}
		if !configured.Load() {
			t.Error("the pipeline ended first")
		}
	})
}
