// Generic writes files from generic functions whose names are longer than an abi.Frame.
package main

import (
	"net/netip"
	"os"
	"time"
)

type long struct {
	First, Second, Third, Fourth, Fifth, Sixth []*netip.Addr `json:"address,omitzero"`
}

type log[T any] struct{ file *os.File }

// sync is inlined.
func (l log[T]) sync() { l.file.Sync() }

//go:noinline
func (l log[T]) append() { l.sync() }

//go:noinline
func (l log[T]) handler[U any]() func() {
	return func() { l.append() }
}

//go:noinline
func serve[T any](handle func()) { handle() }

func main() {
	file, _ := os.Create("log")
	serve[long](log[long]{file}.handler[long]())
	serve[int](log[int]{file}.handler[[]int]())
	time.Sleep(time.Hour)
}
