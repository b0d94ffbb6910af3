// Each test in this package has one data race and no assertion, so only a
// race detector fails it.
package races

import (
	"errors"
	"io"
	"sync"
	"testing"
)

// use keeps the compiler from removing a read.
//
//go:noinline
func use[T any](T) {}

func TestCounterIncrement(t *testing.T) {
	requests := 0
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { requests++ })
	}
	wg.Wait()
	use(requests)
}

type replica struct {
	id, term, commit, applied int
}

func TestStructField(t *testing.T) {
	r := &replica{id: 1}
	var wg sync.WaitGroup
	wg.Go(func() { r.term = 2 })
	wg.Go(func() { use(r.term) })
	wg.Wait()
	use(r.id)
}

func TestWholeStructCopy(t *testing.T) {
	r := &replica{id: 1, term: 3}
	var snapshot replica
	var wg sync.WaitGroup
	wg.Go(func() { r.commit = 7 })
	wg.Go(func() { snapshot = *r })
	wg.Wait()
	use(snapshot)
}

func TestStringAssignment(t *testing.T) {
	status := "starting"
	done := make(chan struct{})
	go func() {
		status = "ready"
		close(done)
	}()
	use(status)
	<-done
}

func TestInterfaceAssignment(t *testing.T) {
	var lastErr error
	var wg sync.WaitGroup
	wg.Go(func() { lastErr = io.EOF })
	wg.Go(func() { lastErr = errors.New("disk full") })
	wg.Wait()
	use(lastErr)
}

func TestCapturedLoopVariable(t *testing.T) {
	var wg sync.WaitGroup
	var shard int
	for shard = 0; shard < 3; shard++ {
		wg.Go(func() { use(shard) })
	}
	wg.Wait()
}

func TestMapWriteWrite(t *testing.T) {
	ports := map[string]int{}
	var wg sync.WaitGroup
	wg.Go(func() { ports["http"] = 80 })
	wg.Go(func() { ports["ssh"] = 22 })
	wg.Wait()
	use(ports)
}

func TestMapReadWrite(t *testing.T) {
	cache := map[string]int{"old": 1}
	var wg sync.WaitGroup
	wg.Go(func() { cache["new"] = 2 })
	wg.Go(func() { use(cache["old"]) })
	wg.Wait()
	use(cache)
}

func TestMapRangeDuringDelete(t *testing.T) {
	sessions := map[int]string{1: "ada", 2: "ben"}
	var wg sync.WaitGroup
	wg.Go(func() { delete(sessions, 1) })
	wg.Go(func() {
		for _, name := range sessions {
			use(name)
		}
	})
	wg.Wait()
}

func TestMapLenWithoutLock(t *testing.T) {
	var mu sync.Mutex
	pending := map[int]bool{}
	var wg sync.WaitGroup
	wg.Go(func() {
		mu.Lock()
		defer mu.Unlock()
		pending[1] = true
	})
	use(len(pending))
	wg.Wait()
}

func TestAppendToSharedBackingArray(t *testing.T) {
	prefix := append(make([]string, 0, 4), "var", "log")
	var wg sync.WaitGroup
	for _, name := range []string{"a.log", "b.log"} {
		wg.Go(func() { use(append(prefix, name)) })
	}
	wg.Wait()
}

func TestCopyIntoBufferInUse(t *testing.T) {
	buf := make([]byte, 16)
	var wg sync.WaitGroup
	for _, packet := range []string{"first", "second"} {
		n := copy(buf, packet)
		wg.Go(func() { use(string(buf[:n])) })
	}
	wg.Wait()
}

func TestSliceElementInOverlappingRanges(t *testing.T) {
	squares := make([]int, 9)
	fill := func(from, to int) {
		for i := from; i <= to; i++ {
			squares[i] = i * i
		}
	}
	var wg sync.WaitGroup
	wg.Go(func() { fill(0, 4) })
	wg.Go(func() { fill(4, 8) })
	wg.Wait()
}
