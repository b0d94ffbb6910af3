package main

import (
	cryptorand "crypto/rand"
	"fmt"
	"hash/maphash"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"time"
)

// samples is large enough that two seeds do not give the same value by chance.
const samples = 40

// random prints a line for each source of nondeterminism.
func random() {
	fmt.Println("the order of goroutines:", goroutineOrder())
	fmt.Println("the choice of select:", selectChoices())
	fmt.Println("the order of a map:", mapOrder())
	fmt.Println("math/rand:", rand.Uint64())
	fmt.Println("crypto/rand:", cryptorand.Text())
	fmt.Println("hash/maphash:", maphash.String(maphash.MakeSeed(), message))
	fmt.Println("the course of garbage collection:", collections())
}

// together calls a function in n goroutines, and waits for them.
func together(n int, f func(i int)) {
	var all sync.WaitGroup
	all.Add(n)
	for i := range n {
		go func() {
			defer all.Done()
			f(i)
		}()
	}
	all.Wait()
}

func goroutineOrder() (order []int) {
	order = make([]int, 0, samples)
	together(samples, func(i int) { order = append(order, i) })
	return order
}

func selectChoices() (choices []int) {
	a, b := make(chan int), make(chan int)
	close(a)
	close(b)
	for range samples {
		select {
		case <-a:
			choices = append(choices, 0)
		case <-b:
			choices = append(choices, 1)
		}
	}
	return choices
}

func mapOrder() []int {
	numbers := map[int]bool{}
	for i := range samples {
		numbers[i] = true
	}
	return slices.Collect(maps.Keys(numbers))
}

// collections allocates while the garbage collector runs. It returns the times and addresses of some objects, and the
// times of their cleanups.
func collections() (events []string) {
	var mu sync.Mutex
	record := func(event string) {
		mu.Lock()
		defer mu.Unlock()
		events = append(events, fmt.Sprint(event, "@", time.Now().UnixNano()))
	}
	together(4, func(i int) {
		for n := range 20_000 {
			object := new([4]*int)
			if n%1000 == 0 {
				record(fmt.Sprintf("%d:%p", i, object))
				runtime.AddCleanup(object, record, "cleanup")
			}
			if n%5000 == 0 {
				runtime.GC()
			}
		}
	})
	mu.Lock()
	defer mu.Unlock()
	return slices.Clone(events)
}
