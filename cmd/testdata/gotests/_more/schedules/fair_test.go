package schedules

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Each test in this file fails only if busy goroutines starve another.

// besideLoops calls each function in a loop of its own, until another goroutine has done a little work.
func besideLoops(t *testing.T, bodies ...func(stop chan bool)) {
	stop, start := make(chan bool), time.Now()
	for _, body := range bodies {
		go func() {
			for {
				select {
				case <-stop:
					return
				default:
					body(stop)
				}
			}
		}()
	}
	time.Sleep(time.Millisecond)
	var mu sync.Mutex
	for range 100 {
		mu.Lock()
		mu.Unlock()
	}
	runtime.Gosched()
	if close(stop); time.Since(start) > 100*time.Millisecond {
		t.Errorf("the work took %v", time.Since(start))
	}
}

func TestFairBesidePolling(t *testing.T) { besideLoops(t, func(chan bool) {}, func(chan bool) {}) }
func TestFairBesideGosched(t *testing.T) { besideLoops(t, func(chan bool) { runtime.Gosched() }) }

func TestFairBesideComputation(t *testing.T) {
	besideLoops(t, func(chan bool) {
		for start := time.Now(); time.Since(start) < 5*time.Millisecond; {
			garbage.Store(new(int))
		}
	})
}

var garbage atomic.Pointer[int]

func TestFairBesidePingPong(t *testing.T) {
	ball := make(chan bool)
	play := func(stop chan bool) {
		select {
		case ball <- true:
		case <-ball:
		case <-stop:
		}
	}
	besideLoops(t, play, play)
}

func TestFairTurnsOfSpinLoops(t *testing.T) {
	var turn atomic.Int32
	player := func(id int32) func() {
		return func() {
			for range 10 {
				for turn.Load()%3 != id {
				}
				turn.Add(1)
			}
		}
	}
	start := time.Now()
	if together(player(0), player(1), player(2)); time.Since(start) > 100*time.Millisecond {
		t.Errorf("the turns took %v", time.Since(start))
	}
}
