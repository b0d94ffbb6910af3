// This program exercises the simulated runtime. Its first argument selects a scenario.
package main

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"iter"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func main() {
	map[string]func(){
		"chance": chance, "race": race, "clock": clock, "busy": busy, "pipe": pipe, "signal": terminate, "churn": churn,
	}[os.Args[1]]()
}

// chance prints whatever differs between two real runs.
func chance() {
	numbers := map[int]bool{}
	for i := range 20 {
		numbers[i] = true
	}
	var order []int
	for i := range numbers {
		order = append(order, i)
	}
	a, b := make(chan int, 20), make(chan int, 20)
	var all sync.WaitGroup
	for i := range 10 {
		all.Go(func() { a <- i; b <- -i })
	}
	all.Wait()
	for range 20 {
		select {
		case i := <-a:
			order = append(order, i)
		case i := <-b:
			order = append(order, i)
		}
	}
	fmt.Printf("%v %s %p %v\n", order, rand.Text(), new([100]int), time.Now().UnixNano())
}

// race increments a counter in two critical sections, without allocating.
func race() {
	var mu sync.Mutex
	var all sync.WaitGroup
	counter := 0
	for range 4 {
		all.Go(func() {
			for range 200 {
				mu.Lock()
				read := counter
				mu.Unlock()
				mu.Lock()
				counter = read + 1
				mu.Unlock()
			}
		})
	}
	all.Wait()
	fmt.Println("lost updates:", counter != 800)
}

func clock() {
	for began := time.Now(); ; time.Sleep(time.Second) {
		fmt.Println(time.Now().UTC().Format(time.TimeOnly), time.Since(began).Round(time.Second))
	}
}

// busy waits in the ways that need a second thread or a running clock.
func busy() {
	runtime.LockOSThread()
	runtime.GOMAXPROCS(8)
	var done atomic.Bool
	time.AfterFunc(5*time.Millisecond, func() { done.Store(true) })
	for !done.Load() {
		runtime.Gosched()
	}
	time.AfterFunc(5*time.Millisecond, func() { done.Store(false) })
	for done.Load() {
		_ = time.Now()
	}
	next, stop := iter.Pull(slices.Values([]string{"done"}))
	defer stop()
	word, _ := next()
	fmt.Println(word)
}

// pipe sends more than a pipe holds, through the poller and through blocking calls on stack memory.
func pipe() {
	r, w, _ := os.Pipe()
	go func() { w.Write(make([]byte, 1<<20)); w.Close() }()
	polled, _ := io.Copy(io.Discard, r)

	var fds [2]int
	syscall.Pipe(fds[:])
	go func() {
		for range 5 {
			runtime.GC() // would shrink the reader's stack
		}
		syscall.Write(fds[1], []byte("blocking"))
	}()
	grow(200)
	var buffer [16]byte
	n, _ := syscall.Read(fds[0], buffer[:])
	fmt.Println(polled, string(buffer[:n]))
}

func grow(depth int) byte {
	var frame [1024]byte
	if depth > 0 {
		frame[depth] = grow(depth - 1)
	}
	return frame[depth/2]
}

func terminate() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	fmt.Println("received", <-signals)
	signal.Stop(signals)
	time.Sleep(time.Hour)
}

// churn keeps the garbage collector, finalizers and the scheduler busy, and prints a hash of the order of events.
func churn() {
	debug.SetGCPercent(10)
	var mu sync.Mutex
	var all sync.WaitGroup
	order := sha256.New()
	note := func(v any) { mu.Lock(); fmt.Fprintln(order, v, time.Now().UnixNano()); mu.Unlock() }
	for i := range 8 {
		all.Go(func() {
			live := map[*[64]int]bool{}
			for n := range 20000 {
				if live[new([64]int)] = true; len(live) > 500 {
					for p := range live {
						note(fmt.Sprintf("%d %p", i, p))
						runtime.AddCleanup(p, func(n int) { note(n) }, n)
						break
					}
					clear(live)
				}
			}
		})
	}
	all.Wait()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	mu.Lock()
	fmt.Printf("%x collections: %v\n", order.Sum(nil), stats.NumGC > 3)
}
