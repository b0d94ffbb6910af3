package main

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// The scenarios of this file need -race.

// sharing has one way for each kind of memory that the compiler or the runtime reports.
var sharing = map[string]func() func(){
	"variable": func() func() { n := new(int); return func() { *n++ } },
	"map":      func() func() { m := map[int]int{}; return func() { delete(m, 1); m[1] = 1 } },
	"append":   func() func() { s := make([]int, 0, 8); return func() { keep(append(s, 1)) } },
	"copy":     func() func() { s, from := make([]byte, 40), make([]byte, 40); return func() { copy(s, from) } },
}

//go:noinline
func keep([]int) {}

// race makes two goroutines access one kind of memory, a second apart.
func race(kind string) {
	access := sharing[kind]()
	go access()
	time.Sleep(time.Second)
	access()
}

// ordered accesses each kind of memory after each way to synchronize. The collector frees memory for reuse in between.
func ordered() {
	for _, share := range sharing {
		for _, pair := range []func() (signal, wait func()){
			func() (_, _ func()) { c := make(chan int); return func() { c <- 1 }, func() { <-c } },
			func() (_, _ func()) { c := make(chan int, 1); return func() { c <- 1 }, func() { <-c } },
			func() (_, _ func()) {
				c := make(chan bool, 2) // its places share a word
				go func() { time.Sleep(time.Millisecond); c <- true }()
				return func() { c <- true }, func() { time.Sleep(2 * time.Millisecond); <-c; <-c }
			},
			func() (_, _ func()) { c := make(chan int); return func() { close(c) }, func() { <-c } },
			func() (_, _ func()) { m := new(sync.Mutex); m.Lock(); return m.Unlock, m.Lock },
			func() (_, _ func()) { m := new(sync.RWMutex); m.RLock(); return m.RUnlock, m.Lock },
			func() (_, _ func()) { w := new(sync.WaitGroup); w.Add(1); return w.Done, w.Wait },
			func() (_, _ func()) {
				n := new(int32)
				return func() { atomic.AddInt32(n, 1) }, until(func() bool { return atomic.LoadInt32(n) > 0 })
			},
			func() (_, _ func()) { b := new(atomic.Bool); return func() { b.Store(true) }, until(b.Load) },
			func() (_, _ func()) {
				m := new(sync.Map)
				return func() { m.Store(1, 1) }, until(func() bool { _, has := m.Load(1); return has })
			},
		} {
			access := share()
			signal, wait := pair()
			go func() { access(); signal() }()
			wait()
			access()
			go share()() // nothing orders this access before the reuse of its memory
			time.Sleep(time.Millisecond)
			runtime.GC()
		}
	}
}

func until(done func() bool) func() {
	return func() {
		for !done() {
			runtime.Gosched()
		}
	}
}
