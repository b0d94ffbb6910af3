//go:build linux

// Package sizetest runs a design's nodes as real processes, for benchmarks with large amounts of data. The nodes talk
// over loopback TCP, without added latency, and sync their logs.
//
// A function that returns no error fails the benchmark instead, so only the benchmark's goroutine may call it.
package sizetest

import (
	"cmp"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// waitTimeout limits each wait for a condition, and the retries of a request.
const waitTimeout = time.Minute

// Main is the body of a TestMain. It lets the test binary also run as a node, by calling lab, which wraps cmd.Main.
func Main(m *testing.M, lab func() int) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		go serveProfiles()
		os.Exit(lab())
	}
	os.Exit(m.Run())
}

// Size returns n, or a tenth of n under -short.
func Size(n int) int {
	if testing.Short() {
		return n / 10
	}
	return n
}

// Retry calls try until it returns nil, for at most a minute.
func Retry(tb testing.TB, try func() error) {
	tb.Helper()
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if tb.Failed() || time.Since(began) > waitTimeout {
			tb.Fatal(err)
		}
	}
}

// Parallel calls do for each i in 0..n-1, from one goroutine per client. It stops at the first error.
func Parallel(tb testing.TB, clients, n int, do func(client, i int) error) {
	tb.Helper()
	var next atomic.Int64
	var all sync.WaitGroup
	errs := make([]error, clients)
	for client := range clients {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				errs[client] = do(client, i)
				if errs[client] != nil {
					next.Store(int64(n))
				}
			}
		})
	}
	all.Wait()
	if err := cmp.Or(errs...); err != nil {
		tb.Fatal(err)
	}
}
