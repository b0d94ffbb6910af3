// The tests in this package share plain memory, and have neither a data race
// nor a goroutine leak.
package correct

import (
	"context"
	"iter"
	"sync"
	"testing"
	"time"
)

func expect[T comparable](t *testing.T, got, want T) {
	if got != want {
		t.Helper()
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestGoStatementAndUnbufferedChannel(t *testing.T) {
	value := 1
	turn := make(chan struct{})
	go func() {
		value++
		turn <- struct{}{}
	}()
	<-turn
	go func() {
		value++
		<-turn // a receive happens before the send completes
	}()
	turn <- struct{}{}
	expect(t, value, 3)
}

func TestBufferedChannelTransfersOwnership(t *testing.T) {
	items := make(chan *int, 2)
	go func() {
		for n := range 6 {
			item := new(int)
			*item = n
			items <- item
		}
	}()
	for n := range 6 {
		item := <-items
		*item *= 2
		expect(t, *item, 2*n)
	}
}

func TestChannelAsSemaphore(t *testing.T) {
	slot := make(chan struct{}, 1)
	count := 0
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			slot <- struct{}{}
			count++
			<-slot
		})
	}
	wg.Wait()
	expect(t, count, 4)
}

func TestSelectOnSendAndClose(t *testing.T) {
	var first, second int
	sent, closed := make(chan struct{}), make(chan struct{})
	go func(c chan<- struct{}) {
		first = 1
		c <- struct{}{}
	}(sent)
	go func(c chan<- struct{}) {
		second = 2
		close(c)
	}(closed)
	for range 2 {
		select {
		case <-sent:
			expect(t, first, 1)
		case <-closed:
			expect(t, second, 2)
			closed = nil
		}
	}
}

func TestContextDoneErrAndAfterFunc(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	reason := ""
	seen := make(chan string, 3)
	context.AfterFunc(ctx, func() { seen <- reason })
	go func() {
		<-ctx.Done()
		seen <- reason
	}()
	go func() {
		for ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		seen <- reason
	}()
	reason = "shutdown"
	cancel()
	for range 3 {
		expect(t, <-seen, "shutdown")
	}
}

func TestTimerAfterFuncAndReset(t *testing.T) {
	round := 1
	seen := make(chan int)
	callback := time.AfterFunc(time.Millisecond, func() { seen <- round })
	expect(t, <-seen, 1)
	<-time.NewTimer(time.Millisecond).C
	round = 2
	callback.Reset(time.Millisecond)
	expect(t, <-seen, 2)
}

func TestIterPull(t *testing.T) {
	shared := 0
	next, stop := iter.Pull(func(yield func(int) bool) {
		for yield(shared) {
			shared++
		}
		shared = -1
	})
	for n := range 3 {
		got, _ := next()
		expect(t, got, 11*n)
		shared += 10
	}
	stop()
	expect(t, shared, -1)
}
