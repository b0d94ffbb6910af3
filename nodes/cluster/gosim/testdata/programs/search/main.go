// This program is the target of starvation, stop signals and faults at steps. Its first argument selects a scenario.
package main

import (
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

func main() {
	map[string]func(){"stalls": stalls, "order": order, "stop": stop, "save": save}[os.Args[1]]()
}

// stalls reports for each second whether a goroutine that only takes locks was held back for more than 2 ms.
func stalls() {
	var mu sync.Mutex
	for {
		stalled := false
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
			start := time.Now()
			for range 100 {
				mu.Lock()
				mu.Unlock()
			}
			stalled = stalled || time.Since(start) > 2*time.Millisecond
		}
		fmt.Println(stalled)
	}
}

// order prints how often two goroutines took turns.
func order() {
	var mu sync.Mutex
	var all sync.WaitGroup
	last, switches := -1, -1
	time.Sleep(time.Millisecond)
	for id := range 2 {
		all.Go(func() {
			for range 200 {
				mu.Lock()
				if last != id {
					last = id
					switches++
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()
	fmt.Println(switches)
}

// stop waits for SIGTERM, and then does what its second argument says.
func stop() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	<-signals
	switch os.Args[2] {
	case "hang":
		time.Sleep(time.Hour)
	case "panic":
		panic("in the shutdown")
	}
	fmt.Println("flushed")
}

// save replaces a file twice, and prints each step after it.
func save() {
	time.Sleep(time.Second)
	step := func(name string, err error) {
		if err != nil {
			panic(err)
		}
		fmt.Println(name)
	}
	for i := range 2 {
		os.Remove("/data/missing") // a call that fails is not a step
		name := fmt.Sprintf("/data/%04d.snap", i)
		f, err := os.Create(name + ".tmp")
		step("created", err)
		f.WriteString("state")
		step("synced", f.Sync())
		step("synced again", f.Sync())
		step("renamed", os.Rename(f.Name(), name))
		step("removed", os.Remove(name))
	}
}
