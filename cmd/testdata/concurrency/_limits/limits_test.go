package limits

import (
	"sync"
	"testing"
)

// The test is correct, and has more goroutines than the race detector tells apart.
func TestTenThousandGoroutines(t *testing.T) {
	results := make([]int, 10_000)
	var wg sync.WaitGroup
	for i := range results {
		wg.Go(func() { results[i] = i })
	}
	wg.Wait()
	for i, result := range results {
		if result != i {
			t.Fatal(i, result)
		}
	}
}
