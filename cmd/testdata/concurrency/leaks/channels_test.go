// Each test in this package passes, but leaves a goroutine blocked for good.
package leaks

import (
	"context"
	"io"
	"testing"
	"time"
)

func TestSendAfterTimeout(t *testing.T) {
	reply := make(chan int)
	go func() {
		time.Sleep(100 * time.Millisecond)
		reply <- 42
	}()
	select {
	case <-reply:
	case <-time.After(time.Millisecond):
	}
}

func TestRangeOverUnclosedChannel(t *testing.T) {
	jobs, results := make(chan int), make(chan int)
	go func() {
		for n := range jobs {
			results <- n * n
		}
	}()
	for n := range 3 {
		jobs <- n
		<-results
	}
}

func TestReceiveFromNilChannel(t *testing.T) {
	var worker struct{ started, stop chan struct{} }
	worker.started = make(chan struct{})
	go func() {
		close(worker.started)
		<-worker.stop
	}()
	<-worker.started
	if worker.stop != nil {
		close(worker.stop)
	}
}

func TestEmptySelect(t *testing.T) {
	started := make(chan struct{})
	go func() {
		close(started)
		select {}
	}()
	<-started
}

func TestUncancelledContext(t *testing.T) {
	watch := func(events <-chan string) context.CancelFunc {
		ctx, cancel := context.WithCancel(context.Background())
		go func() {
			for {
				select {
				case <-events:
				case <-ctx.Done():
					return
				}
			}
		}()
		return cancel
	}
	events := make(chan string)
	watch(events)
	events <- "created"
}

// Only the sender is leaked: the heartbeat keeps running.
func TestLeakBesideRunningTicker(t *testing.T) {
	go func() {
		heartbeat := time.NewTicker(50 * time.Millisecond)
		for range heartbeat.C {
		}
	}()
	replies := make(chan int)
	for id := range 2 {
		go func() { replies <- id }()
	}
	<-replies
}

func TestLeakSecondsAfterReturn(t *testing.T) {
	attempts := make(chan int)
	go func() {
		attempts <- 1
		time.Sleep(3 * time.Second)
		attempts <- 2
	}()
	<-attempts
}

func TestPipeWriterWithoutReader(t *testing.T) {
	r, w := io.Pipe()
	go func() {
		defer w.Close()
		io.WriteString(w, "header and body")
	}()
	header := make([]byte, len("header"))
	if _, err := io.ReadFull(r, header); err != nil {
		t.Fatal(err)
	}
}
