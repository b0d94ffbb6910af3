package main

import (
	"fmt"
	"reflect"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

// This file checks that each kind of scheduling point fires.

// The virtual time that labStep and labPoint take.
const step, point = 100 * time.Nanosecond, 25 * time.Nanosecond

// An operation has scheduling points whose costs add up to cost. The sum is exact, so that one hook cannot hide the
// absence of another.
type operation struct {
	name string
	cost time.Duration
	do   func(*fixture)
}

// A fixture has the operands for one operation. No operation blocks.
type fixture struct {
	empty, full        chan int
	free, locked       sync.Mutex
	freeRW, read, held sync.RWMutex
	shared             sync.Map
	table              map[int]int
	text               string
	small, large       int

	plainInt32    int32
	plainInt64    int64
	plainUint32   uint32
	plainUint64   uint64
	plainUintptr  uintptr
	plainPointer  unsafe.Pointer
	atomicInt32   atomic.Int32
	atomicInt64   atomic.Int64
	atomicUint32  atomic.Uint32
	atomicUint64  atomic.Uint64
	atomicUintptr atomic.Uintptr
	atomicPointer atomic.Pointer[int]
	atomicBool    atomic.Bool
	value         atomic.Value
}

func newFixture() *fixture {
	f := &fixture{
		empty: make(chan int, 1), full: make(chan int, 1), table: map[int]int{}, text: "text", small: 24, large: 1000,
	}
	f.full <- 1
	f.locked.Lock()
	f.read.RLock()
	f.held.Lock()
	f.shared.Store(0, 0)
	return f
}

var operations = append([]operation{
	{"plain arithmetic", 0, func(f *fixture) { f.small++ }}, // shows that the measurement itself has no points

	{"making a small slice", step, func(f *fixture) { sink = &make([]byte, f.small)[0] }},
	{"making a small slice of pointers", step, func(f *fixture) { sink = &make([]*int, f.small/8)[0] }},
	{"making a large slice", step, func(f *fixture) { sink = &make([]int, f.large)[0] }},
	{"making a slice of constant length", step, func(*fixture) { sink = &make([]int, 3)[0] }},
	{"append", step, func(f *fixture) { sink = &append([]int(nil), f.small)[0] }},
	{"joining strings", step, func(f *fixture) { f.text += f.text }},
	{"converting a string", step, func(f *fixture) { sink = &[]byte(f.text)[0] }},
	{"converting to an interface", step, func(f *fixture) { sink = f.large }},
	{"making a closure", step, func(f *fixture) { sink = func() int { return f.small } }},
	{"a variable that escapes", step, func(f *fixture) { copied := f.small; sink = &copied }},
	{"making a channel", step, func(*fixture) { sink = make(chan int) }},
	{"making a map", step, func(*fixture) { sink = map[int]int{} }},
	{"growing a map", step, func(f *fixture) { f.table[0] = 1 }},
	{"reflect.New", step, func(*fixture) { sink = reflect.New(reflect.TypeFor[int]()).UnsafePointer() }},

	{"a send", step, func(f *fixture) { f.empty <- 1 }},
	{"a receive", step, func(f *fixture) { <-f.full }},
	{"a receive with two results", step, func(f *fixture) { _, ok := <-f.full; sink = ok }},
	{"a send with a default case", step, func(f *fixture) {
		select {
		case f.full <- 1:
		default:
		}
	}},
	{"a receive with a default case", step, func(f *fixture) {
		select {
		case <-f.empty:
		default:
		}
	}},
	{"select", step, func(f *fixture) {
		select {
		case <-f.empty:
		case <-f.full:
		}
	}},
	{"close", 2 * point, func(f *fixture) { close(f.empty) }},

	{"Mutex.Lock", step, func(f *fixture) { f.free.Lock() }},
	{"Mutex.TryLock", point, func(f *fixture) { f.locked.TryLock() }},
	{"Mutex.Unlock", 2 * point, func(f *fixture) { f.locked.Unlock() }},
	{"RWMutex.Lock", step, func(f *fixture) { f.freeRW.Lock() }},
	{"RWMutex.TryLock", point, func(f *fixture) { f.held.TryLock() }},
	{"RWMutex.Unlock", 3 * point, func(f *fixture) { f.held.Unlock() }},
	{"RWMutex.RLock", step, func(f *fixture) { f.freeRW.RLock() }},
	{"RWMutex.TryRLock", point, func(f *fixture) { f.held.TryRLock() }},
	{"RWMutex.RUnlock", 2 * point, func(f *fixture) { f.read.RUnlock() }},
	{"sync.Map.Load", point, func(f *fixture) { f.shared.Load(1) }},

	{"atomic.LoadPointer", 2 * point, func(f *fixture) { atomic.LoadPointer(&f.plainPointer) }},
	{"atomic.StorePointer", 2 * point, func(f *fixture) { atomic.StorePointer(&f.plainPointer, nil) }},
	{"atomic.SwapPointer", 2 * point, func(f *fixture) { atomic.SwapPointer(&f.plainPointer, nil) }},
	{"atomic.CompareAndSwapPointer", 2 * point, func(f *fixture) {
		atomic.CompareAndSwapPointer(&f.plainPointer, nil, nil)
	}},
	{"atomic.Pointer.Load", 2 * point, func(f *fixture) { f.atomicPointer.Load() }},
	{"atomic.Bool.Store", 2 * point, func(f *fixture) { f.atomicBool.Store(true) }},
	{"atomic.Value.Load", 3 * point, func(f *fixture) { f.value.Load() }},
}, generated...)

// costs prints the operations that take the wrong virtual time. It runs without preemption.
func costs() {
	overhead := shortest(func(*fixture) {})
	for _, o := range operations {
		if took := shortest(o.do) - overhead; took != o.cost {
			fmt.Printf("the scheduling points of %s take %v instead of %v\n", o.name, took, o.cost)
		}
	}
}

// shortest returns the least time that a function takes. Some calls include garbage collection, or the end of a turn.
func shortest(do func(*fixture)) time.Duration {
	least := time.Hour
	for range 10 {
		f := newFixture()
		start := time.Now()
		do(f)
		least = min(least, time.Since(start))
	}
	return least
}

var bystanderRan bool

// switches prints the operations during which no other goroutine runs. It runs with the highest rate of preemption, at
// which a scheduling point yields at least every second time.
func switches() {
	const trials, enough = 60, 10
	for _, o := range operations {
		switched := 0
		for range trials {
			f := newFixture()
			bystanderRan = false
			go func() { bystanderRan = true }()
			o.do(f)
			if bystanderRan {
				switched++
			}
			for !bystanderRan {
				runtime.Gosched()
			}
		}
		if (switched >= enough) != (o.cost > 0) {
			fmt.Printf("%s lets another goroutine run in %d of %d trials\n", o.name, switched, trials)
		}
	}
}
