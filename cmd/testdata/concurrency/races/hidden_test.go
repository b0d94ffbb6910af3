package races

import (
	"encoding/json"
	"hash/fnv"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// A detector misses the races of this file if it omits libraries, keeps too little, or orders too much.

// inTurn runs each function in its own goroutine. Only time separates them.
func inTurn(functions ...func()) {
	var wg sync.WaitGroup
	for i, f := range functions {
		wg.Go(func() {
			time.Sleep(time.Duration(i) * time.Minute)
			f()
		})
	}
	wg.Wait()
}

func TestDeepInsideJSON(t *testing.T) {
	type list struct{ Next *list }
	last := new(list)
	first := last
	for range 50 {
		first = &list{first}
	}
	inTurn(func() { json.Marshal(first) }, func() { last.Next = nil })
}

func TestInsideAHash(t *testing.T) {
	h := fnv.New64()
	inTurn(func() { h.Write([]byte{1}) }, func() { h.Reset() })
}

func TestThroughReflection(t *testing.T) {
	n := 0
	inTurn(func() { reflect.ValueOf(&n).Elem().SetInt(1) }, func() { use(n) })
}

func TestEndOfALongString(t *testing.T) {
	data := make([]byte, 100_003)
	inTurn(func() { use(string(data)) }, func() { data[100_002] = 1 })
}

func TestMiddleOfALongCopy(t *testing.T) {
	data := make([]byte, 100_000)
	inTurn(func() { data[54_321] = 1 }, func() { copy(data, make([]byte, len(data))) })
}

func TestTwoSendsOfBytes(t *testing.T) {
	n, c := 0, make(chan byte, 2)
	inTurn(func() { n = 1; c <- 1 }, func() { c <- 2; use(n) })
}

func TestOneOfManyReadersIsNotAwaited(t *testing.T) {
	n := 0
	inTurn(func() { use(n) }, func() {
		var wg sync.WaitGroup
		for range 2000 {
			wg.Go(func() { use(n) })
		}
		wg.Wait()
		n = 1
	})
}

func TestManyGoroutinesInBetween(t *testing.T) {
	n := 0
	inTurn(func() { n = 1 }, func() {
		for range 9000 {
			done := make(chan bool)
			go func() { done <- true }()
			<-done
		}
		use(n)
	})
}

func TestManyEpochsInBetween(t *testing.T) {
	n := 0
	var count atomic.Int32
	inTurn(func() { n = 1 }, func() {
		for count.Add(1) < 1_100_000 {
		}
		use(n)
	})
}

func TestMuchMemoryInBetween(t *testing.T) {
	n := 0
	inTurn(func() { n = 1 }, func() {
		data := make([]byte, 40<<20)
		for i := 0; i < len(data); i += 4096 {
			data[i] = 1
		}
		use(n)
	})
}

func TestNeighborsInOneWord(t *testing.T) {
	var b [8]byte
	inTurn(func() { b[0] = 1 }, func() {
		b[1], b[2], b[3], b[4], b[5], b[6], b[7] = 1, 2, 3, 4, 5, 6, 7
		use(b[0])
	})
}

func TestUnrelatedTimers(t *testing.T) {
	n := 0
	inTurn(func() { n = 1; time.AfterFunc(0, func() {}) }, func() {
		time.AfterFunc(0, func() { use(n) })
		time.Sleep(time.Second)
	})
}

func TestUnrelatedTimerChannels(t *testing.T) {
	<-time.After(0) // the first call initializes a setting with a sync.Once
	n := 0
	inTurn(func() { n = 1; <-time.After(time.Second) }, func() { <-time.After(time.Second); use(n) })
}

func TestSignalThatWakesNoGoroutine(t *testing.T) {
	n, c := 0, sync.NewCond(new(sync.Mutex))
	c.Signal() // the first use writes to c
	inTurn(func() { n = 1; c.Signal() }, func() { c.L.Lock(); c.Wait(); use(n) }, c.Signal)
}
