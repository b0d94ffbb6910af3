package correct

import (
	"runtime"
	"sync"
	"testing"
	"time"
)

func TestWaitGroupWithAdjacentFieldsAndBytes(t *testing.T) {
	var packed struct {
		open  bool
		kind  uint8
		port  uint16
		bytes [4]byte
	}
	var wg sync.WaitGroup
	wg.Go(func() { packed.open = true })
	wg.Go(func() { packed.kind = 2 })
	wg.Go(func() { packed.port = 80 })
	for i := range packed.bytes {
		wg.Go(func() { packed.bytes[i] = byte(i) })
	}
	wg.Wait()
	expect(t, packed.open && packed.kind == 2 && packed.port == 80, true)
	expect(t, packed.bytes, [4]byte{0, 1, 2, 3})
}

// Nothing orders the goroutines, but one may get addresses that another used.
func TestMemoryReusedAfterGarbageCollection(t *testing.T) {
	var wg sync.WaitGroup
	for id := range 4 {
		wg.Go(func() {
			time.Sleep(time.Duration(id) * 10 * time.Millisecond)
			var blocks [][]byte
			for n := range 200 {
				block := make([]byte, 64+n)
				block[0] = byte(id)
				blocks = append(blocks, block)
			}
			expect(t, blocks[0][0], byte(id))
			runtime.GC()
		})
	}
	wg.Wait()
}

func TestFinalizerSeesEarlierWrites(t *testing.T) {
	type file struct{ name string }
	closed := make(chan string, 1)
	f := new(file)
	f.name = "journal"
	runtime.SetFinalizer(f, func(f *file) { closed <- f.name })
	for {
		runtime.GC()
		select {
		case name := <-closed:
			expect(t, name, "journal")
			return
		case <-time.After(time.Millisecond):
		}
	}
}
