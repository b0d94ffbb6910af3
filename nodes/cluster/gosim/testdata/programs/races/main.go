// This program has races and loops that need a preemption at an atomic operation, an Unlock or a close. Its first
// argument selects a scenario. A race gets one attempt, and the program prints whether the bug appeared.
package main

import (
	"context"
	"crypto/subtle"
	"fmt"
	"math"
	"math/bits"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	_ "unsafe" // for go:linkname
)

func main() {
	fmt.Println(map[string]func() bool{
		"function": function, "method": method, "value": value, "unlock": unlock, "runlock": runlock, "close": closeTwice,
		"correct": correct, "forbidden": forbidden, "inlined": inlined, "spin": spin,
	}[os.Args[1]]())
}

// together runs each function in a goroutine, and waits for all of them.
func together(functions ...func()) {
	done := make(chan bool, len(functions))
	for _, f := range functions {
		go func() { f(); done <- true }()
	}
	for range functions {
		<-done
	}
}

// function sells the last ticket twice.
func function() bool {
	tickets := int32(1)
	sell := func() {
		if atomic.LoadInt32(&tickets) > 0 {
			atomic.AddInt32(&tickets, -1)
		}
	}
	together(sell, sell)
	return tickets < 0
}

// method elects two leaders.
func method() bool {
	var taken atomic.Bool
	var leaders atomic.Int32
	elect := func() {
		if !taken.Load() {
			taken.Store(true)
			leaders.Add(1)
		}
	}
	together(elect, elect)
	return leaders.Load() > 1
}

// value loses an update. A small integer needs no allocation to become an interface.
func value() bool {
	var version atomic.Value
	version.Store(0)
	update := func() { version.Store(version.Load().(int) + 1) }
	together(update, update)
	return version.Load() != 2
}

func unlock() bool  { return overdraw(new(sync.Mutex)) }
func runlock() bool { return overdraw(new(sync.RWMutex).RLocker()) }

// overdraw checks a balance under a lock, and changes it after the lock is released.
func overdraw(lock sync.Locker) bool {
	balance := 1
	withdraw := func() {
		lock.Lock()
		covered := balance > 0
		lock.Unlock()
		if covered {
			balance--
		}
	}
	together(withdraw, withdraw)
	return balance < 0
}

// closeTwice closes a channel that it has just found open.
func closeTwice() (panicked bool) {
	stopped := make(chan struct{})
	stop := func() {
		defer func() { panicked = recover() != nil || panicked }()
		select {
		case <-stopped:
		default:
			close(stopped)
		}
	}
	together(stop, stop)
	return panicked
}

// correct reports whether correct uses of the same operations gave a wrong result.
func correct() bool {
	const workers, rounds = 4, 200
	type node struct{ next *node }
	var (
		added, swapped, spinLock int32
		flags                    uint64
		locked, spinLocked       int
		stack                    atomic.Pointer[node]
		version                  atomic.Value
		mu                       sync.RWMutex
		once                     sync.Once
		ids                      atomic.Uint32
		wrong                    atomic.Bool
	)
	version.Store(0)
	stopped := make(chan struct{})
	work := func() {
		bit := uint64(1) << ids.Add(1)
		for i := range rounds {
			atomic.AddInt32(&added, 1)
			for old := int32(0); !atomic.CompareAndSwapInt32(&swapped, old, old+1); {
				old = atomic.LoadInt32(&swapped)
			}
			for atomic.SwapInt32(&spinLock, 1) == 1 {
			}
			seen := spinLocked
			if atomic.OrUint64(&flags, bit) != 0 || atomic.AndUint64(&flags, ^bit) != bit {
				wrong.Store(true)
			}
			spinLocked = seen + 1
			atomic.StoreInt32(&spinLock, 0)
			for n := new(node); !stack.CompareAndSwap(n.next, n); {
				n.next = stack.Load()
			}
			for old := 0; !version.CompareAndSwap(old, old+1); {
				old = version.Load().(int)
			}
			mu.Lock()
			locked++
			mu.Unlock()
			once.Do(func() { close(stopped) })
			if i == rounds/2 {
				runtime.GC() // while the other goroutines store pointers
			}
		}
	}
	together(work, work, work, work)
	nodes := 0
	for n := stack.Load(); n != nil; n = n.next {
		nodes++
	}
	for _, count := range []int{int(added), int(swapped), locked, spinLocked, nodes, version.Load().(int)} {
		if count != workers*rounds {
			return true
		}
	}
	// The compiler treats these functions like atomic operations: it usually replaces them with instructions.
	return wrong.Load() || subtle.ConstantTimeByteEq(uint8(nodes), uint8(locked)) != 1 ||
		bits.Len(uint(nodes)) != 10 || math.Floor(math.Sqrt(float64(nodes))) != 28
}

//go:linkname procPin runtime.procPin
func procPin() int

//go:linkname procUnpin runtime.procUnpin
func procUnpin()

//go:nosplit
//go:noinline
func functionsInterrupted(counter *int32) bool {
	first := atomic.AddInt32(counter, 1)
	return !atomic.CompareAndSwapInt32(counter, first, first+1)
}

//go:nosplit
//go:noinline
func methodsInterrupted(counter *atomic.Int32) bool {
	first := counter.Add(1)
	return !counter.CompareAndSwap(first, first+1)
}

// forbidden reports whether a pinned goroutine or a nosplit function was preempted.
func forbidden() (preempted bool) {
	var counter atomic.Int32
	var plain int32
	work := func() {
		for range 500 {
			procPin()
			if counter.Add(1) != counter.Load() {
				preempted = true
			}
			procUnpin()
			if functionsInterrupted(&plain) {
				preempted = true
			}
		}
	}
	together(work, work)
	return preempted
}

// inlined reports whether a nosplit function was preempted in a method of an atomic type. The methods are not nosplit,
// so Go itself preempts them in a build without inlining.
func inlined() (preempted bool) {
	var counter atomic.Int32
	work := func() {
		for range 500 {
			if methodsInterrupted(&counter) {
				preempted = true
			}
		}
	}
	together(work, work)
	return preempted
}

// spin waits in loops for a goroutine, for timers and for a socket. It reports whether the timers were punctual.
func spin() bool {
	const wait = 5 * time.Millisecond
	var number int32
	go atomic.StoreInt32(&number, 1)
	for atomic.LoadInt32(&number) == 0 {
	}

	start := time.Now()
	var flag atomic.Bool
	time.AfterFunc(wait, func() { flag.Store(true) })
	for !flag.Load() {
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	for ctx.Err() == nil {
	}
	var mu sync.Mutex
	mu.Lock()
	time.AfterFunc(wait, mu.Unlock)
	for !mu.TryLock() {
	}
	var table sync.Map
	time.AfterFunc(wait, func() { table.Store(0, 0) })
	for found := false; !found; {
		_, found = table.Load(0)
	}
	elapsed := time.Since(start)

	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		panic(err)
	}
	var received atomic.Value
	go func() {
		n, _ := socket.Read(make([]byte, 1))
		received.Store(n)
	}()
	time.AfterFunc(wait, func() { socket.WriteTo([]byte{0}, socket.LocalAddr()) })
	for received.Load() != 1 {
	}
	return elapsed >= 4*wait && elapsed < 6*wait
}
