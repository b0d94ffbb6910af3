// Package known has a flaky test. The variable BREAK gives it a further failure.
package known

import (
	"os"
	"testing"
)

func TestOrder(t *testing.T) {
	order := make(chan int, 2)
	for i := range 2 {
		go func() { order <- i }()
	}
	if first := <-order; first != 0 {
		t.Errorf("got %d, want %d", first, 0)
	}
	switch os.Getenv("BREAK") {
	case "error":
		first := 7
		t.Errorf("got %d, want %d", first, 0)
	case "panic":
		panic("the database is gone")
	case "hang":
		select {}
	case "silent":
		t.Run("outer", func(t *testing.T) { t.Run("inner", (*testing.T).Fail) })
	case "exit":
		os.Exit(3)
	}
}
